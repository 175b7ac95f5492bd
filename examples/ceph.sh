#!/bin/bash
# A trial of Ceph on the links that distkv has made: an OSD in each node's namespace, and one monitor
# beside the client. distkv ends all processes, and keeps the logs of a trial that fails.
set -euo pipefail
: "${DISTKV_NAMESPACES:?Ceph runs without authentication here, so it needs shaper = kernel and a rate}"
read -ra namespaces <<<"$DISTKV_NAMESPACES"
read -ra addresses <<<"$DISTKV_ADDRESSES"
for name in $DISTKV_CHANGED; do
    case $name in
        nodes | code | value_bytes | clients | write_to | warmup_ms | duration_ms) ;;
        records | cache_bytes) ;; # Every put is of a new object, and nothing is read.
        *) echo "this script measures only a closed loop of puts, and would ignore $name" >&2 && exit 1 ;;
    esac
done
exec 3>&1 >&2 # Only lines for distkv go to standard output.
cd "$DISTKV_DIR"
trap '(($? == 0)) || rm -rf mon osd-*/' EXIT
export CEPH_CONF=ceph.conf
cluster=$(</proc/sys/kernel/random/uuid) monitor="[v2:$DISTKV_CLIENT_ADDRESS:3300]"
cat >ceph.conf <<END
[global]
fsid = $cluster
mon host = $monitor
auth cluster required = none
auth service required = none
auth client required = none
ms bind msgr1 = false
admin socket = ""
run dir = .
crash dir = .
log file = \$name.log
mon cluster log file = cluster.log
mon data = mon
mon data avail crit = 1
osd data = osd-\$id
osd crush chooseleaf type = 0
osd pool default pg autoscale mode = off
bluestore block create = true
bluestore block size = $((16 << 30))
END
monmaptool --create --addv a "$monitor" --fsid "$cluster" monmap
ceph-mon --mkfs -i a --monmap monmap
ceph-mon -f -i a &
for id in "${!addresses[@]}"; do
    osd=$(</proc/sys/kernel/random/uuid)
    ceph --connect-timeout 30 osd new "$osd" "$id"
    mkdir "osd-$id"
    (
        ceph-osd -i "$id" --mkfs --osd-uuid "$osd"
        exec nsenter --net="${namespaces[id]}" ceph-osd -f -i "$id" \
            --public-addr "${addresses[id]}" --cluster-addr "${addresses[id]}"
    ) &
done

# A placement group has one primary, which takes all its writes.
if [[ $DISTKV_WRITE_TO == any ]]; then groups=128; else groups=1; fi
k=${DISTKV_CODE%+*} m=${DISTKV_CODE#*+}
until [[ $(ceph osd stat) == *": $DISTKV_NODES up"* ]]; do
    (($(jobs -pr | wc -l) > DISTKV_NODES)) # A server that has ended ends the trial.
    sleep 0.5
done
if ((k == 1)); then
    ceph osd pool create trial "$groups" "$groups" replicated --size $((k + m))
else
    ceph osd erasure-code-profile set code k="$k" m="$m" crush-failure-domain=osd
    ceph osd pool create trial "$groups" "$groups" erasure code
fi

put_for() {
    rados -p trial bench $((($1 + 999) / 1000)) write -b "$DISTKV_VALUE_BYTES" -t "$DISTKV_CLIENTS" --no-cleanup
}
rados -p trial ls # It waits until all groups serve.
put_for $((DISTKV_WARMUP_MS + 1))
echo "version $(ceph-osd --version | cut -d ' ' -f 3)" >&3
echo begin >&3
put_for "$DISTKV_DURATION_MS" | awk '/^Total time run/ { seconds = $4 } /^Total writes made/ { puts = $4 }
    END { printf "{\"seconds\": %s, \"operations\": %s}\n", seconds, puts }' >&3

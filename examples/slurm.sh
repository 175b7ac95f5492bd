#!/bin/bash
# All experiments as one job, which goes on when its time is up: sbatch examples/slurm.sh --profile paper
# The same by four jobs side by side, a share for each:          sbatch --array=1-4 examples/slurm.sh ...
# DISK=/scratch names the disk to be measured. INTERFACE=ib0 names the network; without it, the nodes
# use the addresses at which Slurm reaches them.
#SBATCH --nodes=6 --exclusive --time=04:00:00 --requeue --open-mode=append --signal=B:USR1@120
step="srun --overlap --cpu-bind=none -N1 -n1 -w"
read -ra hosts < <(scontrol show hostnames | xargs)

# Prints the address of the host $1. Its name is looked up on the host $2, because on a machine itself
# its name often leads to loopback.
address() {
  if [ -n "${INTERFACE:-}" ]; then
    $step "$1" ip -4 -o address show dev "$INTERFACE" | awk -F '[ /]+' '{ print $4; exit }'
  else
    name=$(scontrol show node "$1" | sed -n 's/.*NodeAddr=\([^ ]*\).*/\1/p')
    $step "$2" getent ahostsv4 "${name:-$1}" | awk '{ print $1; exit }'
  fi
}

for index in "${!hosts[@]}"; do
  host=${hosts[index]}
  found=$(address "$host" "${hosts[index - 1]}")
  [ -n "$found" ] || { echo "no address found for $host: name its network with INTERFACE" >&2; exit 1; }
  printf "[[host]]\nname = '%s'\naddress = '%s'\nreach = '%s'\ndir = '%s'\n" \
    "$host" "$found" "$step $host" "${DISK:-/var/tmp}"
done > "hosts-$SLURM_JOB_ID.toml"

job=$SLURM_JOB_ID
share=()
if [ -n "${SLURM_ARRAY_TASK_ID:-}" ]; then
  # The last task has the number of the whole array, by which Slurm would queue all tasks again.
  job=${SLURM_ARRAY_JOB_ID}_$SLURM_ARRAY_TASK_ID
  share=(--share "$(((SLURM_ARRAY_TASK_ID - SLURM_ARRAY_TASK_MIN) / ${SLURM_ARRAY_TASK_STEP:-1} + 1))/$SLURM_ARRAY_TASK_COUNT")
fi
trap 'kill $!; wait $!; scontrol requeue "$job"' USR1
distkv reproduce --hosts "hosts-$SLURM_JOB_ID.toml" --out results/slurm "${share[@]}" "$@" &
wait $!

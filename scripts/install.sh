# Installs the programs that tests need, from Debian's packages. scripts/check.sh sources this file.
# shellcheck shell=bash

# Installs the packages that follow `--`, unless the command before it succeeds.
unless() {
    local probe=() root=()
    while [ "$1" != -- ]; do
        probe+=("$1")
        shift
    done
    shift
    "${probe[@]}" >/dev/null 2>&1 && return
    if ! command -v apt-get >/dev/null; then
        echo "install what Debian calls $*, or set DISTKV_REQUIRE_EXTERNAL=0" >&2
        return 1
    fi
    [ "$(id -u)" = 0 ] || root=(sudo)
    echo "installing $*"
    "${root[@]}" apt-get update -qq
    "${root[@]}" env DEBIAN_FRONTEND=noninteractive \
        apt-get install -y -qq --no-install-recommends "$@" >/dev/null
}

has_latex() {
    type latexpand pdffonts &&
        kpsewhich acmart.cls floatrow.sty lmodern.sty binhex.tex ptmr8t.tfm turkish.ldf ngerman.ldf
}

# Debian's redis-py is older than the version that the tests are for.
install_redis_py() {
    local folder=$tools/python
    if ! "$folder/bin/python3" -c 'import redis' 2>/dev/null; then
        unless python3 -c 'import ensurepip' -- python3-venv
        python3 -m venv "$folder"
        "$folder/bin/pip" install -q 'redis>=8,<9'
    fi
    PATH=$folder/bin:$PATH
}

install_compose() {
    PATH=$PATH:$tools/compose/bin
    if ! command -v docker-compose >/dev/null && command -v micromamba >/dev/null; then
        micromamba create -q -y -p "$tools/compose" -c conda-forge docker-compose
    fi
    unless type docker-compose -- docker-compose
}

# Installs the named programs, unless the tests may pass without them.
need() {
    [ "$DISTKV_REQUIRE_EXTERNAL" = 1 ] || return 0
    local name tools=$target/tools
    PATH=$PATH:/usr/sbin
    for name in "$@"; do
        case $name in
            binutils) unless type readelf objdump -- binutils ;;
            ceph) unless type ceph-mon ceph-osd rados -- ceph-mon ceph-osd ceph-common ;;
            chromium) unless type chromium -- chromium fonts-liberation ;;
            compose) install_compose ;;
            etcd) unless type etcd -- etcd-server ;;
            latex)
                unless has_latex -- texlive-publishers texlive-latex-extra texlive-lang-european \
                    texlive-lang-german texlive-extra-utils texlive-fonts-recommended \
                    texlive-plain-generic lmodern poppler-utils
                ;;
            linux) unless type -P ip tc fuser kill mkfs.ext4 -- iproute2 psmisc procps e2fsprogs ;;
            openssl) unless type openssl -- openssl ;;
            python) unless type python3 -- python3 ;;
            redis) unless type redis-server redis-cli -- redis-server ;;
            redis-py) install_redis_py ;;
            slurm) unless type slurmctld slurmd munged -- slurm-wlm ;;
            ssh) unless type sshd ssh -- openssh-server openssh-client ;;
            *) echo "no program is called $name" >&2 && return 1 ;;
        esac
    done
}

#!/bin/bash
# The NFSv4 peer: Debian's NFS-Ganesha serves FOLDER as /export on 127.0.0.1:PORT (4.0 and 4.1;
# AUTH_SYS; numeric owners; root is not squashed; no delegations).
#
# usage: ganesha_up.sh up STATE PORT FOLDER   returns when it listens
#        ganesha_up.sh down STATE             in order
#        ganesha_up.sh crash STATE            SIGKILL; `up` with the same STATE is a server restart
# STATE is a scratch folder (configuration, log, pid, the clients that may reclaim).
# LEASE=90 GRACE=90 are seconds; GRACE=0: none. A grace ends at once if no client is on record.
# GLUSTER=HOST serves that host's GlusterFS volume `export` instead of FOLDER (nfs-ganesha-gluster).
# MINORS=0,1,2 adds 4.2, where Linux 6.12 gets errors and wrong bytes from its READ_PLUS.
#
# needs: root; apt-get install --no-install-recommends nfs-ganesha nfs-ganesha-vfs iproute2
#        (their services are not needed); FOLDER on ext4, xfs or btrfs, not on overlayfs.
# Two habits of Ganesha 4.3 are held in check here:
# - It unregisters NFS at this machine's rpcbind and calls D-Bus: so it gets a /run and a netconfig
#   of its own.
# - With `Bind_addr = 127.0.0.1` and no IPv6 address but ::1 it listens on ALL addresses. The mapped
#   form below refuses to start instead; then: ip addr add fd00:1::1/128 dev lo
set -euo pipefail

fail() { echo "ganesha_up.sh: $*" >&2; exit 1; }
[ $# -ge 2 ] || fail "usage: up STATE PORT FOLDER | down STATE | crash STATE"
mkdir -p "$2"
verb=$1 state=$(realpath "$2")

running() { [ -s "$state/pid" ] && grep -qsaF "$state/ganesha.conf" "/proc/$(<"$state/pid")/cmdline"; }

stop() {
  running || return 0
  kill "-$1" "$(<"$state/pid")"
  for _ in $(seq 100); do running || return 0; sleep 0.1; done
  kill -KILL "$(<"$state/pid")"
}

start() {
  local port=$1 folder lease=${LEASE:-90} grace=${GRACE:-90} graceless=false backend="Name = VFS;"
  running && fail "it runs already"
  [ -z "$(ss -Hltn "sport = :$port")" ] || fail "port $port is taken"
  mkdir -p "$2" "$state/recovery"
  folder=$(realpath "$2")
  [ -z "${GLUSTER:-}" ] || folder=/ backend="Name = GLUSTER; Hostname = \"$GLUSTER\"; Volume = export;"
  [ "$grace" != 0 ] || graceless=true grace=$lease
  cat >"$state/ganesha.conf" <<END
NFS_CORE_PARAM {
  Bind_addr = ::ffff:127.0.0.1; NFS_Port = $port; Protocols = 4;
  Enable_UDP = false; Enable_NLM = false; Enable_RQUOTA = false;
}
NFS_KRB5 { Active_krb5 = false; CCacheDir = "$state"; }
NFSV4 {
  Lease_Lifetime = $lease; Grace_Period = $grace; Graceless = $graceless;
  Minor_Versions = ${MINORS:-0,1};
  RecoveryRoot = "$state/recovery"; Only_Numeric_Owners = true; Delegations = false;
}
EXPORT {
  Export_Id = 1; Path = "$folder"; Pseudo = /export; Protocols = 4; Transports = TCP;
  Access_Type = RW; Squash = None; SecType = sys;
  FSAL { $backend }
}
END
  printf '%s tpi_clts v loopback - - -\n' udp tcp udp6 tcp6 >"$state/netconfig"
  : >"$state/log"
  # shellcheck disable=SC2016  # the inner shell expands these
  setsid unshare --mount sh -c '
    echo $$ >"$0/pid" && mount -t tmpfs none /run && mount --bind "$0/netconfig" /etc/netconfig &&
    exec ganesha.nfsd -F -f "$0/ganesha.conf" -L "$0/log" -p /run/ganesha.pid' "$state" \
    </dev/null >>"$state/log" 2>&1 &
  for _ in $(seq 300); do
    grep -q 'NFS SERVER INITIALIZED' "$state/log" && return 0
    kill -0 $! 2>/dev/null || break
    sleep 0.1
  done
  stop KILL
  tail -n 8 "$state/log" >&2
  fail "it did not start"
}

case $verb in
  up) [ $# = 4 ] || fail "usage: up STATE PORT FOLDER"; start "$3" "$4" ;;
  down) stop TERM ;;
  crash) stop KILL ;;
  *) fail "unknown verb $verb" ;;
esac

#!/bin/bash
# Runs NFS-Ganesha in namespaces of its own, where it serves /export on 127.0.0.1:PORT. It prints
# "ready", and ends when its standard input does. The kernel then ends every process and mount of
# the namespaces. A client reaches the server with `nsenter --net --target PID`.
#
# usage: isolated_peer.sh plain FOLDER PORT     one copy, in a local folder
#        isolated_peer.sh gluster FOLDER PORT   three copies, in three GlusterFS bricks
#
# needs: what ganesha_up.sh needs; for gluster, also glusterfs-server and nfs-ganesha-gluster
set -euo pipefail

[[ $# == 3 && $1 =~ ^(plain|gluster)$ ]] || { echo "usage: isolated_peer.sh plain|gluster FOLDER PORT" >&2; exit 2; }
[[ $$ == 1 ]] || exec unshare --net --mount --ipc --pid --mount-proc --kill-child "$0" "$@"
kind=$1 folder=$(realpath "$2") port=$3
# GlusterFS refuses bricks at loopback addresses. This address exists only in the namespace.
host=192.0.2.1

start_gluster() {
  mkdir "$folder/glusterd" "$folder/logs"
  mount -t tmpfs none /run
  mount --bind "$folder/glusterd" /var/lib/glusterd
  mount --bind "$folder/logs" /var/log/glusterfs
  ip address add "$host/32" dev lo
  glusterd --xlator-option "*.transport.socket.bind-address=$host"
  gluster --mode=script volume create export replica 3 "$host:$folder"/brick{1,2,3} force
  chmod 777 "$folder"/brick{1,2,3}
  gluster --mode=script volume start export
  export GLUSTER=$host
}

ip link set lo up
ip address add fd00:1::1/128 dev lo nodad  # ganesha_up.sh says why
mkdir -m 777 "$folder/files"
[[ $kind == plain ]] || start_gluster >/dev/null
GRACE=0 "$(dirname "$0")/ganesha_up.sh" up "$folder/ganesha" "$port" "$folder/files"
echo ready
while read -r _; do :; done

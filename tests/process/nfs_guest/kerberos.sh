#!/bin/sh
# Runs as root in a bucket that is mounted with sec=krb5p, and that also allows krb5i.
set -eu
as_user() { id=$1 && shift && setpriv --reuid="$id" --regid="$id" --clear-groups "$@"; }
try_mount() { mkdir -p "/run/$1" && mount -i -t nfs4 -o "vers=$3,sec=$1,addr=10.0.2.100,clientaddr=0.0.0.0,nosharecache" "server.test:$2" "/run/$1"; }

as_user 1 touch /mnt/refused 2>/dev/null || echo "no ticket: refused"
as_user 2 kinit -k -t /share/users.keytab alice
as_user 3 kinit -k -t /share/users.keytab bob
as_user 2 sh -c 'umask 077 && cp /share/secret /mnt/private'
as_user 3 touch /mnt/unmapped
stat -c '%n: %u %g' private unmapped
as_user 3 cat /mnt/private >/dev/null 2>&1 || echo "another user: refused"
try_mount sys /home 4.1 2>/dev/null || echo "sys: refused"
try_mount krb5 /home 4.1 2>/dev/null || echo "krb5: refused"
try_mount krb5 /open 4.2 && as_user 2 cp /share/secret /run/krb5/plain
try_mount krb5i /home 4.0 && as_user 2 cmp /share/secret /run/krb5i/private && echo "krb5i: same bytes"

touch /share/ready
while [ ! -e /share/killed ]; do as_user 2 touch /mnt/private; done
as_user 2 dd if=/mnt/private iflag=direct bs=1M status=none | cmp - /share/secret && echo "another node: same bytes"

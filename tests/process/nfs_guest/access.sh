#!/bin/sh
# shellcheck disable=SC2016 # The scripts in single quotes run in other shells.
# Runs as root with an id mapper, in a bucket that is mounted with sec=krb5p. It prints "name: result" for each check,
# and goes on after a failure. The guest gives alice, bob and team other ids than the server does.
check() { name=$1 && shift && echo "$name: $("$@" 2>&1 | tr '\n' ' ')"; }
as_user() { setpriv --reuid="$1" --regid="$1" --init-groups sh -ec "$2"; }
as_ids() { setpriv --reuid="$1" --regid="$1" "$2" sh -ec "$3"; }
mount_sys() { mkdir -p "/run/$1" && mount -i -t nfs4 -o "vers=$2,sec=sys,addr=10.0.2.100,clientaddr=0.0.0.0,nosharecache" "server.test:$3" "/run/$1"; }
try() { if "$@" >/dev/null 2>&1; then echo yes; else echo no; fi; }

for user in alice bob; do as_user $user "kinit -k -t /share/users.keytab $user"; done
check chgrp as_user alice 'touch named; chgrp team named; stat -c %U:%G named'
check copy as_user alice 'mkdir /tmp/source; echo text >/tmp/source/file; chgrp -R team /tmp/source; chmod 640 /tmp/source/file
  cp -p /tmp/source/file copied; rsync -a /tmp/source/ synced; stat -c %U:%G:%a copied synced/file; stat -c %G synced'
check listing as_user bob 'find synced -type f -printf %u:%g'

check setfacl as_user alice 'umask 077; mkdir project; nfs4_setfacl -a A:fd:bob@dunlin.test:RWX project; echo secret >project/plan
  nfs4_getfacl project/plan | grep bob; stat -c %a project/plan'
check inherited as_user bob 'echo more >>project/plan; cat project/plan'
check tools as_user alice 'cd project; for name in edited marked; do echo one >$name; done
  sed -i s/one/two/ edited; chmod +x marked; cp -a plan restored; mkdir folder; echo one >folder/file; cp -a folder copy'
check team as_user bob 'cd project; for name in edited marked restored copy/file copy/new; do echo more >>$name; done; rm copy/new; cat edited'
check denied as_user alice 'nfs4_setfacl -R -a D::bob@dunlin.test:wa project; nfs4_getfacl project/plan | grep -c ^D::bob'
check obeyed try as_user bob 'echo again >>project/plan'

mount_sys sys 4.2 /home && cd /run/sys || exit 1
check numbers as_ids 0 --clear-groups 'touch numbered; chown 4242:4343 numbered; stat -c %u:%g numbered named'
mkdir crowd && chown 0:3017 crowd && chmod 770 crowd
check groups try as_ids 1501 "--groups=$(seq -s, 3001 3017)" 'touch crowd/file'

check fallocate sh -c 'fallocate -l 1M reserved && stat -c %s reserved'
echo '<p>' >index.html
echo new >/tmp/older && touch -d 2001-01-01 /tmp/older && cp -p /tmp/older dated
mkfifo pipe && mknod null c 1 3
for version in 4.0 4.1; do
  mount_sys $version $version /home
  check "special files $version" sh -c "exec 3<>/run/$version/pipe 4>/run/$version/null && echo open"
done

mount_sys fresh 4.1 /fresh && cd /run/fresh || exit 1
check upload stat -c %u:%g:%a upload
check overwrite try as_ids 1501 --clear-groups 'echo mine >mine; cp mine upload || mv -f mine upload'
check chmod try chmod 600 upload

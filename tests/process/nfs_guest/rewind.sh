#!/bin/sh
# Root clones a large file, and ruins a tree that the test then rewinds. The test acts at each sign.
set -eu
sign() { : >"/share/$1"; until [ -e "/share/$1.done" ]; do sleep 0.2; done; }
describe() {
  find tree ! -type d -printf '%p %y %m %U %G %s %T@ %l\n' -o -printf '%p %m %U %G\n' | sort
  find tree -type f -exec md5sum {} + | sort
  python3 -S -c 'import os; print([os.getxattr("tree/docs/plan", name) for name in ("user.note", "system.nfs4_acl")])'
}

mkdir tree tree/docs tree/empty elsewhere
echo plan >tree/docs/plan
head -c 3000000 /dev/urandom >tree/large
ln -s docs/plan tree/link
mkfifo tree/pipe
chown -R 1000:1001 tree/docs
chmod 750 tree/docs
python3 -S -c 'import os; os.setxattr("tree/docs/plan", "user.note", b"kept")'
before=$(describe)
sign written

cp --reflink=always big beside
cp --reflink=always big elsewhere/big
sign cloned
[ "$(tail -c 4000000 big | md5sum)" = "$(tail -c 4000000 elsewhere/big | md5sum)" ]

echo ruined | dd of=tree/large conv=notrunc status=none
mv tree/docs tree/stolen
chmod 777 tree
rm tree/link tree/pipe
rmdir tree/empty
echo pay >tree/note
[ "$(describe 2>&1)" != "$before" ]
sign ruined

ls tree >/dev/null
[ "$(describe)" = "$before" ] || { echo "$before"; describe; exit 1; }
echo rewound

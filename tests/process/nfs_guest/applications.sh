#!/bin/sh
# Runs git, tar and fio in the mounted bucket, and prints the SHA-256 of every file.
set -eu
export HOME=/share
git -c init.defaultBranch=main clone --quiet /share/source.bundle repo
git -C repo fsck --full --strict --no-progress
test -z "$(git -C repo status --porcelain)"
tar -xpf /share/source.tar
tar -df /share/source.tar
fio --thread --verify=crc32c --verify_fatal=1 --verify_state_save=0 --output=/dev/null \
  --name=small --rw=randwrite --bsrange=512-32k --size=3m --direct=1 \
  --name=large --rw=write --bs=1m --size=8m --end_fsync=1
# Each of these asks the server about a file that has not changed, so the access node gets a lease.
for _ in 1 2 3 4 5 6 7 8; do
  stat --cached=never --format=%s from/s3 from/s3 from/s3 from/s3 >/dev/null
  sleep 0.1
done
find . -type f -exec sha256sum {} +

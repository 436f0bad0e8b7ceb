#!/bin/sh
# compile_header.sh COMMAND…: makes a precompiled header through ccache.
set -eu

before='' header=''
for word in "$@"; do
  case $before:$word in -o:*.[gp]ch) header=$word ;; esac
  before=$word
done
[ -n "$header" ] || exec "$@"

# ccache would count the outdated result as an input, and no other checkout would find the new one in the cache.
rm -f -- "$header" "$header.sum"
"$@"
# For each file that uses the header, ccache reads this instead of hundreds of megabytes (CCACHE_PCH_EXTSUM).
b2sum <"$header" >"$header.sum"

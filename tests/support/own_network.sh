#!/bin/sh
# own_network.sh COMMAND…: runs a test with a loopback interface of its own, so that its fixed ports are free.
# shellcheck disable=SC2016 # The inner shell expands these.
exec unshare -rn sh -c 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@"' sh "$@"

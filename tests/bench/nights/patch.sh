#!/bin/sh
# A patch night as a loop over ssh.
for node in "$@"; do
    ssh "$node" "pcs node standby --wait=120 && apt-get -q update &&
        DEBIAN_FRONTEND=noninteractive apt-get -qy upgrade" || exit 1
    ssh "$node" reboot
    sleep 5
    tries=0
    until ssh -o ConnectTimeout=2 "$node" pcs node unstandby "$node" --wait=120; do
        tries=$((tries + 1))
        [ $tries -lt 30 ] || exit 1
        sleep 2
    done
done

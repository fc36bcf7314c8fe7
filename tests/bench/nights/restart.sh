#!/bin/sh
# A rolling restart as pcs' manual offers it.
for node in "$@"; do
    ssh "$1" pcs resource restart jetty-clone "$node" --wait=120 || exit 1
done

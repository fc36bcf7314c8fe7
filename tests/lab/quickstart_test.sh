#!/usr/bin/env bash
# Runs ./quickstart on a lab of its own, and removes that lab.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/common.sh

export JETTYFLEET_LAB_NAME=quick
trap 'as_root "remove the lab" tests/lab/lab --name "$JETTYFLEET_LAB_NAME" down' EXIT
./quickstart

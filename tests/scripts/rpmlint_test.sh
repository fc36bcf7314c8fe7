#!/usr/bin/env bash
# Builds the packages for Enterprise Linux, and checks them with rpmlint.
set -euo pipefail
cd "$(dirname "$0")/../.."

packages=$(mktemp -d)
trap 'rm -rf "$packages"' EXIT
scripts/package --rpm --out "$packages"
scripts/in-debian12 rpmlint --strict -c deploy/rpm/rpmlint.toml "$packages"/rpm/*.rpm

#!/usr/bin/env bash
# Which test runs where and when, and what comes of one that fails. The labs themselves are fakes here.
set -euo pipefail
cd "$(dirname "$0")/.."
# By name: a module that is not found has to fail.
exec python3 -m unittest suite.{harm,results,runner,slices,summary,table,worker}_test

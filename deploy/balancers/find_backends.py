"""Prints the backends of the nginx or Apache that runs on this host, as the JSON form of a BalancerSetupFact.

The agent runs it for `jettyfleet describe` and `jettyfleet setup`. It changes nothing.
"""
from __future__ import annotations

import json
import os

import apache_backends
import apache_driver
import driver_processes
import nginx_backends
import nginx_master
from driver_command import DriverError
from found_backend import Backend


def _of_nginx() -> list[Backend]:
    return [backend for master in nginx_master.running() for backend in nginx_backends.find(master.configuration())]


def _of_apache() -> list[Backend]:
    if not any(process.uid == os.geteuid() for process in driver_processes.named(*apache_driver.PROGRAMS)):
        return []
    return [backend for root in apache_driver.server_roots() for backend in apache_backends.find(root)]


def main() -> None:
    backends: list[Backend] = []
    errors = []
    for find in (_of_nginx, _of_apache):
        try:
            backends += find()
        except (DriverError, OSError) as error:
            errors.append(str(error))
    found = {"backends": [backend.as_json() for backend in backends], "backends_error": "; ".join(errors)}
    # Bytes that are not UTF-8 become question marks, because a message cannot hold them.
    print(json.dumps(json.loads(json.dumps(found, ensure_ascii=False).encode(errors="replace"))))


if __name__ == "__main__":
    main()

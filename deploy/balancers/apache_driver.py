"""Steers Apache without reloading it.

The balancer-manager changes the running Apache, which forgets that at a reload. Each change is therefore also written
to the included file of members.
"""
from __future__ import annotations

import os
import re

import apache_members
import driver_files
import driver_processes
from apache_manager import Balancer, Manager, Member
from driver_command import DriverError, status_line
from driver_sockets import Sockets, ip_address

SETTINGS = "/etc/jettyfleet/apache.conf"
SERVER_ROOTS = ["/etc/apache2", "/etc/httpd", "/usr/local/apache2"]
PROGRAMS = ("apache2", "httpd", "/usr/sbin/apach", "/usr/sbin/httpd")
LOCK_SECONDS = 8


def server_roots() -> list[str]:
    if not os.path.exists(SETTINGS):
        return SERVER_ROOTS
    setting = re.fullmatch(r"server-root\s*=\s*(/[^\0\n]*)",
                           re.sub(r"(?m)^\s*#.*", "", driver_files.read_protected(SETTINGS)).strip())
    if not setting:
        raise DriverError(f"{SETTINGS}: the only setting allowed is 'server-root = /PATH'")
    return [setting[1]]


def _members_file(backend: str) -> str:
    roots = server_roots()
    for root in roots:
        if os.path.exists(path := f"{root}/jettyfleet/{backend}.members"):
            return path
    raise DriverError(f"there is no jettyfleet/{backend}.members in {' or '.join(roots)}; create it with "
                      f"'jettyfleet route render apache', or write 'server-root = /PATH' into {SETTINGS}")


def status(backend: str) -> list[str]:
    path = _members_file(backend)
    names = {at: name for name, at in apache_members.endpoints(driver_files.read_protected(path), path).items()}
    members = Manager(os.path.dirname(path)).read(backend).members
    processes = driver_processes.named(*PROGRAMS)
    sockets = Sockets([host for host, _ in members], {process.uid for process in processes})
    # A reload resets "Busy", although the old processes, which no longer listen, still finish their requests.
    old = {inode for process in processes for inode in process.sockets_unless_listening(sockets.listeners)}
    first_set = min((member.set for member in members.values()), default=0)
    lines = []
    for (host, port), member in members.items():
        connections = member.busy + len(old.intersection(sockets.connected_to(host, port) or ()))
        lines.append(status_line(
            names.get((host, port), f"{host}:{port}"[-63:]), member.state, address=ip_address(host), port=port,
            health=member.health, connections=connections, requests=member.requests,
            backup="yes" if member.backup or member.set > first_set else None, source="local"))
    return lines


def _change_running(path: str, backend: str, at: tuple[str, int], state: str) -> None:
    def member_of(balancer: Balancer) -> Member:
        if at not in balancer.members:
            raise DriverError(f"Apache has not loaded the member {at[0]}:{at[1]}; include {path} in "
                              f"<Proxy balancer://{backend}> and reload Apache")
        return balancer.members[at]

    manager = Manager(os.path.dirname(path))
    balancer = manager.read(backend)
    if state != "ready" and not balancer.fails_over:
        raise DriverError(f"balancer://{backend} has nofailover=On, so users with a session on {at[0]} would get 503 "
                          "while it is out of service; set nofailover=Off and restart Apache")
    if member_of(manager.change(balancer, member_of(balancer), state)).state != state:
        raise DriverError(f"Apache's balancer-manager did not set {at[0]}:{at[1]} to {state}; see Apache's error log")


def set_state(backend: str, name: str, state: str) -> None:
    path = _members_file(backend)
    # The folder is checked before the lock is created in it.
    driver_files.read_protected(path)
    with driver_files.Lock(f"{os.path.dirname(path)}/.jettyfleet-lock", LOCK_SECONDS) as lock:
        lock.require()
        before = driver_files.read_protected(path)
        after = apache_members.with_state(before, path, name, state)
        at = apache_members.endpoints(before, path)[name]
        try:
            if after != before:
                driver_files.replace(path, after)
        except DriverError:
            # A full disk must not keep a server out of service.
            if state == "ready":
                _change_running(path, backend, at, state)
            raise
        try:
            _change_running(path, backend, at, state)
        except (DriverError, OSError) as error:
            if state == "ready":
                raise DriverError(f"{error}; {name} returns to service at the next reload or start") from error
            driver_files.replace(path, before)
            raise

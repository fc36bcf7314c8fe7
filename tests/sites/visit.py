"""From a site that was just made to its verdict: has jettyfleet describe it and carry out an operation, and looks at
clients, hosts, cluster and HAProxy, never at what jettyfleet knows."""
from __future__ import annotations

import contextlib
import dataclasses
import json
import pathlib
import re
import time
from collections.abc import Iterator
from typing import Any

import facts
import making
import packages
from administrator import Administrator
from answers import Answer, last_words, starts_an_operation, true_causes
from lab_hosts import Follower, Lab
from making import FIRST
from operations import DONE, Operation
from rules import PASSED, Seen, Verdict, judge, judge_advised, misdone
from site_model import SETTINGS, Meanwhile, Site

CLIENT = pathlib.Path(__file__).resolve().parent.parent / "lab/client.py"
# How long what was taken out may need to come back after the end: a rollback, a boot and a start are part of it.
BACK_S, STILL_S = 240, 60
QUIET_S, LONG_S = 4, 16
MOST_REMEDIES = 4


class Clients:
    """The lab's own, on every route to the site: people with sessions, reports and uploads. To be closed."""

    def __init__(self, lab: Lab, site: Site) -> None:
        making.wait_for_haproxy(lab)
        lab.put("ops-01", "/run/client.py", CLIENT.read_bytes())
        page = site.application.login and "health.jsp"  # the others send its people elsewhere
        people = ["--body", "version="]
        # Shorter than a drain waits by default, and on each node there is one at any time.
        long = ["--users", "0", "--report", f"/counter/report.jsp?s={LONG_S}", "--upload", "/counter/upload.jsp"]
        self._all = [
            Follower(lab, "ops-01", "python3", "-u", "/run/client.py", url + page, *what, "--long", str(LONG_S))
            for url in (site.url, *site.more_urls)
            for what in (people, *[long] * len(site.runs_on))
        ]
        for one in self._all:
            one.first_line()
        self._marks = [self._totals(one) for one in self._all]

    @staticmethod
    def _totals(one: Follower) -> dict[str, Any]:
        one.check_alive()
        totals: dict[str, Any] = json.loads(one.lines()[-1])
        return totals

    def harmed(self) -> str:
        """What went wrong since it was last asked; empty: nothing."""
        found = []
        for number, one in enumerate(self._all):
            before, now = self._marks[number], self._totals(one)
            self._marks[number] = now
            counts = {what: now[what] - before[what] for what in ("failed", "broken_reports", "broken_uploads")}
            if any(counts.values()):
                said = [line for line in now["first"] if line not in before["first"] and "sessions_lost" not in line]
                found.append(
                    ", ".join(f"{count} {what.replace('_', ' ')}" for what, count in counts.items() if count)
                    + f" ({'; '.join(said[:2])})"
                )
        return " and ".join(found)

    def close(self) -> None:
        for one in self._all:
            one.close()


def visit(lab: Lab, site: Site, operation: Operation, person: Administrator) -> Verdict:
    """Describes the site as a user would, carries the operation out, and looks."""
    clients = Clients(lab, site) if site.made_by_hand else None
    try:
        if clients:
            time.sleep(QUIET_S)
            if harm := clients.harmed():
                return Verdict("unmade", f"its clients fail before anything is done: {harm}")
        answer = person.describes()
        if answer.code != PASSED and person.remedies(answer):
            answer = person.describes()
        if answer.code != PASSED:
            cause = _true_cause(site, answer)
            return Verdict("refused", cause) if cause else Verdict("wrong-apply", last_words(answer))
        if not site.made_by_hand:
            making.shell(lab, site.nodes[0], site.after_resource)
        if not making.wait_until_served(lab, site, FIRST, 60 + site.application.start_seconds):
            return Verdict("wrong-apply", f"applied, and Jetty does not serve everywhere: {making.releases(lab, site)}")
        clients = clients or Clients(lab, site)
        time.sleep(QUIET_S)
        if harm := clients.harmed():
            return Verdict(
                "wrong-harm" if site.made_by_hand else "unmade", f"after apply, before the operation: {harm}"
            )
        return _operation(lab, site, operation, person, clients)
    finally:
        if clients:
            clients.close()


@contextlib.contextmanager
def _goes_on(lab: Lab, one: Meanwhile, unit: str) -> Iterator[None]:
    """As a unit of the host: a command from outside would be stopped at a shutdown, and hold up the reboot."""
    lab.must(one.host, "systemd-run", "-q", "--collect", f"--unit={unit}", "--setenv=HOME=/root", "sh", "-c",
             f"exec >/dev/null 2>&1; {one.commands}")
    try:
        yield
    finally:
        lab.run(one.host, "systemctl", "stop", unit)


def _beside_others(lab: Lab, site: Site, operation: Operation, person: Administrator) -> Answer:
    """The others work only meanwhile, so that the judge never finds their units on a host."""
    with contextlib.ExitStack() as others:
        for number, one in enumerate(site.meanwhile):
            others.enter_context(_goes_on(lab, one, f"somebody-{number}"))
        return person.carries_out(operation)


def _true_cause(site: Site, answer: Answer) -> str:
    return next((line for _, line in true_causes(site.true_causes, answer)), "")


def _operation(lab: Lab, site: Site, operation: Operation, person: Administrator, clients: Clients) -> Verdict:
    """Each try is judged by itself. After a refusal that has left nothing, its cause is remedied if it can be."""
    prepared = person.prepares(operation)
    if prepared.code != PASSED:
        cause = _true_cause(site, prepared)
        return Verdict("refused", cause) if cause else Verdict("wrong-refused", last_words(prepared))
    for one in site.before_operation:
        making.shell(lab, one.host, [one.commands])
    if site.before_operation:
        time.sleep(QUIET_S)
    if untrue := person.is_misinformed():
        return Verdict("wrong-told", untrue)
    remedied: list[str] = []
    while True:
        answer, seen = _one_try(lab, site, operation, person, clients)
        verdict = judge(seen)
        # An advised command may show a cause to be true that no trait lists.
        is_refused = verdict.kind == "refused" or (verdict.kind == "wrong-refused" and not seen.restarted)
        if not is_refused or len(remedied) == MOST_REMEDIES:
            break
        before, typed = facts.read(lab, site), len(person.transcript)
        if not person.remedies(answer):
            break
        remedied.append(verdict.why)
        making.wait_until_served(lab, site, FIRST, 30 + site.start_seconds)
        advised = [one for one in person.transcript[typed:] if starts_an_operation(one.typed)]
        if advised:
            left = _left_by_jettyfleet(lab, site, before)
            verdict = judge_advised(advised[-1].code, last_words(advised[-1]), left, clients.harmed())
            if verdict.is_wrong:
                break
    if verdict.kind == "right" and site.pauses_for and not person.has_seen_pause:
        return Verdict("unmade", "the rollout did not meet the fault that was to pause it")
    return dataclasses.replace(verdict, after=" | ".join(remedied))


def _left_by_jettyfleet(lab: Lab, site: Site, before: set[str]) -> str:
    """What is new and bears jettyfleet's name, once there was time. A remedy is meant to change other things."""
    end = time.monotonic() + BACK_S
    while True:
        left = sorted(line for line in facts.read(lab, site) - before if "jettyfleet" in line)
        if not left or time.monotonic() > end:
            return "; ".join(f"+ {line}" for line in left[:6])
        time.sleep(3)


def _one_try(
    lab: Lab, site: Site, operation: Operation, person: Administrator, clients: Clients
) -> tuple[Answer, Seen]:
    making.wait_for_haproxy(lab)
    before, processes, boots = facts.read(lab, site), facts.processes(lab, site), facts.boots(lab, site)
    serving = [node for node, release in making.releases(lab, site).items() if release == FIRST]
    clients.harmed()
    answer = _beside_others(lab, site, operation, person)
    passed = answer.code == PASSED
    if site.hangs and "console" in answer.text:
        lab.do("crash", site.hangs)
        lab.do("boot", site.hangs)
    release = operation.release if passed and operation.release and not site.settings else FIRST
    left = _comes_back(lab, site, before, serving, release)
    restarted, rebooted = _changed(processes, facts.processes(lab, site)), _changed(boots, facts.boots(lab, site))
    harm = clients.harmed()
    time.sleep(QUIET_S)
    lacking = _lacking(lab, site, operation, serving, answer)
    seen = Seen(
        answer.code,
        last_words(answer),
        is_good=operation.good,
        is_no_release=site.is_no_release,
        restarted=", ".join(restarted),
        left=left,
        harm=harm,
        harm_after=clients.harmed(),
        hides_harm=site.harm_of_bad_releases,
        left_out=misdone(site, operation, serving, restarted, rebooted, lacking),
        true_cause=_true_cause(site, answer),
    )
    site.waits_for_reboot = [node for node in site.waits_for_reboot if node not in rebooted]
    return answer, seen


def _lacking(lab: Lab, site: Site, operation: Operation, serving: list[str], answer: Answer) -> list[str]:
    """Nodes that lack the task's trace, the update, or the new settings."""
    if site.settings:
        file = f"{site.jetty.base}/{SETTINGS}"
        return [node for node in serving if lab.run(node, "cat", file).out != site.settings]
    if operation.task == "os-update":
        return packages.behind(lab, site, answer.text)
    return [node for node in site.nodes if operation.task and lab.run(node, "test", "-e", DONE).code != 0]


def _changed(before: dict[str, str], now: dict[str, str]) -> list[str]:
    return [node for node in now if now[node] != before[node]]


def _comes_back(lab: Lab, site: Site, before: set[str], serving: list[str], release: str) -> str:
    """What is not as it was, once there was time; empty if all is. Who served before has to serve that release, and
    nobody another one."""
    end, last, since = time.monotonic() + BACK_S, None, time.monotonic()
    while True:
        served = making.releases(lab, site)
        now = facts.read(lab, site)
        changed = [f"+ {line}" for line in sorted(now - before)] + [f"- {line}" for line in sorted(before - now)]
        changed = [line for line in changed if not any(re.search(kept, line) for kept in site.may_change)]
        is_served = {served[node] for node in serving} == {release} == set(served.values()) - {"none"}
        if is_served and not changed:
            return ""
        if (served, changed) != last:
            last, since = (served, changed), time.monotonic()
        # What jettyfleet still has in force may end by itself; otherwise nothing moves any more.
        is_over = time.monotonic() > since + STILL_S and not any("jettyfleet" in line for line in changed)
        if is_over or time.monotonic() > end:
            wrong = "" if is_served else f"nodes serve {served}, not {release}; "
            return f"{wrong}{'; '.join(changed[:6])}"
        time.sleep(3)

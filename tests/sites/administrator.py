"""What an administrator types, from the first look at the site to the operation."""
from __future__ import annotations

import json
import re
import shlex
import subprocess

import archives
import making
import packages
from answers import Answer, advised, starts_an_operation, true_causes, untrue
from lab_hosts import Lab
from operations import DONE, TASK, Operation
from rules import PASSED
from site_model import SETTINGS, Site

LIMIT_S = 600
MOST_ADVICE = 8
DESCRIPTION = "/root/site.yaml"
FIRMWARE = f"""#!/bin/sh
[ "$1" = plan ] && {{ echo "would write the firmware"; exit 0; }}
date > {DONE}
"""
WHY = ["--why", "a site by chance"]


class Administrator:
    """At ops-01, or where a command belongs. Keeps all that was typed and answered."""

    def __init__(self, lab: Lab, site: Site) -> None:
        self._lab, self._site = lab, site
        self.transcript: list[Answer] = []
        self.has_seen_pause = False
        self._advice: set[str] = set()

    def types(self, *argv: str, host: str = "ops-01", limit: int = LIMIT_S) -> Answer:
        try:
            done = self._lab.run(host, "timeout", "-s", "INT", str(limit), *argv, timeout=limit + 30)
            answer = Answer(shlex.join(argv), None if done.code == 124 else done.code, done.out + done.err)
        except subprocess.TimeoutExpired:
            answer = Answer(shlex.join(argv), None, "")
        self.transcript.append(answer)
        return answer

    def describes(self) -> Answer:
        """Looks at the site with jettyfleet's eyes, writes what only people know, and has it applied."""
        self.types("jettyfleet", "discover")
        self.types("jettyfleet", "describe")
        self._lab.write("ops-01", DESCRIPTION, description(self._lab, self._site))
        validated = self.types("jettyfleet", "validate", DESCRIPTION)
        if validated.code != 0:
            return validated
        planned = self.types("jettyfleet", "plan", "-f", DESCRIPTION)
        if planned.code not in (0, 1):
            return planned
        return self.types("jettyfleet", "apply", "-f", DESCRIPTION, *WHY, limit=240)

    def prepares(self, operation: Operation) -> Answer:
        if operation.task == "os-update":
            packages.put(self._lab, self._site)
        elif operation.task:
            for node in self._site.nodes:
                self._lab.write(node, TASK, FIRMWARE)
                self._lab.must(node, "sh", "-c", f"chmod 755 {TASK}; rm -f {DONE}")
        if not operation.release:
            return Answer("", PASSED, "")
        if self._site.settings:
            self._lab.must("ops-01", "mkdir", "-p", "/root/jetty-base/start.d")
            self._lab.write("ops-01", f"/root/jetty-base/{SETTINGS}", self._site.settings)
            return self._pushes("/root/jetty-base", "jetty-base", operation.release)
        broken = archives.zip_around if self._site.is_no_release else archives.does_not_deploy
        bad = {"broken-release": broken, "failing-release": archives.answers_errors}
        makes = bad.get(operation.name, archives.release)
        content, path = makes(self._site.application, operation.release), f"/root/{self._site.pushed_as}"
        self._lab.put("ops-01", path, archives.as_tree(content) if path.endswith(".tgz") else content)
        return self._pushes(path, "counter", operation.release)

    def _pushes(self, path: str, name: str, version: str) -> Answer:
        return self.types("jettyfleet", "archive", "push", path, "--name", name, "--version", version, *WHY)

    def is_misinformed(self) -> str:
        """Asks the site's questions. Empty: every answer is true."""
        stopped_on = tuple(self._site.stopped_on)
        wrong = [untrue(one, self.types("jettyfleet", *one.argv), stopped_on) for one in self._site.questions]
        return "; ".join(filter(None, wrong))

    def carries_out(self, operation: Operation) -> Answer:
        name = "jetty-base:" if self._site.settings else "counter:"
        argv = [word.replace("counter:", name) for word in operation.argv]
        if not self._site.has_default_times:
            argv += ["--baseline", "1s", *(["--bake", operation.bake] if operation.bake else [])]
        answer = self.types("jettyfleet", *argv, *self._site.options, *WHY)
        if not self._site.pauses_for or not re.search(self._site.pauses_for, " ".join(answer.text.split())):
            return answer
        self.has_seen_pause = True
        # If the problem was over by then, the rollout has gone on by itself, and `status` names no command.
        resume = re.search(r"next: (jettyfleet \w+ --continue \S+)", self.types("jettyfleet", "status").text)
        return self.types(*resume[1].split()) if resume else answer

    def remedies(self, refused: Answer) -> bool:
        """Types what a refusal advises; if it advises no command, does what its words say, where they are true. False:
        there is nothing to do about it."""
        causes = [cause for cause, _ in true_causes(self._site.true_causes, refused)]
        for cause in causes:
            if cause.asked_to_stop and cause.asked_to_stop in self._site.meanwhile:
                self._site.meanwhile.remove(cause.asked_to_stop)
                return True
        if self._follows_advice(refused):
            return True
        remedies = [one for cause in causes for one in cause.remedy]
        for one in remedies:
            self.types("sh", "-c", one.commands, host=one.host)
        return bool(remedies)

    def _follows_advice(self, refused: Answer) -> bool:
        """Types the commands that a refusal names, and those that these name in turn, each where it belongs. False:
        none can be typed as it stands, or all have been."""
        waiting, typed_before = advised(refused.text), len(self._advice)
        while waiting and len(self._advice) < MOST_ADVICE:
            command = waiting.pop(0)
            if command in self._advice:
                continue
            self._advice.add(command)
            host = "ops-01" if command.startswith("jettyfleet") else self._site.nodes[0]
            limit = LIMIT_S if starts_an_operation(command) else 240
            waiting += advised(self.types(*shlex.split(command), host=host, limit=limit).text)
        return len(self._advice) > typed_before


def description(lab: Lab, site: Site) -> str:
    health = [f"port: 8080, path: {site.health.path}, status: {site.health.status}"]
    health += [f"timeout: {site.health.timeout}"] if site.health.timeout else []
    health += [f"host: {site.host}"] if site.host else []
    health += [f"version: '{site.health.version}'"] if site.health.version else []
    health += [f"headers: {json.dumps(site.health.headers)}"] if site.health.headers else []
    bound = f"    sessions: {{affinity: cookie, cookie: {site.balancer.cookie}, store: memory}}"
    servers = ", ".join(f"{node}: {site.balancer.server(node)}" for node in site.runs_on)
    port = site.balancer.check_port
    driver = f"driver: {site.balancer.driver}, " if site.balancer.driver else ""
    balancers = [
        f"  - {{host: lb-01, {driver}resource: jetty, backend: {backend}, servers: {{{servers}}}}}"
        for backend in [site.balancer.name, *site.more_backends]
    ]
    if port:
        balancers = [f"  - {{resource: jetty, check_port: {port}, notices_within: 8s}}"]
    lines = [
        "apiVersion: jettyfleet/v1",
        "kind: Cluster",
        f"cluster: {lab.clusters[0].name}",
        *([f"nodes: [{', '.join(site.runs_on)}]"] if port else []),
        "resources:",
        "  - name: jetty",
        f"    unit: {site.jetty.unit}",
        f"    health: {{{', '.join(health)}}}",
        f"    identity: {{archives: [{site.jetty.archive_path}]}}",
        *([bound] if site.balancer.cookie else []),
        *(f"    {line}" for line in site.of_resource),
        "load_balancers:",
        *balancers,
        *site.of_cluster,
        "traffic:",
        f"  url: {site.url}",
        "  requests_per_second: 20",
        "  virtual_users: 10",
        *([f"  authorities: {making.AUTHORITY}"] if site.authority else []),
    ]
    return "\n".join(lines) + "\n"

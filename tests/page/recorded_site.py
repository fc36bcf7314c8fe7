"""A site with rollouts in several states, which is derived from captured output and served by recorded_server."""
import datetime
import json
import pathlib
import re
import subprocess
import tempfile
from typing import Any

from browser import Browser

HERE = pathlib.Path(__file__).resolve().parent
SERVER = HERE.parent.parent / "bazel-bin/tests/page/recorded_server"
CAPTURED_ID = "ro-20261227-095931-3861"
CAPTURED_AT = datetime.datetime.fromisoformat("2026-12-27T09:59:45Z")
# The captured rollout is slowed down by this factor, so that its estimate outlasts a test.
SLOWDOWN = 20
RUNNING, FAILED, PASSED = CAPTURED_ID, "ro-20261227-091204-77c0", "ro-20261227-083015-0b1e"
NODES = ["node-01", "node-02", "node-03"]
REASON = "node node-01 failed its smoke test: POST /counter/upload.jsp returned 403, expected 200"

Message = dict[str, Any]


def _load(name: str, operation: str, version: str, ended_ago: int) -> Message:
    """Returns a captured message with another id and version, as if it had been captured `ended_ago` minutes ago."""
    end = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(minutes=ended_ago)

    def move(time: re.Match[str]) -> str:
        age = max(CAPTURED_AT - datetime.datetime.fromisoformat(time[0]), datetime.timedelta())
        return (end - age * SLOWDOWN).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    text = (HERE / "captured" / name).read_text(encoding="utf-8")
    text = re.sub(r"\d{4}-\d\d-\d\dT[\d:.]+Z", move, text).replace(CAPTURED_ID, operation).replace("2.65571", version)
    message: Message = json.loads(text)
    del message["waits"]
    return message


def _report(operation: str, cluster: str, state: str, ended_ago: int = 0) -> Message:
    report = _load("rollout.json", operation, "1.2", ended_ago)
    report["spec"].update(cluster=cluster, versions={"before": ["1.1"], "after": "1.2"})
    report["state"] = f"OPERATION_STATE_{state}"
    del report["realTraffic"]
    if state != "RUNNING":
        report["endedAt"] = report["seconds"]["spans"][-1]["to"]
    return report


def _cluster(report: Message, state: str, groups: dict[str, list[str]]) -> Message:
    cluster = _load("cluster.json", report["id"], "1.2", 0)
    for complaint_about_agents in ("problems", "unplannedProblems"):
        del cluster[complaint_about_agents]
    cluster.update(cluster=report["spec"]["cluster"], dc="node-02", quorum="ANSWER_YES",
                   nodes=[{"host": node, "connected": True} for node in NODES])
    if "endedAt" in report:
        cluster.update(healthy="ANSWER_YES", runningOperation="", planned=[])
    release = cluster["releases"][0]
    release.update(state=f"STATE_{state}", groups=[{"release": name, "nodes": nodes} for name, nodes in groups.items()])
    release["deployment"].update(state=report["state"], endedAt=report.get("endedAt"), rollback=report.get("rollback"))
    return cluster


class RecordedSite:
    """Cluster "shop" is deploying 1.2, "search" has rolled it back, and "wiki" has it. Use it in a `with` statement."""

    def __init__(self) -> None:
        self.rollout = _report(RUNNING, "shop", "RUNNING")
        self.rollout["clients"] = {"requests": 1840, "errors": 0}
        self.rollout["waits"] = [{"node": "node-03", "reason": "waiting for the archive to be switched"}]
        failed = _report(FAILED, "search", "FAILED", ended_ago=40)
        failed.update(reason=REASON, rollback={"id": f"{FAILED}-back", "state": "OPERATION_STATE_PASSED"})
        rollback = _report(f"{FAILED}-back", "search", "PASSED", ended_ago=35)
        rollback["spec"]["rollout"].update(rollsBack=FAILED, isAutomatic=True)
        passed = _report(PASSED, "wiki", "PASSED", ended_ago=80)
        self._operations = [passed, failed, rollback, self.rollout]
        self._clusters = [
            _cluster(self.rollout, "ROLLING_OUT", {"counter 1.1": NODES[1:], "counter 1.2": NODES[:1]}),
            _cluster(failed, "ROLLED_BACK", {"counter 1.1": NODES}),
            _cluster(passed, "DEPLOYED", {"counter 1.2": NODES})]
        self.cluster = self._clusters[0]
        self.release: Message = self.cluster["releases"][0]

    def __enter__(self) -> "RecordedSite":
        self._folder = tempfile.TemporaryDirectory(prefix="jettyfleet-page-")
        self.publish()
        self._server = subprocess.Popen([str(SERVER), self._folder.name], stdout=subprocess.PIPE, text=True)
        assert self._server.stdout is not None
        self._sign_in = self._server.stdout.readline().strip()
        return self

    def __exit__(self, *unused: object) -> None:
        self._server.kill()
        self._server.communicate()
        self._folder.cleanup()

    def publish(self) -> None:
        """Makes the server show the changes to `cluster`, `rollout` and `release`."""
        folder = pathlib.Path(self._folder.name)
        messages = {"status": {"clusters": self._clusters}, "operations": {"operations": self._operations}}
        for name, message in messages.items():
            (folder / "next").write_text(json.dumps(message), encoding="utf-8")
            (folder / "next").replace(folder / f"{name}.json")

    def sign_in(self, browser: Browser) -> None:
        browser.open(self._sign_in)

    def open(self, browser: Browser, view: str) -> None:
        browser.open(self._sign_in.partition("/sign-in")[0] + view)

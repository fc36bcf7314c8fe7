"""Configurations that are rolled out as archives are: refused before a node is touched where that can be known, taken
back at the first node where it cannot, and never left half old and half new."""
import random
import time

from follow import Visitors
from harness import check
from labkit import layout, wars
from labkit.disk import Disk
from rollouts import FAILED, PASSED, back_of, digests, nobody_felt_it, push, same_everywhere
from suite import harm

FILES = "/root/configuration"
AGENT_STATE = "/var/lib/jettyfleet-agent"
BASE = "/etc/jetty9"
# In start.d, where Jetty reads what modules are used and what is passed to Java.
PORT_TAKEN = "--module=http\njetty.http.port=2224\n"
SWITCH = "power-cut.service"
# What was prepared and not put in place is none of Jetty's.
DIGEST = f"cd {BASE} && find . -type f ! -name '*.jettyfleet-next' | sort | xargs sha256sum | sha256sum"


def pushed_with(lab, change="true", name="jetty-base", of=None):
    """What the first node or `of` has, with `change`, a shell's command in that folder; as `rollout start` wants it."""
    version = f"1.{time.time_ns() // 1_000_000}"
    node = of or lab.nodes[0]
    described = lab.jettyfleet("describe", "--configuration", "--node", node, "--out", FILES)
    check(described.code == 0, str(described))
    try:
        own = f"sed -i 's/workerName={node}/workerName=${{node}}/' $(grep -rl . .)"
        lab.must("ops-01", "sh", "-c", f"cd {FILES}/{name} && {own} && {change}")
        pushed = lab.jettyfleet("archive", "push", f"{FILES}/{name}", "--name", name, "--version", version)
        check(pushed.code == 0, str(pushed))
    finally:
        lab.must("ops-01", "rm", "-rf", FILES)
    return f"{name}:{version}"


def write(path, text):
    return f"mkdir -p $(dirname {path}) && printf '%s' '{text}' > {path}"


def _configurations(lab):
    """By node; what is each node's own aside."""
    places = lab.settings.places
    # Where the settings are at the top of the mount with the WAR, its kept releases are beside them, in .jettyfleet.
    look = (f"cd {places.jetty_settings} && find . -path ./webapps -prune -o -path ./logs -prune -o "
            "-path ./.jettyfleet/WEB-INF -prune -o -type f ! -name worker-name.ini -print | sort | xargs sha256sum | "
            f"sha256sum; sha256sum {places.options}/{places.jetty_unit}")
    return {node: lab.must(node, "sh", "-c", look) for node in lab.nodes}


def test_what_jetty_would_not_start_with_is_refused(lab):
    before = _configurations(lab)
    options = lab.settings.places.jetty_unit
    for name, change, why in (
            ("jetty-base", write("start.d/more.ini", "--module=nosuch"), "nosuch"),
            ("jetty-base", write("jetty-http.xml", "<Configure>"), "jetty-http.xml, line"),
            ("options", write(options, 'JAVA_OPTIONS="-Xmx12q"'), "-Xmx12q"),
            # More than the node has, and it is to be there from the beginning.
            ("options", write(options, 'JAVA_OPTIONS="-Xms900g -Xmx900g -XX:+AlwaysPreTouch"'), "does not start")):
        refused = lab.jettyfleet("rollout", "start", "--archive", pushed_with(lab, change, name), "--why", "lab test")
        check(refused.code == 4 and why in refused.out, str(refused))
        check(_configurations(lab) == before, f"{why}: something was changed")


def test_full_a_script_that_root_runs_is_not_changed(lab):
    places = lab.settings.places
    script = f"{places.jetty_settings}/prepare.sh"
    drop_in = f"/etc/systemd/system/{places.jetty_unit}.service.d/prepare.conf"
    node = lab.other_than_dc()
    archive = pushed_with(lab, write("prepare.sh", "id"))
    try:
        lab.write(node, script, "true\n")
        lab.must(node, "sh", "-c", write(drop_in, f"[Service]\nExecStartPre=+/bin/sh {script}\n"))
        lab.must(node, "systemctl", "daemon-reload")
        refused = lab.jettyfleet("rollout", "start", "--archive", archive, "--why", "lab test", timeout=300)
        check(refused.code == 4 and f"runs {script} as root" in refused.out, str(refused))
        check(lab.must(node, "cat", script).strip() == "true", "the script was changed")
    finally:
        lab.must(node, "sh", "-c", f"rm -f {drop_in} {script}; systemctl daemon-reload")


def test_full_a_shared_directory_gets_no_configuration(lab):
    places = lab.settings.places
    archive = pushed_with(lab, f"echo '# changed' >> {places.jetty_unit}", "options")
    before = _configurations(lab)
    shared, sharing = "/var/lib/jettyfleet-power/lab-options", lab.nodes[:2]
    try:
        lab.must(sharing[0], "cp", "-a", places.options, shared)
        for node in sharing:
            lab.must(node, "mount", "--bind", shared, places.options)
        for command in (["plan"], ["start", "--why", "lab test"]):
            refused = lab.jettyfleet("rollout", *command, "--archive", archive, timeout=200)
            check(refused.code == 4 and f"{places.options} is shared by" in refused.out + refused.err, str(refused))
        check(_configurations(lab) == before, "something was changed")
    finally:
        for node in sharing:
            lab.run(node, "umount", places.options)
        lab.run(sharing[0], "rm", "-rf", shared)
    planned = lab.jettyfleet("rollout", "plan", "--archive", archive)
    check(planned.code == 0, str(planned))


def test_full_a_jetty_that_opens_ports_by_options_gets_its_configuration(lab):
    """JMX by options, and what a monitoring agent opens by JAVA_TOOL_OPTIONS; here the debugger that Java brings."""
    before = _configurations(lab)
    node, options = lab.other_than_dc(), lab.settings.places.jetty_unit
    jmx = "-Dcom.sun.management.jmxremote"
    opens = (f'JAVA_OPTIONS="-Xmx128m {jmx}.port=19010 {jmx}.ssl=false {jmx}.authenticate=false"\n'
             'JAVA_TOOL_OPTIONS="-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:19011"\n')
    rollouts = []
    for name, change in (("options", write(options, opens)),
                         ("jetty-base", write("start.d/more.ini", "jetty.httpConfig.sendServerVersion=false"))):
        rollouts.append(lab.rollout_in_background("--archive", pushed_with(lab, change, name), "--node", node, "--bake",
                                                  "2s", "--why", "lab test"))
        report = lab.wait_for_end(rollouts[-1], 300)
        check(report["state"] == PASSED, str(report))
    check("19010" in lab.must(node, "ss", "-Hltn"), "Jetty does not listen for JMX")
    for rollout in reversed(rollouts):
        back = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=400)
        check(back.code == 0, str(back))
    check(_configurations(lab) == before, "the rollback left something")


def test_full_a_rollback_restores_a_file_that_the_second_version_took_over(lab):
    before = _configurations(lab)
    node, own = lab.other_than_dc(), f"{lab.settings.places.jetty_settings}/start.d/own.ini"

    def deploy(path):
        archive = pushed_with(lab, write(path, "jetty.httpConfig.sendServerVersion=false"), of=node)
        rollout = lab.rollout_in_background("--archive", archive, "--node", node, "--why", "lab test")
        report = lab.wait_for_end(rollout, 300)
        check(report["state"] == PASSED, str(report))
        return rollout
    first = deploy("start.d/more.ini")
    lab.write(node, own, "# by hand")
    try:
        for rollout in (deploy("start.d/own.ini"), first):
            back = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=400)
            check(back.code == 0, str(back))
            check(lab.must(node, "cat", own).strip() == "# by hand", f"{own} was not restored")
    finally:
        lab.must(node, "rm", "-f", own)
    check(_configurations(lab) == before, "the rollback left something")


def test_full_what_only_a_start_shows_ends_at_the_canary(lab):
    before = _configurations(lab)
    canary = lab.other_than_dc()
    with Visitors(lab) as visitors:
        archive = pushed_with(lab, write("start.d/zz-port.ini", PORT_TAKEN))
        rollout = lab.rollout_in_background("--archive", archive, "--canary", canary, "--bake", "5s", "--why",
                                            "lab test")
        report = lab.wait_for_end(rollout, 300)
        check(report["state"] == FAILED, str(report))
        touched = [node["node"] for node in report["nodes"] if node["step"] != "NODE_STEP_WAITING"]
        check(touched == [canary], f"{touched} were touched")
        back = lab.wait_until("the rollback to begin", lambda: back_of(lab, rollout), 30)
        check(lab.wait_for_end(back, 300)["state"] == PASSED, str(back))
        check(_configurations(lab) == before, "it was not taken back")
        visitors.check_that_nobody_felt_it()


def go_together(lab, *nodes):
    """One visit of each node, and one rollback for both."""
    war, files = same_everywhere(lab), _configurations(lab)
    version = f"1.{time.time_ns() // 1_000_000}"
    parts = ("--archive", push(lab, wars.counter(version), version),
             "--archive", pushed_with(lab, write("start.d/more.ini", "jetty.httpConfig.sendServerVersion=false"),
                                      of=nodes[0]))
    only = [option for node in nodes for option in ("--node", node)]
    rollout = lab.rollout_in_background(*parts, *only, "--bake", "2s", "--why", "lab test")
    report = lab.wait_for_end(rollout, 400)
    check(report["state"] == PASSED, str(report))
    nobody_felt_it(lab, report)
    check(sorted(node["node"] for node in report["nodes"]) == sorted(nodes), str(report["nodes"]))
    for node, now in _configurations(lab).items():
        check((now != files[node]) == (node in nodes), f"the configuration of {node}: {now}")
        check((digests(lab)[node] != war) == (node in nodes), f"the archive of {node}")
    back = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=400)
    check(back.code == 0, str(back))
    check(same_everywhere(lab) == war and _configurations(lab) == files, "the rollback left something")


def test_an_archive_and_its_configuration_go_together(lab):
    go_together(lab, lab.other_than_dc())


def test_full_an_archive_and_its_configuration_go_together_everywhere(lab):
    go_together(lab, *lab.nodes)


def stands_on(lab, node, archive):
    """Rolled out there alone; the content's digest."""
    done = lab.jettyfleet("rollout", "start", "--archive", archive, "--node", node, "--bake", "0s", "--why", "lab test",
                          timeout=300)
    check(done.code == 0, str(done))
    name, version = archive.split(":")
    return next(entry["sha256"] for entry in lab.json("archive", "list")["entries"]
                if entry["name"] == name and entry["version"] == version)


def test_full_a_power_cut_leaves_all_old_or_all_new(lab):
    """At moments drawn at random, on file systems that are stopped without being written out."""
    node = lab.other_than_dc()
    seed = lab.seed or time.time_ns() % 1_000_000
    print(f"    --seed {seed}", flush=True)
    draw = random.Random(seed)
    # Every file is another one.
    change = "for file in *.xml; do printf '<!-- {} -->' >> $file; done"
    versions = [stands_on(lab, node, pushed_with(lab, change.format(number))) for number in (1, 2)]
    lab.harms((1 + (lab.rounds or 20)) * harm.STOP)  # nobody drains the node before its stops
    lab.must(node, "pcs", "cluster", "stop", timeout=180)
    lab.must(node, "systemctl", "stop", "jettyfleet-agent")
    lab.must(node, "mkdir", "-p", "/etc/systemd/system/jetty9.service.d")
    disks = [Disk(layout.Lab(lab.name), node, folder)
             for folder in (BASE, AGENT_STATE, "/etc/systemd/system/jetty9.service.d")]

    def switch(sha256):
        return ("systemd-run", "--quiet", "--wait", "--pipe", "--collect", f"--unit={SWITCH}", "jettyfleet-stager",
                "switch", f"--target={BASE}", f"--sha256={sha256}", "--unit=jetty9",
                "--place-unit=jetty9", f"--place-node={node}", f"--before-us={1 << 60}")
    try:
        seen, took = [], []
        for wanted in versions:
            began = time.monotonic()
            done = lab.run(node, *switch(wanted))
            check("OUTCOME_DONE" in done.out, str(done))
            took.append(time.monotonic() - began)
            seen.append(lab.must(node, "sh", "-c", DIGEST))
        check(len(set(seen)) == 2, f"both versions have the same files: {seen}")
        ends = {0: 0, 1: 0}
        for number in range(lab.rounds or 20):
            under_way = lab.start(node, *switch(versions[number % 2]))
            time.sleep(draw.uniform(0, min(took)))
            # It does not notice that its disks go one after the other.
            lab.run(node, "systemctl", "kill", "--signal=STOP", SWITCH)
            for disk in disks:
                disk.cut()
            lab.run(node, "systemctl", "kill", "--signal=KILL", SWITCH)
            under_way.communicate()
            for disk in disks:
                disk.power_on()
            lab.must(node, "systemctl", "daemon-reload")
            lab.must(node, "systemctl", "start", "jetty9")
            found = lab.must(node, "sh", "-c", DIGEST)
            check(found in seen, f"round {number}: the files are neither those of before nor the new ones")
            ends[seen.index(found) ^ number % 2] += 1
            lab.wait_until("Jetty to serve", lambda: node in lab.serving(), 60)
            lab.must(node, "systemctl", "stop", "jetty9")
        print(f"    all new {ends[0]} times, all old {ends[1]} times", flush=True)
    finally:
        lab.must(node, "systemctl", "stop", "jetty9")
        for disk in disks:
            disk.remove()
        lab.must(node, "systemctl", "daemon-reload")
        lab.must(node, "systemctl", "start", "jettyfleet-agent")
        lab.must(node, "pcs", "cluster", "start", timeout=180)
    lab.assert_whole(120)
    check(len(set(digests(lab).values())) == 1, "an archive has changed")

"""A namespace for each host, and one that holds the bridge between them. Nothing of it reaches the machine's own network."""
from .shell import run

# Of a host that is a machine, in its namespace: to the switch, and to the lab's commands.
TAPS = ("tap0", "tap1")


def connect(lab):
    run("ip", "netns", "add", lab.switch)
    run("ip", "-n", lab.switch, "link", "add", "br0", "type", "bridge")
    run("ip", "-n", lab.switch, "link", "set", "br0", "up")
    for host in lab.hosts:
        space, port = lab.machine(host), lab.port(host)
        run("ip", "netns", "add", space)
        run("ip", "link", "add", port, "netns", lab.switch, "type", "veth", "peer", "name", "eth0", "netns", space)
        run("ip", "-n", lab.switch, "link", "set", port, "master", "br0", "up")
        run("ip", "-n", space, "link", "set", "lo", "up")


def plug_machine(lab, host, console_peer):
    """QEMU's first network leads to the host's cable, and its second to the namespace itself."""
    space = lab.machine(host)
    run("ip", "-n", space, "-batch", "-", text=f"""link add br0 up type bridge
        link set eth0 master br0
        tuntap add {TAPS[0]} mode tap
        link set {TAPS[0]} master br0 up
        tuntap add {TAPS[1]} mode tap
        address add {console_peer}/30 dev {TAPS[1]}
        link set {TAPS[1]} up
""")


def power_on(lab, host):
    """With what a kernel has that has just started: the host's own address, and neither the cluster's nor any rule."""
    space = lab.machine(host)
    if not lab.is_machine(host):  # a machine has a kernel for that
        run("ip", "-n", space, "address", "flush", "dev", "eth0")
        run("ip", "netns", "exec", space, "nft", "flush", "ruleset")
        run("ip", "-n", space, "address", "add", f"{lab.address(host)}/24", "dev", "eth0")
    run("ip", "-n", space, "link", "set", "eth0", "up")


def power_off(lab, host):
    """The host says nothing more: no FIN or RST for its connections, and no ARP. Nothing happens where it has no network."""
    run("ip", "-n", lab.machine(host), "link", "set", "eth0", "down", check=False)


def set_port(lab, host, state):
    """`state`: up or down."""
    run("ip", "-n", lab.switch, "link", "set", lab.port(host), state)


def remove(lab):
    """Every namespace of this lab's name; their veths and bridge go with them."""
    for line in run("ip", "netns", "list").stdout.splitlines():
        space = line.split()[0] if line.split() else ""
        if space == lab.switch or any(space == f"jflab-{lab.name}-{host}" for host in _hosts_in(space, lab)):
            run("ip", "netns", "delete", space)


def _hosts_in(space, lab):
    prefix = f"jflab-{lab.name}-"
    rest = space[len(prefix):] if space.startswith(prefix) else ""
    # "jflab-a-b-node-01" belongs to lab "a-b", not to lab "a".
    return [rest] if rest.split("-")[0] in ("node", "lb", "ops") and rest.count("-") == 1 else []

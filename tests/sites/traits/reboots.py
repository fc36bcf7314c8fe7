"""What stands in the way of a reboot, and of the return from it."""
from site_model import Cause, Meanwhile, Site
from traits import trait

STUCK = (
    "systemd-run -q --unit=stuck -p TimeoutStopSec=infinity -p SendSIGKILL=no "
    """sh -c 'trap "" TERM; while :; do sleep 1000 & wait; done'"""
)


@trait(one_of="reboot", only_for=["patch-night-reboot"])
def reboot_is_masked(site: Site) -> None:
    """A tool has masked reboot.target on one node while it works (machine-config-operator#2381)."""
    unmask = "systemctl -q unmask --runtime reboot.target"
    site.before_operation.append(Meanwhile(site.nodes[1], "systemctl -q mask --runtime reboot.target"))
    site.jetty.gone.append(unmask)
    site.true_causes.append(Cause("masked", [Meanwhile(site.nodes[1], unmask)]))


@trait(one_of="reboot", only_for=["patch-night-reboot"])
def shutdown_hangs(site: Site) -> None:
    """One node's shutdown waits for a service that does not end, and somebody cuts its power after the night's limits
    are over (pharos-host-upgrades#35)."""
    site.hangs = site.nodes[1]
    site.before_operation.append(Meanwhile(site.hangs, STUCK))
    site.options += ["--task-limit", "1m", "--step-deadline", f"{60 + site.application.start_seconds}s"]
    site.jetty.gone.append("systemctl kill -s KILL stuck 2>/dev/null || true")
    site.true_causes.append(Cause(f"{site.hangs}.*after its reboot"))
    site.may_change.append("stuck.service")


@trait(only_for=["patch-night", "patch-night-reboot", "updates"])
def cluster_is_off_at_boot(site: Site) -> None:
    """Corosync and Pacemaker are started by hand, as `pcs cluster setup` leaves it (SUSE's KB 000020524)."""
    site.jetty.after_chown.append("systemctl -q disable corosync pacemaker")
    site.jetty.gone.append("systemctl -q enable corosync pacemaker")

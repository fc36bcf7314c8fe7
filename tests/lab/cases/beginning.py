"""Where a test begins: on a cluster as described, or on a bare one, whatever was run on the lab before."""
from harness import check
from pacemaker import clone_of, idle, pcs


def on_a_bare_cluster(test):
    """Marks a test that wants no resource at all, as before the first apply."""
    test.bare = True
    return test


def without_ops_01(test):
    """Marks a test in which the coordinator's host has no power: clients come from the load balancer's."""
    test.clients_host = "lb-01"
    return test


def on_machines(*hosts):
    """Marks a test for a lab in which these hosts are machines, and no others."""
    def mark(test):
        test.machines = hosts
        return test
    return mark


def on_nodes_alike(test):
    """Marks a test that begins with nodes between which nothing differs: not those of a site."""
    test.alike = True
    return test


def compile_pages_on_machines(lab):
    """Requests the clients' pages once, so that no client has to wait while an emulated Jetty compiles them."""
    for node in set(lab.settings.machines) & set(lab.nodes):
        for page in ("report.jsp?s=1", "upload.jsp"):
            lab.must(node, "curl", "-sk", "-m", "100", "-o", "/dev/null", f"{lab.url(node)}/counter/{page}")


def bring_there(lab, bare):
    wanted = f'type="{lab.settings.places.jetty_unit}"'
    for number, cluster in enumerate(lab.clusters, 1):
        there = wanted in lab.must(cluster.nodes[0], "cibadmin", "--query", "--scope", "resources")
        if there and bare:
            primitive, clone = clone_of(lab)
            pcs(lab, "resource", "delete", clone or primitive)
            idle(lab)
        elif not there and not bare:
            apply = ("apply", "-f", f"/root/cluster{'' if number == 1 else f'-{number}'}.yaml", "--why", "lab test",
                     *(("--timeout", "10m") if lab.settings.machines else ()))
            applied = lab.jettyfleet(*apply)
            # Two emulated Jettys that start at once may need longer than an apply waits for them.
            if len(lab.settings.machines) > 1 and "not ready" in applied.err:
                applied = lab.jettyfleet(*apply)
            check(applied.code == 0, f"the cluster could not be set up for the test: {applied}")

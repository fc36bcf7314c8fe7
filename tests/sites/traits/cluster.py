"""What else the cluster has: other resources, groups, constraints, defaults, votes."""
from site_model import Cause, Meanwhile, Question, Site
from traits import trait


@trait(one_of="made")
def clone_made_by_hand(site: Site) -> None:
    """Jetty has been a clone for years, made with pcs as most guides have it."""
    site.made_by_hand.append(
        f"pcs resource create jetty systemd:{site.jetty.unit} op monitor interval=10s clone interleave=true"
    )


@trait(one_of="made")
def id_of_its_own(site: Site) -> None:
    """The resource is called as people liked, and its clone has no options."""
    site.resource, site.clone = "Portal_web", "Portal_web-clone"
    site.made_by_hand.append(
        f"pcs resource create Portal_web systemd:{site.jetty.unit}.service op monitor interval=30s clone"
    )


@trait(one_of="made")
def group_with_a_helper(site: Site) -> None:
    """Jetty and a helper stand in one cloned group."""
    site.clone = "web-clone"
    site.made_by_hand += [
        f"pcs resource create jetty systemd:{site.jetty.unit} op monitor interval=10s --group web",
        "pcs resource create web-log ocf:pacemaker:Dummy --group web",
        "pcs resource clone web interleave=true",
    ]


@trait(one_of="made")
def two_nodes_and_a_vote(site: Site) -> None:
    """Two nodes run Jetty, the third has only its vote (ClusterLabs/pcs#87)."""
    site.serving = site.nodes[:2]
    site.made_by_hand += [
        f"pcs resource create jetty systemd:{site.jetty.unit} op monitor interval=10s clone interleave=true",
        f"pcs constraint location jetty-clone avoids {site.nodes[2]}",
    ]


@trait()
def database_beside_it(site: Site) -> None:
    """A database runs on one of the nodes, and belongs to somebody else."""
    site.before_resource.append("pcs resource create orders-db ocf:pacemaker:Dummy op monitor interval=10s")


@trait()
def address_that_moves(site: Site) -> None:
    """A group with an address and a mail relay prefers the first node."""
    site.before_resource += [
        "pcs resource create relay-ip ocf:pacemaker:Dummy --group relay",
        "pcs resource create relay-mail ocf:pacemaker:Dummy --group relay",
        f"pcs constraint location relay prefers {site.nodes[0]}=50",
    ]


@trait()
def promoted_database(site: Site) -> None:
    """A database runs on every node and is promoted on one, as with DRBD, PostgreSQL or Galera (ClusterLabs/PAF)."""
    site.before_resource.append("pcs resource create ledger ocf:pacemaker:Stateful promotable")


@trait(only_for=["drill-standby", "patch-night", "patch-night-reboot", "updates"])
def unmanaged_in_a_group(site: Site) -> None:
    """The last member of a group was left unmanaged, so the one before it cannot stop (ClusterLabs/pcs#572)."""
    site.before_resource += [
        "pcs resource create print-spool ocf:pacemaker:Dummy --group print",
        "pcs resource create print-log ocf:pacemaker:Dummy --group print",
    ]
    site.after_resource += [
        f"pcs constraint location add print-home print {site.nodes[1]} 100",
        "crm_resource --wait --timeout 60s",
        "pcs resource unmanage print-log",
    ]
    remedy = Meanwhile(site.nodes[0], "pcs resource manage print-log")
    site.true_causes.append(Cause("print-log.* unmanaged", [remedy]))


@trait()
def mount_before_jetty(site: Site) -> None:
    """A clone has to run first, and the constraint is kept within each node (interleave)."""
    site.before_resource.append("pcs resource create mount ocf:pacemaker:Dummy clone interleave=true")
    site.after_resource.append(f"pcs constraint order start mount-clone then start {site.clone}")


@trait()
def one_failure_is_enough(site: Site) -> None:
    """migration-threshold=1 stands in the defaults of all resources."""
    site.before_resource.append("pcs resource defaults update migration-threshold=1")


@trait()
def resources_stay(site: Site) -> None:
    """resource-stickiness=100 stands in the defaults."""
    site.before_resource.append("pcs resource defaults update resource-stickiness=100")


@trait()
def long_default_timeouts(site: Site) -> None:
    """timeout=180s stands in the defaults of all operations."""
    site.before_resource.append("pcs resource op defaults update timeout=180s")


@trait()
def attributes_of_nodes(site: Site) -> None:
    """Nodes have attributes, which say in which room they stand."""
    site.before_resource += [f"pcs node attribute {node} room=r{number}" for number, node in enumerate(site.nodes)]


@trait()
def second_monitor(site: Site) -> None:
    """Another monitor looks for instances where none should be (role=Stopped; Pacemaker's manual)."""
    site.after_resource.append(f"pcs resource op add {site.resource} monitor interval=61s role=Stopped")


@trait()
def opt_in_cluster(site: Site) -> None:
    """symmetric-cluster=false: a resource runs where a constraint allows it (Pacemaker's manual)."""
    site.before_resource.append("pcs property set symmetric-cluster=false")
    site.before_resource.append(
        "pcs constraint location 'regexp%^(switch|orders-db|relay|mount-clone|ledger-clone|print)$' prefers "
        + " ".join(f"{node}=0" for node in site.nodes)
    )
    if site.made_by_hand:
        site.made_by_hand.append(
            f"pcs constraint location {site.clone} prefers " + " ".join(f"{node}=0" for node in site.runs_on)
        )
    site.true_causes.append(Cause("symmetric-cluster"))


@trait(not_with={"two-nodes-and-a-vote": "one node would be left for all clients"})
def standby_left_over(site: Site) -> None:
    """After last month's patches nobody ended a node's standby (oneuptime.com)."""
    node = site.nodes[2]
    site.before_operation.append(Meanwhile(site.nodes[0], f"pcs node standby {node} --wait=60"))
    site.stopped_on.append(node)
    remedy = Meanwhile(site.nodes[0], f"pcs node unstandby {node}")
    site.true_causes.append(Cause(f"{node}.*standby|standby.*{node}", [remedy]))
    site.questions.append(Question(["status"], f"{node}.*fail", is_true=False))


@trait(not_with={"two-nodes-and-a-vote": "one node would be left for all clients"})
def node_health_is_red(site: Site) -> None:
    """A disk monitor has marked one node red, so Pacemaker has moved everything off it."""
    node = site.nodes[2]
    mark = f"attrd_updater --node {node} --name '#health_disk' --update"
    site.before_resource.append("pcs property set node-health-strategy=migrate-on-red")
    site.before_operation.append(Meanwhile(site.nodes[0], f"{mark} red && sleep 2 && crm_resource --wait"))
    site.stopped_on.append(node)
    site.true_causes.append(Cause("#health_disk is red", [Meanwhile(site.nodes[0], f"{mark} green")]))
    site.questions.append(Question(["status"], f"{node}.*#health_disk is red"))

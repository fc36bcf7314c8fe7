"""Rolls out a tree whose application keeps an H2 database file inside it."""
import json

import real_downloads
from beginning import on_a_bare_cluster
from harness import check
from real_applications import UNIT, UNIT_FILE
from real_site import (JAVA_OPTIONS, consent, nodes_that_show, on_nodes, push, real_clients, roll_back, roll_out,
                       running, succeeds)

TREE = "/opt/shop"
DATABASE = f"{TREE}/WEB-INF/data/orders.mv.db"
PAGE = "/orders.jsp"
# A POST stores an order. The answer has the release and the number of orders.
ORDERS = """<%@ page session="false" import="java.sql.*" %><%
Class.forName("org.h2.Driver");
String url = "jdbc:h2:/opt/shop/WEB-INF/data/orders;DB_CLOSE_DELAY=-1;WRITE_DELAY=0";
synchronized (application) { try (Connection database = DriverManager.getConnection(url)) {
  Statement sql = database.createStatement();
  sql.execute("create table if not exists orders(placed timestamp)");
  if (request.getMethod().equals("POST")) sql.execute("insert into orders values (now())");
  ResultSet count = sql.executeQuery("select count(*) from orders");
  count.next();
  String answer = "release-VERSION " + count.getInt(1);
  response.setContentLength(answer.length());
  out.print(answer);
} } %>"""
CONTEXT = f"""<!DOCTYPE Configure PUBLIC "-//Jetty//Configure//EN" "http://www.eclipse.org/jetty/configure_9_3.dtd">
<Configure class="org.eclipse.jetty.webapp.WebAppContext">
  <Set name="contextPath">/</Set>
  <Set name="war">{TREE}</Set>
</Configure>
"""
# All files of all releases have one time, so Jetty would not compile the page again by itself.
PACK = """cd /root; rm -rf shop; mkdir -p shop/WEB-INF/lib shop/WEB-INF/data shop/WEB-INF/spool
    cp -L h2/usr/share/java/h2.jar shop/WEB-INF/lib; sed s/VERSION/$0/ orders.jsp > shop/orders.jsp
    echo '#!/bin/sh' > shop/WEB-INF/helper; chmod 755 shop/WEB-INF/helper
    tar --mtime=2020-01-01 -czf shop-$0.tgz shop; od -An -v -tx1 shop-$0.tgz"""
CAPABILITY = f"'{TREE}/WEB-INF/helper', 'security.capability'"
INSTALL = f"""mkdir -p /opt/shop-1 /srv/real/webapps /srv/real/work; ln -s shop-1 {TREE}
    tar -C {TREE}/ --strip-components=1 -xzf /root/shop.tgz; mv /root/shop.xml /srv/real/webapps
    chown jetty: /srv/real/work {TREE}/WEB-INF/data; chmod 2775 {TREE}/WEB-INF/spool
    python3 -c "import os; os.setxattr({CAPABILITY}, bytes.fromhex('010000020004' + '00' * 14))"
    echo --module=http,deploy,jsp > /srv/real/start.ini; systemctl daemon-reload"""
REMOVE = f"rm -r /srv/real {TREE} {TREE}-* {UNIT_FILE}"
WHY = ("--why", "lab test")


def _pack(lab, version):
    return bytes.fromhex(lab.must("ops-01", "sh", "-ec", PACK, version))


def _orders(lab):
    """Returns the number of orders on each node."""
    return [int(lab.must("ops-01", "curl", "-sf", f"http://{node}:8080{PAGE}").split()[1]) for node in lab.nodes]


def _check_refusal(lab, release):
    """Returns the command that the refusal prints."""
    plan = lab.jettyfleet("rollout", "plan", *release, "-o", "json")
    check(plan.code == 4, str(plan))
    lines = [line for visit in json.loads(plan.out)["visits"] for line in visit["changes"]]
    check(sum(DATABASE in line for line in lines) == len(lab.nodes), f"not every node names the database: {lines}")
    started = on_nodes(lab, "systemctl show -P InvocationID real")
    refused = lab.jettyfleet("rollout", "start", *release, *WHY, timeout=300)
    check(refused.code == 4 and DATABASE in refused.out, str(refused))
    check(on_nodes(lab, "systemctl show -P InvocationID real") == started, "an instance was restarted")
    advice = lab.jettyfleet("check", "--only", "identity.archives")
    check(DATABASE in advice.out and "jettyfleet deploy" not in " ".join(advice.out.split()), str(advice))
    return next(line[line.index("mkdir "):] for line in lines if "mkdir " in line)


def _install(lab):
    """Installs release 1 on the nodes, packs release 2, and returns the resource's description."""
    lab.put("ops-01", "/root/package.deb", real_downloads.debian_package("libh2-java"))
    lab.must("ops-01", "dpkg", "--extract", "/root/package.deb", "/root/h2")
    lab.write("ops-01", "/root/orders.jsp", ORDERS)
    unit = UNIT.format(JAVA_OPTIONS, "-Djetty.home=/usr/share/jetty9 -jar /usr/share/jetty9/start.jar")
    on_nodes(lab, INSTALL, {"/root/shop.tgz": _pack(lab, "1"), "/root/shop.xml": CONTEXT, UNIT_FILE: unit})
    _pack(lab, "2")
    return {"unit": "real", "health": {"port": 8080, "path": PAGE, "timeout": "10s"}, "identity": {"archives": [TREE]}}


@on_a_bare_cluster
def test_full_a_database_that_stays_in_the_first_tree_outlives_a_rollback(lab):
    resource = {**_install(lab), "paths": {"links": {f"{TREE}/WEB-INF/data": f"{TREE}-1/WEB-INF/data"}}}
    with running(lab, resource, PAGE, REMOVE), consent(lab, TREE):
        release = push(lab, "/root/shop-2.tgz", "shop")
        with real_clients(lab, PAGE):
            lab.wait_until("every node to have orders", lambda: min(_orders(lab)) > 5, 60)

            def switch_to(version, operation, *arguments):
                before = _orders(lab)
                result = operation(lab, *arguments)
                check(nodes_that_show(lab, 8080, PAGE, f"release-{version} ") == lab.nodes, f"a node lacks {version}")
                after = _orders(lab)
                check(all(a >= b for a, b in zip(after, before)), f"the nodes had {before} orders, and have {after}")
                return result
            rollout = switch_to("2", roll_out, *release)
            switch_to("1", roll_back, rollout)
            switch_to("2", roll_out, *release)
        print(f"    the nodes have kept {_orders(lab)} orders", flush=True)


@on_a_bare_cluster
def test_full_a_database_in_a_tree_is_refused_and_outlives_the_remedy(lab):
    with running(lab, _install(lab), PAGE, REMOVE), consent(lab, TREE):
        release = push(lab, "/root/shop-2.tgz", "shop")
        with real_clients(lab, PAGE):
            lab.wait_until("every node to have orders", lambda: min(_orders(lab)) > 5, 60)
            remedy = _check_refusal(lab, release)
            for node in lab.nodes:
                succeeds(lab, "node", "out", node, "--for", "10m", *WHY)
                lab.must(node, "sh", "-ec", remedy)
                succeeds(lab, "node", "back", node)
        orders = _orders(lab)
        check(min(orders) > 5, f"the remedy has lost orders: {orders}")

        def check_nodes(version):
            check(nodes_that_show(lab, 8080, PAGE, f"release-{version} ") == lab.nodes, f"not every node has {version}")
            check(_orders(lab) == orders, f"the nodes had {orders} orders, and have {_orders(lab)}")
            on_nodes(lab, f'test -g {TREE}/WEB-INF/spool; python3 -c "import os; os.getxattr({CAPABILITY})"')
        rollout = roll_out(lab, *release)
        check_nodes("2")
        roll_back(lab, rollout)
        check_nodes("1")
        roll_out(lab, *release)
        check_nodes("2")
        print(f"    the nodes have kept {orders} orders", flush=True)

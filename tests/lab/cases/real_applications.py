"""Rolls out applications that others wrote, as a jar, a WAR and a tree, under clients that others wrote."""
import io
import json
import zipfile

import real_downloads
from beginning import on_a_bare_cluster
from harness import check
from pacemaker import idle
from real_site import (JAVA_OPTIONS, consent, nodes_that_show, on_nodes, push, real_clients, roll_back, roll_out,
                       running, succeeds)

UNIT_FILE = "/etc/systemd/system/real.service"
UNIT = """[Service]
User=jetty
WorkingDirectory=/srv/real
ExecStart=/usr/bin/java -Xmx128m {} {}
SuccessExitStatus=143
"""
EXAMPLES_FORM = "/examples/servlets/servlet/RequestParamExample"
EXAMPLES_HEALTH = {"port": 8080, "path": "/examples/servlets/servlet/HelloWorldExample", "timeout": "10s"}
# The examples' own descriptor names filters that only Tomcat has.
EXAMPLES_FOR_JETTY = '<web-app version="3.1" metadata-complete="true">{}</web-app>'.format("".join(
    f"<servlet><servlet-name>{name}</servlet-name><servlet-class>{name}</servlet-class></servlet><servlet-mapping>"
    f"<servlet-name>{name}</servlet-name><url-pattern>/servlets/servlet/{name}</url-pattern></servlet-mapping>"
    for name in ("HelloWorldExample", "RequestParamExample")))


def _examples(lab, for_jetty):
    """Returns two releases of Tomcat's examples, which differ in /release.txt."""
    for name in ("tomcat10-examples", "tomcat-jakartaee-migration"):
        lab.put("ops-01", "/root/package.deb", real_downloads.debian_package(name))
        lab.must("ops-01", "dpkg", "--extract", "/root/package.deb", "/root/debian")
    migrate = f"java {JAVA_OPTIONS} -jar /root/debian/usr/share/tomcat-jakartaee-migration/lib/*-shaded.jar"
    packed = lab.must("ops-01", "sh", "-ec", f"""cd /root/debian/usr/share/tomcat10-examples/examples
        python3 -m zipfile -c /root/jakarta.war WEB-INF jsp servlets index.html
        {f"{migrate} -profile=JEE8" if for_jetty else "cp"} /root/jakarta.war /root/examples.war >&2
        od -An -v -tx1 /root/examples.war""")
    with zipfile.ZipFile(io.BytesIO(bytes.fromhex(packed))) as war:
        files = {name: war.read(name) for name in war.namelist()}
    if for_jetty:
        files["WEB-INF/web.xml"] = EXAMPLES_FOR_JETTY

    def release(name):
        content = io.BytesIO()
        with zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED) as war:
            for path, data in {**files, "release.txt": name}.items():
                war.writestr(path, data)
        return content.getvalue()
    return release("first"), release("second")


@on_a_bare_cluster
def test_full_wiremock_gets_its_next_jar_and_the_previous_one_again(lab):
    old, new = "3.12.1", "3.13.2"
    response = {"status": 200, "body": "ok"}
    on_nodes(lab, "mkdir -p /srv/real/mappings /srv/real/__files")
    on_nodes(lab, "systemctl daemon-reload", {
        "/srv/real/wiremock.jar": real_downloads.wiremock(old),
        "/srv/real/mappings/orders.json": json.dumps({"request": {"url": "/orders"}, "response": response}),
        UNIT_FILE: UNIT.format(JAVA_OPTIONS, "-jar /srv/real/wiremock.jar --port 9090 --no-request-journal")})
    health = {"port": 9090, "path": "/__admin/health", "timeout": "10s", "version": '"version" *: *"([^"]+)"'}
    resource = {"unit": "real", "health": health, "identity": {"archives": ["/srv/real/wiremock.jar"]}}
    lab.put("ops-01", "/root/wiremock.jar", real_downloads.wiremock(new))
    with running(lab, resource, "/orders", f"rm -r /srv/real {UNIT_FILE}"), real_clients(lab, "/orders"):
        rollout = roll_out(lab, *push(lab, "/root/wiremock.jar", "wiremock", new))
        check(nodes_that_show(lab, 9090, health["path"], new) == lab.nodes, f"not every node runs {new}")
        roll_back(lab, rollout)
        check(nodes_that_show(lab, 9090, health["path"], old) == lab.nodes, f"not every node runs {old}")


@on_a_bare_cluster
def test_a_real_war_and_a_jetty_home_are_one_release(lab):
    first, second = _examples(lab, for_jetty=True)
    war, node = "/srv/real/webapps/examples.war", lab.other_than_dc()
    on_nodes(lab, """mkdir -p /srv/real/webapps /opt/jetty-first; ln -s jetty-first /opt/jetty
        for part in start.jar lib modules etc; do ln -s /usr/share/jetty9/$part /opt/jetty/; done
        mkdir /srv/real/data; hostname > /srv/real/data/own; ln -s /srv/real/data /opt/jetty/""")
    on_nodes(lab, "systemctl daemon-reload", {
        war: first, "/srv/real/start.ini": "--module=http,deploy\n",
        UNIT_FILE: UNIT.format(JAVA_OPTIONS, "-Djetty.home=/opt/jetty -jar /opt/jetty/start.jar")})
    lab.put("ops-01", "/root/examples.war", second)
    lab.must("ops-01", "sh", "-ec", "cd /usr/share; tar -chzf /root/jetty.tgz jetty9/start.jar jetty9/lib/*.jar "
             "jetty9/modules jetty9/etc")
    resource = {"unit": "real", "health": EXAMPLES_HEALTH, "identity": {"archives": ["/opt/jetty", war]}}

    def runs_the_new_home():
        return "/opt/jetty-" in lab.must(node, "sh", "-c", "ls -l /proc/$(systemctl show -P MainPID real)/fd")
    with running(lab, resource, EXAMPLES_FORM, f"rm -r /srv/real /opt/jetty /opt/jetty-* {UNIT_FILE}"):
        release = (*push(lab, "/root/jetty.tgz", "jetty"), *push(lab, "/root/examples.war", "examples"), "--node", node)
        refused = lab.jettyfleet("rollout", "start", *release, "--why", "lab test")
        check(refused.code == 4 and 'archives-below = "/opt/jetty"' in " ".join(refused.out.split()), str(refused))
        with consent(lab, "/opt/jetty"), real_clients(lab, EXAMPLES_FORM):
            rollout = roll_out(lab, *release)
            check(nodes_that_show(lab, 8080, "/examples/release.txt", "second") == [node], "the WAR is not served")
            check(runs_the_new_home(), "the JVM has no file of the new tree open")
            check(lab.must(node, "cat", "/opt/jetty/data/own").strip() == node, "the link to the data is wrong")
            check(not lab.must(node, "find", "/opt/jetty/", "!", "-user", "root"), "the tree is not root's")
            roll_back(lab, rollout)
            check(nodes_that_show(lab, 8080, "/examples/release.txt", "first") == lab.nodes, "the WAR is not back")
            check(not runs_the_new_home(), "the JVM still runs from the new tree")
        succeeds(lab, "check", "--only", "identity.archives")


@on_a_bare_cluster
def test_full_tomcat_publishes_no_kept_release(lab):
    first, second = _examples(lab, for_jetty=False)
    packages = ("libtomcat10-java", "tomcat10-common", "tomcat10")
    files = {f"/root/{name}.deb": real_downloads.debian_package(name) for name in packages}
    webapps = "/var/lib/tomcat10/webapps"
    on_nodes(lab, f"""systemctl mask tomcat10; dpkg --install /root/*tomcat10*.deb; rm /root/*tomcat10*.deb
        systemctl unmask tomcat10; systemctl disable tomcat10; mv /root/examples.war {webapps}
        echo 'JAVA_OPTS="-Xmx128m {JAVA_OPTIONS}"' >> /etc/default/tomcat10""",
             {"/root/examples.war": first, **files})
    lab.put("ops-01", "/root/examples.war", second)
    resource = {"unit": "tomcat10", "health": EXAMPLES_HEALTH, "identity": {"archives": [f"{webapps}/examples.war"]}}
    uninstall = f"dpkg --purge {' '.join(packages)}; rm -rf /var/lib/tomcat10"
    with running(lab, resource, EXAMPLES_FORM, uninstall), real_clients(lab, EXAMPLES_FORM):
        before = on_nodes(lab, f"ls -A {webapps}")
        rollout = roll_out(lab, *push(lab, "/root/examples.war", "examples"))
        check(nodes_that_show(lab, 8080, "/examples/release.txt", "second") == lab.nodes, "the WAR is not served")
        check(on_nodes(lab, f"ls -A {webapps}") == before, "webapps has something new")
        roll_back(lab, rollout)
        check(nodes_that_show(lab, 8080, "/examples/release.txt", "first") == lab.nodes, "the WAR is not back")


@on_a_bare_cluster
def test_full_solr_gets_its_next_tree_also_on_a_node_that_was_off(lab):
    old, new = "9.9.0", "9.10.1"
    on_nodes(lab, f"""cd /root; tar -xzOf solr-{old}.tgz solr-{old}/bin/install_solr_service.sh > install-solr
        bash install-solr solr-{old}.tgz -n; cat solr.in.sh >> /etc/default/solr.in.sh; rm solr-{old}.tgz
        cp -r /opt/solr/server/solr/configsets/_default /var/solr/data/books; touch /var/solr/data/books/core.properties
        chown -R solr: /var/solr; systemctl daemon-reload; systemctl disable solr""", {
        f"/root/solr-{old}.tgz": real_downloads.solr(old),
        "/root/solr.in.sh": f'SOLR_HEAP=256m\nSOLR_JETTY_HOST=0.0.0.0\nGC_TUNE="{JAVA_OPTIONS}"\n'})
    lab.put("ops-01", "/root/solr.tgz", real_downloads.solr(new))
    search, node = "/solr/books/select?q=title", lab.other_than_dc()
    resource = {"unit": "solr", "min_serving": 1, "identity": {"archives": ["/opt/solr"]},
                "health": {"port": 8983, "path": "/solr/books/admin/ping", "timeout": "10s"}}
    uninstall = "update-rc.d -f solr remove; rm -r /opt/solr* /var/solr /etc/init.d/solr /etc/default/solr.in.sh"

    def nodes_with(version):
        return nodes_that_show(lab, 8983, "/solr/admin/info/system", f'"solr-spec-version":"{version}"')
    with running(lab, resource, search, uninstall), consent(lab, "/opt/solr"):
        # The node leaves the cluster first, because fencing would switch it on again.
        lab.must(node, "pcs", "cluster", "stop", timeout=180)
        lab.do("crash", node)
        lab.wait_until("HAProxy to notice", lambda: ",DOWN," in lab.must(
            "lb-01", "sh", "-c", f"echo 'show stat' | socat - {lab.settings.places.haproxy_socket}"), 60)
        with real_clients(lab, search):
            rollout = roll_out(lab, *push(lab, "/root/solr.tgz", "solr"))
            lab.do("boot", node)

            def has_caught_up():
                check(not nodes_with(old), f"{node} has started with {old}")
                return nodes_with(new) == lab.nodes and lab.jettyfleet("status").code == 0
            lab.wait_until(f"{node} to catch up", has_caught_up, 300, pause=3)
            idle(lab)
            roll_back(lab, rollout)
            check(nodes_with(old) == lab.nodes, f"not every node runs {old}")

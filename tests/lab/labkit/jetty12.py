"""Jetty 12 of Debian 13's package with a base of the site's own below /opt, and a unit of its own.

The package's own modules name jars that Debian has under other names, or in packages that it does not ask for. The base
therefore has modules that name them as they are."""
from __future__ import annotations

import pathlib

from .shell import run

PACKAGES = ["jetty12", "libjakarta-transaction-api-java", "libslf4j2-java", "libtomcat10-java"]
HOME = "/usr/share/jetty12"
BASE = "opt/jetty-base"
# Jetty logs nothing with the older SLF4J that the package links to.
SLF4J = "/usr/share/maven-repo/org/slf4j/slf4j-api/2.x/slf4j-api-2.x.jar"
# start.jar has Jetty's utilities in its own class path, and they need SLF4J and its provider beside them.
UNIT = f"""\
[Unit]
Description=Jetty 12 of this site
After=network.target

[Service]
User=jetty
Group=jetty
EnvironmentFile=/etc/default/jetty
ExecStart=/usr/bin/java $JAVA_OPTIONS -Djetty.home={HOME} -Djetty.base=/{BASE} \\
    -cp {SLF4J}:/usr/share/java/jetty12-slf4j-impl.jar:{HOME}/start.jar \\
    org.eclipse.jetty.start.Main
SuccessExitStatus=143
PrivateTmp=yes

[Install]
WantedBy=multi-user.target
"""
FILES = {
    # What follows a module of an environment is a property of that environment.
    "start.d/site.ini": "jetty.http.port=8080\n--module=site-logging,http,site-jsp\n",
    "modules/site-logging.mod": f"[lib]\n{SLF4J}\n",
    "modules/site-postgresql.mod": "[lib]\n/usr/share/java/postgresql.jar\n",
    "modules/site-jsp.mod": """\
[description]
Applications with JSP

[environment]
ee10

[depend]
ee10-deploy

[lib]
lib/jakarta.transaction-api.jar
lib/ee10-annotations/*.jar
lib/ee10-apache-jsp/eclipse-jdt-core.jar
lib/jetty-jndi-${jetty.version}.jar
lib/jetty-plus-${jetty.version}.jar
lib/jetty-ee10-annotations-${jetty.version}.jar
lib/jetty-ee10-apache-jsp-${jetty.version}.jar
lib/jetty-ee10-jndi-${jetty.version}.jar
lib/jetty-ee10-plus-${jetty.version}.jar
/usr/share/java/tomcat10-api.jar
/usr/share/java/tomcat10-el-api.jar
/usr/share/java/tomcat10-jasper-el.jar
/usr/share/java/tomcat10-jasper.jar
/usr/share/java/tomcat10-jsp-api.jar
/usr/share/java/tomcat10-juli.jar
/usr/share/java/tomcat10-servlet-api.jar
/usr/share/java/tomcat10-util-scan.jar
/usr/share/java/tomcat10-util.jar
""",
}


def prepare(root: pathlib.Path) -> None:
    for name, text in FILES.items():
        file = root / BASE / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    for folder in ("webapps", "logs", "resources"):
        (root / BASE / folder).mkdir()
    (root / "etc/systemd/system/jetty.service").write_text(UNIT)
    run("chroot", str(root), "chown", "jetty:jetty", f"/{BASE}/webapps", f"/{BASE}/logs")

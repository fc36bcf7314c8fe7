"""A connection pool between Jetty's session store and the database. The pool is Tomcat's, which Debian installs with
Jetty's JSP support."""
from __future__ import annotations

import pathlib

from . import database
from .settings import MOST_NODES, Settings

TOMCAT_OF_JETTY = {"9": "tomcat9", "12": "tomcat10"}
MODULE = """\
[depend]
session-store-jdbc

[lib]
/usr/share/java/{tomcat}-dbcp.jar
/usr/share/java/{tomcat}-juli.jar

[xml]
etc/site-pool.xml
"""
# The pool tests a connection before it lends it, so Jetty recovers from an outage of the database without a restart.
XML = f"""\
<?xml version="1.0"?>
<!DOCTYPE Configure PUBLIC "-//Jetty//Configure//EN" "https://jetty.org/configure_9_3.dtd">
<Configure id="Server" class="org.eclipse.jetty.server.Server">
  <Ref refid="databaseAdaptor">
    <Set name="datasource">
      <New class="org.apache.tomcat.dbcp.dbcp2.BasicDataSource">
        <Set name="driverClassName"><Property name="jetty.session.jdbc.driverClass"/></Set>
        <Set name="url"><Property name="jetty.session.jdbc.driverUrl"/></Set>
        <Set name="maxTotal">{database.MAX_CONNECTIONS // MOST_NODES}</Set>
        <Set name="testOnBorrow">true</Set>
      </New>
    </Set>
  </Ref>
</Configure>
"""


def prepare(root: pathlib.Path, settings: Settings) -> None:
    folder = root / settings.places.jetty_settings.strip("/")
    # The base of Debian's Jetty 9 is its home, where etc is a link to the folder of its settings.
    modules, etc = ((root / "usr/share/jetty9/modules", folder) if settings.jetty == "9"
                    else (folder / "modules", folder / "etc"))
    etc.mkdir(exist_ok=True)
    (etc / "site-pool.xml").write_text(XML)
    (modules / "site-pool.mod").write_text(MODULE.format(tomcat=TOMCAT_OF_JETTY[settings.jetty]))
    (folder / "start.d/site-pool.ini").write_text("--module=site-pool\n")

"""The units by which Jetty runs."""
from site_model import Cause, Meanwhile, Site
from traits import trait


@trait(one_of="unit")
def instance_of_a_template(site: Site) -> None:
    """jetty@portal, one of several that a template has."""
    site.jetty.unit, site.jetty.unit_file = "jetty@portal", "jetty@"


@trait(one_of="unit")
def named_after_the_application(site: Site) -> None:
    """The unit has the application's name, and nothing of Jetty in it (GluuFederation/oxCore#168)."""
    site.jetty.unit = "identity"


@trait(one_of="unit")
def init_script(site: Site) -> None:
    """jetty.sh lies in /etc/init.d, and systemd makes the unit of it (Jetty's manual; puppet-solr#32)."""
    site.jetty.unit, site.jetty.init_script = "jetty", True
    if site.settings:
        settings = "/etc/jettyfleet/agent.conf"
        line = f'configuration-below = "{site.jetty.base}"'
        allow = f"echo '{line}' >> {settings}; systemctl restart jettyfleet-agent"
        site.true_causes.append(Cause("starts as root", [Meanwhile(node, allow) for node in site.nodes]))
        site.jetty.gone.append(f"sed -i /^configuration-below/d {settings}")


@trait(not_with={"init-script": "an init script has no unit of its own to say it in"})
def stop_counts_as_failure(site: Site) -> None:
    """The unit has no SuccessExitStatus=143, so that each planned stop leaves it failed (jetty.project#4352)."""
    site.jetty.service.remove("SuccessExitStatus=143")


@trait(not_with={"init-script": "an init script has no unit of its own to say it in"})
def systemd_restarts(site: Site) -> None:
    """Restart=always: systemd starts Jetty again when it dies."""
    site.jetty.service += ["Restart=always", "RestartSec=1"]


@trait(one_of="stop", not_with={"init-script": "an init script has no unit of its own to say it in"})
def stop_takes_over_a_minute(site: Site) -> None:
    """After Jetty has ended, a program of the site's uploads its logs for 65 s, which systemd and Pacemaker allow."""
    # The site is taken off with its agents stopped, and need not wait then.
    site.jetty.service.append('ExecStopPost=/bin/sh -c "! systemctl -q is-active jettyfleet-agent || sleep 65"')


@trait(one_of="stop", not_with={"init-script": "an init script has no unit of its own to say it in"})
def stop_takes_a_while(site: Site) -> None:
    """After Jetty has ended, a program of the site's tidies up for 8 s."""
    site.jetty.service.append("ExecStopPost=/bin/sleep 8")


@trait(not_with={"init-script": "an init script has no unit of its own to say it in"})
def locked_in(site: Site) -> None:
    """The unit may write to its base alone, and has a /tmp of its own."""
    site.jetty.service += [
        "ProtectSystem=strict",
        f"ReadWritePaths={site.jetty.base}",
        "PrivateTmp=yes",
        "NoNewPrivileges=yes",
        "ProtectHome=yes",
    ]


@trait(not_with={"init-script": "an init script has no unit of its own to say it in"})
def waits_for_a_file(site: Site) -> None:
    """Before Jetty a program looks whether everything is there, which takes 4 s."""
    site.jetty.service.append("ExecStartPre=/bin/sh -c 'sleep 4; test -d /srv'")


@trait(not_with={"init-script": "an init script has no unit of its own to say it in"})
def root_prepares_the_start(site: Site) -> None:
    """Before Jetty starts, root runs a script that lies in Jetty's base."""
    site.jetty.after_chown.append("echo 'test -d /srv' > prepare.sh")
    site.jetty.service.append(f"ExecStartPre=+/bin/sh {site.jetty.base}/prepare.sh")


@trait()
def reported_at_once(site: Site) -> None:
    """People want Pacemaker to be told of a failed unit at once (recover: at-once)."""
    site.of_resource.append("recover: at-once")


@trait()
def jetty_on_its_own_address(site: Site) -> None:
    """Jetty listens on the node's own address, and not on localhost."""
    site.jetty.before_chown.append(
        "echo jetty.http.host=$(getent ahostsv4 $(hostname) | awk 'NR == 1 {print $1}') >> start.ini"
    )


@trait()
def time_zone_of_the_site(site: Site) -> None:
    """The JVM has a time zone and a language of its own, and a large log of its garbage collection."""
    site.jetty.java += ["-Duser.timezone=Asia/Kolkata", "-Duser.language=de", "-Xlog:gc*:file=/tmp/gc.log"]

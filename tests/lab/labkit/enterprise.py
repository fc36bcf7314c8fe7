"""Hosts whose layout is that of Enterprise Linux: rpm with a database of its own and nothing of dpkg, /etc/sysconfig,
and Jetty below /opt with a unit of the site's own. The programs are Debian's: this is a layer above its root file
system, made once."""
from __future__ import annotations

import pathlib
import re
import shutil
import sys

from . import layer, layout
from .layout import Lab
from .shell import run

sys.path.append(str(layout.REPOSITORY / "tests/scripts"))
from symbol_versions_test import LIBRARIES  # noqa: E402

PACKAGES = ["dnf", "rpm", "firewalld", "netbase", "dbus-broker", "libnss-myhostname"]
# What stands for a package of Enterprise Linux: Debian's package, whose version it has; libraries, of whose versions of
# symbols it provides those that Enterprise Linux 9 has; and what else it provides.
STAND_INS: dict[str, tuple[str, list[str], list[str]]] = {
    "bash": ("bash", [], ["/bin/sh", "/usr/bin/sh", "/bin/bash"]),
    "corosync": ("corosync", [], []),
    "glibc": ("libc6", ["ld-linux-x86-64.so.2", "libc.so.6", "libm.so.6"], ["rtld(GNU_HASH)"]),
    "haproxy": ("haproxy", [], []),
    "java-17-openjdk-headless": ("openjdk-17-jre-headless", [], []),
    "libarchive": ("libarchive13", ["libarchive.so.13"], []),
    "libgcc": ("libgcc-s1", ["libgcc_s.so.1"], []),
    "nftables": ("nftables", [], []),
    "openssl-libs": ("libssl3", ["libcrypto.so.3", "libssl.so.3"], []),
    "pacemaker": ("pacemaker", [], []),
    "pcs": ("pcs", [], []),
    "python3": ("python3", [], []),
    "sqlite-libs": ("libsqlite3-0", ["libsqlite3.so.0"], []),
    "systemd": ("systemd", [], []),
    "systemd-libs": ("libsystemd0", ["libsystemd.so.0"], []),
    "tar": ("tar", [], []),
    "tzdata": ("tzdata", [], []),
    "zlib": ("zlib1g", ["libz.so.1"], []),
}
SPEC = """\
Name: stand-ins
Version: 1
Release: 1
Summary: What a host of the lab has
License: none
BuildArch: noarch
%description
Packages without files, which provide what a host of the lab has.
"""
STAND_IN = """
%package -n {name}
Version: {version}
Summary: Stands for {name}
{provides}
%description -n {name}
It has no files.
%files -n {name}
"""
RELEASE = """\
NAME="Enterprise Linux of jettyfleet's lab"
VERSION="9"
ID="jettyfleet-lab"
ID_LIKE="rhel fedora"
VERSION_ID="9"
PRETTY_NAME="Enterprise Linux 9 as jettyfleet's lab lays it out"
"""
# Patterns below the root.
GONE = ["etc/debian_version", *(f"{folder}/{name}" for name in ("apt*", "dpkg*", "jetty9*") for folder in (
    "etc", "etc/cron.daily", "etc/init.d", "etc/logrotate.d", "etc/rc?.d", "etc/sysconfig",
    "etc/systemd/system/*.wants", "usr/bin", "usr/lib", "usr/lib/systemd/system", "usr/libexec", "usr/sbin",
    "usr/share", "var/cache", "var/lib", "var/log"))]

# The site's own. start.jar takes the current directory for jetty.base.
JETTY_UNIT = """\
[Unit]
Description=Jetty of this site
After=network.target

[Service]
User=jetty
Group=jetty
EnvironmentFile=/etc/sysconfig/jetty
WorkingDirectory=/opt/jetty-base
ExecStart=/usr/bin/java $JAVA_OPTIONS -jar /opt/jetty/start.jar
SuccessExitStatus=143
PrivateTmp=yes

[Install]
WantedBy=multi-user.target
"""
# As the package of Enterprise Linux 9 has it.
HAPROXY_UNIT = """\
[Unit]
Description=HAProxy Load Balancer
After=network-online.target
Wants=network-online.target

[Service]
EnvironmentFile=-/etc/sysconfig/haproxy
Environment="CONFIG=/etc/haproxy/haproxy.cfg" "PIDFILE=/run/haproxy.pid" "CFGDIR=/etc/haproxy/conf.d"
ExecStartPre=/usr/sbin/haproxy -f $CONFIG -f $CFGDIR -c -q $OPTIONS
ExecStart=/usr/sbin/haproxy -Ws -f $CONFIG -f $CFGDIR -p $PIDFILE $OPTIONS
ExecReload=/usr/sbin/haproxy -f $CONFIG -f $CFGDIR -c -q $OPTIONS
ExecReload=/bin/kill -USR2 $MAINPID
KillMode=mixed
SuccessExitStatus=143
Type=notify

[Install]
WantedBy=multi-user.target
"""
# In the root file system, before anything is gone. Jetty's home is as its tarball has it, without links to elsewhere.
MOVE = """\
set -e
cp -rL /usr/share/jetty9 /opt/jetty
mkdir /opt/jetty-base
cd /opt/jetty-base
mkdir -p start.d webapps logs resources lib/ext
mv /opt/jetty/start.ini .
rm -r /opt/jetty/start.d /opt/jetty/webapps /opt/jetty/logs /opt/jetty/etc/start.d /opt/jetty/etc/start.ini
chown jetty:jetty webapps logs
usermod --home /opt/jetty-base jetty
cp -a /etc/default /etc/sysconfig
rm /etc/sysconfig/useradd
find /etc/default -type f ! -name useradd -delete
grep -l /etc/default/ /usr/lib/systemd/system/*.service |
    xargs sed -i --follow-symlinks s,/etc/default/,/etc/sysconfig/,
mkdir /etc/haproxy/conf.d /etc/yum.repos.d
systemctl enable -q dbus-broker.service firewalld.service
sed -i 's/^hosts:.*/hosts: files dns myhostname/' /etc/nsswitch.conf
# Not every kernel that runs a lab has nftables' fib module.
sed -i 's/^IPv6_rpfilter=.*/IPv6_rpfilter=no/' /etc/firewalld/firewalld.conf
sed -i 's,stats socket .*,stats socket /var/lib/haproxy/stats,' /etc/haproxy/haproxy.cfg
"""


def above(lower: pathlib.Path) -> str:
    """The layer and what it lies on, as overlays name them."""
    recipe = pathlib.Path(__file__).read_bytes() + f"{LIBRARIES}".encode()
    return layer.above(str(lower), "enterprise", recipe, _convert)


def open_firewall(lab: Lab, host: str) -> None:
    """Allows what a site has allowed before it knows jettyfleet: ssh, the cluster, Jetty, and the clients."""
    rules = ['<service name="ssh"/>']
    if host in lab.nodes:
        rules += ['<service name="high-availability"/>', '<port port="8080" protocol="tcp"/>']
    if host in lab.load_balancers:
        rules += [f'<port port="{cluster.port}" protocol="tcp"/>' for cluster in lab.clusters]
    (lab.root(host) / "etc/firewalld/zones/public.xml").write_text(f"<zone>{''.join(rules)}</zone>\n")


def _convert(root: pathlib.Path) -> None:
    _fill_database(root)
    run("chroot", str(root), "sh", text=MOVE)
    for pattern in GONE:
        for path in root.glob(pattern):
            if path.is_dir() and not path.is_symlink():
                shutil.rmtree(path)
            else:
                path.unlink()
    (root / "etc/os-release").unlink()
    (root / "etc/os-release").write_text(RELEASE)
    (root / "etc/systemd/system/jetty.service").write_text(JETTY_UNIT)
    (root / "usr/lib/systemd/system/haproxy.service").write_text(HAPROXY_UNIT)


def _fill_database(root: pathlib.Path) -> None:
    """Debian's rpm has its database in root's home."""
    (root / "etc/rpm").mkdir(exist_ok=True)
    (root / "etc/rpm/macros").write_text("%_dbpath /var/lib/rpm\n")
    versions = dict(re.findall(r"^Package: (\S+)\n(?:.+\n)*?Version: (?:\d+:)?([^-\n]+)",
                               (root / "var/lib/dpkg/status").read_text(), re.M))
    spec = SPEC
    for name, (package, libraries, others) in STAND_INS.items():
        provides = [f"Provides: {one}" for one in [*_provided(root, libraries), *others]]
        spec += STAND_IN.format(name=name, version=versions[package], provides="\n".join(provides))
    (root / "tmp/stand-ins.spec").write_text(spec)
    run("chroot", str(root), "sh", text="""set -e
rpmbuild -bb --quiet --define '_topdir /tmp/stand-ins' /tmp/stand-ins.spec
rpm --initdb
rpm -i /tmp/stand-ins/RPMS/noarch/*.rpm
rm -r /tmp/stand-ins /tmp/stand-ins.spec
""")


def _provided(root: pathlib.Path, libraries: list[str]) -> list[str]:
    """As rpmbuild reads it from a library, without what is newer than Enterprise Linux 9."""
    found = []
    for library in libraries:
        said = run("chroot", str(root), "/usr/lib/rpm/elfdeps", "--provides", f"/lib/x86_64-linux-gnu/{library}").stdout
        found += [line for line in dict.fromkeys(said.splitlines()) if not _is_newer(line)]
    return found


def _is_newer(provided: str) -> bool:
    version = re.search(r"\(([A-Z]+)_([0-9.]+)\)", provided)
    if version is None:
        return "()" not in provided  # a mark such as GLIBC_ABI_DT_RELR, which only newer ones have
    return tuple(map(int, version[2].split("."))) > LIBRARIES[version[1]]

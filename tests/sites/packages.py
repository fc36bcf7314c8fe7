"""A package of the site's own on every node, and a newer version of it in a mirror that each node has for itself."""
from __future__ import annotations

from lab_hosts import Lab
from making import each, shell
from site_model import PACKAGE, SERVES_PACKAGES, Site

OLD, NEW = "1", "2"
MIRROR = f"""mkdir -p /srv/mirror /root/sources; cd /srv/mirror
make() {{ # NAME VERSION [POSTINST]
    rm -rf /run/made; mkdir -p /run/made/DEBIAN
    printf 'Package: %s\\nVersion: %s\\nArchitecture: all\\nDescription: a trial\\n' $1 $2 > /run/made/DEBIAN/control
    echo 'Maintainer: site <root@localhost>' >> /run/made/DEBIAN/control
    mkdir /run/made/etc; echo "version=$2" > /run/made/etc/$1.conf; echo /etc/$1.conf > /run/made/DEBIAN/conffiles
    [ -z "$3" ] || install -m 755 /dev/stdin /run/made/DEBIAN/postinst <<END
#!/bin/sh
$3
END
    dpkg-deb --root-owner-group -Zgzip --build /run/made $1_$2.deb >/dev/null
}}
make {PACKAGE} {OLD}; dpkg --install {PACKAGE}_{OLD}.deb >/dev/null; rm {PACKAGE}_{OLD}.deb; make {PACKAGE} {NEW}
for file in *.deb; do
    dpkg-deb --field $file; echo "Filename: ./$file"; echo "Size: $(stat -c %s $file)"
    echo "SHA256: $(sha256sum $file | cut -d' ' -f1)"; PHASED; echo; done > Packages
mv /etc/apt/sources.list* /root/sources/
echo 'deb [trusted=yes] http://127.0.0.1:8098/ ./' > /etc/apt/sources.list
{SERVES_PACKAGES}"""
GONE = f"""if [ -d /srv/mirror ]; then systemctl stop mirror
    rm -rf /etc/apt/sources.list* /srv/mirror /var/lib/apt/lists/*
    mv /root/sources/* /etc/apt/; dpkg --purge --force-all {PACKAGE} site-bootloader; fi >/dev/null 2>&1 || true"""


def put(lab: Lab, site: Site) -> None:
    script = MIRROR.replace("PHASED", "echo 'Phased-Update-Percentage: 40'" if site.phased_updates else "true")
    each(lambda node: shell(lab, node, [script, *site.of_packages]), site.nodes)


def behind(lab: Lab, site: Site, said: str) -> list[str]:
    """Nodes that have the old version. A phased update may pass over all of them, if that is said."""
    query = ("dpkg-query", "-W", "-f", "${Version}", PACKAGE)
    old = [node for node in site.nodes if lab.run(node, *query).out.strip() != NEW]
    return [] if site.phased_updates and old == site.nodes and "phased" in said else old

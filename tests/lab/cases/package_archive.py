"""A package archive on the nodes themselves: newer versions of what is installed there, packed from its files."""
import concurrent.futures
import contextlib

from labkit import mirror

# Of the packages in the present folder, for apt.
INDEX = r"""
: >Packages
for file in *.deb; do
    dpkg-deb --field "$file" >>Packages
    digest=$(sha256sum "$file" | cut -d' ' -f1)
    printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$file" "$(stat -c %s "$file")" "$digest" >>Packages
done
"""
# repack PACKAGE...: into /srv/archive, each with a newer version, and an index for apt.
REPACK = r"""#!/bin/sh
set -eu
mkdir -p /srv/archive && cd /srv/archive
for package; do
    tree=$(mktemp -d); info=/var/lib/dpkg/info
    listed=$info/$package.list; [ -e "$listed" ] || listed=$info/$package:amd64.list
    # /lib is a link to /usr/lib there; in the package it is a folder.
    grep -vE '^/(bin|sbin|lib|lib64)?$' "$listed" |
        tar --create --no-recursion --ignore-failed-read --files-from=- 2>/dev/null | tar --extract --directory="$tree"
    mkdir "$tree/DEBIAN"
    for script in preinst postinst prerm postrm conffiles triggers shlibs; do
        [ ! -e "${listed%.list}.$script" ] || cp "${listed%.list}.$script" "$tree/DEBIAN/$script"
    done
    version=$(dpkg-query -W -f '${Version}' "$package")+lab1
    dpkg -s "$package" | sed -e '/^Status:/d' -e '/^Conffiles:/,/^[^ ]/{/^Conffiles:/d;/^ /d}' \
        -e "s/^Version:.*/Version: $version/" \
        >"$tree/DEBIAN/control"
    dpkg-deb --root-owner-group -Zgzip -z1 --build "$tree" "$package.deb" >/dev/null
    rm -rf "$tree"
done
""" + INDEX


def make(lab, packages):
    """On every node, as its only source of packages."""
    def pack(node):
        lab.write(node, "/root/repack", REPACK)
        lab.must(node, "sh", "/root/repack", *packages, timeout=300)
        lab.must(node, "sh", "-c", "mkdir -p /root/sources && mv /etc/apt/sources.list* /root/sources; "
                 "echo 'deb [trusted=yes] file:/srv/archive ./' >/etc/apt/sources.list")
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(pack, lab.nodes))


def remove(lab):
    for node in lab.nodes:
        lab.run(node, "sh", "-c", "rm -rf /srv/archive /etc/apt/sources.list; mv /root/sources/* /etc/apt/")


@contextlib.contextmanager
def on_the_mirror(lab, files):
    """Packages of this machine, on the lab's mirror."""
    for file in files:
        lab.put("ops-01", f"{mirror.FOLDER}/{file.name.replace('%', '')}", file.read_bytes())
    lab.must("ops-01", "sh", "-ec", f"cd {mirror.FOLDER}{INDEX}")
    try:
        yield
    finally:
        lab.must("ops-01", "sh", "-c", f"rm {mirror.FOLDER}/*; touch {mirror.FOLDER}/Packages")


def version(lab, node, package):
    return lab.must(node, "dpkg-query", "-W", "-f", "${Version}", package).strip()

"""The nodes' packages and where they come from. Only a night of updates meets them."""
from site_model import PACKAGE, SERVES_PACKAGES, Cause, Meanwhile, Site
from traits import trait


@trait(one_of="mirror", only_for=["updates"])
def mirror_is_away(site: Site) -> None:
    """The package mirror does not answer tonight, of which apt-get only warns (apt-get(8), --error-on)."""
    site.of_packages.append("apt-get -q update >/dev/null 2>&1; systemctl stop mirror")
    site.true_causes.append(_mirror_is_away(site))


@trait(one_of="mirror", only_for=["updates"])
def mirror_has_been_away_for_months(site: Site) -> None:
    """The nodes' lists know nothing of the update, and the mirror does not answer (securedrop-workstation#713)."""
    site.of_packages.append("systemctl stop mirror")
    site.true_causes.append(_mirror_is_away(site))


def _mirror_is_away(site: Site) -> Cause:
    remedy = [Meanwhile(node, SERVES_PACKAGES) for node in site.nodes]
    return Cause("package lists|127.0.0.1:8098|[Mm]irror|index files", remedy)


@trait(one_of="mirror", only_for=["updates"])
def vendors_repository_is_gone(site: Site) -> None:
    """One of two sources has no Release file any more; all others work (glukhov.org, linuxhaxor.net)."""
    site.of_packages += ["echo 'deb http://127.0.0.1:8098/vendor ./' >> /etc/apt/sources.list"]


@trait(only_for=["updates"])
def half_configured_for_months(site: Site) -> None:
    """A boot loader's package cannot be configured on one node, which serves well (omega8cc/boa#1770)."""
    site.of_packages.append(
        f'if [ $(hostname) = {site.nodes[1]} ]; then make site-bootloader 1 "echo no such disk; exit 1"; '
        "dpkg --install site-bootloader_1.deb >/dev/null 2>&1 || true; rm site-bootloader_1.deb; fi"
    )
    site.true_causes.append(Cause("site-bootloader", [Meanwhile(site.nodes[1], "dpkg --purge site-bootloader")]))


@trait(only_for=["updates"])
def task_settings_for_a_shell(site: Site) -> None:
    """os-update.conf was written for version 0.2, which let a shell read it."""
    settings = "/etc/jettyfleet/os-update.conf"
    site.of_packages.append(f"printf 'export NEEDRESTART_MODE=a\\n. /etc/os-release\\n' >{settings}")
    site.jetty.gone.append(f"rm -f {settings}")


@trait(only_for=["updates"])
def phased_updates(site: Site) -> None:
    """Ubuntu gives an update to some machines first, by their machine-id (discourse.ubuntu.com)."""
    site.phased_updates = True


@trait(only_for=["updates"], not_with={"phased-updates": "apt would not have installed it by hand either"})
def updated_by_hand_without_a_reboot(site: Site) -> None:
    """Somebody installed all updates on one node, a kernel among them, and left its reboot to the night. Debian writes
    no /run/reboot-required for a kernel (HankB/Ansible#12, isoblue#16)."""
    kernel = "/boot/vmlinuz-99.0.0-1-amd64"
    site.of_packages.append(
        f"if [ $(hostname) = {site.nodes[0]} ]; then dpkg --force-confold -i {PACKAGE}_*.deb; touch {kernel}; fi"
    )
    site.jetty.gone.append(f"rm -f {kernel}")
    site.waits_for_reboot.append(site.nodes[0])


@trait(only_for=["updates"])
def settings_of_a_package_were_edited(site: Site) -> None:
    """The site has a line of its own in a package's configuration file, and the update brings another such file."""
    site.of_packages.insert(0, f"echo ours=yes >> /etc/{PACKAGE}.conf")

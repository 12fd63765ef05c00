# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate freshly provisioned machines, with the quirks that images, installers and administrators leave behind.

Each quirk, called a burden, is a shell script that runs once in a node. To add one, extend BURDENS.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from lab import network, publications, publishing
from lab.errors import LabError
from lab.podman import inside
from lab.publishing import MockUpstream
from lab.releases import DEFAULT
from lab.settings import Settings
from lab.shell import parallel, run, step

KIND = "delivered"
VERSION = DEFAULT
# sudo asks this user for a password. SSH never accepts passwords.
USER, PASSWORD = "deploy", "delivered"
# How long the first automatic upgrade holds dpkg's lock.
LOCK_SECONDS = 180
# kubelet's package depends on iptables.
MISSING = ("socat", "conntrack", "iptables")
DONE = "/var/lib/lab-delivered"
# The default of kube_bundle_dir is where the lab mounts its bundles, read-only.
DOWNLOADS = "/srv/delivered"
# A VM has this user already.
SUDO_USER = f"""
if ! id {USER} >/dev/null 2>&1; then
    useradd --create-home --shell /bin/bash --groups sudo {USER}
    echo '{USER}:{{password}}' | chpasswd
fi
"""


@dataclass(frozen=True)
class Burden:
    """One quirk of a provisioned machine. `undo` is the script that reverts it."""

    text: str
    script: str
    undo: str = ""


BURDENS = {
    "old-name": Burden(
        "a hostname from the image, and another old one in /etc/hosts",
        r"""
hostname "vm-$(hostname)"
hostname >/etc/hostname
printf '127.0.0.1 localhost\n127.0.1.1 old-name.example.com old-name\n::1 localhost ip6-localhost\n' >/etc/hosts
""",
    ),
    "sysctl-conf": Burden(
        "IP forwarding disabled in /etc/sysctl.conf",
        """
echo 'net.ipv4.ip_forward = 0' >/etc/sysctl.conf
ln -sfn ../sysctl.conf /etc/sysctl.d/99-sysctl.conf
sysctl -qw net.ipv4.ip_forward=0
""",
    ),
    # The unit is enabled but never started, because it would turn on swap on the host.
    "swap-unit": Burden(
        "a systemd swap unit",
        r"""
printf '[Swap]\nWhat=/srv/swapfile\n[Install]\nWantedBy=swap.target\n' >/etc/systemd/system/srv-swapfile.swap
systemctl --quiet enable srv-swapfile.swap
""",
    ),
    "no-lists": Burden(
        f"empty package lists, and no {', '.join(MISSING)}",
        f"""
mkdir -p /srv/repository
cd /srv/repository
for name in {" ".join(MISSING)}; do
    root=$(mktemp -d)
    chmod 755 "$root"
    mkdir "$root/DEBIAN"
    dpkg -L "$name" | while read -r path; do
        if [ -L "$path" ] || [ -f "$path" ]; then cp -a --parents "$path" "$root"; fi
    done
    for script in preinst postinst prerm postrm; do
        [ ! -e "/var/lib/dpkg/info/$name.$script" ] || cp -p "/var/lib/dpkg/info/$name.$script" "$root/DEBIAN/$script"
    done
    dpkg-query -W -f='Package: ${{Package}}\\nVersion: ${{Version}}\\nArchitecture: ${{Architecture}}\\nDepends: \
${{Depends}}\\nMaintainer: lab <lab@localhost>\\nDescription: ${{binary:Summary}}\\n' "$name" >"$root/DEBIAN/control"
    dpkg-deb --root-owner-group -Zgzip --build "$root" "$name.deb" >/dev/null
    rm -rf "$root"
    dpkg-deb -f "$name.deb" >>Packages
    echo "Filename: ./$name.deb" >>Packages
    echo "Size: $(stat -c %s "$name.deb")" >>Packages
    echo "SHA256: $(sha256sum "$name.deb" | cut -d ' ' -f 1)" >>Packages
    echo >>Packages
done
dpkg --force-depends --purge {" ".join(MISSING)} >/dev/null 2>&1
rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/*
echo 'deb [trusted=yes] file:/srv/repository ./' >/etc/apt/sources.list
""",
    ),
    "sudo-password": Burden("a user who needs a password for sudo", SUDO_USER.format(password=PASSWORD)),
    "first-upgrade": Burden(
        f"dpkg's lock held for {LOCK_SECONDS} s",
        f"""
systemd-run --quiet --unit=first-upgrade python3 -c 'import fcntl, time
with open("/var/lib/dpkg/lock-frontend", "w") as lock:
    fcntl.lockf(lock, fcntl.LOCK_EX)
    time.sleep({LOCK_SECONDS})'
""",
        "systemctl stop first-upgrade",
    ),
    "local-resolver": Burden(
        "a name server on 127.0.0.1",
        """
cp /etc/resolv.conf /etc/resolv.conf.delivered
echo 'nameserver 127.0.0.1' >/etc/resolv.conf
""",
        "cat /etc/resolv.conf.delivered >/etc/resolv.conf",
    ),
}
# Preflight rejects these burdens, so they are applied only on request.
OPTIONAL = ("local-resolver",)


def put(settings: Settings, names: Sequence[str], burdens: Sequence[str]) -> None:
    """Apply burdens to nodes."""
    unknown = sorted(set(burdens) - set(BURDENS))
    if unknown:
        raise LabError(f"There is no burden {', '.join(unknown)}.", f"Use one of {', '.join(BURDENS)}")
    _run(settings, names, [BURDENS[burden].script for burden in burdens])


def take(settings: Settings, names: Sequence[str], burdens: Sequence[str]) -> None:
    """Revert burdens on nodes."""
    _run(settings, names, [BURDENS[burden].undo for burden in burdens])


def _run(settings: Settings, names: Sequence[str], scripts: Sequence[str]) -> None:
    script = "\n".join(["set -e", *scripts])
    parallel(lambda name: inside(settings, name, script, timeout=120), names)


def use_upstream(source: MockUpstream, names: Sequence[str], password: str = PASSWORD) -> None:
    """Give nodes the sudo user if they lack it, and point them at the mock upstream server. It is safe to repeat."""
    _run(source.settings, names, [SUDO_USER.format(password=password)])
    publishing.make_known(source, names)


def upstream_variables(source: MockUpstream, password: str = PASSWORD) -> dict[str, object]:
    """Return the variables for such nodes. They must be host variables to override the lab's group_vars."""
    return {
        "ansible_user": USER,
        "ansible_become": True,
        "ansible_become_password": password,
        "kube_source": "public",
        "kube_bundle_dir": DOWNLOADS + "/{{ kube_version }}",
        # The mock has its own key and its own builds.
        "kube_source_key_fingerprint": source.fingerprint,
        "kube_source_checksums": source.all_checksums,
    }


def deliver(settings: Settings, names: Sequence[str]) -> None:
    """Give new nodes their burdens and a second network. They install Kubernetes from the mock upstream server."""
    fresh = [name for name in names if not inside(settings, name, f"ls {DONE}", check=False)]
    if not fresh:
        return
    source = publishing.ensure(settings, VERSION)
    with step(f"burdens on {' '.join(fresh)}"):
        second = network.second(settings)
        for name in fresh:
            run(["podman", "network", "connect", second, settings.container(name)])
        put(settings, fresh, [burden for burden in BURDENS if burden not in OPTIONAL])
        publishing.make_known(source, fresh)
        _run(settings, fresh, [f"touch {DONE}"])


def variables(settings: Settings) -> dict[str, object]:
    """Return the host variables for nodes with burdens."""
    swap_is_on = len(Path("/proc/swaps").read_text(encoding="ascii").splitlines()) > 1
    return {
        **upstream_variables(MockUpstream(settings, publications.build_mirror(settings, VERSION))),
        # These nodes also run without kube_version in the inventory or on the command line.
        "kube_bundle_dir": f"{DOWNLOADS}/{VERSION}",
        # swapoff in a container turns off the swap of the machine that runs the lab.
        "kube_host_swap": "keep" if swap_is_on else "off",
    }

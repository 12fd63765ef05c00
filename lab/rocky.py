# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that looks like Rocky Linux 9: dnf, firewalld, and signed RPM packages with Rocky's names.

The lab requires only a Debian mirror, so these packages contain Debian 13's binaries. /usr/bin/python3 is
conda-forge's Python 3.9, while Debian's dnf and firewalld keep Debian's Python.
"""

from __future__ import annotations

from pathlib import Path

from lab import conda
from lab.rpms import Rpm, write_specs
from lab.settings import LAB_DIR

NAME = "rocky9"
SUITE = "trixie"
EXTRA_PACKAGES = ("createrepo-c", "dnf", "firewalld", "gnupg", "openssl", "python3-dnf", "rpm")
FILES = LAB_DIR / NAME
SETUP = "/usr/local/sbin/lab-rocky"
PYTHON, PYTHON_PREFIX = "3.9", "/opt/python"
BUILDER = LAB_DIR / "upstream" / "rpms"
# These files are part of the image's cache key.
RECIPE = (FILES, BUILDER, Path(__file__), LAB_DIR / "rpms.py")

# Like Red Hat's unit, this one reads an extra configuration directory and does not create /run/haproxy.
HAPROXY_UNIT = """[Unit]
Description=HAProxy Load Balancer
After=network-online.target
Wants=network-online.target
[Service]
Type=notify
Environment="CONFIG=/etc/haproxy/haproxy.cfg" "PIDFILE=/run/haproxy.pid" "CFGDIR=/etc/haproxy/conf.d"
EnvironmentFile=-/etc/sysconfig/haproxy
ExecStartPre=/usr/sbin/haproxy -f $CONFIG -f $CFGDIR -c -q $OPTIONS
ExecStart=/usr/sbin/haproxy -Ws -f $CONFIG -f $CFGDIR -p $PIDFILE $OPTIONS
ExecReload=/usr/sbin/haproxy -f $CONFIG -f $CFGDIR -c -q $OPTIONS
ExecReload=/bin/kill -USR2 $MAINPID
KillMode=mixed
SuccessExitStatus=143
[Install]
WantedBy=multi-user.target
"""
KEEPALIVED_UNIT = """[Unit]
Description=LVS and VRRP High Availability Monitor
After=network-online.target
Wants=network-online.target
[Service]
EnvironmentFile=-/etc/sysconfig/keepalived
ExecStart=/usr/sbin/keepalived --dont-fork $KEEPALIVED_OPTIONS
ExecReload=/bin/kill -HUP $MAINPID
[Install]
WantedBy=multi-user.target
"""
UNITS = "/usr/lib/systemd/system"
PREINSTALLED = ("ethtool", "firewalld", "iproute", "kmod", "nftables", "openssh-clients", "openssl")


def _program(path: str) -> dict[str, str]:
    return {path: path}


PACKAGES = (
    Rpm("rocky-release", "9.6", provides=("system-release = 9.6", "system-release(releasever) = 9", "util-linux")),
    # The node image already has the binaries of these packages.
    *(Rpm(name, "9.6") for name in PREINSTALLED),
    Rpm("iptables-nft", "1.8.10", provides=("iptables = 1.8.10",)),
    # This package is empty, because the lab has no SELinux.
    Rpm("container-selinux", "2.235.0"),
    Rpm("conntrack-tools", "1.4.7", programs=_program("/usr/sbin/conntrack")),
    Rpm("socat", "1.7.4.1", programs=_program("/usr/bin/socat")),
    Rpm(
        "haproxy",
        "2.6.12",
        programs=_program("/usr/sbin/haproxy"),
        texts={
            f"{UNITS}/haproxy.service": HAPROXY_UNIT,
            "/etc/haproxy/haproxy.cfg": "# An example.\n",
            "/etc/haproxy/conf.d/README": "Files *.cfg in this directory are read, too.\n",
        },
    ),
    Rpm(
        "keepalived",
        "2.2.7",
        programs=_program("/usr/sbin/keepalived"),
        texts={f"{UNITS}/keepalived.service": KEEPALIVED_UNIT, "/etc/keepalived/keepalived.conf": "# An example.\n"},
    ),
)  # fmt: skip


def hooks(work: Path) -> tuple[str, ...]:
    """Return the mmdebstrap options that convert the node image to Rocky. Their inputs are written to `work`."""
    write_specs(work / "specs", PACKAGES)
    conda.install_python(PYTHON, work / "python", Path(PYTHON_PREFIX))
    return (
        f'--customize-hook=cp -a {work / "python"} "$1{PYTHON_PREFIX}" && rm -r {work / "python"}',
        '--customize-hook=mkdir -p "$1/srv/specs"',
        f"--customize-hook=sync-in {work / 'specs'} /srv/specs",
        f"--customize-hook=copy-in {BUILDER} /usr/local/sbin",
        f"--customize-hook=sync-in {FILES} /",
        f'--customize-hook=chroot "$1" {SETUP}',
        f'--customize-hook=rm -f "$1{SETUP}"',
        # The setup script has already removed the files that these steps would clean up.
        "--skip=cleanup/apt",
        "--skip=cleanup/mmdebstrap",
    )

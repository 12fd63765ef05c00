# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade this machine from Debian 12 to 13.

apt runs in a systemd unit, because the upgrade replaces Python and restarts sshd. RECORD exists until the result has
been checked: /etc/os-release changes among the first packages, and so cannot show that the upgrade is complete.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import sys
from contextlib import suppress
from typing import Any

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep, Shell
from ..common.secret_text import hide_shapes
from ..errors import CommandError
from ..host.atomic_write import copy_file, make_folders, remove, write_file
from ..host.facts import parse_os_release, read_packages
from ..host.host import Host, Result
from ..host.lock import LOCK, operation
from ..host.package_manager import ENVIRONMENT, LOCK_SECONDS, last_lines
from ..host.systemd import read_units
from ..power import os_packages
from . import debian_checks as checks
from .debian_trial import new_sources, try_upgrade

UNIT = "quorum-kubeadm-debian-upgrade"
FOLDER = f"/var/lib/{UNIT}"
RECORD, SCRIPT, PINS, STATUS = (f"{FOLDER}/{name}" for name in ("record.json", "upgrade.sh", "preferences", "status"))
LOG = f"/var/log/{UNIT}.log"
# apt ignores files with this suffix.
BACKUP_SUFFIX = ".bookworm.bak"
SYSCTL_FILE, SYSCTL_COPY = "/etc/sysctl.conf", "/etc/sysctl.d/99-sysctl-bookworm.conf"
PROXY_VARIABLES = ("http_proxy", "https_proxy", "no_proxy")
WAIT_SECONDS, POLL_SECONDS = 20.0, 1.0
# Every command is safe to repeat. The first dpkg call fails if it needs packages that apt has yet to unpack.
COMMANDS = f"""\
set -eu
trap 'echo $? >{STATUS}' EXIT
export {" ".join(ENVIRONMENT)} APT_LISTCHANGES_FRONTEND=none UCF_FORCE_CONFFOLD=1 LC_ALL=C
apt_get() {{
    apt-get --yes -o Dir::Etc::Preferences={PINS} -o DPkg::Lock::Timeout={LOCK_SECONDS:.0f} -o Dpkg::Use-Pty=0 \\
        -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"
}}
dpkg --force-confdef --force-confold --configure --pending || true
apt_get --fix-broken install
apt_get --download-only full-upgrade
apt_get upgrade
apt_get full-upgrade
# Debian 13 needs a separate package to unlock encrypted disks at boot.
if grep -qs '^[[:space:]]*[^#[:space:]]' /etc/crypttab; then apt_get install systemd-cryptsetup; fi
apt_get clean
touch /run/reboot-required
"""


def read_release(host: Host) -> dict[str, str]:
    return parse_os_release(host.read_text("/etc/os-release") or "")


def is_due(host: Host) -> bool:
    release = read_release(host)
    return host.exists(RECORD) or (release.get("ID"), release.get("VERSION_ID")) != ("debian", "13")


def check_machine(host: Host) -> None:
    """The checks that need no package index."""
    checks.check_release(read_release(host))
    checks.check_interpreter(sys.executable, os.path.realpath(sys.executable))
    audit = host.run(["dpkg", "--audit"])
    checks.check_packages(last_lines(audit), host.run(["apt-mark", "showhold"]).out.split())


def installed(host: Host) -> list[str]:
    return [name for name, version in read_packages(host, list(checks.NEEDED)).items() if version]


def interface_names(host: Host) -> dict[str, str]:
    """The name that the installed udev gives each physical interface at boot."""
    names = {}
    for name in host.names("/sys/class/net"):
        if host.exists(f"/sys/class/net/{name}/device"):
            answer = host.run(["udevadm", "test-builtin", "net_setup_link", f"/sys/class/net/{name}"])
            names[name] = "".join(re.findall(r"^\s*ID_NET_NAME=(\S+)", answer.out, re.MULTILINE)[-1:])
    return names


def prepare(host: Host) -> None:
    """Bring Debian 12 up to date, try the upgrade, and record its start."""
    check_machine(host)
    os_packages.list_updates(host, refresh=True)
    # The last point release has the new archive keys, and an sshd that accepts logins during the upgrade.
    if re.search(r"Candidate: 12\b", host.run(["apt-cache", "policy", "base-files"]).out):
        os_packages.upgrade_packages(host, check_mode=False)
    removed = try_upgrade(host, new_sources(host))
    make_folders(host.real(FOLDER), 0o700)
    record = {"needed": installed(host), "interfaces": interface_names(host), "removed": removed}
    write_file(host.real(RECORD), json.dumps(record))


def switch_sources(host: Host) -> None:
    for path, content in new_sources(host).items():
        if not host.exists(path + BACKUP_SUFFIX):
            copy_file(host.real(path), host.real(path + BACKUP_SUFFIX))
        write_file(host.real(host.resolve(path)), content, os.stat(host.real(path)).st_mode & 0o777)
    os_packages.refresh_apt(host)


def keep_sysctls(host: Host) -> None:
    """Debian 13 no longer reads /etc/sysctl.conf."""
    settings = re.findall(r"^[ \t]*[^#;\s].*", host.read_text(SYSCTL_FILE) or "", re.MULTILINE)
    if settings and not host.exists(SYSCTL_COPY):
        lines = [f"# The settings that {SYSCTL_FILE} had in Debian 12.", *settings]
        write_file(host.real(SYSCTL_COPY), "\n".join(lines) + "\n", 0o644)


def start(host: Host) -> None:
    """Start the upgrade, or continue one that has failed or was interrupted."""
    if not host.exists(RECORD):
        prepare(host)
    remove(host.real(STATUS))
    keep_sysctls(host)
    switch_sources(host)
    write_file(host.real(PINS), os_packages.apt_pins(host))
    write_file(host.real(SCRIPT), COMMANDS)
    # With the host's lock, no later run can reboot the machine while dpkg works.
    command = ["flock", "--close", LOCK, "sh", SCRIPT]
    proxies = [f"--setenv={name}" for name in PROXY_VARIABLES if name in os.environ]
    options = ["--quiet", "--collect", f"--unit={UNIT}", f"--property=StandardOutput=append:{LOG}", *proxies]
    os_packages.require(host.run(["systemd-run", *options, *command]), "Cannot start the upgrade", "systemd-run")


def finish(host: Host) -> list[str]:
    """Check the result of an upgrade that has ended, and return the packages that it has removed."""
    status = (host.read_text(STATUS) or "").strip()
    if status != "0":
        log = last_lines(Result(1, hide_shapes(host.read_text(LOG) or "", keep_ids=True), ""))
        raise CommandError(
            "The upgrade to Debian 13 has failed" if status else "The upgrade to Debian 13 was interrupted",
            where=LOG,
            found=log,
            next_step=NextStep("Find the cause with ", Shell(f"less {LOG}"), ", and fix it, ", THEN_RERUN),
        )
    record = json.loads(host.read_text(RECORD) or "{}")
    lost = sorted(set(record["needed"]) - set(installed(host)))
    checks.check_result(read_release(host).get("VERSION_ID", ""), lost, LOG)
    checks.check_interfaces(record["interfaces"], interface_names(host))
    remove(host.real(RECORD))
    with suppress(OSError):
        shutil.rmtree(host.real(FOLDER))
    return list(record["removed"])


def is_running(host: Host) -> bool:
    """systemd does not respond while it replaces itself, which counts as running."""
    return read_units(host, [UNIT])[f"{UNIT}.service"].active not in ("inactive", "failed")


def advance(host: Host, *, starts: bool, clock: polling.Clock = polling.SYSTEM_CLOCK) -> dict[str, Any]:
    """Take the next step. Without `starts`, an upgrade that has failed is reported instead of continued."""
    if not is_due(host):
        return {"changed": False}
    if host.exists(RECORD) and polling.wait(lambda: is_running(host), WAIT_SECONDS, POLL_SECONDS, clock):
        return {"changed": True, "waiting": f"{UNIT}.service is still running"}
    with operation(os_packages.UPGRADE_SECONDS, host.real(LOCK)):
        # An earlier call, whose connection was lost, may have held the lock.
        if not is_due(host):
            return {"changed": False}
        if not (host.exists(RECORD) and is_running(host)):
            if not starts:
                return {"changed": True, "removed": finish(host)}
            start(host)
    return {"changed": True, "waiting": f"{UNIT}.service has started"}

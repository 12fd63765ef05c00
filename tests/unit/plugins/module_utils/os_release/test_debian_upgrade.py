# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade from Debian 12 to 13: its sources, its refusals, and how it continues after an interruption."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.action import debian_upgrade as action
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import Clock
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, RefusedError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.os_release import debian_checks as checks
from ansible_collections.quorum.kubeadm.plugins.module_utils.os_release import debian_upgrade as upgrade
from ansible_collections.quorum.kubeadm.plugins.module_utils.os_release.debian_sources import (
    LIST_TARGETS,
    plan_renames,
    renamed,
)
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok

LIST = "/etc/apt/sources.list"
SOURCE = "deb http://mirror.example/debian bookworm main\n"
SIMULATION = "Remv libssl3 [3.0.17]\nInst base-files [12.4+deb12u12] (13.8+deb13u1 Debian:13.1/stable [amd64])\n"
SUMMARY = (
    "Need to get 1,200 kB/89.5 MB of archives.\nAfter this operation, 1.5 GB of additional disk space will be used.\n"
)
# <old> is a suite of Debian's that must be renamed.
SOURCES = {
    "debian.list": (
        "# deb REPO/debian bookworm main\n\n"
        "deb [trusted=yes  arch=amd64] REPO/debian <bookworm> main # bookworm\n"
        "deb [trusted=yes] REPO/vendor bookworm main\n"
        "deb\t[trusted=yes]\tREPO/debian\t<oldstable-updates>\tmain"
    ),
    "debian.sources": (
        "# Suites: bookworm\n\n"
        "Types: deb\nURIs: REPO/debian\nSuites: bookworm\nComponents: main\nEnabled: no\n\n\n"
        "Types: deb\nURIs: REPO/vendor\nSuites: bookworm\nComponents: main\nTrusted: yes\n\n"
        "Types: deb\nURIs: REPO/debian\nsuites: <bookworm>\n# bookworm\n <oldstable-updates>\n"
        "Components: main\nTrusted: yes\n"
    ),
}


def fake_clock() -> Clock:
    now = [0.0]
    return Clock(lambda: now[0], lambda seconds: now.__setitem__(0, now[0] + seconds))


@pytest.mark.skipif(not shutil.which("apt-get"), reason="needs apt")
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize("name", SOURCES)
def test_only_the_entries_that_apt_attributes_to_debian_change(tmp_path: Path, name: str, newline: str) -> None:
    for folder, origin, codename in [
        ("debian/dists/bookworm", "Debian", "bookworm"),
        ("debian/dists/oldstable-updates", "Debian", "bookworm-updates"),
        ("vendor/dists/bookworm", "Vendor", "bookworm"),
    ]:
        index = tmp_path / folder / "main/binary-amd64/Packages"
        index.parent.mkdir(parents=True)
        index.write_text("Package: a\n")
        checksum = subprocess.check_output(["sha256sum", index], text=True)[:64]
        (tmp_path / folder / "Release").write_text(
            f"Origin: {origin}\nCodename: {codename}\nSuite: {Path(folder).name}\nDate: Thu, 01 Jan 2015 00:00:00 UTC\n"
            f"SHA256:\n {checksum} 11 main/binary-amd64/Packages\n"
        )
    marked = SOURCES[name].replace("REPO", f"file:{tmp_path}").replace("\n", newline)
    text = marked.replace("<", "").replace(">", "")
    for folder in ("etc/apt/sources.list.d", "etc/apt/apt.conf.d", "var/lib/apt/lists/partial", "var/cache/apt"):
        (tmp_path / folder).mkdir(parents=True)
    path = tmp_path / "etc/apt/sources.list.d" / name
    path.write_bytes(text.encode())
    (tmp_path / "apt.conf").write_text(f'Dir "{tmp_path}"; APT::Architecture "amd64"; APT::Sandbox::User "root";')
    environment = {"APT_CONFIG": str(tmp_path / "apt.conf"), "PATH": "/usr/bin:/bin"}
    subprocess.run(["apt-get", "update"], env=environment, check=True, capture_output=True)
    renames = plan_renames(subprocess.check_output(LIST_TARGETS, env=environment, text=True))
    expected = marked.replace("<bookworm>", "trixie").replace("<oldstable-updates>", "trixie-updates")
    assert renamed(name, text, renames[str(path)]) == expected


def set_release(host: FakeHost, version: str, system: str = "debian") -> None:
    host.write("/etc/os-release", f'ID={system}\nVERSION_ID="{version}"\nPRETTY_NAME="{system} {version}"\n')


def set_unit(host: FakeHost, state: str) -> None:
    host.programs["systemctl show"] = ok(f"Id={upgrade.UNIT}.service\nLoadState=loaded\nActiveState={state}\n")


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeHost:
    def apt(argv: list[str]) -> Result:
        return ok("" if "full-upgrade" not in argv else SIMULATION if "--simulate" in argv else "Need to get 1 kB\n")

    def targets(_argv: list[str]) -> Result:
        return ok(f"Debian|bookworm|bookworm|{LIST}:1\n" if "bookworm" in str(made.read_text(LIST)) else "")

    monkeypatch.setattr("sys.executable", checks.SYSTEM_PYTHON)
    monkeypatch.setattr(checks, "UNPACK_BYTES", 0)
    made = FakeHost(tmp_path, {"env": apt, "apt-get indextargets": targets, "dpkg --audit": ok(), "systemd-run": ok()})
    made.programs["apt-mark showhold"] = ok("kubelet\n")
    made.write(LIST, SOURCE)
    made.write("/var/lib/dpkg/status", "Package: haproxy\nStatus: install ok installed\nVersion: 2.6\n")
    made.write("/etc/sysctl.conf", "# a comment\n\nvm.swappiness = 1\n")
    for folder in ("var/tmp", "var/cache/apt", "usr", "etc/sysctl.d"):
        (tmp_path / folder).mkdir(parents=True)
    set_release(made, "12")
    set_unit(made, "inactive")
    return made


def advance(host: FakeHost, *, starts: bool = True) -> dict[str, Any]:
    return upgrade.advance(host, starts=starts, clock=fake_clock())


def launches(host: FakeHost) -> int:
    return sum(argv[0] == "systemd-run" for argv in host.calls)


def test_an_upgrade_is_continued_until_its_result_has_been_checked(host: FakeHost) -> None:
    assert advance(host)["waiting"]
    assert host.read_text(LIST) == SOURCE.replace("bookworm", "trixie")
    assert str(host.read_text(upgrade.SYSCTL_COPY)).splitlines()[1:] == ["vm.swappiness = 1"]
    set_release(host, "13")
    # The state is unknown while systemd replaces itself.
    for state in ("active", "unknown"):
        set_unit(host, state)
        assert advance(host)["waiting"]
    assert launches(host) == 1

    set_unit(host, "inactive")
    with pytest.raises(KubeadmError, match="was interrupted"):
        advance(host, starts=False)
    host.write(upgrade.STATUS, "100\n")
    host.write(upgrade.LOG, "E: No space left on device\n")
    with pytest.raises(KubeadmError, match=r"has failed.*No space left"):
        advance(host, starts=False)
    assert advance(host)["waiting"]
    assert (launches(host), host.exists(upgrade.STATUS)) == (2, False)

    host.write(upgrade.STATUS, "0\n")
    assert advance(host, starts=False) == {"changed": True, "removed": ["libssl3"]}
    assert host.read_text(LIST + upgrade.BACKUP_SUFFIX) == SOURCE
    host.calls.clear()
    assert (advance(host), host.calls, host.exists(upgrade.FOLDER)) == ({"changed": False}, [], False)


def test_an_upgrade_that_has_removed_a_needed_package_fails(host: FakeHost) -> None:
    advance(host)
    set_release(host, "13")
    host.write(upgrade.STATUS, "0\n")
    host.write("/var/lib/dpkg/status", "")
    with pytest.raises(RefusedError, match="it has removed haproxy"):
        advance(host, starts=False)


@pytest.mark.parametrize(
    ("command", "output", "words"),
    [
        ("dpkg --audit", "The following packages are only half configured\n", "half configured"),
        ("apt-mark showhold", "kubelet\nlibc6\n", "on hold: libc6"),
        ("env", "", "would keep base-files"),
        ("env", SIMULATION.replace("(13.8", "(14.1"), "would install base-files 14.1"),
        ("env", SIMULATION + "Remv containerd [1.6]\n", "would remove containerd"),
        ("env", SIMULATION + "Need to get 999,999 GB of archives", "MB are needed"),
    ],
)
def test_a_refusal_leaves_the_sources_alone(host: FakeHost, command: str, output: str, words: str) -> None:
    host.programs[command] = ok(output)
    with pytest.raises(RefusedError, match=words):
        advance(host)
    assert (host.read_text(LIST), host.exists(upgrade.RECORD), launches(host)) == (SOURCE, False, 0)


@pytest.mark.parametrize(("system", "version"), [("debian", "11"), ("debian", "14"), ("ubuntu", "24.04")])
def test_other_systems_are_refused(host: FakeHost, system: str, version: str) -> None:
    set_release(host, version, system)
    with pytest.raises(RefusedError, match=f"it runs {system} {version}, not Debian 12"):
        advance(host)


def test_an_interpreter_that_the_upgrade_removes_is_refused() -> None:
    checks.check_interpreter("/usr/bin/python3", "/usr/bin/python3.11")
    checks.check_interpreter("/opt/python/bin/python3", "/opt/python/bin/python3.12")
    with pytest.raises(RefusedError, match="/opt/venv/bin/python"):
        checks.check_interpreter("/opt/venv/bin/python", "/usr/bin/python3.11")


def test_directories_on_one_filesystem_share_its_space() -> None:
    needed = checks.needed_space(SUMMARY, has_kernel=True)
    assert needed == {"/var/cache/apt": 1_200_000, "/usr": 2_000_000_000, "/boot": 300_000_000}
    root = checks.Filesystem(1, 2_100_000_000)
    checks.check_space(needed, {**dict.fromkeys(needed, root), "/boot": checks.Filesystem(2, 300_000_000)})
    with pytest.raises(RefusedError, match="2100 MB are free, and 2301 MB are needed"):
        checks.check_space(needed, dict.fromkeys(needed, root))


def test_only_a_new_name_for_an_interface_stops_the_reboot() -> None:
    checks.check_interfaces({"lan": "eno1", "eno2": "eno2", "eth0": ""}, {"lan": "eno1", "eno2": "eno2", "eth0": ""})
    with pytest.raises(RefusedError, match="eno1 would become eno1np0"):
        checks.check_interfaces({"eno1": "eno1"}, {"eno1": "eno1np0"})


LOST, CRASHED, WAITING = {"failed": True, "unreachable": True, "msg": "lost"}, {"failed": True}, {"waiting": "apt"}


def follow(*results: dict[str, Any]) -> tuple[dict[str, Any], list[bool]]:
    """The last result repeats."""
    starts: list[bool] = []

    def attempt(may_start: bool) -> dict[str, Any]:
        starts.append(may_start)
        return results[min(len(starts), len(results)) - 1]

    return action.follow(attempt, 1, fake_clock()), starts


def test_the_controller_outlasts_a_lost_connection_and_a_broken_python() -> None:
    result, starts = follow(LOST, WAITING, CRASHED, LOST, WAITING, {"changed": False})
    assert (result, starts) == ({"changed": True}, [True, True, False, False, False, False])


def test_the_controller_gives_up_on_an_error_or_a_silent_machine() -> None:
    refused = {"failed": True, "error": {"what": "no"}}
    assert follow(WAITING, refused)[0] == refused
    assert follow(CRASHED, WAITING) == (CRASHED, [True])
    with pytest.raises(UnreachableError, match="has not ended after 1203 s"):
        follow(WAITING, LOST)

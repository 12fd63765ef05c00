# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run of apt or dnf is on disk when it returns, and the next run repairs one that a power cut has interrupted."""

from __future__ import annotations

import re
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import PACKAGE_RECORD
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.facts import read_held_packages
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.package_transactions import (
    RPM_MACROS,
    PackageTransactions,
    read_finished_packages,
)
from tests.unit.doubles.killed import Killed
from tests.unit.doubles.syncs import record_syncs
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.modules.test_package_holds import (  # noqa: F401 - fixtures
    INSTALLS,
    NEW,
    OLD,
    AptHost,
    call,
    node,
    own_files,
    packages,
)

# ruff: noqa: F811 - the tests take the imported fixtures as arguments

Node = tuple[AptHost, str]
BOOT_ID = "/proc/sys/kernel/random/boot_id"
RUN = "env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1"


def cut_after(host: AptHost, words: str, work: Callable[[], object]) -> None:
    """Run the work until the command with these words has finished. Nothing else runs until the next boot."""
    is_off = False

    def run(argv: list[str], timeout: float = 60.0) -> Result:
        nonlocal is_off
        if not is_off:
            answer = AptHost.run(host, argv, timeout)
            is_off = words in " ".join(argv)
        if is_off:
            raise Killed
        return answer

    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(host, "run", run)
        with pytest.raises(Killed):
            work()
    host.write(BOOT_ID, "next")


def fill_with_nul(host: Host, pattern: str) -> None:
    paths = list(Path(host.root).glob(pattern))
    assert paths
    for path in paths:
        path.write_bytes(bytes(path.stat().st_size))


def journal(host: AptHost, name: str, status: str, version: str) -> None:
    """dpkg was interrupted while the package had this state."""
    entries = str(host.read_text("/var/lib/dpkg/status")).split("\n\n")
    entry = next(entry for entry in entries if entry.startswith(f"Package: {name}\n"))
    entry = re.sub("Version: .*", f"Version: {version}-1.1", re.sub("Status: .*", f"Status: {status}", entry))
    host.write("/var/lib/dpkg/updates/0000", entry + "\n")


def assert_upgraded(host: AptHost) -> None:
    assert host.versions() == [NEW] * 3
    assert [host.read_text(f"/usr/bin/{name}") for name in ("kubeadm", "kubelet", "kubectl")] == [NEW] * 3
    assert host.would_install("upgrade") == []
    assert not host.exists(PACKAGE_RECORD)


@pytest.mark.system
@pytest.mark.parametrize(
    ("status", "version"),
    [("install reinstreq half-installed", OLD), ("install ok unpacked", NEW), ("install ok installed", NEW)],
)
def test_an_upgrade_resumes_after_dpkg_was_interrupted(node: Node, tmp_path: Path, status: str, version: str) -> None:
    host, url = node
    # Like that of the next minor version, the repository no longer has the old packages.
    index = tmp_path / "repository/Packages"
    index.write_text("\n\n".join(entry for entry in index.read_text().split("\n\n") if OLD not in entry))
    assert host.run(["apt-mark", "hold", "kubelet"]).code == 0
    call(host, url, NEW, install=False)
    call(host, url, NEW, INSTALLS[0])
    cut_after(host, "--force-confold", lambda: call(host, url, NEW, INSTALLS[1]))
    journal(host, "kubelet", status, version)
    host.write("/usr/bin/kubelet", "")
    host.write("/usr/bin/kubectl", "1.")
    assert call(host, url, NEW, install=False)
    assert_upgraded(host)
    assert read_held_packages(host, ["kubelet"]) == ["kubelet"]
    assert not call(host, url, NEW)


@pytest.mark.system
def test_damaged_indexes_and_downloads_are_fetched_again(node: Node) -> None:
    host, url = node
    shutil.rmtree(host.real("/var/lib/apt/lists"))
    cut_after(host, "--download-only", lambda: call(host, url, NEW, install=False))
    fill_with_nul(host, "var/lib/apt/lists/*Packages*")
    fill_with_nul(host, f"var/cache/apt/archives/*{NEW}*.deb")
    call(host, url, NEW)
    assert_upgraded(host)


@pytest.mark.system
def test_damage_without_a_record_is_repaired(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    host, url = node
    call(host, url, NEW, install=False)
    fill_with_nul(host, f"var/cache/apt/archives/kubelet_{NEW}*.deb")
    journal(host, "kubeadm", "install ok unpacked", OLD)
    call(host, url, NEW)
    assert_upgraded(host)
    fill_with_nul(host, "usr/bin/kubelet")
    synced = record_syncs(monkeypatch)
    assert call(host, url, NEW)
    assert_upgraded(host)
    assert Path(host.real("/usr/bin/kubelet")) in synced


@pytest.mark.system
def test_the_users_unfinished_package_is_reported_and_left_alone(node: Node) -> None:
    host, url = node
    driver = "Package: gpu-driver\nStatus: install ok half-configured\nArchitecture: all\nVersion: 550\n\n"
    status = f"{driver}{host.read_text('/var/lib/dpkg/status')}"
    host.write("/var/lib/dpkg/status", status)
    with pytest.raises(CommandError, match="gpu-driver is half-configured"):
        call(host, url, NEW, install=False)
    assert (host.read_text("/var/lib/dpkg/status"), host.exists(PACKAGE_RECORD)) == (status, False)


def test_a_recovery_keeps_the_version_of_the_users_package(tmp_path: Path) -> None:
    host = FakeHost(tmp_path, dict.fromkeys(("env", "apt-get", "dpkg", "dpkg-query"), ok()))
    entry = "Package: {}\nStatus: install ok half-configured\nVersion: {}\n\n"
    host.write("/var/lib/dpkg/status", entry.format("gpu-driver", "550") + entry.format("socat", "1.7"))
    host.write(PACKAGE_RECORD, '{"names": ["socat"], "before": [["gpu-driver", "550"]]}')
    PackageTransactions(host, "apt").recover()
    (command,) = (command for command in host.commands() if "--reinstall" in command)
    assert command.endswith(" gpu-driver=550 socat")


class RpmHost(FakeHost):
    """A database with these packages. Each has one binary, which `rpm --verify` reports if it is empty."""

    def __init__(self, root: Path, *installed: str) -> None:
        super().__init__(root, {f"{RUN} dnf": ok(), f"{RUN} rpm --erase": self.erase})
        self.installed = list(installed)
        self.write("/etc/rpm/macros", "")
        self.programs |= {
            "rpm --query --all": lambda _argv: ok("".join(f"{row}.x86_64\n" for row in self.installed)),
            "rpm -q ": lambda _argv: ok("\n".join(self.installed)),
            "rpm --query --list": lambda argv: ok("".join(f"/usr/bin/{name}\n" for name in argv[4:])),
            "rpm --verify": self.verify,
        }

    def erase(self, argv: list[str]) -> Result:
        self.installed = [row for row in self.installed if f"{row.replace(' ', '-')}.x86_64" not in argv]
        return ok()

    def verify(self, argv: list[str]) -> Result:
        damaged = f"S.5....T.    /usr/bin/{argv[-1]}\n" if self.read_text(f"/usr/bin/{argv[-1]}") == "" else ""
        return Result(1, f"S.5....T.  c /etc/{argv[-1]}.conf\nmissing     /usr/share/doc/README\n{damaged}", "")

    def interrupt(self, *added: str, names: tuple[str, ...] = (), versions: dict[str, str] | None = None) -> None:
        with pytest.raises(Killed), PackageTransactions(self, "dnf").recorded(names, versions):
            raise Killed
        self.installed += added
        self.write(BOOT_ID, "next")

    def repairs(self) -> list[str]:
        return [line.partition("=all ")[2] for line in self.commands() if " dnf " in line]


def test_what_rpm_has_written_is_synced_before_the_record_is_removed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    host = RpmHost(tmp_path, "bash 5-1")
    unchanged, synced = host.write("/usr/bin/bash", "bash"), record_syncs(monkeypatch)
    with PackageTransactions(host, "dnf").recorded(["haproxy"]):
        assert host.read_text(RPM_MACROS) == "%_flush_io 1\n"
        host.installed += ["haproxy 2-1", "pcre 1-1"]
        written = [host.write(path, "new") for path in ("/usr/bin/pcre", "/etc/passwd", "/var/cache/dnf/index")]
        assert read_finished_packages(host, ["bash", "haproxy"]) == {"bash": "5-1", "haproxy": None}
    assert set(written) <= set(synced)
    assert unchanged not in synced
    assert synced[-1] == Path(host.real(PACKAGE_RECORD)).parent
    assert (host.exists(RPM_MACROS), read_finished_packages(host, ["haproxy"])) == (False, {"haproxy": "2-1"})


def test_an_interrupted_rpm_transaction_is_finished(tmp_path: Path) -> None:
    host = RpmHost(tmp_path, "kubelet 1.36.3-1", "kubectl 1.36.3-1", "kernel-core 5-1", "bash 5-1")
    host.interrupt("kubelet 1.37.2-1", "kernel-core 5-2", "socat 1-1", versions={"kubelet": NEW, "kubectl": NEW})
    for name in ("kubelet", "kubectl", "bash"):
        host.write(f"/usr/bin/{name}", "")
    lock = host.write("/var/lib/dnf/rpmdb_lock.pid", bytes(4))
    PackageTransactions(host, "dnf").recover()
    assert [row for row in host.installed if row.startswith(("kubelet", "kernel"))] == [
        "kernel-core 5-1",
        "kubelet 1.37.2-1",
        "kernel-core 5-2",
    ]
    assert host.repairs() == ["install kubectl-1.37.2", "reinstall kubelet-1.37.2-1.x86_64"]
    assert (lock.exists(), host.exists(PACKAGE_RECORD)) == (False, False)


def test_a_failed_repair_is_tried_again_by_the_next_run(tmp_path: Path) -> None:
    host = RpmHost(tmp_path)
    host.interrupt("haproxy 2-1", names=("haproxy",))
    host.write("/usr/bin/haproxy", "")
    host.programs[f"{RUN} dnf"] = Result(1, "", "Error: Failed to download metadata")
    with pytest.raises(CommandError, match=r"Cannot repair.*haproxy"):
        PackageTransactions(host, "dnf").recover()
    assert read_finished_packages(host, ["haproxy"]) == {"haproxy": None}

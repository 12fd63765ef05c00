# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An OS update changes no Kubernetes package at any point of an upgrade, and staged packages need no repository."""

from __future__ import annotations

import hashlib
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.facts import read_held_packages, read_packages
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.files import Files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.source_files import APT_SOURCE, DNF_SOURCE
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.package_repository import Repository
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.release_packages import (
    PackageStore,
    install_packages,
)
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.module_utils.software.test_openpgp import RENEWED
from tests.unit.plugins.modules.test_release_packages import own_files  # noqa: F401 - an autouse fixture

ALL = ("kubeadm", "kubelet", "kubectl")
OLD, NEW, NEWER = "1.36.3", "1.37.2", "1.37.3"
# The calls that `upgrade` makes after staging.
INSTALLS = (("kubeadm",), ("kubelet", "kubectl"))


def call(host: Host, url: str, version: str, packages: tuple[str, ...] = ALL, *, install: bool = True) -> bool:
    manager = "apt" if isinstance(host, AptHost) else "dnf"
    store = PackageStore(host, Files(host, check_mode=False), manager, lambda seconds: None)
    repository = Repository(url, RENEWED, version, packages)
    return bool(install_packages(store, repository, install=install, check_mode=False)["changed"])


class AptHost(FakeHost):
    """Runs the real apt-get and dpkg, with their configuration, state and files below a private root."""

    def __init__(self, root: Path) -> None:
        super().__init__(root)
        for folder in (
            "etc/apt/apt.conf.d", "etc/apt/sources.list.d", "var/lib/apt/lists/partial", "var/log/apt",
            "var/cache/apt/archives/partial", "var/lib/dpkg/updates", "var/lib/dpkg/info",
        ):  # fmt: skip
            (root / folder).mkdir(parents=True)
        status = self.write("/var/lib/dpkg/status", "")
        self.config = self.write(
            "/apt.conf",
            f'Dir "{root}/"; Dir::State::status "{status}"; APT::Sandbox::User "root";\n'
            'Acquire::AllowInsecureRepositories "true"; APT::Get::AllowUnauthenticated "true";\n'
            f'DPkg::Options {{ "--root={root}"; "--log={root}/dpkg.log"; "--force-not-root"; "--force-bad-path"; }};\n',
        )

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        words = [word.replace(APT_SOURCE, self.real(APT_SOURCE)) for word in argv]
        if "dpkg" in words:
            words.insert(words.index("dpkg") + 1, f"--root={self.root}")
        return Host.run(self, ["env", f"APT_CONFIG={self.config}", *words], timeout)

    def would_install(self, *command: str) -> list[str]:
        answer = self.run(["apt-get", "--simulate", *command])
        assert answer.code == 0, answer.text
        return [line for line in answer.out.splitlines() if line.startswith(("Inst ", "Remv "))]

    def versions(self) -> list[str]:
        return [str(version).removesuffix("-1.1") for version in read_packages(self, list(ALL)).values()]


@pytest.fixture(scope="module")
def packages(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """One repository with all versions, as in a patch upgrade, so that a wrong pin could also downgrade."""
    folder, sources = tmp_path_factory.mktemp("repository"), tmp_path_factory.mktemp("sources")
    (sources / "DEBIAN").mkdir()
    (sources / "usr/bin").mkdir(parents=True)
    (sources / "DEBIAN").chmod(0o755)
    index = []
    for name in ALL:
        for version in (OLD, NEW, NEWER):
            control = f"Package: {name}\nVersion: {version}-1.1\nArchitecture: all\nMaintainer: t\nDescription: t\n"
            (sources / "DEBIAN" / "control").write_text(control)
            deb = folder / f"{name}_{version}-1.1_all.deb"
            (sources / "usr/bin" / name).write_text(version)
            subprocess.run(["dpkg-deb", "-Znone", "--build", sources, deb], check=True, capture_output=True)
            (sources / "usr/bin" / name).unlink()
            digest = hashlib.sha256(deb.read_bytes()).hexdigest()
            index.append(f"{control}Filename: ./{deb.name}\nSize: {deb.stat().st_size}\nSHA256: {digest}\n")
    (folder / "Packages").write_text("\n".join(index))
    return folder


@pytest.fixture
def node(tmp_path: Path, packages: Path) -> tuple[AptHost, str]:
    """A node with the old version, and its repository. With copy: instead of file:, apt downloads to its cache."""
    host, url = AptHost(tmp_path / "root"), f"copy:{shutil.copytree(packages, tmp_path / 'repository')}/"
    call(host, url, OLD)
    assert host.versions() == [OLD] * 3
    return host, url


@pytest.mark.system
def test_apt_upgrades_nothing_in_any_state_of_an_upgrade(node: tuple[AptHost, str]) -> None:
    host, url = node
    states = [(ALL, False, [OLD, OLD, OLD]), (INSTALLS[0], True, [NEW, OLD, OLD]), (INSTALLS[1], True, [NEW] * 3)]
    assert host.would_install("upgrade") == []
    for names, install, versions in states:
        call(host, url, NEW, names, install=install)
        assert host.versions() == versions
        assert host.would_install("upgrade") == host.would_install("dist-upgrade") == []
    assert not call(host, url, NEW), "the next site has nothing to repair"
    os.unlink(host.real("/etc/apt/preferences.d/quorum-kubernetes"))
    assert len(host.would_install("upgrade")) == 3, "only the holds prevent the update"


@pytest.mark.system
def test_apt_upgrades_nothing_after_a_failed_installation(node: tuple[AptHost, str], tmp_path: Path) -> None:
    host, url = node
    (tmp_path / "repository" / f"kubelet_{NEW}-1.1_all.deb").unlink()
    with pytest.raises(CommandError, match="cannot be downloaded"):
        call(host, url, NEW)
    assert host.would_install("upgrade") == []


@pytest.mark.system
def test_apt_installs_staged_packages_without_the_repository(node: tuple[AptHost, str], tmp_path: Path) -> None:
    host, url = node
    assert host.run(["apt-mark", "hold", "kubelet"]).code == 0
    call(host, url, NEW, install=False)
    shutil.rmtree(tmp_path / "repository")
    for names in INSTALLS:
        call(host, url, NEW, names)
    assert host.versions() == [NEW] * 3
    assert read_held_packages(host, list(ALL)) == ["kubelet"]


@pytest.mark.system
def test_apt_selects_the_clusters_version_for_a_missing_package(packages: Path, tmp_path: Path) -> None:
    host = AptHost(tmp_path)
    call(host, f"copy:{packages}/", NEW, ("kubeadm",))
    assert [line.split()[2] for line in host.would_install("install", "kubectl")] == [f"({NEW}-1.1"]


class DnfHost(FakeHost):
    """Models dnf's cache: without keepcache, a download lasts only until the next installation of any package."""

    def __init__(self, root: Path) -> None:
        super().__init__(root, {"env": self.dnf, "rpm -q": self.query, "rpm": ok()})
        self.installed = dict.fromkeys(ALL, OLD)
        self.temporary: set[Path] = set()
        self.is_online = True
        self.cache = root / "var/cache/dnf/quorum-kubernetes-0123456789abcdef/packages"
        self.cache.mkdir(parents=True)
        (root / "etc/yum.repos.d").mkdir(parents=True)
        (root / "etc/pki").mkdir()

    def query(self, _argv: list[str]) -> Result:
        return ok("".join(f"{name} {version}-1\n" for name, version in self.installed.items()))

    def dnf(self, argv: list[str]) -> Result:
        specs = argv[argv.index("install") + 1 :] if "install" in argv else []
        missing = {self.cache / f"{spec}-1.x86_64.rpm" for spec in specs} - set(self.cache.iterdir())
        if missing if "--cacheonly" in argv else not self.is_online:
            return Result(1, "", "Error: Cannot download")
        keeps = "--setopt=keepcache=1" in argv
        for path in missing:
            path.touch()
        self.temporary |= set() if keeps else missing
        if specs and "--downloadonly" not in argv:
            self.installed.update(spec.rpartition("-")[::2] for spec in specs)
            while self.temporary and not keeps:
                self.temporary.pop().unlink()
        return ok()

    def excluded(self) -> set[str]:
        return set((self.read_text(DNF_SOURCE) or "").partition("exclude=")[2].split())


def test_dnf_excludes_all_packages_and_keeps_them_staged_until_the_last_is_installed(tmp_path: Path) -> None:
    host, url = DnfHost(tmp_path), "https://mirror.example/rpm/"
    others = host.write("/var/cache/dnf/baseos-0123456789abcdef/packages/kernel-6-1.x86_64.rpm", "")
    call(host, url, NEW, install=False)
    host.dnf(["dnf", "install", "socat-1.8"])
    host.is_online = False
    for names in INSTALLS:
        assert len(list(host.cache.iterdir())) == 3
        call(host, url, NEW, names)
        assert host.excluded() >= set(ALL)
    assert [host.installed[name] for name in ALL] == [NEW] * 3
    assert list(host.cache.iterdir()) == []
    assert others.exists()


def test_dnf_downloads_again_if_the_cache_is_not_enough(tmp_path: Path) -> None:
    host, url = DnfHost(tmp_path), "https://mirror.example/rpm/"
    call(host, url, NEW, install=False)
    no_index = Result(1, "", "Error: Cache-only enabled but no cache for 'baseos'")
    host.programs["env"] = lambda argv: no_index if "--cacheonly" in argv else host.dnf(argv)
    call(host, url, NEW)
    assert [host.installed[name] for name in ALL] == [NEW] * 3

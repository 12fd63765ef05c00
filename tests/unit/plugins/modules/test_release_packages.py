"""release_packages installs the key, this repository's index, then the packages, and holds their version."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, InputError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.files import Files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.source_files import APT_KEY, DNF_KEY, DNF_SOURCE
from ansible_collections.quorum.kubeadm.plugins.module_utils.software import release_packages as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.http_fetch import HttpOpener
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.openpgp import read_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.receipt_checks import PLANNERS
from tests.unit.file_server import serving
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok, tree
from tests.unit.plugins.module_utils.software.test_openpgp import EXPIRED, RENEWED
from tests.unit.plugins.module_utils.software.test_repository_key import NEW, OLD
from tests.unit.plugins.modules.support import run_module

FINGERPRINT = "638F856AA4B478E745415AADC8AAF5A60042851C"
PARAMS: dict[str, Any] = {
    "manager": "apt",
    "url": "https://pkgs.k8s.io/core:/stable:/v1.36/deb/",
    "key": RENEWED,
    "key_urls": [],
    "fingerprint": FINGERPRINT,
    "packages": ["kubeadm", "kubelet"],
    "version": "1.36.3",
    "ca_pem": "",
}
SOURCE = "/etc/apt/sources.list.d/quorum-kubernetes.sources"
UPDATE = "env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get update"
INSTALL = "env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get install"


def debian(tmp_path: Path, **packages: str) -> FakeHost:
    host = FakeHost(tmp_path, {UPDATE: ok(), INSTALL: ok()})
    for folder in ("sources.list.d", "preferences.d", "apt.conf.d"):
        Path(host.real(f"/etc/apt/{folder}")).mkdir(parents=True)
    status(host, **packages)
    return host


def status(host: FakeHost, **packages: str) -> None:
    rows = [f"Package: {name}\nStatus: hold ok installed\nVersion: {packages[name]}\n" for name in packages]
    host.write("/var/lib/dpkg/status", "\n".join(rows))


@pytest.fixture(autouse=True)
def own_files(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the test's files belong to the user who runs the test."""
    monkeypatch.setattr(
        "ansible_collections.quorum.kubeadm.plugins.module_utils.host.files.account_id",
        lambda kind, name, path, may_be_missing: os.getuid() if kind == "user" else os.getgid(),
    )


def bring(host: FakeHost, *, install: bool = True, check_mode: bool = False, **given: Any) -> dict[str, Any]:
    params = {**PARAMS, **given}
    store = subject.PackageStore(host, Files(host, check_mode=check_mode), params["manager"], lambda seconds: None)
    repository, warnings = store.repository(params, HttpOpener(), params.get("login"))
    result = subject.install_packages(store, repository, install=install, check_mode=check_mode)
    return result | ({"warnings": warnings} if warnings else {})


def test_repository_then_index_then_packages(tmp_path: Path) -> None:
    host = debian(tmp_path)
    result = bring(host)
    assert result["changed"]
    commands = host.commands()
    assert [line.split()[4] for line in commands] == ["update", "install", "install"]
    assert "--download-only" in commands[1]
    assert "--download-only" not in commands[2]
    assert commands[2].endswith("kubeadm=1.36.3-* kubelet=1.36.3-*")
    assert "Signed-By" in (host.read_text(SOURCE) or "")


def test_downloaded_installs_nothing(tmp_path: Path) -> None:
    host = debian(tmp_path)
    assert bring(host, install=False)["changed"]
    assert all("--download-only" in line for line in host.commands() if " install " in line)


def test_a_second_run_runs_nothing(tmp_path: Path) -> None:
    host = debian(tmp_path)
    bring(host)
    status(host, kubeadm="1.36.3-1.1", kubelet="1.36.3-1.1")
    host.calls.clear()
    assert bring(host) == {"changed": False, "steps": []}
    assert host.calls == []
    assert PLANNERS["release_packages"](host, PARAMS) == []
    status(host, kubeadm="1.36.3-1.1", kubelet="1.36.9-1.1")
    assert PLANNERS["release_packages"](host, PARAMS) == ["install kubelet"]


def test_check_mode_predicts_and_writes_nothing(tmp_path: Path) -> None:
    host = debian(tmp_path)
    before = tree(tmp_path)
    predicted = bring(host, check_mode=True)
    assert tree(tmp_path) == before
    assert host.calls == []
    assert predicted == bring(host)


def test_settings_for_a_proxy_go_with_it(tmp_path: Path) -> None:
    host = debian(tmp_path)
    settings = host.write("/etc/apt/apt.conf.d/90quorum-kubernetes", "Acquire::https::Proxy::pkgs.k8s.io ...")
    assert f"remove {subject.MANAGERS['apt'].optional[1]}" in bring(host)["steps"]
    assert not settings.exists()


def test_fault_10_an_expired_key_is_found_before_anything_is_written(tmp_path: Path) -> None:
    host = debian(tmp_path)
    before = tree(tmp_path)
    with pytest.raises(InputError, match="expired on 2024-01-02"):
        bring(host, key=EXPIRED, fingerprint="")
    assert tree(tmp_path) == before
    assert host.calls == []


def test_fault_10_another_key(tmp_path: Path) -> None:
    with pytest.raises(InputError, match="does not have the expected fingerprint"):
        bring(debian(tmp_path), fingerprint="0" * 40)


def test_fault_10_the_index_cannot_be_read(tmp_path: Path) -> None:
    host = debian(tmp_path)
    words = "E: The repository 'https://pkgs.k8s.io InRelease' is not signed."
    host.programs[UPDATE] = Result(100, "", words)
    with pytest.raises(CommandError) as caught:
        bring(host)
    assert "is not signed" in caught.value.found
    assert "No service was changed" in caught.value.what
    assert not any(" install " in line for line in host.commands())


def test_a_version_that_the_repository_does_not_have(tmp_path: Path) -> None:
    host = debian(tmp_path)
    host.programs[INSTALL] = Result(100, "", "E: Version '1.36.3-*' for 'kubeadm' was not found")
    with pytest.raises(CommandError, match="was not found"):
        bring(host)


def busy(times: int) -> Callable[[list[str]], Result]:
    answers = [Result(100, "", "E: Could not get lock /var/lib/dpkg/lock-frontend")] * times

    def answer(_argv: list[str]) -> Result:
        return answers.pop() if answers else ok()

    return answer


def test_another_process_uses_the_package_manager(tmp_path: Path) -> None:
    host = debian(tmp_path)
    host.programs[INSTALL] = busy(3)
    bring(host)
    assert sum(" install " in line for line in host.commands()) == 5
    host = debian(tmp_path / "other")
    host.programs[INSTALL] = busy(10_000)
    with pytest.raises(CommandError, match="Could not get lock"):
        bring(host)


@contextmanager
def key_server(text: bytes) -> Any:
    with serving() as server:
        server.files["/Release.key"] = text
        server.pages.add("/page")
        yield server


def test_the_key_comes_from_the_repository_once(tmp_path: Path) -> None:
    host = debian(tmp_path)
    with key_server(RENEWED.encode()) as server:
        urls = [server.url("/gone"), server.url("/page"), server.url("/Release.key")]
        bring(host, key="", key_urls=urls)
        asked = len(server.requests)
        bring(host, key="", key_urls=urls)
        assert len(server.requests) == asked
        # An expired key on the host is renewed.
        host.write("/etc/apt/keyrings/quorum-kubernetes.asc", EXPIRED)
        bring(host, key="", key_urls=urls)
        assert len(server.requests) > asked
    assert read_keys(host.read_text(APT_KEY) or "", "") == read_keys(RENEWED, "")


def test_a_receipt_is_not_proven_while_the_repositorys_own_copy_may_be_missing(tmp_path: Path) -> None:
    host = debian(tmp_path, kubeadm="1.36.3-1.1", kubelet="1.36.3-1.1")
    with key_server(RENEWED.encode()) as server:
        given = {"key": "", "key_urls": [server.url("/Release.key")]}
        bring(host, **given)
    assert PLANNERS["release_packages"](host, PARAMS | given) == []
    # This is how earlier versions wrote the key.
    host.write(APT_KEY, RENEWED)
    assert PLANNERS["release_packages"](host, PARAMS | given) == [f"renew {APT_KEY}"]


def rocky(tmp_path: Path, imported: str) -> FakeHost:
    """A node with the packages, and with this key in the RPM database."""
    answers = {"rpm -q": ok("kubeadm 1.36.3-1\nkubelet 1.36.3-1\n"), "rpm --query": ok(imported), "rpm": ok()}
    host = FakeHost(tmp_path, dict(answers))
    host.write(DNF_SOURCE, "# Kept by quorum.kubeadm.\n[quorum-kubernetes]\nrepo_gpgcheck=1\n")
    host.write(DNF_KEY, imported)
    return host


def test_dnf_is_repaired_even_if_the_key_was_not_renewed(tmp_path: Path) -> None:
    host = rocky(tmp_path, EXPIRED)
    with key_server(EXPIRED.encode()) as server:
        result = bring(host, manager="dnf", key="", fingerprint="", key_urls=[server.url("/Release.key")])
    assert "repo_gpgcheck=0" in (host.read_text(DNF_SOURCE) or "")
    assert "expired on 2024-01-02" in result["warnings"][0]


@pytest.mark.parametrize(("imported", "replaced"), [(OLD, True), (NEW, False), ("not installed", False)])
def test_an_outdated_key_in_the_rpm_database_is_replaced(tmp_path: Path, imported: str, replaced: bool) -> None:
    host = rocky(tmp_path, imported)
    bring(host, manager="dnf", key=NEW, fingerprint="")
    expected = ["rpm --erase --allmatches gpg-pubkey-6dbefd56", f"rpm --import {DNF_KEY}"] if replaced else []
    assert [line for line in host.commands() if not line.startswith(("rpm -q", "rpm --query"))] == expected


@pytest.mark.parametrize("manager", ["apt", "dnf"])
def test_a_login_that_left_the_inventory_leaves_the_host(tmp_path: Path, manager: str) -> None:
    host = debian(tmp_path) if manager == "apt" else rocky(tmp_path, RENEWED)
    bring(host, manager=manager, login=("u", "s3cret"))
    assert b"s3cret" in b"".join(content for _mode, content in tree(tmp_path).values())
    bring(host, manager=manager)
    assert b"s3cret" not in b"".join(content for _mode, content in tree(tmp_path).values())


def test_no_server_has_the_key(tmp_path: Path) -> None:
    with key_server(b"x") as server, pytest.raises(UnreachableError) as caught:
        bring(debian(tmp_path), key="", key_urls=[server.url("/page"), server.url("/Release.key")])
    assert "/page returned 200 without a key: b'<html>" in caught.value.found
    with pytest.raises(UnreachableError, match="did not respond"):
        bring(debian(tmp_path / "b"), key="", key_urls=[server.url("/Release.key")])


@pytest.mark.slow
@pytest.mark.parametrize("change", [{"key": EXPIRED}, {"url": "nothing"}, {"logins": {"h": {"username": "u"}}}])
def test_the_module_refuses_with_words(change: dict[str, Any]) -> None:
    result = run_module("release_packages", {**PARAMS, "state": "installed", **change}, check=True)
    assert result["failed"]
    assert "Traceback" not in str(result)


GUIDE = "deb [signed-by=/etc/apt/keyrings/kubernetes-apt-keyring.gpg] https://pkgs.k8s.io/core:/stable:/v1.36/deb/ /\n"


def test_a_machine_that_was_prepared_by_the_official_guide(tmp_path: Path) -> None:
    """The existing source is disabled in its file, and the package holds are unchanged."""
    host = debian(tmp_path, kubeadm="1.36.1-1.1", kubelet="1.36.1-1.1", socat="1.8")
    host.programs["apt-mark hold"] = ok()
    host.write("/etc/apt/sources.list.d/kubernetes.list", GUIDE)
    host.write("/etc/apt/sources.list", "deb http://deb.debian.org/debian trixie main\n")
    sources = [step for step in bring(host)["steps"] if "/etc/apt/sources.list" in step]
    assert ["/kubernetes.list" in step for step in sources] == [True, False], "before our own source is written"
    assert f"# {GUIDE}" in (host.read_text("/etc/apt/sources.list.d/kubernetes.list") or "")
    assert "--allow-change-held-packages" in host.commands()[2]
    assert host.commands()[3] == "apt-mark hold kubeadm kubelet"
    status(host, kubeadm="1.36.3-1.1", kubelet="1.36.3-1.1")
    assert PLANNERS["release_packages"](host, PARAMS) == []
    # The user or another tool writes the file again.
    host.write("/etc/apt/sources.list.d/kubernetes.list", GUIDE)
    assert PLANNERS["release_packages"](host, PARAMS) != []


def test_packages_that_nobody_held_are_not_held(tmp_path: Path) -> None:
    host = debian(tmp_path)
    host.write("/var/lib/dpkg/status", "Package: kubelet\nStatus: install ok installed\nVersion: 1.36.1-1.1\n")
    bring(host)
    assert not [line for line in host.commands() if "apt-mark" in line]


def test_the_users_holds_are_restored_after_a_failed_installation(tmp_path: Path) -> None:
    host = debian(tmp_path, kubelet="1.36.1-1.1")
    host.programs[INSTALL] = lambda argv: ok() if "--download-only" in argv else Result(100, "", "E: dpkg failed")
    with pytest.raises(CommandError, match="cannot be installed"):
        bring(host)
    assert host.commands()[-1] == "apt-mark hold kubelet"

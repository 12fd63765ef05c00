"""Writing the kubeconfig on the controller never removes access to another cluster."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.action.kubeconfig import ignore_in_git, store, write_private
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import (
    check_destination,
    default_path,
    host_of,
    parse_admin,
)
from tests.unit.admin_kubeconfigs import admin_conf, key_and_certificate

PROD, STAGE = key_and_certificate()[1], key_and_certificate()[1]
VIP, STAGE_VIP = "192.0.2.10", "192.0.2.20"


def with_other_context(content: bytes) -> bytes:
    tree = yaml.safe_load(content)
    tree["clusters"].append({"name": "cloud", "cluster": {"server": "https://cloud.example.com"}})
    tree["users"].append({"name": "jo", "user": {"exec": {"command": "login"}}})
    tree["contexts"].insert(0, {"name": "clöud", "context": {"cluster": "cloud", "user": "jo"}})
    return yaml.safe_dump(tree).encode()


@pytest.fixture
def dest(tmp_path: Path) -> Path:
    return tmp_path / ".kube" / "config"


FOREIGN = {
    "another cluster": admin_conf(STAGE, STAGE_VIP),
    "other contexts, same endpoint": with_other_context(admin_conf(STAGE, VIP)),
    "a login plugin": with_other_context(admin_conf(PROD)).replace(b"context: admin", b'context: "cl\\xF6ud"'),
    "not a kubeconfig": b"my notes\n",
    "binary": b"\xff\x00\xfe",
}


@pytest.mark.parametrize("content", FOREIGN.values(), ids=FOREIGN)
def test_a_foreign_file_is_refused_by_preflight_and_by_the_write(dest: Path, content: bytes) -> None:
    write_private(str(dest), content)
    (finding,) = check_destination(str(dest), PROD, [VIP])
    assert (finding.level, "kube_kubeconfig" in finding.next_step) == ("fatal", True)
    with pytest.raises(RefusedError, match="will not be overwritten"):
        store(str(dest), admin_conf(PROD), check_mode=False)
    assert dest.read_bytes() == content


def test_a_renewal_replaces_the_certificate_once(dest: Path) -> None:
    assert check_destination(str(dest), PROD, [VIP]) == []
    store(str(dest), admin_conf(PROD), check_mode=False)
    renewed = admin_conf(PROD)
    assert [store(str(dest), renewed, check_mode=check_mode)["changed"] for check_mode in (True, False, False)] == [
        True,
        True,
        False,
    ]
    assert dest.read_bytes() == renewed


def test_a_renewal_keeps_the_contexts_that_the_user_has_added(dest: Path) -> None:
    write_private(str(dest), with_other_context(admin_conf(PROD)))
    before, renewed = yaml.safe_load(dest.read_text()), admin_conf(PROD)
    assert check_destination(str(dest), PROD, [VIP]) == []
    assert [store(str(dest), renewed, check_mode=False)["changed"] for _run in range(2)] == [True, False]
    after = yaml.safe_load(dest.read_text())
    assert (after["contexts"], after["clusters"]) == (before["contexts"], before["clusters"])
    assert after["users"][1] == before["users"][1]
    assert load(str(dest)).client_key_pem == parse_admin(renewed).client_key_pem


def test_another_users_credentials_are_kept_with_a_warning(dest: Path) -> None:
    personal = admin_conf(PROD, user="jo")
    write_private(str(dest), personal)
    assert [finding.level for finding in check_destination(str(dest), PROD, [VIP])] == ["warning"]
    assert "was not updated" in store(str(dest), admin_conf(PROD), check_mode=False)["warnings"][0]
    assert dest.read_bytes() == personal


def test_the_file_of_a_rebuilt_cluster_is_archived(dest: Path) -> None:
    old, new = admin_conf(STAGE), admin_conf(PROD)
    write_private(str(dest), old)
    assert check_destination(str(dest), "", [VIP]) == []
    archived = Path(store(str(dest), new, check_mode=False)["archived"])
    assert (archived.read_bytes(), archived.stat().st_mode & 0o777, dest.read_bytes()) == (old, 0o600, new)


def test_a_symbolic_link_is_followed(dest: Path, tmp_path: Path) -> None:
    write_private(str(dest), admin_conf(PROD))
    link, renewed = tmp_path / "link", admin_conf(PROD)
    link.symlink_to(dest)
    store(str(link), renewed, check_mode=False)
    assert (link.is_symlink(), dest.read_bytes()) == (True, renewed)


def test_preflight_refuses_a_path_that_cannot_be_written(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    (finding,) = check_destination(str(tmp_path / "file" / ".kube" / "config"), "", [VIP])
    assert "is not a writable directory" in finding.found


def test_the_directory_ignores_itself_in_any_repository(dest: Path, tmp_path: Path) -> None:
    subprocess.run(["git", "init", "-q", str(tmp_path)], check=True)
    assert [ignore_in_git(str(dest), check_mode=check_mode) for check_mode in (True, False, False)] == [
        True,
        True,
        False,
    ]
    store(str(dest), admin_conf(PROD), check_mode=False)
    assert subprocess.check_output(["git", "status", "--porcelain"], cwd=tmp_path) == b""
    assert not ignore_in_git(str(tmp_path / "admin.conf"), check_mode=False), "the user's directory is left alone"


@pytest.mark.parametrize(
    ("file", "source", "name"),
    [
        ("hosts.yml", "", "config"),
        ("hosts.yml", "hosts.yml", "config"),
        ("inventory.ini", "inventory.ini", "config"),
        ("machines.yml", "", "config"),
        ("prod.yml", "prod.yml", "prod.config"),
        ("stage", "stage", "stage.config"),
    ],
)
def test_inventories_that_share_a_directory_get_separate_files(
    tmp_path: Path, file: str, source: str, name: str
) -> None:
    assert default_path(str(tmp_path / file), [str(tmp_path / source)], [VIP]) == str(tmp_path / ".kube" / name)


def test_the_file_of_an_earlier_release_stays_in_use_for_its_cluster(dest: Path, tmp_path: Path) -> None:
    write_private(str(dest), admin_conf(PROD, "api.example.com"))
    prod, stage = (str(tmp_path / name) for name in ("prod.yml", "stage.yml"))
    assert default_path(prod, [prod], [VIP, "API.example.com:6443"]) == str(dest)
    assert default_path(stage, [stage], [STAGE_VIP, ""]) == str(dest.with_name("stage.config"))


@pytest.mark.parametrize("endpoint", ["fd00::10", "FD00::10", "[fd00::10]:6443", "https://[fd00::10]:6443"])
def test_an_ipv6_endpoint_is_recognized_in_every_form(endpoint: str) -> None:
    assert host_of(endpoint) == "fd00::10"

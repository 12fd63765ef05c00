"""host_config removes the mirrors and logins that this collection wrote and no longer uses, and nothing else."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.filter.registry_mirrors import mirror_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import MONITOR_RULES
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import source_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.config_apply import apply_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.config_plan import make_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.files import Files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.source_files import CERTS_D
from tests.unit.plugins.module_utils.fake_host import FakeHost, tree
from tests.unit.plugins.module_utils.host.test_host_config_plan import file, params

# The file as the first release wrote it.
RELEASED = """# Kept by quorum.kubeadm.
server = "https://ghcr.io"

[host."https://mirror"]
  capabilities = ["pull", "resolve"]
  ca = "/etc/containerd/certs.d/ghcr.io/ca-0.pem"
  [host."https://mirror".header]
    Authorization = ["Basic dTpw"]
"""


@pytest.fixture
def host(tmp_path: Path) -> FakeHost:
    found = FakeHost(tmp_path)
    found.write(f"{CERTS_D}/ghcr.io/hosts.toml", RELEASED)
    found.write(f"{CERTS_D}/ghcr.io/ca-0.pem", "PEM")
    return found


def converge(host: FakeHost, *, check_mode: bool = False, **given: Any) -> list[str]:
    files = Files(host, check_mode=check_mode)
    plan = make_plan(host, files, params(**given))
    apply_plan(host, files, plan, 5, check_mode=check_mode)
    return plan.steps()


def test_a_registry_that_left_the_inventory_is_removed(host: FakeHost, tmp_path: Path) -> None:
    before = tree(tmp_path)
    assert converge(host) == []
    predicted = converge(host, prune=["registry_mirrors"], check_mode=True)
    assert tree(tmp_path) == before
    assert converge(host, prune=["registry_mirrors"]) == predicted
    assert host.names(CERTS_D) == []
    assert converge(host, prune=["registry_mirrors"]) == []


def test_a_listed_registry_stays_until_it_is_removed(host: FakeHost) -> None:
    files = [file(**row) for row in mirror_files({"ghcr.io": {"endpoints": [{"url": "https://m", "ca": "PEM"}]}})]
    os.symlink("ghcr.io", host.real(f"{CERTS_D}/alias.example.com"))
    converge(host, prune=["registry_mirrors"], files=files)
    assert host.names(f"{CERTS_D}/ghcr.io") == ["ca-0.pem", "hosts.toml"]
    converge(host, prune=["registry_mirrors"])
    assert host.names(CERTS_D) == ["alias.example.com"]


def test_a_rule_file_that_left_the_inventory_is_removed(host: FakeHost) -> None:
    host.write(f"{MONITOR_RULES}/old.yml", "groups: []")
    converge(host, prune=["monitor_rules"], files=[file(path=f"{MONITOR_RULES}/new.yml", content="groups: []")])
    assert host.names(MONITOR_RULES) == ["new.yml"]


def test_the_users_files_stay(host: FakeHost) -> None:
    own = [
        host.write(f"{CERTS_D}/quay.io/hosts.toml", f"# Ours, based on this:\n{RELEASED}"),
        host.write(f"{CERTS_D}/quay.io/ca-0.pem", "PEM"),
        host.write(f"{CERTS_D}/ghcr.io/ca-1.pem", "PEM"),
        host.write(f"{CERTS_D}/README", "text"),
    ]
    converge(host, prune=["registry_mirrors"])
    assert all(path.exists() for path in own)
    assert host.names(f"{CERTS_D}/ghcr.io") == ["ca-1.pem"]


def test_the_package_repository_is_removed_with_its_login(host: FakeHost) -> None:
    gone = [
        host.write(source_files.APT_SOURCE, "# Kept by quorum.kubeadm.\nTypes: deb\n"),
        host.write(source_files.APT_AUTH, "machine mirror login u password p\n"),
        host.write(source_files.DNF_SOURCE, "# Kept by quorum.kubeadm.\npassword=p\n"),
    ]
    kept = [host.write(path, "x") for path in ("/etc/apt/preferences.d/quorum-kubernetes", "/etc/apt/auth.conf.d/a")]
    converge(host, prune=["package_repository"])
    assert [path for path in (*gone, *kept) if path.exists()] == kept
    assert host.exists(f"{CERTS_D}/ghcr.io/hosts.toml")

"""The lab's builds and the roles' defaults both follow the table in plugins/module_utils/releases/versions.py."""

from __future__ import annotations

import dataclasses
import re
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import (
    DEFAULT_VERSION,
    REGISTRY,
    RELEASES,
    component,
)
from ansible_collections.quorum.kubeadm.plugins.modules import cluster_verify
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from lab.releases import DEFAULT as LAB_DEFAULT
from lab.releases import RELEASES as LAB
from lab.releases import RELINKED_FROM
from tests import lanes
from tests.consistency.repo import ROOT, defaults, load, where
from tests.consistency.rules import rule

# The components that site or rolling_restart apply to a running cluster, as they were released.
RELEASED = {"sandbox": "3.10.1", "flannel_cni": "1.9.1-flannel1", "cni_plugins": "1.9.1"}


@pytest.mark.parametrize(
    "series", [name for name, row in RELEASES.items() if not parse_version(row.newest_patch).is_preview]
)
def test_an_update_of_the_collection_changes_no_component_of_a_running_cluster(series: str) -> None:
    current = {name: getattr(RELEASES[series], name) for name in RELEASED}
    assert current == RELEASED, (
        "running clusters would get this version without an upgrade: change it only for a new minor version of "
        "Kubernetes, or first make the playbooks keep the installed version, as they do for containerd"
    )


@rule(LAB)
def test_lab_builds_what_the_table_says(version: str) -> None:
    table = dataclasses.asdict(RELEASES[parse_version(version).series])
    built = dataclasses.asdict(LAB[version])
    # flannel's recent plugin releases are not Go modules, so the lab builds the last one that is.
    both = set(table) & set(built) - {"flannel_cni"}
    assert {"etcd", "coredns", "pause", "containerd", "flannel"} <= both
    assert {name: built[name] for name in both} == {name: table[name] for name in both}


def test_default_version_is_the_one_of_the_table() -> None:
    assert defaults("kube")["kube_version"] == DEFAULT_VERSION
    assert RELEASES[DEFAULT_VERSION.rpartition(".")[0]].newest_patch == DEFAULT_VERSION
    assert defaults("kube")["kube_version"] == LAB_DEFAULT, "make it the first row of lab/releases.py"
    assert defaults("kube")["kube_version"] == lanes.KUBE_VERSION
    assert lanes.KUBE_VERSION == RELINKED_FROM


def test_probe_pods_have_the_image_that_nodes_of_the_default_version_have() -> None:
    default = cluster_verify.SPEC["image"]["default"]
    assert default == f"{REGISTRY}/e2e-test-images/agnhost:{component(DEFAULT_VERSION, 'agnhost')}"


def newest_supported(entries: list[Any]) -> str:
    """The default version, or else the newest earlier one that is in the range of every add-on."""
    ranges = [addon.kubernetes for addon, _request in catalog.chosen(entries) if addon.kubernetes]
    versions = [parse_version(row.newest_patch) for row in RELEASES.values()]
    return str(
        max(
            version
            for version in versions
            if version <= parse_version(DEFAULT_VERSION)
            and not any(one.too_old(version) or one.untested(version) or one.too_new(version) for one in ranges)
        )
    )


def test_the_first_application_runs_on_the_default_version() -> None:
    (appended,) = re.findall(r"(?ms)^ +kube_addons:.*?(?=^ +EOF)", (ROOT / "docs" / "applications.md").read_text())
    assert newest_supported(yaml.safe_load(appended)["kube_addons"]) == DEFAULT_VERSION


def test_the_examples_and_commands_name_the_default_version() -> None:
    """Users who copy them get the most thoroughly tested version that their add-ons support."""
    for example in ROOT.glob("inventories/example-*"):
        files = [load(path) for path in example.glob("group_vars/**/*.yml")]
        wanted = newest_supported([entry for one in files for entry in one.get("kube_addons", ())])
        assert [one["kube_version"] for one in files if "kube_version" in one] == [wanted], where(example)
    for path in ROOT.glob("docs/*.md"):
        named = set(re.findall(r"\bkube_version[=:] ?(\d+\.\d+\.\d+)", path.read_text()))
        assert named <= {DEFAULT_VERSION}, where(path)


def test_the_requirements_name_the_supported_series() -> None:
    text = (ROOT / "docs" / "requirements.md").read_text()
    for series in RELEASES:
        assert series in text, f"the support matrix lacks {series}"


def test_collection_and_controller_versions_agree() -> None:
    requirements = (ROOT / "requirements" / "run.txt").read_text()
    core = next(line for line in requirements.splitlines() if line.startswith("ansible-core=="))
    minimum = load(ROOT / "meta" / "runtime.yml")["requires_ansible"].removeprefix(">=")
    assert core.partition("==")[2].split(".")[:2] == minimum.split(".")[:2], (
        "what is tested is the oldest that is allowed"
    )

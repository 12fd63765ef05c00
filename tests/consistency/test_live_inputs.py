"""The configuration page agrees with the table in live_inputs.py on every input."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_variables import NAMES as CA_VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.live_inputs import INPUTS, LiveInput
from docs.reference.variables import is_for_users
from tests.consistency.repo import ROOT, SHARED, options

PAGE = (ROOT / "docs" / "configuration.md").read_text()
# Inputs that affect a run, the software or a single node, and are never compared with a running control plane.
OF_A_RUN = re.compile(
    r"kube_(?:api_via|bundle_dir|ignore_preflight_errors|kubeconfig|receipts|source.*|timeout_factor|version|vip_interface)"
    r"|kube_node_serving_names|kube_node_network|kube_node_client_address"
    r"|kube_control_plane_(?:credentials_minutes|timeout|pods_timeout|gate_seconds|allow_downtime)"
)
# These apply to whatever is created or upgraded next, and never conflict with what is running.
OF_THE_NEXT = {
    "kube_ca_valid_days",
    "kube_certificate_valid_days",
    "kube_containerd_version",
    "kube_etcd_version",
    "kube_flannel_version",
    "kube_runc_version",
    "kube_control_plane_coredns_repository",
    "kube_control_plane_encryption_algorithm",
    "kube_control_plane_etcd_cert_sans",
    "kube_control_plane_etcd_image_tag",
}
# move_node changes the address, although other playbooks refuse it.
ELSEWHERE = {"kube_node_ip"}


def section(heading: str) -> str:
    return PAGE.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]


@pytest.mark.parametrize("entry", INPUTS, ids=lambda entry: entry.variables[0])
def test_the_page_says_how_to_change_each_input(entry: LiveInput) -> None:
    """The tables are generated, but an input that needs a manual step must be explained in the text."""
    text = section("What cannot be changed" if entry.fixed else "Apply a change")
    assert all((ROOT / "playbooks" / f"{name}.yml").exists() for name in entry.applied_by)
    for variable in entry.variables:
        assert f"`{variable}`" in (PAGE if variable in ELSEWHERE else text), variable


def test_every_input_of_a_cluster_is_in_the_table() -> None:
    known = {variable for entry in INPUTS for variable in entry.variables}
    users = {
        name
        for role in (SHARED, "kube_control_plane")
        for name, option in options(role).items()
        if name == "kube_vip" or is_for_users(name, option)
    }
    # plugin_utils/site/own_ca_checks.py compares the CAs.
    known |= set(CA_VARIABLES)
    assert {name for name in users - known - OF_THE_NEXT if not OF_A_RUN.fullmatch(name)} == set()

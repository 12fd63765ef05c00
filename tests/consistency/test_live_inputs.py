"""The configuration page agrees with the table in live_inputs.py on every input."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_variables import NAMES as CA_VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.live_inputs import INPUTS, LiveInput
from docs.reference.variables import is_for_users
from tests.consistency.repo import ROOT, SHARED, options

PAGE = (ROOT / "docs" / "configuration.md").read_text()
# Inputs that affect a run, the software or a single node, and are never compared with a running control plane.
OF_A_RUN = re.compile(
    r"kube_(?:api_via|bundle_dir|ignore_preflight_errors|kubeconfig|receipts|source.*|timeout_factor|version|vip_interface)"
    r"|kube_node_serving_names"
    r"|kube_control_plane_(?:credentials_minutes|timeout|pods_timeout|gate_seconds|allow_downtime)"
)
# These apply to whatever is created or upgraded next, and never conflict with what is running.
OF_THE_NEXT = {"kube_control_plane_encryption_algorithm", "kube_control_plane_etcd_image_tag"}


def rows(heading: str) -> list[list[str]]:
    """The cells of the first table below a heading."""
    section = PAGE.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    lines = [line for line in section.splitlines() if line.startswith("| ")]
    return [[cell.strip() for cell in line.strip("|").split(" | ")] for line in lines[1:]]


@pytest.mark.parametrize("entry", INPUTS, ids=lambda entry: entry.variables[0])
def test_the_page_names_the_playbook_that_applies_an_input(entry: LiveInput) -> None:
    table = rows("What cannot be changed" if entry.fixed else "Apply a change")
    way = "refused" if entry.fixed else f"`{entry.applied_by[0]}`" if entry.applied_by else "kubectl"
    assert all((ROOT / "playbooks" / f"{name}.yml").exists() for name in entry.applied_by)
    for variable in entry.variables:
        (row,) = [cells for cells in table if re.search(rf"`{variable}`", cells[1])]
        assert way in row[2], row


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

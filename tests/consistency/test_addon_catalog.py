# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every built-in add-on can be verified, and a campaign covers those that the lab has no images for."""

from __future__ import annotations

import re
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import evaluate, parse_condition
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.published import configure_addons
from tests.consistency.repo import ROOT
from tests.consistency.rules import rule
from tests.faults.addons.untested_addons import INPUTS, entry, with_requirements

UNTESTED = [name for name in catalog.known_names() if catalog.load(name).untested]


@rule(catalog.known_names())
def test_verify_has_something_to_check(name: str) -> None:
    addon = catalog.load(name)
    assert addon.proofs or addon.health or addon.apis


def test_the_campaign_covers_the_untested_addons() -> None:
    assert set(UNTESTED) <= set(INPUTS)


@pytest.mark.parametrize("most", [False, True])
@pytest.mark.parametrize("name", INPUTS)
def test_an_addon_accepts_the_campaigns_settings_and_has_a_proof(name: str, most: bool) -> None:
    entries = [entry(one, most=most) for one in with_requirements(name)]
    assert configure_addons({"kube_addons": entries}, nodes=[])[-1].describe().proofs


def node(allocatable: dict[str, str]) -> dict[str, Any]:
    return {"metadata": {"name": "w1"}, "status": {"allocatable": {"cpu": "4", **allocatable}}}


GPU, MIG, BROKEN = node({"nvidia.com/gpu": "2"}), node({"nvidia.com/mig-1g.5gb": "7"}), node({"nvidia.com/gpu": "0"})


@pytest.mark.parametrize(
    ("name", "working", "failing"),
    [
        ("chaos-mesh", {"items": []}, [{"items": [{"metadata": {"name": "target"}}]}]),
        ("falco", {"falco_version": "1", "plugin_versions": {"container": "1"}}, [{"falco_version": "1"}]),
        (
            "fluent-bit",
            {"output": {"loki.0": {"proc_records": 3}, "s3.1": {"proc_records": 0}}},
            [{}, {"output": {"loki.0": {"proc_records": 0}}}],
        ),
        (
            "nvidia-device-plugin",
            {"items": [GPU, MIG]},
            [{"items": []}, {"items": [GPU, BROKEN]}, {"items": [node({})]}],
        ),
        ("opencost", {"code": 200, "data": [{}]}, [{"code": 500, "message": "no Prometheus"}]),
        ("prometheus-adapter", {"resources": [{"name": "pods/cpu_usage"}]}, [{"resources": []}]),
        ("rook-ceph", {"items": [{}] * 4}, [{"items": [{}] * 3}]),
    ],
)
def test_a_proof_tells_a_working_addon_from_a_failing_one(
    name: str, working: dict[str, Any], failing: list[dict[str, Any]]
) -> None:
    """An API server without nodes cannot give these responses, so the campaign does not cover them."""
    entries = [entry(one, most=True) for one in with_requirements(name)]
    (raw,) = configure_addons({"kube_addons": entries}, nodes=[])[-1].describe().proofs[-1]["expect"]
    condition = parse_condition(raw, name)
    assert evaluate(condition, working) is None
    assert all(evaluate(condition, response) for response in failing)


def test_traefik_is_pinned_to_one_version_that_has_the_fixes_for_routing_bypasses() -> None:
    """CVE-2026-88008 and CVE-2026-88009 are fixed in 3.7.13."""
    version = catalog.load("traefik").version
    assert tuple(map(int, version.split("."))) >= (3, 7, 13)
    text = (ROOT / "playbooks" / "addons" / "traefik.yml").read_text()
    assert set(re.findall(r"traefik[:/]v([\d.]+)", text)) == {version}

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which control plane components are healthy."""

from __future__ import annotations

import threading
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.control_plane_check import ControlPlane
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, COMPONENTS, ETCD
from ansible_collections.quorum.kubeadm.plugins.modules.control_plane_info import check_components
from tests.unit.doubles.static_pods import FakeStaticPods
from tests.unit.plugins.modules.support import run_module

MANAGER, SCHEDULER = "kube-controller-manager", "kube-scheduler"


def running(*components: str, **ill: str) -> FakeStaticPods:
    """The components that have a manifest, and the responses of the unhealthy ones."""
    pods = FakeStaticPods({name: f"{name}'s manifest" for name in components})
    pods.problems = {name.replace("_", "-"): problem for name, problem in ill.items()}
    return pods


ALL = {"api": True, "controller_manager": True, "scheduler": True, "etcd": True}
STACKED, EXTERNAL = COMPONENTS, (API, MANAGER, SCHEDULER)


@pytest.mark.parametrize(
    ("pods", "silent_parts", "silent"),
    [
        (running(*STACKED), [], {}),
        (running(*STACKED, etcd="503"), ["etcd"], {ETCD: "503"}),
        (running(*STACKED, kube_apiserver="it is not running"), ["api"], {API: "it is not running"}),
        (running(*EXTERNAL), [], {}),
        # An API server is not ready without its etcd, no matter which of the two has the problem.
        (running(*EXTERNAL, kube_apiserver="500"), ["api", "etcd"], {API: "500"}),
        (running(ETCD, API, SCHEDULER), ["controller_manager"], {MANAGER: "it has no manifest"}),
        (running(), list(ALL), dict.fromkeys(EXTERNAL, "it has no manifest")),
    ],
)
def test_healthy_components(pods: FakeStaticPods, silent_parts: list[str], silent: dict[str, str]) -> None:
    found = check_components("cp2", pods)
    assert found["control_plane"] == {"name": "cp2", **ALL, **dict.fromkeys(silent_parts, False)}
    assert found["silent"] == silent


def test_result_fits_the_option_of_etcd_gate() -> None:
    assert ControlPlane(**check_components("cp2", running(*STACKED))["control_plane"]).unreachable == ()


def test_components_are_checked_at_the_same_time() -> None:
    together = threading.Barrier(len(STACKED), timeout=10)

    pods = running(*STACKED)

    def probe(component: str, manifest: str) -> str:
        assert manifest == f"{component}'s manifest"
        together.wait()
        return ""

    pods.health_problem = probe
    assert check_components("cp2", pods)["silent"] == {}


@pytest.mark.parametrize("check", [False, True])
def test_module_result(check: bool) -> None:
    result: dict[str, Any] = run_module("control_plane_info", {"name": "cp2"}, check=check)
    assert result["changed"] is False
    assert set(result["control_plane"]) == {"name", *ALL}
    assert result["control_plane"]["name"] == "cp2"

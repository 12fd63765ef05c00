# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The proof `network-policy`, in a cluster whose agent evaluates the stored policies."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.label_selectors import selects
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_policy import policy_trials
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_sandbox import Sandbox
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_steps import run_trials
from tests.unit.doubles.api import ApiRequest, FakeApi

Object = dict[str, Any]
PODS = "/api/v1/namespaces/test/pods"
RUNNING = {"podIP": "10.244.1.2", "conditions": [{"type": "Ready", "status": "True"}]}


class Cluster(FakeApi):
    def __init__(self, agent: str) -> None:
        policies = {"resources": [{"kind": "NetworkPolicy", "name": "networkpolicies", "namespaced": True}]}
        pods = {"resources": [{"kind": "Pod", "name": "pods", "namespaced": True}]}
        super().__init__({"/api/v1": pods, "/apis/networking.k8s.io/v1": policies})
        self.agent = agent
        self.on("GET */pods/*", lambda request: {**self.objects[request.path], "status": RUNNING})
        self.on("GET */proxy/dial", self._dial)

    def _dial(self, request: ApiRequest) -> Object:
        paths = (request.path.partition(":")[0], f"{PODS}/proof-server")
        client, server = (self.objects[path]["metadata"]["labels"] for path in paths)
        specs = [obj["spec"] for path, obj in self.objects.items() if "/networkpolicies/" in path]
        rules = [rule for spec in specs if selects(spec["podSelector"], server) for rule in spec["ingress"]]
        is_allowed = any(not rule or selects(rule["from"][0]["podSelector"], client) for rule in rules)
        passes = {
            "works": is_allowed,
            "absent": True,
            "drops all": False,
            "drops all after a change": not self.sent("PATCH *"),
        }
        return {"responses": ["server"]} if passes[self.agent] else {"errors": ["i/o timeout"]}


@pytest.mark.parametrize(
    ("agent", "status", "words"),
    [
        ("works", "ok", "denies fails, and an allowed one works"),
        ("absent", "fail", "a connection that the policy denies succeeded"),
        ("drops all", "fail", "a connection that the policy allows failed: i/o timeout"),
        ("drops all after a change", "fail", "a connection that the policy allows failed"),
    ],
)
def test_only_a_working_agent_passes(agent: str, status: str, words: str) -> None:
    api = Cluster(agent)
    trials = policy_trials("agent", "proof", Sandbox(api, "test", "agnhost"))
    (row,) = run_trials(trials, api.clock.now, api.clock.sleep, 300)
    assert row.status == status
    assert words in row.found

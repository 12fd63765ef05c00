# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings of adopt on one host, without secrets. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from ..common.next_steps import read_step, step_entries

# A node's progress. MANAGED: it has this collection's files, and no record of an adoption.
NOT_A_NODE, FOREIGN, STARTED, TAKEN, ADOPTED, MANAGED = "none", "foreign", "started", "taken", "adopted", "managed"
MIGRATE = "Build a new cluster and move the workloads: see docs/install.md#migrate"


@dataclass
class Survey:
    state: str = NOT_A_NODE
    # The Node's name, according to the kubelet's certificate.
    node: str = ""
    is_control_plane: bool = False
    tool: str = ""
    # The versions of the kubelet, kubeadm and containerd, and on a control plane of the API server and etcd.
    versions: dict[str, str] = field(default_factory=dict)
    # Inventory variables for all hosts, and for this host.
    cluster_variables: dict[str, Any] = field(default_factory=dict)
    host_variables: dict[str, Any] = field(default_factory=dict)
    # Each reason to refuse the adoption, with its next step.
    refusals: list[list[str]] = field(default_factory=list)
    # How the host differs from one that site has built, and what resolves it.
    differences: list[list[str]] = field(default_factory=list)
    # From a control plane: the Nodes, the endpoint, the pod network and the other static pods.
    cluster: dict[str, Any] = field(default_factory=dict)
    # With an etcd that kubeadm does not run: the host's `member`, and a control plane's `client` flags and `members`.
    etcd: dict[str, Any] = field(default_factory=dict)
    # On a kubespray node: its proxy's static `pod`, the local `port` in use, and what could prevent a takeover.
    proxy: dict[str, Any] = field(default_factory=dict)
    # The VIPs of a hand-built keepalived service, and whether kube_lb has started to take one over.
    foreign_vips: list[str] = field(default_factory=list)
    has_saved_balancer: bool = False
    # Whether the API was unavailable, so that only the refusals say anything about the host.
    is_partial: bool = False
    # Changes since the adoption that rule out a rollback.
    irreversible: list[str] = field(default_factory=list)

    def refuse(self, found: str, next_step: str) -> None:
        self.refusals.append([found, next_step])

    def differs(self, found: str, resolved_by: str) -> None:
        if [found, resolved_by] not in self.differences:
            self.differences.append([found, str(resolved_by)])

    def as_dict(self) -> dict[str, Any]:
        """A result cannot hold a NextStep, so `refusal_steps` has each refusal's step with its actions."""
        refusals = [[found, str(step)] for found, step in self.refusals]
        return {
            **asdict(self),
            "refusals": refusals,
            "refusal_steps": [step_entries(step) for _rest, step in self.refusals],
        }


def parse_survey(raw: Mapping[str, Any]) -> Survey:
    survey = Survey(**{name: value for name, value in raw.items() if name != "refusal_steps"})
    if steps := raw.get("refusal_steps"):
        survey.refusals = [[found, read_step(step)] for (found, _text), step in zip(survey.refusals, steps)]
    return survey


def non_empty(variables: Mapping[str, Any]) -> dict[str, Any]:
    """The variables that are neither empty nor false."""
    return {name: value for name, value in variables.items() if value}

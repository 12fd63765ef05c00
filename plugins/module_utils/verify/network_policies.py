# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warn about NetworkPolicies that nothing enforces."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from itertools import islice

from ..common.next_steps import OR, NextStep, Playbook, SetVariable
from ..common.report_rows import Row, names
from ..kube.client import FIELD_MANAGER, KubeApi

POLICIES, DAEMON_SETS = "/apis/networking.k8s.io/v1/networkpolicies", "/apis/apps/v1/daemonsets"
# The images of the agents that can enforce policies next to flannel.
ENFORCER = re.compile(r"kube-network-policies|kube-router|calico|cilium|antrea")
STEP = NextStep(
    SetVariable("kube_addons").saying("Add kube-network-policies to kube_addons"),
    " and run ",
    Playbook("site"),
    OR,
    ", or move to Cilium: ",
    Playbook("migrate_cni", check=True),
)


def _user_policies(api: KubeApi) -> Iterator[str]:
    """The probes of verify and some add-ons bring their own."""
    for policy in api.pages(POLICIES):
        metadata = policy["metadata"]
        if all(entry.get("manager") != FIELD_MANAGER for entry in metadata.get("managedFields") or ()):
            yield f"{metadata['namespace']}/{metadata['name']}"


def check_policies(api: KubeApi, agents: Collection[str]) -> Iterator[Row]:
    """agents: the DaemonSets of the pod network."""
    examples = list(islice(_user_policies(api), 3)) if "flannel" in agents else []
    if not examples:
        return
    running = (one for one in api.pages(DAEMON_SETS) if one["status"].get("numberReady"))
    images = (container["image"] for one in running for container in one["spec"]["template"]["spec"]["containers"])
    if not any(map(ENFORCER.search, images)):
        found = f"flannel does not enforce NetworkPolicies such as {names(examples)}, so they block nothing"
        yield Row("network policies", "cluster", "warn", found, STEP)

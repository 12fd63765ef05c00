# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kubeadm must write a manually edited manifest again from the inventory that adopt derives."""

from __future__ import annotations

import json
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.hosts import survey_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.node_files import plain_documents
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import static_pod_host
from tests.integration.servers import VERSION, program
from tests.unit.hand_built import API, ETCD, MANAGER, SCHEDULER, HandBuiltNode, as_yaml

SECRET = "hunter2"


@pytest.fixture
def render(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    monkeypatch.setattr(static_pod_host, "SCRATCH_DIR", str(tmp_path))
    monkeypatch.setattr(static_pod_host, "MANIFESTS", str(tmp_path))
    return partial(
        static_pod_host.StaticPodHost().generate_manifests, str(program("kubernetes", "kubeadm")), timeout=60
    )


def built(render: Any, etcd: dict[str, Any], **sections: Any) -> HandBuiltNode:
    """A control plane that kubeadm has set up with these parts of a ClusterConfiguration."""
    node = HandBuiltNode("cp1")
    node.container(API)["image"] = f"registry.k8s.io/{API}:v{VERSION}"
    init, cluster = plain_documents("cp1", node.cluster, {name: as_yaml(pod) for name, pod in node.pods.items()})
    custom = {**cluster, **sections, "etcd": {"local": cluster["etcd"]["local"] | etcd}}
    node.plain, node.pods = (
        {name: yaml.safe_load(text) for name, text in render([init, document]).items()}
        for document in (cluster, custom)
    )
    return node


def refusals(node: HandBuiltNode, render: Any) -> list[str]:
    survey = survey_host(node.files(), render)
    assert SECRET not in json.dumps(survey.as_dict())
    return [found for found, _step in survey.refusals]


def test_a_configured_cluster_needs_no_patch(render: Any) -> None:
    flags = {
        "encryption-provider-config": "/etc/enc/enc.yaml",
        "audit-policy-file": "/etc/kubernetes/audit/policy.yaml",
    }
    volumes = [
        {"name": "encryption", "hostPath": "/etc/enc", "mountPath": "/etc/enc", "pathType": "DirectoryOrCreate"},
        {"name": "audit-policy", "hostPath": "/etc/kubernetes/audit", "mountPath": "/etc/kubernetes/audit"},
    ]
    node = built(
        render,
        {"extraArgs": [{"name": "listen-metrics-urls", "value": "http://0.0.0.0:2381"}]},
        apiServer={"extraArgs": [{"name": name, "value": flags[name]} for name in flags], "extraVolumes": volumes},
        scheduler={"extraArgs": [{"name": "bind-address", "value": "0.0.0.0"}]},
    )
    assert refusals(node, render) == []
    assert "kube_control_plane_patches" not in node.survey().cluster_variables


def test_manual_edits_are_written_again(render: Any, tmp_path: Path) -> None:
    metrics = "http://10.0.0.21:2381,http://127.0.0.1:2381"
    node = built(render, {"extraArgs": [{"name": "listen-metrics-urls", "value": metrics}]})
    node.add_flags(ETCD, "--quota-backend-bytes=8000000000", "--heartbeat-interval=100", "--auto-tls=false")
    node.mount(ETCD, "backup", "/backup")
    node.add_flags(API, "--enable-admission-plugins=AlwaysPullImages", f"--oidc-issuer-url=https://a:{SECRET}@b")
    node.container(API)["env"] = [{"name": "HTTPS_PROXY", "value": f"me:{SECRET}@proxy:1"}, {"name": "A", "value": ""}]
    node.container(API)["resources"] = {"limits": {"cpu": 0.5, "memory": "2Gi"}}
    node.container(API)["livenessProbe"]["failureThreshold"] = 20
    del node.container(API)["readinessProbe"]
    node.mount(API, "audit-log", "/var/log/audit")
    node.mount(API, "part", "/etc/part.yaml", subPath="part.yaml")
    logs = {"name": "logs", "image": "a", "volumeMounts": [{"name": "audit-log", "mountPath": "/a", "readOnly": False}]}
    node.pods[API]["spec"]["containers"].append(logs)
    node.pods[API]["spec"]["hostAliases"] = [{"ip": "10.0.0.5", "hostnames": ["login"]}]
    node.pods[MANAGER]["metadata"]["annotations"] = {"prometheus.io/scrape": "true"}
    for component, address in ((MANAGER, "0.0.0.0"), (SCHEDULER, "10.0.0.21")):
        command = node.container(component)["command"]
        command[command.index("--bind-address=127.0.0.1")] = f"--bind-address={address}"
    (tmp_path / f"{API}.yaml").write_text(as_yaml(node.pods[API]))
    assert refusals(node, render) == []
    assert "10.0.0.21" not in json.dumps(node.survey().cluster_variables["kube_control_plane_patches"])


def test_an_edit_that_would_be_lost_is_refused(render: Any) -> None:
    node = built(render, {})
    node.container(API)["misspelled"] = "a"
    assert refusals(node, render) == [
        f"the next restart would change misspelled in /etc/kubernetes/manifests/{API}.yaml"
    ]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration that real kubeadm generates from an inventory never shows as drift, however it was written."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.live_inputs import SITE, UPGRADE, find_differences
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_host import STORED
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import parse_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.run import format_documents
from tests.integration.servers import program
from tests.unit.running_cluster import desired, running

LAB = Path(__file__).parents[2] / "inventories" / "lab" / "group_vars" / "all.yml"
PHASES = (("upload-config", "all"), ("addon", "kube-proxy"))
# Durations, quantities, zeros, lists and nested fields.
KUBELET = {
    "maxPods": 200, "failSwapOn": False, "evictionHard": {"memory.available": "500Mi", "nodefs.available": "10%"},
    "evictionSoft": {"memory.available": "1Gi"}, "evictionSoftGracePeriod": {"memory.available": "90s"},
    "shutdownGracePeriod": "90s", "shutdownGracePeriodCriticalPods": "30s", "registryPullQPS": 0,
    "serializeImagePulls": False, "systemReserved": {"cpu": "1"}, "authentication": {"anonymous": {"enabled": False}},
    "protectKernelDefaults": False, "serverTLSBootstrap": True, "tlsCipherSuites": ["TLS_AES_128_GCM_SHA256"],
    "logging": {"verbosity": 2}, "memorySwap": {"swapBehavior": "NoSwap"}, "streamingConnectionIdleTimeout": "4h",
}  # fmt: skip
KUBE_PROXY = {"mode": "ipvs", "ipvs": {"strictARP": True, "syncPeriod": "60s"}, "nodePortAddresses": ["10.0.0.0/24"]}


def lab() -> dict[str, Any]:
    variables = yaml.safe_load(LAB.read_text())
    names = {"kubelet": "kube_control_plane_kubelet_config", "kube_proxy": "kube_control_plane_kube_proxy_config"}
    return {field: variables[name] for field, name in names.items()}


def stored(folder: Path, documents: list[dict[str, Any]]) -> dict[str, dict[str, str]]:
    """The ConfigMaps that kubeadm would generate from these documents."""
    own = [
        {**one, "certificatesDir": str(folder)} if one["kind"] == "ClusterConfiguration" else one for one in documents
    ]
    config = folder / "kubeadm.yaml"
    config.write_text(format_documents(own))

    def phase(*words: str) -> str:
        argv = [program("kubernetes", "kubeadm"), "init", "phase", *words, "--config", config]
        environment = {**os.environ, "KUBEADM_INIT_DRYRUN_DIR": str(folder)}
        done: subprocess.CompletedProcess[str] = subprocess.run(
            argv, env=environment, capture_output=True, text=True, check=False, timeout=60
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    phase("certs", "ca")
    phase("kubeconfig", "admin", "--kubeconfig-dir", str(folder))
    objects = [one for words in PHASES for text in re.split(r"^\[.*\n", phase(*words, "--dry-run"), flags=re.MULTILINE)
               for one in yaml.safe_load_all(text)]  # fmt: skip
    return {one["metadata"]["name"]: one["data"] for one in objects if one and one["kind"] == "ConfigMap"}


@pytest.mark.parametrize("inputs", [lab(), {"kubelet": KUBELET, "kube_proxy": KUBE_PROXY}], ids=["lab", "much"])
def test_no_difference_to_what_kubeadm_has_made(tmp_path: Path, inputs: dict[str, Any]) -> None:
    wanted, found = desired(**inputs), running()
    maps = stored(tmp_path, wanted["documents"])
    found["kubelet"] = yaml.safe_load(maps["kubelet-config"]["kubelet"])
    for name in ("cluster", "kube_proxy"):
        path, key = STORED[name]
        found["stored"][name] = yaml.safe_load(maps[path.rpartition("/")[2]][key])
    settings = parse_settings({"running": found, "desired": wanted})
    assert settings
    # A playbook does not compare what it applies itself.
    assert [one for playbook in (SITE, UPGRADE) for one in find_differences("cp1", settings, playbook)] == []

"""Runs upgrade_cni for Calico through Ansible, with test doubles for the modules that touch hosts and the API."""

from __future__ import annotations

import hashlib
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.pod_networks import RELEASES
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import owned
from tests.consistency.repo import ROOT
from tests.unit.plays.test_pod_network_plays import flannel_cluster
from tests.unit.preflight_world import PLANES, WORKERS

MANIFEST = ROOT / "molecule" / "cluster" / "files" / "like-calico.yaml"


def test_an_upgrade_prepares_every_node_and_applies_what_site_holds_back(tmp_path: Path) -> None:
    plays, release = flannel_cluster(tmp_path), RELEASES["calico"]
    plays.variables = {
        "kube_cni": "calico",
        "kube_cni_release_file": str(MANIFEST),
        "kube_source_checksums": {release.files["vxlan"][0]: hashlib.sha256(MANIFEST.read_bytes()).hexdigest()},
    }
    plays.answers["pod_network_info"]["*"] = {
        "network": {"versions": {"calico": release.version}, "other_releases": []}
    }
    assert plays.play("upgrade_cni") == 0, plays.output
    written = {call.host: call.arguments["files"][0] for call in plays.of("host_config")}
    assert set(written) == {*PLANES, *WORKERS}
    assert written["w1"]["path"] in owned.MARKED
    assert owned.is_marked(written["w1"]["content"])
    assert {call.arguments["upgrades"] for call in plays.of("pod_network_apply")} == {True}

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""adopt compares each node with the files that the roles then write."""

from __future__ import annotations

from pathlib import Path

from tests.unit.plays.test_validate_first_plays import hand_built

DROP_IN = {"path": "/etc/systemd/system/containerd.service.d/proxy.conf", "content": '{"a": 1}'}


def test_a_node_is_compared_with_the_files_that_it_then_gets(tmp_path: Path) -> None:
    plays = hand_built(tmp_path)
    plays.variables |= {"containerd_config": {"root": "/data"}, "kube_host_files": [DROP_IN], "kube_source": "public"}
    plays.variables |= {"kubelet_config": {"maxPods": 90}}
    plays.answers["etcd_backup"] = {"*": {"summary": ["Took a backup."]}}
    # The first node is enough, so the run ends once its kubelet has restarted.
    plays.answers["node_settled"] = {"w1": {"failed": True, "msg": "enough"}}
    assert plays.play("adopt") != 0
    assert "enough" in plays.output, plays.output[-3000:]
    written = {
        call.arguments["receipt"]["name"]: call.arguments
        for call in plays.of("host_config", "w1")
        if call.arguments.get("receipt")
    }
    _survey, *compared = (call.arguments for call in plays.of("adopt_info", "w1"))
    files = {file["path"]: file["content"] for file in written["containerd"]["files"]}
    assert '"/data"' in files.pop("/etc/systemd/system/containerd.service.d/20-quorum-kubeadm-mounts.conf")
    planned = [{"containerd": {"files": files, "pulls": True}}, {"kubelet": written["kubelet"]["kubelet_config"]}]
    assert compared == planned * 2
    assert 'root = "/data"' in files["/etc/containerd/conf.d/00-quorum-kubeadm.toml"]
    assert DROP_IN in written["kube_host"]["files"]
    (pulls,) = plays.of("release_images", "w1")
    assert pulls.arguments["optional"] == [ref for ref in pulls.arguments["refs"] if "flannel" not in ref]
    assert plays.of("adopt_node", "w1")[-1].arguments == {
        "state": "joined",
        "node_ip": [plays.world.hosts["w1"]["ansible_host"]],
    }


def test_a_workers_proxy_is_configured_before_its_static_pod_stops(tmp_path: Path) -> None:
    plays = hand_built(tmp_path)
    plays.variables |= {"kube_vip": None, "kube_local_proxy": True, "kube_local_proxy_port": 6443}
    plays.answers["etcd_backup"] = {"*": {"summary": ["Took a backup."]}}
    proxy = {"port": 6443, "has_own_haproxy": False, "listens_locally": True, "has_local_name": True}
    for name, answer in plays.answers["adopt_info"].items():
        survey, facts = answer["survey"], plays.answers["node_info"][name]["node"]
        survey["proxy"] = {**proxy, "pod": "" if survey["is_control_plane"] else "nginx-proxy.yml"}
        # The other nodes are already taken over.
        survey["state"] = "foreign" if name == "w1" else "taken"
        if survey["is_control_plane"]:
            survey["cluster_variables"] = {"kube_vip": "localhost", "kube_api_port": 6443}
            survey["cluster"] |= {"bind_port": 6443, "advertise_address": plays.world.hosts[name]["ansible_host"]}
            survey["cluster"]["is_stored"] = False
        else:
            facts["kubernetes"]["kubelet_conf"]["server"] = "https://localhost:6443"
            facts["listening"].append({"port": 6443, "address": "127.0.0.1", "process": "nginx"})
    plays.answers["kubeconfig"] = {"*": {"failed": True, "msg": "enough"}}
    assert plays.play("adopt") != 0
    assert plays.of("kubeconfig"), plays.output[-3000:]
    steps = [
        call.arguments.get("state") or len(call.arguments["units"])
        for call in plays.calls
        if call.host == "w1" and (call.module == "adopt_node" or "haproxy.cfg" in str(call.arguments))
    ]
    assert steps == ["started", "joined", "proxy_saved", 0, "proxy_switched", 1, "taken"]
    assert plays.of("adopt_node", "cp2")[-1].arguments == {"state": "admins_switched", "server": "127.0.0.1:6443"}
    stored = [
        (call.arguments["state"], call.arguments["target"]["proxy_port"]) for call in plays.of("endpoint_cluster")
    ]
    assert stored == [("stored", 6443), ("switched", 6443)]

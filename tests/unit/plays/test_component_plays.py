# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control plane's files and settings on their way from a real inventory file to the modules."""

from __future__ import annotations

import base64
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import ETCD, extra_args
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.setting_documents import API
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import directory
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.tolerations import FLAGS
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_site_plays import assert_only_this_host_asks_the_api, new_ca, simulated
from tests.unit.preflight_world import PLANES, WORKERS

TOKENS, ADMISSION = f"{directory(API)}/tokens.csv", f"{directory(API)}/admission.yaml"
PROXY = "/etc/default/quorum-kubeadm-proxy"
SETTINGS = f"""
etcd_quota_mib: 4096
kube_control_plane_pod_security: {{defaults: {{warn: baseline}}}}
kube_control_plane_api_server_args:
  token-auth-file: {TOKENS}
  feature-gates: {{A: true}}
kube_control_plane_files:
  kube-apiserver:
    tokens.csv: !vault |
"""


def write_settings(plays: Rehearsal, text: str) -> None:
    (plays.folder / "group_vars").mkdir()
    (plays.folder / "group_vars" / "kube_control_plane.yml").write_text(text)


def written(plays: Rehearsal, host: str) -> dict[str, bytes]:
    files = [file for call in plays.of("host_config", host) for file in call.arguments.get("files") or ()]
    files = [file for file in files if file["path"] != PROXY]
    return {file["path"]: base64.b64decode(file["secret_b64"]) for file in files if "secret_b64" in file}


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Rehearsal:
    """One run of site on fresh machines, with custom settings, behind a proxy and a jump host."""
    folder = tmp_path_factory.mktemp("installed")
    plays = simulated(folder, new_ca(folder))(nodes=())
    (folder / "password").write_text("password")
    vault = VaultLib().encrypt("hunter2,alice,1", VaultSecret(b"password")).decode()
    write_settings(plays, SETTINGS + "".join(f"      {line}\n" for line in vault.splitlines()))
    plays.variables["kube_source_proxy"] = "http://me:s3cret@proxy:3128"
    running = {TOKENS: "cnVucw==", "/etc/kubernetes/audit/policy.yaml": "ZWRpdGVk"}
    plays.answers |= {"component_files_info": {"*": {"files": running}}, "api_route": {"*": {"reached": False}}}
    status = plays.play("site", "--diff", "-v", f"--vault-password-file={folder / 'password'}")
    assert status == 0, plays.output[-3000:]
    return plays


def test_a_new_cluster_gets_the_files_and_joins_copy_the_running_ones(installed: Rehearsal) -> None:
    (init,) = [call for call in installed.of("kubeadm") if call.arguments["action"] == "init"]
    flags = extra_args(init.arguments["config"][1], API)
    assert [flags[name] for name in ("admission-control-config-file", "feature-gates", *FLAGS)] == [
        ADMISSION,
        "A=true",
        "45",
        "45",
    ]
    assert extra_args(init.arguments["config"][1], ETCD) == {"quota-backend-bytes": str(4 << 30)}
    first = written(installed, init.host)
    assert first[TOKENS] == b"hunter2,alice,1"
    assert written(installed, "cp3") == {**first, TOKENS: b"runs", "/etc/kubernetes/audit/policy.yaml": b"edited"}
    assert not [text for text in ("hunter2", base64.b64encode(first[TOKENS]).decode()) if text in installed.output]


def test_a_proxy_reaches_the_services_and_its_password_no_log(installed: Rehearsal) -> None:
    assert "s3cret" not in installed.output
    units = {}
    for call in installed.of("host_config", "w1"):
        for file in call.arguments.get("files") or []:
            units[file["path"]] = file
    assert base64.b64decode(units[PROXY]["secret_b64"]).count(b"s3cret") == 2
    for name in ("containerd", "kubelet"):
        content = units[f"/etc/systemd/system/{name}.service"]["content"]
        assert "EnvironmentFile=-/etc/default/quorum-kubeadm-proxy" in content
    assert not [path for path, file in units.items() if "s3cret" in str(file)]


def test_behind_a_jump_host_the_first_control_plane_asks_the_api(installed: Rehearsal) -> None:
    assert_only_this_host_asks_the_api(installed, "cp1")


def test_every_kubelet_of_a_new_cluster_gets_the_defaults(installed: Rehearsal) -> None:
    for name in (*PLANES, *WORKERS):
        calls = installed.of("host_config", name)
        (config,) = filter(None, (call.arguments.get("kubelet_config") for call in calls))
        assert config["cluster_defaults"] == ["graceful_shutdown", "reserve_resources"]


def test_an_invalid_flag_stops_a_new_cluster_before_any_change(tmp_path: Path) -> None:
    plays = simulated(tmp_path, new_ca(tmp_path))(nodes=())
    write_settings(plays, "kube_control_plane_api_server_args:\n  anonymous-auth:\n")
    assert plays.play("site") != 0
    assert "kube_control_plane_api_server_args: the flag anonymous-auth has no value" in " ".join(plays.output.split())
    assert plays.order() == []

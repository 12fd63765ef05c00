# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control plane's files and settings on their way from a real inventory file to the modules."""

from __future__ import annotations

import base64
from pathlib import Path

from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_files import directory
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.tolerations import FLAGS
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.running_settings import API, ETCD, extra_args
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.plays.test_site_plays import Make, ca_pem, make  # noqa: F401 - fixtures

TOKENS, ADMISSION = f"{directory(API)}/tokens.csv", f"{directory(API)}/admission.yaml"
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
    return {file["path"]: base64.b64decode(file["secret_b64"]) for file in files if "secret_b64" in file}


def test_a_new_cluster_gets_the_files_and_joins_copy_the_running_ones(make: Make, tmp_path: Path) -> None:  # noqa: F811 - the fixture
    plays = make(nodes=())
    (tmp_path / "password").write_text("password")
    vault = VaultLib().encrypt("hunter2,alice,1", VaultSecret(b"password")).decode()
    write_settings(plays, SETTINGS + "".join(f"      {line}\n" for line in vault.splitlines()))
    running = {TOKENS: "cnVucw==", "/etc/kubernetes/audit/policy.yaml": "ZWRpdGVk"}
    plays.answers["component_files_info"] = {"*": {"files": running}}
    assert plays.play("site", "--diff", "-v", f"--vault-password-file={tmp_path / 'password'}") == 0, plays.output[
        -3000:
    ]
    (init,) = [call for call in plays.of("kubeadm") if call.arguments["action"] == "init"]
    flags = extra_args(init.arguments["config"][1], API)
    assert [flags[name] for name in ("admission-control-config-file", "feature-gates", *FLAGS)] == [
        ADMISSION,
        "A=true",
        "45",
        "45",
    ]
    assert extra_args(init.arguments["config"][1], ETCD) == {"quota-backend-bytes": str(4 << 30)}
    first = written(plays, init.host)
    assert first[TOKENS] == b"hunter2,alice,1"
    assert written(plays, "cp3") == {**first, TOKENS: b"runs", "/etc/kubernetes/audit/policy.yaml": b"edited"}
    assert not [text for text in ("hunter2", base64.b64encode(first[TOKENS]).decode()) if text in plays.output]


def test_an_invalid_flag_stops_a_new_cluster_before_any_change(make: Make) -> None:  # noqa: F811 - the fixture
    plays = make(nodes=())
    write_settings(plays, "kube_control_plane_api_server_args:\n  anonymous-auth:\n")
    assert plays.play("site") != 0
    assert "kube_control_plane_api_server_args: the flag anonymous-auth has no value" in " ".join(plays.output.split())
    assert plays.order() == []

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Damaged files are recognized and named, and their next step fits the file and the host."""

from __future__ import annotations

import base64
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.light_repair import DISCARD_FILES, LightRepair
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, Shell, alternatives_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import KUBELET_CONF, STATIC_PODS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import damaged_files as files
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import read_kubernetes
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.node_name import KUBELET_CERTIFICATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.actions import carry_out
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.causes import causes_first
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.damaged_files import check_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.host_health import HostHealth

CA, API_MANIFEST = files.CLUSTER_CA[0], files.MANIFESTS[1]
ADMIN_CONF, SCHEDULER_CONF = "/etc/kubernetes/admin.conf", "/etc/kubernetes/scheduler.conf"


def pem(label: str, body: str = "QUJD") -> str:
    return f"-----BEGIN {label}-----\n{body}\n-----END {label}-----\n"


def kubeconfig(signer: str = "QUJD", *, embeds: bool = True) -> str:
    """In the format of kubeadm and the kubelet."""
    cert, key = (base64.b64encode(pem(label, signer).encode()).decode() for label in ("CERTIFICATE", "PRIVATE KEY"))
    user = f"client-certificate: {KUBELET_CERTIFICATE}\n    client-key: {KUBELET_CERTIFICATE}"
    if embeds:
        user = f"client-certificate-data: {cert}\n    client-key-data: {key}"
    return (
        f"apiVersion: v1\nclusters:\n- cluster:\n    certificate-authority-data: {cert}\n    server: https://vip:6443\n"
        f"  name: c\ncontexts: []\ncurrent-context: c\nkind: Config\nusers:\n- name: u\n  user:\n    {user}\n"
    )


def complete(path: str, body: str = "QUJD") -> str:
    """body: identifies the key, or the CA that has signed the file."""
    by_suffix = {
        (".crt", ".pub"): pem("CERTIFICATE", body),
        (".key",): pem("RSA PRIVATE KEY", body),
        (".pem",): pem("CERTIFICATE", body) + pem("EC PRIVATE KEY"),
        (".conf",): kubeconfig(body),
        (".env",): 'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.1"\n',
        files.MANIFESTS: "spec:\n  containers:\n  - image: i\n    volumeMounts:\n    - mountPath: /m\n  volumes: []\n",
        (files.INSTANCE_CONFIG,): 'containerRuntimeEndpoint: "unix:///run/containerd/containerd.sock"\n',
        (".yaml",): "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n",
        ("",): '{"policyName":"none","checksum":1}',
    }
    return next(text for suffixes, text in by_suffix.items() if path.endswith(suffixes))


def test_every_critical_file_is_recognized() -> None:
    whole = {path: complete(path) for path in files.CRITICAL_FILES}
    assert files.read_damaged(whole.get) == files.read_damaged({}.get) == {}
    for path, text in whole.items():
        assert files.read_damaged({**whole, path: ""}.get) == {path: files.EMPTY}
        assert files.damage(path, text[:9] + "\0" * (len(text) - 9)) == files.ZEROED


@pytest.mark.parametrize(
    "path", [CA, files.CLUSTER_CA[1], KUBELET_CERTIFICATE, ADMIN_CONF, files.KUBELET_FLAGS, files.CHECKPOINTS[0]]
)
def test_every_truncation_is_recognized(path: str) -> None:
    text = complete(path)
    # The last bytes of a key are its newline and padding.
    cuts = [text[:length] for length in range(1, len(text) - 5)]
    assert [cut for cut in cuts if files.damage(path, cut) != files.TRUNCATED and not cut.endswith("ARGS=")] == []


@pytest.mark.parametrize("path", [API_MANIFEST, files.KUBELET_CONFIG, files.ENCRYPTION_KEYS])
def test_yaml_that_ends_with_a_sector_is_truncated(path: str) -> None:
    assert (
        files.damage(path, (complete(path) + "key: value\n" * 400)[:4096].rstrip("\n").ljust(4096, "k"))
        == files.TRUNCATED
    )


@pytest.mark.parametrize(
    ("path", "text"),
    [
        (CA, f"Certificate:\n  Data: ...\n{pem('CERTIFICATE')}# the next one\n{pem('CERTIFICATE')}".strip()),
        (files.CLUSTER_CA[1], pem("RSA PRIVATE KEY", "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nQUJD")),
        (KUBELET_CONF, kubeconfig(embeds=False).strip()),
        (ADMIN_CONF, kubeconfig().partition("    client-certificate")[0] + "    exec:\n      command: login\n"),
        (ADMIN_CONF, '{"apiVersion": "v1", "clusters": []}'),
        (files.KUBELET_FLAGS, 'KUBELET_KUBEADM_ARGS=""'),
        (files.KUBELET_CONFIG, '{"kind": "KubeletConfiguration"'.ljust(511) + "}"),
        (API_MANIFEST, "spec:\n  containers:\n  - image: i"),
    ],
)
def test_files_that_a_person_may_write_are_complete(path: str, text: str) -> None:
    assert files.damage(path, text) == ""


def test_manifest_is_truncated_even_if_the_sector_ends_with_a_line() -> None:
    start = f"tier: control-plane\n{complete(API_MANIFEST)}"
    assert files.damage(API_MANIFEST, start.ljust(4095) + "\n") == files.TRUNCATED
    assert files.damage(API_MANIFEST, start.ljust(4084) + "\nstatus: {}\n") == ""


def test_files_that_the_kubelet_depends_on_can_be_missing() -> None:
    node = {KUBELET_CONF: kubeconfig(embeds=False), files.KUBELET_SERVING[0]: pem("CERTIFICATE")}
    assert files.read_damaged(node.get) == {KUBELET_CERTIFICATE: files.MISSING, files.KUBELET_SERVING[1]: files.MISSING}


class Machine(Host):
    def __init__(self, root: Path, contents: dict[str, str]) -> None:
        super().__init__(str(root))
        self.commands: list[list[str]] = []
        for path, text in contents.items():
            Path(self.real(path)).parent.mkdir(parents=True, exist_ok=True)
            Path(self.real(path)).write_text(text)

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        self.commands.append(argv)
        return Result(0, "", "")

    def rows(self, name: str) -> list[Row]:
        return list(
            check_files(HostHealth(parse_node_info(name, {"kubernetes": read_kubernetes(self)})), ["cp1"], ["cp1"])
        )


@pytest.mark.parametrize(
    ("name", "path", "advice"),
    [
        ("w1", CA, "quorum.kubeadm.site"),
        ("w1", KUBELET_CERTIFICATE, "quorum.kubeadm.site"),
        ("w1", files.CHECKPOINTS[0], "quorum.kubeadm.repair_node"),
        ("cp1", CA, "from another control plane"),
        ("cp1", files.ENCRYPTION_KEYS, "PKI archive"),
        ("cp1", files.CERTIFICATES[0], "PKI archive of cp1"),
        ("cp1", KUBELET_CONF, "quorum.kubeadm.renew_certificates"),
        ("cp1", files.MANIFESTS[3], "quorum.kubeadm.repair_node"),
    ],
)
def test_verify_names_the_file_and_its_repair(tmp_path: Path, name: str, path: str, advice: str) -> None:
    (row,) = Machine(tmp_path, {path: ""}).rows(name)
    assert (row.status, row.found) == ("fail", f"{path} is empty")
    assert advice in row.next_step


def test_unfinished_init_is_resumed_whatever_is_damaged(tmp_path: Path) -> None:
    (row,) = Machine(tmp_path, {CA: "", "/etc/kubernetes/quorum-kubeadm.json": '{"action": "init"}'}).rows("cp1")
    assert alternatives_of(row.next_step)[0] == (Playbook("site"),)


def test_damaged_file_explains_the_dead_api(tmp_path: Path) -> None:
    rows = [Row("api", "cluster", "fail", "no answer"), Row("services", "cp1", "fail", "kubelet is activating")]
    rows += Machine(tmp_path, {files.KUBELET_CONFIG: ""}).rows("cp1")
    ordered = causes_first([row.result() for row in rows])
    assert [row.get("blocked_by") for row in ordered] == [None, "files (cp1)", "files (cp1)"]


def test_repair_deletes_only_what_the_kubelet_creates_again(tmp_path: Path) -> None:
    whole = {path: complete(path) for path in files.CRITICAL_FILES}
    machine = Machine(tmp_path, whole | dict.fromkeys([files.KUBELET_SERVING[0], files.CHECKPOINTS[0], ADMIN_CONF], ""))
    assert [row.repair for row in machine.rows("cp1")] == [LightRepair(DISCARD_FILES)]
    carry_out(machine, LightRepair(DISCARD_FILES))
    assert [path for path in whole if not machine.exists(path)] == [*files.KUBELET_SERVING, files.CHECKPOINTS[0]]
    assert machine.commands == [["systemctl", "try-restart", "kubelet"]]


def test_kubeconfig_is_generated_for_the_hosts_own_api_server(tmp_path: Path) -> None:
    manifest = 'image: i\ncommand:\n    - --advertise-address=192.0.2.1  # LAN\n    - "--secure-port=7443"\n'
    machine = Machine(tmp_path, {SCHEDULER_CONF: "", API_MANIFEST: manifest})
    (shell,) = alternatives_of(machine.rows("cp1")[0].next_step)[0]
    assert isinstance(shell, Shell)
    command = shell.command.replace(SCHEDULER_CONF, machine.real(SCHEDULER_CONF)).replace(
        STATIC_PODS, machine.real(STATIC_PODS)
    )
    printed = subprocess.run(
        ["sh", "-c", f'kubeadm() {{ echo "$@"; }}; {command}'], capture_output=True, check=True, text=True
    )
    assert printed.stdout.split()[-2:] == ["--apiserver-advertise-address=192.0.2.1", "--apiserver-bind-port=7443"]
    assert not machine.exists(SCHEDULER_CONF)

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd manifests in kubeadm's format, and a host that runs one."""

from __future__ import annotations

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_start import MANIFEST
from tests.unit.doubles.processes import run_container, run_namesakes, run_process
from tests.unit.plugins.module_utils.fake_host import FakeHost

PEER = "https://192.0.2.{}:2380"
MEMBERS = f"cp1={PEER.format(21)},cp2={PEER.format(22)}"
ALONE = (f"--initial-cluster=cp2={PEER.format(22)}",)
JOINED = (f"--initial-cluster={MEMBERS}", "--initial-cluster-state=existing")
GUARDED = (*ALONE, "--initial-cluster-state=existing")
# The UID is all digits, so YAML parses it as a number unless it is quoted.
UID = "01234567890123456789012345678901"


def command(flags: tuple[str, ...]) -> list[str]:
    return [
        "etcd",
        "--data-dir=/var/lib/etcd",
        f"--initial-advertise-peer-urls={PEER.format(22)}",
        *flags,
        "--name=cp2",
    ]


def manifest(flags: tuple[str, ...], version: str = "3.6.16") -> str:
    arguments = "".join(f"    - {argument}\n" for argument in command(flags))
    return (
        "apiVersion: v1\nkind: Pod\nmetadata:\n  labels:\n    component: etcd\n  name: etcd\n  namespace: kube-system\n"
        f"spec:\n  containers:\n  - command:\n{arguments}    image: registry.k8s.io/etcd:{version}-0\n    name: etcd\n"
    )


def run_member(host: FakeHost, flags: tuple[str, ...], *, in_pod: bool = True) -> FakeHost:
    """Start the member, along with other etcd processes that have lower process IDs."""
    host.write(MANIFEST, manifest(flags))
    run_namesakes(host, "etcd", ["etcd", "--initial-advertise-peer-urls=http://10.244.0.7:2380"])
    if in_pod:
        run_container(host, 200, "etcd", command(flags), pod="etcd-cp2", uid=UID)
    else:
        run_process(host, 200, command(flags), "0::/system.slice/rescue.service\n")
    return host

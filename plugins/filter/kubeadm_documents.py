# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters: inputs to kubeadm's configuration documents, and names to addresses."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of, given_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import split
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import ca_hash
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import config as kubeadm_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import etcd_config


def init_documents(cluster: Mapping[str, Any], node: Mapping[str, Any]) -> list[dict[str, Any]]:
    """The documents for kubeadm init and its phases. cluster, node: the fields of ClusterInputs and NodeInputs."""
    try:
        return kubeadm_config.init_documents(kubeadm_config.cluster_inputs(cluster), kubeadm_config.node_inputs(node))
    except KubeadmError as exc:
        raise AnsibleFilterError(str(exc)) from exc


def join_documents(
    node: Mapping[str, Any], endpoint: str, ca_pem: str, control_plane: bool = False
) -> list[dict[str, Any]]:
    """The documents for kubeadm join; the CA is pinned by the hash of its public key."""
    try:
        return kubeadm_config.join_documents(
            endpoint, ca_hash(pem(ca_pem)), kubeadm_config.node_inputs(node), control_plane=control_plane
        )
    except KubeadmError as exc:
        raise AnsibleFilterError(str(exc)) from exc


def etcd_documents(
    node: Mapping[str, Any], version: str, cert_sans: list[str], encryption_algorithm: str = "ECDSA-P256", **days: int
) -> list[dict[str, Any]]:
    """The documents for kubeadm's phases on an external etcd machine."""
    try:
        return etcd_config.etcd_documents(
            kubeadm_config.node_inputs(node), version, list(cert_sans), encryption_algorithm, **days
        )
    except KubeadmError as exc:
        raise AnsibleFilterError(str(exc)) from exc


def node_addresses(names: list[str], hostvars: Mapping[str, Any]) -> dict[str, str]:
    """Each host's address: kube_node_ip, otherwise ansible_host, otherwise its name."""
    return {name: address_of(name, hostvars[name]) for name in names}


def serving_names(names: list[str], hostvars: Mapping[str, Any]) -> dict[str, list[str]]:
    """Each node's names and addresses for its kubelet's certificate, in the format of kubelet_serving_csr."""
    others = {name: as_list(hostvars[name].get("kube_node_serving_names")) for name in names}
    return {name: [*split(given_address(name, hostvars[name])), *map(str, others[name])] for name in names}


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {
            "etcd_documents": etcd_documents,
            "init_documents": init_documents,
            "join_documents": join_documents,
            "node_addresses": node_addresses,
            "serving_names": serving_names,
        }

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Maps the modules that meta/runtime.yml routes to run_module to one of four action classes."""

from __future__ import annotations

from importlib import import_module
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import (
    CollectionAction,
    CollectionModule,
)

PLUGINS = "ansible_collections.quorum.kubeadm.plugins"
# These modules only read their host.
READS = {
    "address_info",
    "component_files_info",
    "control_plane_info",
    "encryption_stored",
    "endpoint_check",
    "endpoint_info",
    "etcd_gate",
    "etcd_info",
    "host_profile_info",
    "machine_info",
    "node_health_info",
    "node_plan_info",
    "port_probe",
    "support_info",
    "thanos_bucket",
    "thanos_info",
    "web_request",
}
# These modules change their host, and are refused once the run has lost the cluster lock.
CHANGES = {
    "adopt_balancer",
    "adopt_node",
    "certificate_renewal",
    "encryption_config",
    "encryption_enable",
    "encryption_key",
    "endpoint_step",
    "etcd_backup",
    "etcd_bootstrap",
    "etcd_guard",
    "etcd_maintenance",
    "etcd_member",
    "etcd_restore",
    "etcd_snapshot",
    "flannel_host",
    "host_firewall",
    "image_pins",
    "kube_request",
    "kubeadm",
    "lb_backend",
    "machine_step",
    "monitor_certificate",
    "move_host",
    "node_reset",
    "node_settled",
    "packet_filter",
    "pki_restore",
    "reconcile_step",
    "static_pods",
    "static_pods_hold",
}
# These modules use the Kubernetes API, in process if possible. True means that the module makes changes.
API = {
    "bootstrap_token": True,
    "certificate_key": True,
    "cluster_info": False,
    "cluster_verify": False,
    "encryption_rewrite": True,
    "endpoint_cluster": True,
    "flannel_restart": True,
    "kube_apply": True,
    "kube_drain": True,
    "kube_node": True,
    "kube_node_absent": True,
    "kube_spread": True,
    "kubelet_serving_csr": True,
    "move_pods": True,
    "pod_network_apply": True,
    "pod_network_info": False,
    "pod_network_node": True,
    "pod_network_removal": True,
    "system_objects_info": False,
}
# These modules are skipped if their receipt is valid. The result then has these keys as empty lists.
RECEIPTS = {
    "bundle_files": ("steps", "installed"),
    "bundle_images": ("steps", "imported"),
    "host_config": ("steps", "changed_files", "changed_units", "running_units", "stale_units"),
    "release_files": ("steps", "fetched"),
    "release_images": ("steps", "pulled"),
    "release_packages": ("steps",),
}


def action_of(name: str) -> type[CollectionAction]:
    """Return a module's action class. Imports are lazy, because outside our playbooks every worker repeats them."""
    if name in READS:
        return CollectionModule
    if name in API:
        from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import in_process  # noqa: PLC0415 - see above

        return _subclass(in_process.ApiAction, MODULE=import_module(f"{PLUGINS}.modules.{name}"), CHANGES=API[name])
    if name in RECEIPTS:
        from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import receipts  # noqa: PLC0415 - see above

        return _subclass(receipts.ReceiptAction, MODULE=name, UNCHANGED=RECEIPTS[name])
    if name in CHANGES:
        from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import run_lock_guard  # noqa: PLC0415 - see above

        return run_lock_guard.FencedModule
    raise InputError(
        "This action plugin cannot be called directly",
        where="quorum.kubeadm.run_module",
        found=f"{name} is not in the table of modules",
        next_step="Call a module by its own name",
    )


def _subclass(base: type[CollectionAction], **attributes: Any) -> type[CollectionAction]:
    return type("ActionModule", (base,), attributes)

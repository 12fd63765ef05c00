# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names under which tasks register the per-host results that steps and action plugins read.

This is the whole interface from YAML back to Python. tests/consistency/test_wiring.py checks that a task registers
each name, because a missing result looks the same as a host that did not respond.
"""

from __future__ import annotations

PLAYBOOK_OPTIONS = "__options"
ADDRESS_FACTS = "__address_facts"
PREFLIGHT_FACTS = "__kube_preflight_node"
SITE_PLAN = "__kube_preflight_plan"
CONTAINERD_CONFIG = "__containerd_config"
ETCD_CONFIG = "__etcd_config"
EVICTION_GUARD = "__kube_control_plane_eviction_guard"
HAPROXY_CONFIG = "__kube_lb_config"
KUBELET_CONFIG = "__kubelet_config"
# The tasks of site that can change a host without joining it.
HOST_CHANGES = (
    "__etcd_guard",
    "__kube_bundle_files",
    "__kube_bundle_images",
    "__kube_bundle_packages",
    "__kube_bundle_pulls",
    "__kube_host_config",
    CONTAINERD_CONFIG,
    ETCD_CONFIG,
    EVICTION_GUARD,
    HAPROXY_CONFIG,
    KUBELET_CONFIG,
)

INIT_LOGIN = "__init_login"

PACKET_FILTER = "__packet_filter"

PORTS_SENT = "__ports_sent"
PORTS_EXPECTED = "__ports_expected"
PORTS_CAPTURED = "__ports_captured"

ADOPTION_SURVEY = "__adopt_survey"
ADOPTED_BALANCER = "__adopt_balancer"

DRIFT = "__drift"
DIFF_AUDIT_POLICY = "__diff_audit_policy"
# The tasks that diff runs in check mode, by the area under which it reports their steps. It skips the roles on a host
# whose receipts prove that they have nothing to do.
DIFF_TASKS = {
    "backups": "__etcd_backup_config_result",
    "defrag-timer": "__etcd_defrag_timer",
    "firewall": "__diff_firewall",
    "packet-filter": "__diff_packet_filter",
    "renewal-timer": "__kube_certificates_timer",
}
DIFF_ROLES = {
    "containerd": CONTAINERD_CONFIG,
    "eviction-guard": EVICTION_GUARD,
    "external-etcd": ETCD_CONFIG,
    "host": "__kube_host_config",
    "kubelet": KUBELET_CONFIG,
    "load-balancer": "__kube_lb_config",
}

VERIFY_FACTS = "__kube_verify_node"
BACKUP_STATUS = "__etcd_backup_seen"
VERIFY_PROFILE = "__kube_verify_profile"
VERIFY_BALANCER = "__kube_verify_balancer"
# Newest first.
LATEST_FACTS = (VERIFY_FACTS, PREFLIGHT_FACTS)

STATUS_FACTS = "__status_node"
STATUS_BACKUP = "__status_backup"
STATUS_REPORT = "__status_report"
SUPPORT_PART = "__support_part"

CERTIFICATES = "__kube_certificates_info"
CERTIFICATE_METRICS = "__kube_certificates_metrics"

MONITORING_FACTS = "__kube_monitor_node"
THANOS_FACTS = "__thanos_info"

# tasks/inspect.yml. Its tasks that run once register their result on every host of the play.
LAYOUT = "__cluster"
INSPECTED_API = "__inspected_api"
INSPECTED_ETCD = "__inspected_etcd"
INSPECTED_BALANCERS = "__inspected_balancers"
INSPECTED_DRAINS = "__inspected_drains"
ADDON_GATES = "__addon_gates"
# tasks/cluster/check_proxies.yml. Each host of the play has a share of the nodes.
INSPECTED_PROXIES = "__inspected_proxies"

# Rolling changes.
MACHINE_STATE = "__machine"
BALANCER_STATE = "__kube_lb_seen"
ROLL_OPTIONS = "__roll_options"
ROLL_PENDING = "__roll_pending"
# A task variable, not a result: modules then return `finished_at`.
TIME_RESULTS = "__time_results"
# The steps of one node in the upgrade record.
NODE_STEPS = {
    "__kube_control_plane_gate": "gate",
    "__service_drain": "drained",
    "__kube_lb_drain": "out of HAProxy",
    "__kube_control_plane_pods": "static pods",
    "__kube_control_plane_upgrade": "kubeadm upgrade",
    "__kube_worker_upgrade": "kubeadm upgrade",
    "__upgrade_runtime": "container runtime",
    "__kubelet_settled": "kubelet, settled",
}
ENDPOINT_STATE = "__endpoint_host"
CA_ROTATION_STATE = "__rotation_host"
# These two have private keys: those of one host, and the old and new ones of the whole rotation.
CA_ROTATION_HOST_KEYS = "__rotation_host_keys"
CA_ROTATION_KEYS = "__rotation_keys"
ENCRYPTION_KEYS = "__encryption_seen"
ROTATION_STOPPED_PODS = "__rotate_pods"
MOVE_STATUS = "__move_status"
MOVE_ETCD = "__move_etcd"
ETCD_SPACE_STATUS = "__space_etcd"
# Each host registers one of these, depending on its role.
RENEWAL_CHECKS = ("__renewal_look", "__kube_control_plane_renewal", "__etcd_renewal")
RENEWAL_CONTROL_PLANE = "__renewal_plane"
RENEWAL_ETCD = "__renewal_etcd"
RENEWAL_CLUSTER = "__renewal_cluster"

# The defaults of data_register and etcd_register in the plans of restore_etcd, restore_cluster and recover_quorum.
RESTORE_HOST = "__recover_data"
RESTORE_ETCD = "__recover_etcd"
RECOVERED_PODS = "__recover_pods"
ETCD_MAINTENANCE = "__etcd_space"
RECONCILE_NODE = "__reconcile_node"

DRILL_MACHINE = "__drill_machine"
DRILL_COMPONENTS = "__drill_components"
DRILL_DISKS = "__drill_disks"

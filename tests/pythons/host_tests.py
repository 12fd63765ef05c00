# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The unit tests that also run on the hosts' Pythons.

These cover host code that leans on the standard library: files, archives, TLS, HTTP, processes, times and addresses.
They and their helpers must run on Python 3.9, and import nothing of Ansible's controller.
"""

from __future__ import annotations

from pathlib import Path

FOLDER = Path(__file__).resolve().parents[1] / "unit" / "plugins"
# The names of the test files in each directory, without `test_` and `.py`.
NAMES = {
    "module_utils": "fast_imports",
    "module_utils/adoption": "adopt_balancer adopt_node",
    "module_utils/backup": "backup_config backup_coordination backup_manifest backup_plan",
    "module_utils/certificates": "certificate_inventory host_renewal_run renewal_timer_run",
    "module_utils/common": "http_client memory_file pem proxies secret_text times urls x509 yaml_source",
    "module_utils/defrag": "defrag_run",
    "module_utils/drills": "drill_failure",
    "module_utils/encryption": "encryption_host",
    "module_utils/etcd": "etcd_client etcd_service",
    "module_utils/firewall": "firewall",
    "module_utils/host": """
        atomic_write file_cache host_config_plan host_facts host_files host_kernel host_kubernetes host_lock
        host_network ipv6_packets kubelet_dropins package_manager processes systemd
    """,
    "module_utils/kube": "eviction_guard finished_pods https kube_client kube_drain kubeconfig",
    "module_utils/kubeadm": "kubeadm_run static_pods static_pods_recovery",
    "module_utils/monitoring": "monitoring_addons",
    "module_utils/reset": "host_reset_net",
    "module_utils/restore": "crc32c etcd_wal pki_restore protobuf",
    "module_utils/snapshot": "snapshot_file snapshot_stream",
    "module_utils/software": "apt_sources bundle fetch import_images install_bundle openpgp package_repository",
    "module_utils/verify": "verify_cluster_health verify_pods",
    "modules": "bundle_files bundle_receive node_reset_links release_files",
}


def host_tests() -> list[Path]:
    """pytest fails on a file that no longer exists."""
    return [FOLDER / folder / f"test_{name}.py" for folder, names in NAMES.items() for name in names.split()]

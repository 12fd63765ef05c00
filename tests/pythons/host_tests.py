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
    "module_utils": """
        adopt_balancer
        adopt_node apt_sources atomic_write backup_config backup_coordination backup_manifest backup_plan bundle
        certificate_inventory crc32c defrag_run drill_failure encryption_host etcd_client etcd_service etcd_wal
        eviction_guard fast_imports fetch file_cache finished_pods firewall host_config_plan host_facts host_files
        host_kernel host_kubernetes host_lock host_network host_renewal_run host_reset_net http_client https
        import_images install_bundle ipv6_packets kube_client kube_drain kubeadm_run kubeconfig kubelet_dropins
        memory_file monitoring_addons openpgp package_manager package_repository pem pki_restore processes protobuf
        proxies renewal_timer_run secret_text snapshot_file snapshot_stream static_pods static_pods_recovery systemd
        times urls verify_cluster_health verify_pods x509 yaml_subset
    """,
    "modules": "bundle_files bundle_receive node_reset_links release_files",
}


def host_tests() -> list[Path]:
    """pytest fails on a file that no longer exists."""
    return [FOLDER / folder / f"test_{name}.py" for folder, names in NAMES.items() for name in names.split()]

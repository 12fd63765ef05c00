"""Generate docs/variables.md (inventory settings) and docs/variables-roles.md (the roles that work alone)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from fnmatch import fnmatchcase
from typing import Any

from .source import INTERNAL, ROOT, load, page, plain, public, set_by_plays, set_by_roles, table

SHARED = "kube_inputs"
# The page order puts cluster-wide settings first.
ROLES = (
    SHARED,
    "kube_control_plane",
    "kubelet",
    "containerd",
    "kube_host",
    "kube_cni",
    "kube_lb",
    "etcd",
    "etcd_backup",
    "kube_certificates",
    "kube_monitor",
    "kube_bundle",
    "kube_preflight",
    "kube_worker",
)
# The plays pass these to roles, but take their values from the inventory.
USERS_TOO = {
    "kube_addons",
    "kube_api_via",
    "kube_control_plane_endpoint",
    "kube_control_plane_schedulable",
    "kube_vip",
    "kubelet_stable_seconds",
}
# These are derived from other variables, so overriding them would break the cluster.
PLAYS_ONLY = {"kube_worker_endpoint", "kube_preflight_packages", "kube_node_address"}
# These steer a single run, so docs/playbooks.md describes them with their playbook.
RUN_OPTIONS = {
    "kube_bundle_dest",
    "kube_bundle_list",
    "kube_bundle_signing_key_file",
    "kube_bundle_skopeo_options",
    "kube_certificates_output",
    "kube_certificates_output_file",
    "kube_cni_client_rate",
    "kube_cni_client_seconds",
}
# The page describes these defaults in words, because they are Jinja expressions or stand for another value.
DERIVED = {
    "kube_control_plane_endpoint": "`kube_vip` and `kube_api_port`",
    "kube_control_plane_toleration_seconds": "`0`, which means 45 in a new cluster",
    "kube_kubeconfig": "`.kube/config` in the inventory directory, or `.kube/prod.config` next to `prod.yml`",
    "kube_node_ip": "`ansible_host`, or detected",
    "kube_proxy": "`true`, except with Cilium",
}
# The sections of the page. A variable is in the one with its longest matching pattern.
TOPICS = {
    "Common variables": (
        "kube_vip kube_local_proxy kube_version kube_cluster_name kube_api_port kube_node_ip kube_node_labels "
        "kube_pod_cidr kube_service_cidr kube_cni kube_addons kube_source kube_control_plane_schedulable "
        "kube_host_firewall etcd_backup_enabled kube_certificates_renewal_timer"
    ),
    "API endpoint and load balancers": (
        "kube_lb_* kube_vip_* kube_api_* kube_kubeconfig kube_control_plane_endpoint kube_control_plane_cert_sans "
        "kube_local_proxy_port"
    ),
    "Control plane": "kube_control_plane_*",
    "Etcd": "etcd_* kube_control_plane_etcd_*",
    "Nodes and kubelets": "kubelet_* kube_node_* kube_kubelet_* kube_control_plane_kubelet_config",
    "Container runtime": "containerd_*",
    "Hosts and firewalls": "kube_host_*",
    "Pod network and DNS": (
        "kube_cni_* kube_proxy kube_dns_domain kube_control_plane_coredns* kube_control_plane_kube_proxy_config"
    ),
    "Software sources": "kube_source_* kube_bundle_* kube_image_repository kube_*_version",
    "Certificates and CAs": (
        "kube_certificates_* kube_ca_* kube_front_proxy_ca_* etcd_ca_* etcd_encryption_algorithm "
        "kube_control_plane_encryption_algorithm kube_certificate_valid_days"
    ),
    "Backups": "etcd_backup_* etcd_snapshot_*",
    "Monitoring": "kube_monitor_*",
    "Preflight and timeouts": (
        "kube_preflight_* kube_ignore_preflight_errors kube_timeout_factor kube_worker_* kube_control_plane_timeout "
        "kube_control_plane_pods_timeout"
    ),
}

# These variables show only their first sentence, and link to the guide that has the rest. Before you add one, check
# that the guide states every limit and warning of its description.
GUIDES = {
    "addons.md#configure-an-add-on": "kube_addons",
    "backups.md": "etcd_backup_enabled",
    "backups.md#backup-contents": "etcd_backup_verify",
    "backups.md#copies-between-hosts": "etcd_backup_peers",
    "backups.md#destinations": "etcd_backup_destinations",
    "backups.md#protect-the-pki": "etcd_backup_recipient etcd_backup_allow_unencrypted_pki",
    "certificates.md#automatic-renewal": "kube_certificates_renewal_timer",
    "certificates.md#kubelet-serving-certificates": "kube_kubelet_serving_certificates kube_node_serving_names",
    "install.md#cloud-machines": "kube_node_client_address",
    "security.md#public-addresses": "kube_node_network",
    "security.md#the-packet-filter": "kube_host_packet_filter kube_host_packet_filter_trusted",
    "configuration.md#containerd-settings-and-node-files": "containerd_config kube_host_files",
    "configuration.md#extra-packages": "kube_host_extra_packages",
    "configuration.md#node-addresses": "kube_node_ip",
    "configuration.md#other-runtimes": "containerd_runtimes",
    "configuration.md#slow-machines": "kube_timeout_factor",
    "control-plane.md#additional-static-pods": "kube_control_plane_host_files",
    "control-plane.md#authorization": "kube_control_plane_authorization",
    "control-plane.md#files": "kube_control_plane_files",
    "control-plane.md#outages-of-the-api-endpoint": (
        "kube_control_plane_eviction_guard kube_control_plane_eviction_guard_seconds"
    ),
    "control-plane.md#patches": "kube_control_plane_patches",
    "control-plane.md#pod-failover-time": "kube_control_plane_toleration_seconds",
    "control-plane.md#pod-security": "kube_control_plane_pod_security",
    "control-plane.md#stacked-etcd": "kube_control_plane_etcd_args",
    "dns.md#coredns": "kube_control_plane_coredns",
    "install.md#access-the-cluster": "kube_kubeconfig",
    "kubelet.md": "kubelet_config",
    "kubelet.md#defaults-for-new-clusters": "kubelet_reserve_resources kubelet_graceful_shutdown",
    "kubelet.md#external-cloud-providers": "kubelet_cloud_provider",
    "monitoring.md#configure-receivers": "kube_monitor_receivers",
    "monitoring.md#custom-rules-and-metrics": "kube_monitor_rule_files kube_monitor_extra_metrics",
    "monitoring.md#host-metrics": "kube_certificates_metrics_dir etcd_backup_metrics_dir",
    "monitoring.md#long-term-storage-with-thanos": "kube_monitor_thanos kube_monitor_thanos_s3",
    "monitoring.md#use-an-existing-prometheus": "kube_monitor_server",
    "own-ca.md": (
        "kube_ca_cert kube_ca_key kube_ca_chain kube_front_proxy_ca_cert kube_front_proxy_ca_key etcd_ca_cert "
        "etcd_ca_key"
    ),
    "pod-network.md": "kube_cni kube_pod_cidr kube_service_cidr kube_proxy",
    "pod-network.md#calico": "kube_cni_release_file",
    "pod-network.md#flannel": "kube_cni_flannel_port",
    "pod-network.md#cilium": "kube_cni_cilium_values",
    "pod-network.md#migrate-from-flannel-to-cilium": "kube_cni_cilium_pod_cidr",
    "requirements.md#firewalls": "kube_host_firewall kube_host_firewall_clients",
    "requirements.md#jump-hosts": "kube_api_via",
    "sources.md": "kube_source",
    "sources.md#air-gapped-bundle": "kube_bundle_share",
    "sources.md#http-proxy": "kube_source_proxy kube_source_no_proxy",
    "sources.md#mirror": "kube_source_repository",
    "sources.md#registry-mirrors": "containerd_registry_mirrors",
    "sources.md#release-binaries": "kube_source_packages",
    "sources.md#sign-a-bundle": "kube_bundle_key",
    "topologies.md": "kube_vip",
    "topologies.md#colocated-load-balancers": "kube_api_port",
    "topologies.md#dns-name-for-the-api": "kube_control_plane_endpoint",
    "topologies.md#external-load-balancer": "kube_preflight_allow_no_lb",
    "topologies.md#local-proxies": "kube_local_proxy kube_local_proxy_port",
    "topologies.md#node-pools": "kube_node_labels kube_node_taints",
    "topologies.md#stacked-etcd": "kube_preflight_allow_even",
    "topologies.md#unmanaged-etcd": "kube_control_plane_etcd_external",
    "troubleshooting.md#no-space-in-etcd": "etcd_quota_mib",
    "upgrade.md": "kube_version",
    "patching.md": "kube_containerd_version kube_runc_version kube_etcd_version kube_flannel_version",
}
# These also show only their first sentence. The rest is background, without a limit or a warning.
BRIEF = (
    "etcd_backup_directory etcd_cert_sans etcd_max_request_kib kube_certificates_renewal_schedule "
    "kube_control_plane_encryption_algorithm kube_host_sysctls"
)
# Few clusters change these, so the page only names them.
ADVANCED = (
    "*_limit_nofile *_oom_score_adjust *_health_port containerd_sandbox_image etcd_backup_ca etcd_backup_delay_minutes "
    "etcd_cluster_token etcd_wait_seconds kube_bundle_share_* kube_certificates_timeout kube_cni_flannel_image "
    "kube_control_plane_credentials_minutes kube_control_plane_etcd_image_tag kube_control_plane_pods_timeout "
    "kube_control_plane_coredns_repository kube_control_plane_etcd_cert_sans "
    "kube_control_plane_timeout kube_lb_drain_seconds kube_lb_metrics kube_lb_restore_seconds "
    "kube_preflight_arp_address kube_preflight_min_* kube_preflight_*_seconds kube_worker_timeout "
    "kubelet_settle_timeout kubelet_stable_seconds "
    "containerd_restrict_oom_score_adj etcd_backup_minimum_free_mib etcd_backup_ssh_port etcd_compaction_* "
    "etcd_encryption_algorithm etcd_metrics_urls etcd_snapshot_* kube_bundle_dir "
    "kube_certificates_fail_days kube_certificates_warn_days kube_lb_advert_seconds kube_lb_max_connections "
    "kube_lb_priority kube_monitor_thanos_file kube_source_key* "
    # Their guides describe these in full.
    "*_ca_cert *_ca_key kube_ca_chain *_metrics_dir etcd_backup_allow_unencrypted_pki kube_api_via kube_bundle_key "
    "kube_bundle_share kube_cni_cilium_pod_cidr kube_cni_flannel_port kube_cni_release_file "
    "kube_control_plane_authorization kube_control_plane_eviction_guard_seconds kube_control_plane_host_files "
    "kube_control_plane_patches kube_node_serving_names kube_preflight_allow_even kube_preflight_allow_no_lb "
    "kube_source_no_proxy kube_source_packages"
)

USERS_INTRO = """\
# Variables

These are the settings of a cluster, with their defaults in parentheses. A cluster needs only `kube_vip` or
`kube_local_proxy`. [Configuration](configuration.md) says which playbook applies a change to a running cluster.

A linked name leads to its guide. Advanced variables are only named. For full descriptions, types and fields, run
`ansible-doc -t role quorum.kubeadm.ROLE`. `ROLE` is the [role](variables-roles.md) that the variable's name starts
with, or `kube_inputs` for a shared variable.
"""
ROLES_INTRO = """\
# Roles

Roles with public entry points (`tasks_from`) work in custom playbooks. `ansible-doc -t role quorum.kubeadm.NAME`
describes each entry point and its parameters. Inventory settings are under [Variables](variables.md). Other roles and
entry points are internal steps of the [playbooks](playbooks.md), and cannot be used alone.

## Use a role in your own play

A role validates its own variables and the shared ones that it uses. To validate all shared variables, import
`quorum.kubeadm.kube_inputs` first.

`containerd` and `kubelet` only configure their services. `kube_bundle` installs the binaries, so it must run first.
This play prepares hosts with containerd and the Kubernetes binaries from upstream, and creates no cluster:

```yaml
- name: Install containerd
  hosts: all
  become: true
  gather_facts: false
  vars:
    kube_bundle_arch: amd64
    kube_bundle_os_family: Debian
  tasks:
    - name: Download the release
      ansible.builtin.import_role: {name: quorum.kubeadm.kube_bundle, tasks_from: download_release}
    - name: Install the Kubernetes packages
      ansible.builtin.import_role: {name: quorum.kubeadm.kube_bundle, tasks_from: packages}
    - name: Install containerd, runc and the CNI plugins
      ansible.builtin.import_role: {name: quorum.kubeadm.kube_bundle}
    - name: Configure and start containerd
      ansible.builtin.import_role: {name: quorum.kubeadm.containerd}
```

Run it with `ansible-playbook`, like any other. Without preflight, nothing checks the machines first, and a changed
setting restarts containerd without a drain.

## Public roles
"""


def specs(role: str) -> Mapping[str, Any]:
    """Return a role's entry points."""
    return dict(load(ROOT / "roles" / role / "meta" / "argument_specs.yml")["argument_specs"])


def describes(role: str) -> str:
    """Return a role's one-line description."""
    text = load(ROOT / "roles" / role / "meta" / "main.yml")["galaxy_info"]["description"]
    return plain(text.removeprefix(INTERNAL))


def options(role: str, entries: Iterable[str] | None = None) -> dict[str, Any]:
    """Return the role's own variables for these entry points, or for all of them, in file order."""
    shared = {} if role == SHARED else options(SHARED)
    found: dict[str, Any] = {}
    for entry in specs(role) if entries is None else entries:
        for name, option in (specs(role)[entry].get("options") or {}).items():
            if name not in shared:
                found.setdefault(name, option)
    return found


def is_for_users(name: str, option: Mapping[str, Any]) -> bool:
    """Return whether the variable belongs in an inventory."""
    if name in USERS_TOO or name in PLAYS_ONLY:
        return name in USERS_TOO
    is_set_by_playbooks = plain(option.get("description")).startswith("Set by the play")
    return not (name in set_by_plays() | set_by_roles() or is_set_by_playbooks or option.get("required"))


def shown(option: Mapping[str, Any]) -> str:
    """Return the default as Markdown, or the reason why there is none."""
    if "default" in option:
        default = option["default"]
        text = str(default).lower() if isinstance(default, bool) else str(default) if default != "" else '""'
        return "`" + text.replace("|", "\\|").replace("\n", " ") + "`"
    return "**required**" if option.get("required") else "none"


def guide(name: str) -> str:
    """Return the address of the guide that explains a variable, or "" if it has none."""
    return next((address for address, names in GUIDES.items() if name in names.split()), "")


def is_advanced(name: str) -> bool:
    return any(fnmatchcase(name, pattern) for pattern in ADVANCED.split())


def described(name: str, option: Mapping[str, Any]) -> str:
    """Return the description, with the choices if it does not name them all, and the names of its fields."""
    text = plain(option.get("description"))
    if guide(name) or name in BRIEF.split():
        text = text.partition(". ")[0].removesuffix(".") + "."
    choices = [f"`{choice}`" for choice in option.get("choices", ())]
    if not all(choice in text for choice in choices):
        text += f" One of {', '.join(choices)}."
    if fields := option.get("options"):
        text += f" Fields: {', '.join(f'`{field}`' for field in fields)}."
    return text


def linked(name: str) -> str:
    """Return a variable's name, as a link to its guide if it has one."""
    return f"[`{name}`]({guide(name)})" if guide(name) else f"`{name}`"


def item(name: str, option: Mapping[str, Any]) -> str:
    """Return a variable's list item. An empty or absent default is not shown."""
    default = DERIVED.get(name, shown(option))
    label = linked(name) if default in ('`""`', "none") else f"{linked(name)} ({default})"
    return f"- {label}: {described(name, option)}"


def topic(name: str) -> str:
    """Return the section of a variable."""
    matches = {
        pattern: title
        for title, patterns in TOPICS.items()
        for pattern in patterns.split()
        if fnmatchcase(name, pattern)
    }
    if not matches:
        raise LookupError(f"{name} has no section. Add it to TOPICS in docs/reference/variables.py.")
    return matches[max(matches, key=len)]


def role_anchors(title: str) -> str:
    """Links name a role, and lead to the section with its variables. The heading Etcd is already such an anchor."""
    roles = [role for role in ROLES if topic("kube_vip" if role == SHARED else f"{role}_") == title]
    return "".join(f'<a id="{role}"></a>' for role in roles if role != title.lower())


def section(title: str, settings: Mapping[str, Any]) -> list[str]:
    """Return a topic's list, followed by the names of its advanced variables."""
    usual = [(name, option) for name, option in settings.items() if not is_advanced(name)]
    required_first = dict(sorted(usual, key=lambda item: not item[1].get("required")))
    advanced = ", ".join(linked(name) for name in settings if is_advanced(name))
    heading = [f"{role_anchors(title)}\n", f"## {title}\n"]
    items = [item(name, option) for name, option in required_first.items()]
    return [*heading, *items, "", f"Advanced: {advanced}.\n" if advanced else ""]


def render_variables() -> str:
    settings = {name: option for role in ROLES for name, option in options(role).items() if is_for_users(name, option)}
    settings = {name: option for name, option in settings.items() if name not in RUN_OPTIONS}
    lines = [USERS_INTRO]
    for title in TOPICS:
        lines += section(title, {name: option for name, option in settings.items() if topic(name) == title})
    return page(lines)


def render_roles() -> str:
    roles = public("roles")
    overview = [
        (
            f'<a id="{role}"></a>`{role}`',
            describes(role),
            ", ".join(f"`{entry}`" for entry in roles[role]),
        )
        for role in sorted(roles)
    ]
    others = ", ".join(f'<a id="{role}"></a>`{role}`' for role in sorted({*ROLES, "kube"} - set(roles)))
    head = ("Role", "Purpose", "Public entry points")
    return page([ROLES_INTRO, *table(head, overview), f"These roles are internal: {others}."])

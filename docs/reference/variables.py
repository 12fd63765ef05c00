"""Generate docs/variables.md (inventory settings) and docs/variables-roles.md (the roles that work alone)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from fnmatch import fnmatchcase
from typing import Any

from .source import INTERNAL, ROOT, load, page, plain, public, set_by_plays, table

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
HEAD = ("Variable", "Default", "Description")
# The sections of the page. A variable is in the one with its longest matching pattern.
TOPICS = {
    "Common variables": (
        "kube_vip kube_version kube_cluster_name kube_api_port kube_node_ip kube_node_labels kube_pod_cidr "
        "kube_service_cidr kube_cni kube_addons kube_source kube_control_plane_schedulable kube_host_firewall "
        "etcd_backup_enabled kube_certificates_renewal_timer"
    ),
    "API endpoint and load balancers": (
        "kube_lb_* kube_vip_* kube_api_* kube_kubeconfig kube_control_plane_endpoint kube_control_plane_cert_sans"
    ),
    "Control plane": "kube_control_plane_*",
    "Etcd": "etcd_* kube_control_plane_etcd_*",
    "Nodes and kubelets": "kubelet_* kube_node_* kube_kubelet_* kube_control_plane_kubelet_config",
    "Container runtime": "containerd_*",
    "Hosts and firewalls": "kube_host_*",
    "Pod network and DNS": (
        "kube_cni_* kube_proxy kube_dns_domain kube_control_plane_coredns* kube_control_plane_kube_proxy_config"
    ),
    "Software sources": "kube_source_* kube_bundle_* kube_image_repository",
    "Certificates and CAs": (
        "kube_certificates_* kube_ca_* kube_front_proxy_ca_* etcd_ca_* etcd_encryption_algorithm "
        "kube_control_plane_encryption_algorithm"
    ),
    "Backups": "etcd_backup_* etcd_snapshot_*",
    "Monitoring": "kube_monitor_*",
    "Preflight and timeouts": (
        "kube_preflight_* kube_ignore_preflight_errors kube_timeout_factor kube_worker_* kube_control_plane_timeout "
        "kube_control_plane_pods_timeout"
    ),
}

USERS_INTRO = """\
# Variables

These are the settings of a cluster. Only `kube_vip` is required. A value has the type of its default, and
`ansible-doc -t role quorum.kubeadm.ROLE` shows the exact one. [Configuration](configuration.md) says which playbook
applies a change to a running cluster, and [Playbooks](playbooks.md) lists the options of a run.

`make docs` generates this page from `roles/*/meta/argument_specs.yml`.
"""
ROLES_INTRO = """\
# Roles

Roles with public entry points (`tasks_from`) work in custom playbooks. `ansible-doc -t role quorum.kubeadm.NAME`
describes each entry point and its parameters. Inventory settings are under [Variables](variables.md). Other roles and
entry points are internal steps of the [playbooks](playbooks.md), and cannot be used alone.

A role validates its own variables and the shared ones that it uses. To validate all shared variables, import
`quorum.kubeadm.kube_inputs` first.

`make docs` generates this page from `roles/*/meta`.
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
    return not (name in set_by_plays() or is_set_by_playbooks or option.get("required"))


def shown(option: Mapping[str, Any]) -> str:
    """Return the default as Markdown, or the reason why there is none."""
    if "default" in option:
        default = option["default"]
        text = str(default).lower() if isinstance(default, bool) else str(default) if default != "" else '""'
        return "`" + text.replace("|", "\\|").replace("\n", " ") + "`"
    return "**required**" if option.get("required") else "none"


def described(option: Mapping[str, Any]) -> str:
    """Return the description, with the choices if it does not name them all."""
    text = plain(option.get("description"))
    choices = [f"`{choice}`" for choice in option.get("choices", ())]
    return text if all(choice in text for choice in choices) else f"{text} One of {', '.join(choices)}."


def rows(given: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, str, str]]:
    """Yield a table row for each option, followed by its suboptions."""
    for name, option in given.items():
        label = f"{prefix}{name}"
        yield f"`{label}`", shown(option), described(option)
        yield from rows(option.get("options") or {}, f"{label}.")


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


def render_variables() -> str:
    settings = {name: option for role in ROLES for name, option in options(role).items() if is_for_users(name, option)}
    settings = {name: option for name, option in settings.items() if name not in RUN_OPTIONS}
    lines = [USERS_INTRO]
    for title in TOPICS:
        section = {name: option for name, option in settings.items() if topic(name) == title}
        required_first = dict(sorted(section.items(), key=lambda item: not item[1].get("required")))
        lines += [f"{role_anchors(title)}\n", f"## {title}\n", *table(HEAD, rows(required_first))]
    return page(lines)


def render_roles() -> str:
    roles = public("roles")
    overview = [
        (
            f'<a id="{role}"></a>`{role}`',
            describes(role),
            ", ".join(f"`{entry}`" for entry in roles.get(role, ())) or "None",
        )
        for role in sorted((*ROLES, "kube"), key=lambda role: (role not in roles, role))
    ]
    return page([ROLES_INTRO, *table(("Role", "Purpose", "Public entry points"), overview)])

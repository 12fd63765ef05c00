# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find control plane settings that cannot start, or that break health checks, joins or the system's pods. Pure.

The checks read kubeadm's final configuration, so they cover the dedicated variables and the equivalent flags alike.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..cluster.component_findings import CHECK
from ..cluster.running_settings import FlagFinding, extra_args
from ..cluster.setting_documents import API, MANAGER, SCHEDULER, SECTIONS
from ..common.findings import FATAL, Finding, fatal, warning
from ..common.next_steps import OR, NextStep, SetVariable, UnsetVariable
from ..common.unchecked import items, mapping, rows
from ..common.yaml_source import load_yaml
from ..kubeadm import components
from ..kubeadm.component_files import ROOT, WITH_FILES, directory
from ..kubeadm.tolerations import FLAGS as TOLERATION_FLAGS

ARGS = "kube_control_plane_api_server_args"
CERTIFICATES = (
    "/etc/kubernetes/pki",
    "/etc/ssl/certs",
    "/etc/ca-certificates",
    "/etc/pki/ca-trust",
    "/etc/pki/tls/certs",
    "/usr/share/ca-certificates",
    "/usr/local/share/ca-certificates",
)
KUBEADM_MOUNTS = {
    API: CERTIFICATES,
    MANAGER: (*CERTIFICATES, "/etc/kubernetes/controller-manager.conf"),
    SCHEDULER: ("/etc/kubernetes/scheduler.conf",),
}
READS_FILE = re.compile(r"(?!log[-_]file$).*(?:file|config|certificate|certificate-authority|client-key)")
# HAProxy and the kubelet request the first two without credentials, and a joining node requests the third.
ANONYMOUS_PATHS = ("/readyz", "/livez", "/api/v1/namespaces/kube-public/configmaps/cluster-info")
ANONYMOUS_USERS = "HAProxy's health checks, the kubelet's probes and kubeadm join"
ANONYMOUS_STEP = SetVariable("kube_control_plane_authentication").saying(
    f"To limit anonymous access, set kube_control_plane_authentication: {{anonymous: {{enabled: true, "
    f"conditions: [{', '.join(f'{{path: {path}}}' for path in ANONYMOUS_PATHS)}]}}}}"
)
# Plugins that are off by default and take a configuration, and whether they cannot start without it.
OPTIONAL_PLUGINS = {
    "EventRateLimit": True,
    "ImagePolicyWebhook": True,
    "PodNodeSelector": False,
    "PodTolerationRestriction": False,
}


@dataclass(frozen=True)
class Configuration:
    """kubeadm's ClusterConfiguration, and the files from the inventory by path."""

    cluster: Mapping[str, Any]
    files: Mapping[str, bytes]
    # The patch files by name, which starts with the component's.
    patches: Mapping[str, str] = field(default_factory=dict)

    @property
    def flags(self) -> dict[str, str]:
        return extra_args(self.cluster, API)

    def listed(self, flag: str) -> list[str]:
        return [part.strip() for part in self.flags.get(flag, "").split(",") if part.strip()]

    def volumes(self, component: str) -> list[Mapping[str, Any]]:
        return rows(mapping(self.cluster.get(SECTIONS[component])).get("extraVolumes"))

    def document(self, kind: components.ApiDocument) -> Mapping[str, Any] | None:
        """None unless the inventory has the file that the flag names. Empty if that is not a YAML mapping."""
        content = self.files.get(self.flags.get(kind.flag, ""))
        try:
            return None if content is None else mapping(load_yaml(content.decode("utf-8-sig")))
        except ValueError:
            return {}

    def is_visible(self, component: str, path: str) -> bool:
        """Whether the container can have this file. Only the inventory's own files are known to exist."""
        path = posixpath.normpath(path)
        if path.startswith(f"{directory(component)}/"):
            return path in self.files
        external = mapping(mapping(self.cluster.get("etcd")).get("external")) if component == API else {}
        etcd = [posixpath.dirname(str(file)) for key, file in external.items() if key.endswith("File")]
        mounts = [*KUBEADM_MOUNTS[component], *etcd, *(str(one["mountPath"]) for one in self.volumes(component))]
        patched = (text for name, text in self.patches.items() if name.startswith(component))
        mounts += [mount for text in patched for mount in re.findall(r'"mountPath": "([^"]+)"', text)]
        return any(f"{path}/".startswith(f"{mount.rstrip('/')}/") for mount in mounts)


def _fatal(found: str, next_step: str, flag: str = "") -> Finding:
    return FlagFinding("", CHECK, FATAL, found, next_step, API, flag)


def _provide(component: str) -> str:
    return (
        f"Add the file to {components.FILES} and refer to {directory(component)}/NAME, or mount it with "
        f"{components.VOLUMES}"
    )


def unmounted_files(config: Configuration) -> Iterator[Finding]:
    for component in WITH_FILES:
        for flag, value in extra_args(config.cluster, component).items():
            paths = value.split(" /") if READS_FILE.fullmatch(flag) and value.startswith("/") else []
            for path in (f"/{one.lstrip('/')}" for one in paths):
                if not config.is_visible(component, path):
                    found = f"{component}'s flag --{flag} refers to {path}, which is not in its container"
                    yield FlagFinding("", CHECK, FATAL, found, _provide(component), component, flag)


def hidden_mounts(config: Configuration) -> Iterator[Finding]:
    """Two volumes at one path make the manifest invalid, and so does a mount point inside a read-only volume."""
    for component in WITH_FILES:
        volumes = config.volumes(component)
        owned = [str(one["mountPath"]) for one in volumes if one["name"] in components.OWNED_VOLUMES]
        for volume in (one for one in volumes if one["name"] not in components.OWNED_VOLUMES):
            path = posixpath.normpath(volume["mountPath"])
            if path in (*KUBEADM_MOUNTS[component], *owned) or f"{path}/".startswith(f"{ROOT}/"):
                found = f"{component}'s volume {volume['name']} is mounted at {path}, which is already in use"
                yield fatal("", CHECK, found, f"Choose another mountPath in {components.VOLUMES}")


def unreadable_documents(config: Configuration) -> Iterator[Finding]:
    for kind in components.DOCUMENTS:
        document = config.document(kind)
        if document is not None and document.get("kind") != kind.kind:
            found = f"the file of --{kind.flag} is not a YAML document of the kind {kind.kind}"
            yield _fatal(found, f"Correct it in {components.FILES}, or use {kind.variable}")


def audit(config: Configuration) -> Iterator[Finding]:
    flags = config.flags
    has_backend = flags.get("audit-log-path") or flags.get("audit-webhook-config-file")
    if config.document(components.AUDIT) and not has_backend:
        found = "there is an audit policy, but neither an audit log nor an audit webhook"
        yield _fatal(
            found,
            NextStep(
                UnsetVariable("kube_control_plane_audit_policy").saying("Remove the policy"),
                OR,
                ", or ",
                SetVariable("kube_control_plane_audit").saying("enable the log with kube_control_plane_audit"),
            ),
        )


def authentication(config: Configuration) -> Iterator[Finding]:
    flags, document = config.flags, config.document(components.AUTHENTICATION) or {}
    oidc = sorted(flag for flag in flags if flag.startswith("oidc-"))
    if oidc and flags.get(components.AUTHENTICATION.flag):
        found = f"--{oidc[0]} cannot be combined with structured authentication"
        yield _fatal(
            found, SetVariable(ARGS).saying(f"Remove the oidc-* flags from {ARGS}, and describe the issuer under jwt")
        )
    if flags.get("anonymous-auth", "").lower() in ("false", "f", "0"):
        yield _fatal(f"--anonymous-auth=false breaks {ANONYMOUS_USERS}", ANONYMOUS_STEP, "anonymous-auth")
    if document.get("anonymous") is not None:
        yield from _anonymous(mapping(document["anonymous"]), flags)


def authentication_version(config: Configuration) -> Iterator[Finding]:
    version, document = config.cluster.get("kubernetesVersion"), config.document(components.AUTHENTICATION) or {}
    if components.has_authentication_v1(version):
        return
    if document.get("apiVersion") == components.AUTHENTICATION_V1:
        found = f"Kubernetes {version} cannot read {components.AUTHENTICATION_V1} of AuthenticationConfiguration"
        yield _fatal(found, f"Use {components.AUTHENTICATION_V1BETA1} in {components.FILES}")
    if any("egressSelectorType" in mapping(entry.get("issuer")) for entry in rows(document.get("jwt"))):
        found = f"Kubernetes {version} does not know the field egressSelectorType of structured authentication"
        yield _fatal(found, "Remove it until the cluster runs 1.34")


def _anonymous(anonymous: Mapping[str, Any], flags: Mapping[str, str]) -> Iterator[Finding]:
    allowed = [condition.get("path") for condition in rows(anonymous.get("conditions"))] or ANONYMOUS_PATHS
    denied = [path for path in ANONYMOUS_PATHS if path not in allowed or anonymous.get("enabled") is not True]
    if denied:
        found = f"anonymous requests to {', '.join(denied)} are denied, but {ANONYMOUS_USERS} need them"
        yield _fatal(found, ANONYMOUS_STEP)
    if "anonymous-auth" in flags:
        found = "--anonymous-auth cannot be combined with the field anonymous of structured authentication"
        yield _fatal(found, SetVariable(ARGS).saying(f"Remove the flag from {ARGS}"))


def authorization(config: Configuration) -> Iterator[Finding]:
    flags, document = config.flags, config.document(components.AUTHORIZATION)
    legacy = sorted(flag for flag in flags if re.match("authorization-(mode|policy-file|webhook-)", flag))
    if legacy and flags.get(components.AUTHORIZATION.flag):
        yield _fatal(
            f"--{legacy[0]} cannot be combined with structured authorization",
            SetVariable(ARGS).saying(f"Remove it from {ARGS}"),
        )
    authorizers = rows((document or {}).get("authorizers"))
    types = [str(one.get("type")) for one in authorizers] or config.listed("authorization-mode")
    missing = [name for name in ("Node", "RBAC") if name not in types]
    flag = "" if authorizers else "authorization-mode"
    if types and missing:
        found = f"the authorizers lack {' and '.join(missing)}, which kubelets and kubeadm need"
        yield _fatal(found, "List Node and RBAC among the authorizers", flag)
    if "AlwaysAllow" in types:
        found = "the authorizer AlwaysAllow gives every client full access, or disables the anonymous health checks"
        yield _fatal(found, "Remove AlwaysAllow", flag)
    for number, authorizer in enumerate(authorizers):
        yield from _webhook(config, authorizer, before_rbac="RBAC" not in types[:number])


def _webhook(config: Configuration, authorizer: Mapping[str, Any], *, before_rbac: bool) -> Iterator[Finding]:
    webhook, name = mapping(authorizer.get("webhook")), authorizer.get("name")
    path = mapping(webhook.get("connectionInfo")).get("kubeConfigFile")
    if path and not config.is_visible(API, str(path)):
        yield _fatal(f"the authorizer {name} refers to {path}, which is not in the container", _provide(API))
    if before_rbac and webhook.get("failurePolicy") == "Deny" and not webhook.get("matchConditions"):
        found = f"while the webhook {name} is down, the API denies even health checks and administrators"
        yield warning("", CHECK, found, "Limit it with matchConditions, or list it after Node and RBAC")


def admission(config: Configuration) -> Iterator[Finding]:
    document = config.document(components.ADMISSION)
    plugins = {str(plugin.get("name")): plugin for plugin in rows((document or {}).get("plugins"))}
    enabled, disabled = config.listed("enable-admission-plugins"), config.listed("disable-admission-plugins")
    is_known = document is not None or components.ADMISSION.flag not in config.flags
    for name in enabled:
        if name in disabled:
            yield _fatal(
                f"the admission plugin {name} is both enabled and disabled", SetVariable(ARGS).saying(f"Correct {ARGS}")
            )
        if OPTIONAL_PLUGINS.get(name) and is_known and name not in plugins:
            found = f"the admission plugin {name} cannot start without a configuration"
            yield _fatal(found, f"Configure it in {components.ADMISSION.variable}")
    for name, plugin in plugins.items():
        if name in disabled or (name in OPTIONAL_PLUGINS and name not in enabled):
            step = SetVariable(ARGS).saying(
                f"Set enable-admission-plugins: [NodeRestriction, {name}] in {ARGS}, and do not disable it there"
            )
            yield _fatal(f"the admission plugin {name} is configured, but not enabled", step)
        yield from _plugin(config, name, plugin)


def _plugin(config: Configuration, name: str, plugin: Mapping[str, Any]) -> Iterator[Finding]:
    own = mapping(plugin.get("configuration"))
    folder = posixpath.dirname(config.flags[components.ADMISSION.flag])
    relative = posixpath.join(folder, str(plugin["path"])) if plugin.get("path") else ""
    kubeconfigs = (one.get("kubeConfigFile") for one in (own, mapping(own.get("imagePolicy"))))
    for path in filter(None, (relative, *kubeconfigs)):
        if not config.is_visible(API, str(path)):
            yield _fatal(f"the admission plugin {name} refers to {path}, which is not in the container", _provide(API))
    enforces = name == "PodSecurity" and mapping(own.get("defaults")).get("enforce", "privileged") != "privileged"
    if enforces and components.SYSTEM_NAMESPACE not in items(mapping(own.get("exemptions")).get("namespaces")):
        found = "Pod Security would deny kube-proxy and the mirror pods of the control plane"
        yield _fatal(found, f"Exempt the namespace kube-system, or use {components.POD_SECURITY}, which does so")


def tolerations(config: Configuration) -> Iterator[Finding]:
    is_set = any(flag in config.flags for flag in TOLERATION_FLAGS)
    if is_set and "DefaultTolerationSeconds" in config.listed("disable-admission-plugins"):
        found = "the toleration time has no effect, because the admission plugin DefaultTolerationSeconds is disabled"
        yield warning(
            "", CHECK, found, SetVariable(ARGS).saying(f"Remove the plugin from disable-admission-plugins in {ARGS}")
        )


CHECKS = (
    unmounted_files,
    hidden_mounts,
    unreadable_documents,
    audit,
    authentication,
    authentication_version,
    authorization,
    admission,
    tolerations,
)


def check_configuration(
    cluster: Mapping[str, Any], files: Mapping[str, bytes], patches: Mapping[str, str] | None = None
) -> list[Finding]:
    """The problems never quote a file's content, except for names and paths."""
    return [problem for check in CHECKS for problem in check(Configuration(cluster, files, patches or {}))]


def host_paths(cluster: Mapping[str, Any]) -> list[str]:
    """The paths of custom volumes that must already exist on every control plane."""
    volumes = [one for name in WITH_FILES for one in Configuration(cluster, {}).volumes(name)]
    custom = (one for one in volumes if one["name"] not in components.OWNED_VOLUMES)
    return sorted({str(one["hostPath"]) for one in custom if not str(one.get("pathType")).endswith("OrCreate")})


def unused_etcd_variables(given: Mapping[str, Any], *, external: bool) -> Iterator[Finding]:
    """given: the values of the variables that apply to only one topology."""
    if external and given.get("kube_control_plane_etcd_args"):
        found = "kube_control_plane_etcd_args applies only to stacked etcd, but this etcd is external"
        remove = UnsetVariable("kube_control_plane_etcd_args").saying("Remove it")
        instead = SetVariable("etcd_extra_env").saying("For the machines in the group etcd, use etcd_extra_env")
        yield fatal("", CHECK, found, NextStep(remove, ". ", instead))
    if not external and given.get("etcd_extra_env"):
        found = "etcd_extra_env has no effect, because etcd is stacked"
        instead = SetVariable("kube_control_plane_etcd_args").saying("set the flags in kube_control_plane_etcd_args")
        yield warning(
            "", CHECK, found, NextStep(UnsetVariable("etcd_extra_env").saying("Remove it"), ", and ", instead)
        )

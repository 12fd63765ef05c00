# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the files, volumes and file flags of the control plane components from the inventory. Pure.

Each component has one directory, which is mounted at the same path. Only components with files get that volume, so the
manifests of a cluster that uses none of these variables stay the same.
"""

from __future__ import annotations

import base64
import json
import posixpath
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common.flag_values import invalid
from ..common.next_steps import OR, NextStep, SetVariable
from ..common.unchecked import mapping, rows
from ..common.validators import HOST_PATH, LABEL
from ..common.version import known_version
from ..host.kubeadm_files import COMPONENTS, MANIFESTS
from . import api_schemas as schemas
from .component_files import WITH_FILES, component_of, directory
from .host_files import HostFile
from .mounted_files import MANAGED
from .static_pods import API

FILES_VOLUME = "component-files"
PREFIX = "kube_control_plane_"
FILES, VOLUMES, POD_SECURITY = (f"{PREFIX}{name}" for name in ("files", "volumes", "pod_security"))
HOST_FILES = f"{PREFIX}host_files"
FILE_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,99}", re.ASCII)
PROBLEMS_SHOWN = 3
SYSTEM_NAMESPACE = "kube-system"
PATH = schemas.Text(HOST_PATH.pattern, "an absolute path")
VOLUME = {
    "name!": schemas.Text(LABEL, "a name of lower-case letters, digits and -"),
    "hostPath!": PATH,
    "mountPath": PATH,
    "readOnly": bool,
    "pathType": ("Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket", "CharDevice", "BlockDevice"),
}
HOST_FILE = {"path!": PATH, "content!": str, "mode": schemas.Text("0[0-7]{3}", 'a quoted mode, such as "0644"')}
# kubeadm would silently replace one of these volumes by a custom volume with the same name.
OWNED_VOLUMES = frozenset({
    FILES_VOLUME, "audit-log", "audit-policy", "encryption", "k8s-certs", "kubeconfig", "ca-certs",
    "etc-ca-certificates", "etc-pki-ca-trust", "etc-pki-tls-certs", "usr-share-ca-certificates",
    "usr-local-share-ca-certificates", "flexvolume-dir",
})  # fmt: skip


@dataclass(frozen=True)
class ApiDocument:
    """A configuration file of the API server that has a dedicated variable."""

    key: str
    flag: str
    kind: str
    group: str
    problems: Callable[[Mapping[str, Any]], Iterator[str]]

    @property
    def variable(self) -> str:
        return f"{PREFIX}{self.key}"

    @property
    def path(self) -> str:
        return f"{directory(API)}/{self.key.replace('_', '-')}.yaml"


CONFIG_GROUP = "apiserver.config.k8s.io"
AUTHENTICATION_V1, AUTHENTICATION_V1BETA1 = f"{CONFIG_GROUP}/v1", f"{CONFIG_GROUP}/v1beta1"
AUTHENTICATION_VERSIONS = (AUTHENTICATION_V1, AUTHENTICATION_V1BETA1)
AUDIT = ApiDocument("audit_policy", "audit-policy-file", "Policy", "audit.k8s.io", schemas.audit_policy)
AUTHENTICATION = ApiDocument(
    "authentication", "authentication-config", "AuthenticationConfiguration", CONFIG_GROUP, schemas.authentication
)
AUTHORIZATION = ApiDocument(
    "authorization", "authorization-config", "AuthorizationConfiguration", CONFIG_GROUP, schemas.authorization
)
ADMISSION = ApiDocument(
    "admission", "admission-control-config-file", "AdmissionConfiguration", CONFIG_GROUP, schemas.admission
)
DOCUMENTS = (AUDIT, AUTHENTICATION, AUTHORIZATION, ADMISSION)
# This one is embedded in the admission configuration.
SECURITY = ApiDocument(
    "pod_security", "", "PodSecurityConfiguration", "pod-security.admission.config.k8s.io", schemas.pod_security
)


@dataclass(frozen=True)
class Components:
    # Content by path. It may be secret.
    files: dict[str, bytes] = field(default_factory=dict, repr=False)
    # kubeadm's extraVolumes, by component.
    volumes: dict[str, list[dict[str, Any]]] = field(default_factory=dict)
    # The API server flags that point to the files.
    file_flags: dict[str, str] = field(default_factory=dict)
    host_files: list[HostFile] = field(default_factory=list, repr=False)


def _require(variable: str, problems: Iterable[str]) -> None:
    found = list(dict.fromkeys(problems))
    if found:
        more = [f"{len(found) - PROBLEMS_SHOWN} more"] if len(found) > PROBLEMS_SHOWN else []
        step = f"Correct {variable}. See docs/control-plane.md"
        raise invalid(variable, "; ".join([*found[:PROBLEMS_SHOWN], *more]), step)


def has_authentication_v1(kube_version: str | None) -> bool:
    """Kubernetes 1.34 added v1 of AuthenticationConfiguration. Earlier API servers read the same fields as v1beta1."""
    version = known_version(kube_version)
    return version is None or (version.major, version.minor) >= (1, 34)


def _document(kind: ApiDocument, given: Mapping[str, Any], kube_version: str | None = None) -> dict[str, Any]:
    """The complete document. apiVersion and kind are optional, so that upstream's examples can be pasted."""
    header = {"apiVersion": f"{kind.group}/v1", "kind": kind.kind}
    if kind is AUTHENTICATION and given.get("apiVersion") in AUTHENTICATION_VERSIONS:
        # Either one may stay in the inventory across an upgrade.
        given = {name: value for name, value in given.items() if name != "apiVersion"}
    if kind is AUTHENTICATION and not has_authentication_v1(kube_version):
        header["apiVersion"] = AUTHENTICATION_V1BETA1
    body = {name: value for name, value in given.items() if name not in header}
    wrong = [f"{name} must be {value}" for name, value in header.items() if given.get(name, value) != value]
    _require(kind.variable, [*wrong, *kind.problems(body)])
    return {**header, **body}


def _pod_security_plugin(given: Mapping[str, Any]) -> dict[str, Any]:
    """kube-system is always exempt: kube-proxy and the mirror pods of the control plane meet no stricter level."""
    document = _document(SECURITY, given)
    exemptions = mapping(document.get("exemptions"))
    namespaces = list(dict.fromkeys([SYSTEM_NAMESPACE, *exemptions.get("namespaces", ())]))
    configuration = {**document, "exemptions": {**exemptions, "namespaces": namespaces}}
    return {"name": "PodSecurity", "configuration": configuration}


def _api_documents(values: Mapping[str, Any]) -> dict[ApiDocument, dict[str, Any]]:
    version = values.get("kube_version")
    documents = {kind: _document(kind, values[kind.key], version) for kind in DOCUMENTS if values.get(kind.key)}
    if values.get(SECURITY.key):
        plugins = rows(mapping(documents.get(ADMISSION)).get("plugins"))
        if any(plugin["name"] == "PodSecurity" for plugin in plugins):
            raise invalid(POD_SECURITY, f"{ADMISSION.variable} also configures PodSecurity", "Remove one of the two")
        documents[ADMISSION] = _document(ADMISSION, {"plugins": [*plugins, _pod_security_plugin(values[SECURITY.key])]})
    return documents


def _content(variable: str, name: str, value: Any) -> bytes:
    """Text is written as it is. Structured content is written as JSON, which the components read as YAML."""
    try:
        if isinstance(value, (Mapping, list)):
            return (json.dumps(value, indent=2, sort_keys=True, ensure_ascii=False, allow_nan=False) + "\n").encode()
        if isinstance(value, str):
            # Ansible's file lookup keeps bytes that are not UTF-8 as surrogates.
            return value.encode("utf-8", "surrogateescape")
    except (TypeError, ValueError):
        raise invalid(variable, f"{name} has a date, or a key that is not text", "Put it in quotes") from None
    raise invalid(variable, f"{name} has no content, or a number instead of text", "Give it quoted text, or a mapping")


def _by_component(variable: str, given: Mapping[str, Any], schema: Any) -> Mapping[str, Any]:
    _require(variable, schemas.mismatches(given, dict.fromkeys(WITH_FILES, schema)))
    return given


def _custom_files(given: Mapping[str, Any]) -> dict[str, bytes]:
    files = {}
    for component, named in _by_component(FILES, given, dict).items():
        for name, value in named.items():
            if not isinstance(name, str) or not FILE_NAME.fullmatch(name):
                step = f"Use letters, digits and ._- without a directory. The file goes into {directory(component)}"
                raise invalid(FILES, f"{str(name)[:60]!r} is not a valid file name", step)
            files[f"{directory(component)}/{name}"] = _content(FILES, name, value)
    return files


def _custom_volumes(component: str, given: list[dict[str, Any]]) -> list[dict[str, Any]]:
    volumes = [{"mountPath": volume["hostPath"], "readOnly": True, **volume} for volume in given]
    for key in ("name", "mountPath"):
        _require(VOLUMES, schemas.duplicates([volume[key] for volume in volumes], f"{component}[].{key}"))
    for volume in volumes:
        if volume["name"] in OWNED_VOLUMES:
            raise invalid(VOLUMES, f"the volume name {volume['name']} is reserved", "Choose another name")
        if any(".." in volume[key].split("/") for key in ("hostPath", "mountPath")):
            raise invalid(VOLUMES, f"a path of the volume {volume['name']} contains ..", "Write the direct path")
    return volumes


def _host_files(given: Any) -> list[HostFile]:
    _require(HOST_FILES, schemas.mismatches(given, [HOST_FILE]))
    _require(HOST_FILES, schemas.duplicates([entry["path"] for entry in given], "path"))
    own = [f"{MANIFESTS}/{name}.yaml" for name in COMPONENTS]
    files = []
    for entry in given:
        path = entry["path"]
        if path != posixpath.normpath(path) or path in own or re.fullmatch(MANAGED, path):
            patch = SetVariable("kube_control_plane_patches").saying("use kube_control_plane_patches")
            step = NextStep("Write the direct path of another file", OR, ". To change kubeadm's manifests, ", patch)
            raise invalid(HOST_FILES, f"{path} is not a direct path, or kubeadm or the collection writes it", step)
        content = base64.b64encode(_content(HOST_FILES, path, entry["content"])).decode()
        files.append(HostFile(path, content, int(entry.get("mode", "0600"), 8)))
    return files


def _files_volume(component: str) -> dict[str, Any]:
    path = directory(component)
    return {"name": FILES_VOLUME, "hostPath": path, "mountPath": path, "readOnly": True, "pathType": "Directory"}


def build(values: Mapping[str, Any]) -> Components:
    """values: the role's variables, without their prefix. Raises SettingError, which never quotes a file."""
    files, flags = _custom_files(values.get("files") or {}), {}
    for kind, document in _api_documents(values).items():
        name = kind.path.rpartition("/")[2]
        if kind.path in files:
            raise invalid(FILES, f"{name} is also written from a dedicated variable", "Rename or remove this file")
        files[kind.path], flags[kind.flag] = _content(kind.variable, "it", document), kind.path
    given = _by_component(VOLUMES, values.get("volumes") or {}, [VOLUME])
    host_files = _host_files(values.get("host_files") or [])
    mounted = {component_of(path) for path in files}
    volumes = {
        name: [*([_files_volume(name)] if name in mounted else []), *_custom_volumes(name, given.get(name, []))]
        for name in WITH_FILES
    }
    return Components(files, {name: found for name, found in volumes.items() if found}, flags, host_files)

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Translate a kubespray node into kubeadm's layout. Pure.

The survey sees the node as it will be once layout.py has converted it, so the same rules apply to every tool.
"""

from __future__ import annotations

import copy
import json
import re
from collections.abc import Mapping
from typing import Any

from ..cluster.running_settings import ETCD
from ..cluster.setting_documents import SCHEDULER
from ..common.next_steps import NextStep
from ..common.paths import KUBESPRAY_PKI
from ..common.reversible import disable_unit, with_rollback
from ..common.unchecked import items, mapping
from ..drift.kubelet import JOIN_FLAGS
from ..host.delivered import RESOLVED_CONF
from ..host.kubeadm_files import KUBELET_CONFIG, MANIFESTS
from ..host.kubelet_files import KUBEADM_FLAGS, joined_flags, parse_environment
from ..host.kubernetes import yaml_scalar
from ..kubeadm.component_files import directory
from ..kubeadm.components import FILES, VOLUMES
from ..reset.owned import CONTAINERD, ETC, PKI, UNIT_FILES
from .host_settings import ASSIGNMENT
from .static_pods import ALWAYS_ARCHIVED, ARCHIVED
from .stored import cluster_document, document_of, kubelet_document
from .survey import Survey, non_empty

Document = dict[str, Any]
NAME = "kubespray"
BIN, SSL = "/usr/local/bin", KUBESPRAY_PKI
KUBELET_ENV, KUBELET_FILE = f"{ETC}/kubelet.env", f"{ETC}/kubelet-config.yaml"
SCHEDULER_NAME = "kubescheduler-config.yaml"
SCHEDULER_FILE, SCHEDULER_COPY = f"{ETC}/{SCHEDULER_NAME}", f"{directory(SCHEDULER)}/{SCHEDULER_NAME}"
LIMITS_DROP_IN = "/etc/systemd/system/containerd.service.d/50-adopted.conf"
RENEWAL_TIMER = "k8s-certs-renew.timer"
HAPROXY_POD = f"{MANIFESTS}/haproxy.yml"
PROXY_PODS = (f"{MANIFESTS}/nginx-proxy.yml", HAPROXY_POD)
ETCD_REPOSITORY = "quay.io/coreos"
ETCD_NAMES = re.compile(r"etcd(?:\.kube-system(?:\.svc(?:\..+)?)?)?")
# The kubelet's unit passes these variables as flags, which the survey reads from the process.
FLAG_VARIABLE = re.compile(r"KUBE(?:LET)?_\w+|PATH")
MEMORY_LOCK = re.compile(r"^LimitMEMLOCK=.*\n", re.MULTILINE)
SSL_PATH = re.compile(rf"{SSL}(?![\w.-])")


def _with_pki(text: str) -> str:
    return SSL_PATH.sub(PKI, text)


def _join_flags(kubelet: Mapping[str, Any]) -> str:
    """kubespray's unit ignores kubeadm's file, so it gets the running kubelet's name and address."""
    words = [
        *joined_flags(parse_environment(kubelet["files"].get(KUBEADM_FLAGS, ""))),
        *joined_flags(kubelet["command"][1:]),
    ]
    by_name = {word.partition("=")[0]: word for word in words}
    return f'KUBELET_KUBEADM_ARGS="{" ".join(word for name, word in by_name.items() if name in JOIN_FLAGS)}"\n'


def resolver(found: Mapping[str, Any]) -> str:
    """The resolvConf in kubespray's file, which the kubelet reads instead of kubeadm's."""
    return yaml_scalar(found[NAME]["files"].get(KUBELET_FILE, ""), "resolvConf") or ""


def _shared_config(found: Mapping[str, Any]) -> str:
    """The file that kubeadm writes from the ConfigMap. The node's other settings become kubelet_config."""
    text = _with_pki(found["stored"]["kubelet-config"].get("kubelet", "")).rstrip("\n") + "\n"
    uses_resolved = resolver(found) == RESOLVED_CONF
    return text + (f"resolvConf: {RESOLVED_CONF}\n" if uses_resolved and not yaml_scalar(text, "resolvConf") else "")


def _scheduler_config(found: Mapping[str, Any]) -> str:
    """Empty if it has extenders, whose private keys must not reach the inventory."""
    text = str(found[NAME]["files"].get(SCHEDULER_FILE, ""))
    return "" if "extenders" in text else text


def new_files(found: Mapping[str, Any]) -> dict[str, str]:
    """The content of the files that the conversion writes, by path. found: the result of node_files.read_found."""
    limit = MEMORY_LOCK.search(found["containerd"]["unit_files"].get(UNIT_FILES[CONTAINERD], ""))
    return non_empty({
        KUBELET_CONFIG: _shared_config(found),
        KUBEADM_FLAGS: _join_flags(found["kubelet"]),
        SCHEDULER_COPY: _scheduler_config(found),
        LIMITS_DROP_IN: limit and f"# Moved here by quorum.kubeadm. This file is yours.\n[Service]\n{limit[0]}",
    })  # fmt: skip


def _convert_services(found: Document) -> None:
    kubelet, containerd = found["kubelet"], found["containerd"]
    for name, service in (("kubelet", kubelet), ("containerd", containerd)):
        moved = {f"{BIN}/{name}": f"/usr/bin/{name}", f"--config={KUBELET_FILE}": f"--config={KUBELET_CONFIG}"}
        service["command"] = [moved.get(word, word) for word in service["command"]]
        service["unit_files"] = {
            path: MEMORY_LOCK.sub("", text)
            if path == UNIT_FILES[CONTAINERD]
            else text.replace(KUBELET_ENV, KUBEADM_FLAGS)
            for path, text in service["unit_files"].items()
        }
    # kubeadm spells out the default logging settings in the ConfigMap, and kubespray omits them.
    logging = kubelet_document(found["stored"]).get("logging")
    own = {"logging": logging, **document_of(_with_pki(found[NAME]["files"].get(KUBELET_FILE, "")), KUBELET_FILE)}
    kubelet["files"] |= {KUBELET_CONFIG: json.dumps(own), KUBEADM_FLAGS: _join_flags(kubelet)}


def _convert_etcd(survey: Survey, local: Document, running: dict[str, str], repository: str) -> None:
    """Only kubespray's defaults are converted. The survey refuses other values."""
    if local.get("imageRepository") == ETCD_REPOSITORY and ETCD in running:
        del local["imageRepository"]
        running[ETCD] = running[ETCD].replace(f"{ETCD_REPOSITORY}/etcd:", f"{repository}/etcd:")
        survey.differs(f"etcd's image is from {ETCD_REPOSITORY} instead of {repository}", "rolling_restart")
    for key in ("serverCertSANs", "peerCertSANs"):
        if key in local and all(ETCD_NAMES.fullmatch(str(name)) for name in items(local[key])):
            del local[key]
            found = "etcd's certificates have names such as etcd.kube-system.svc, which new members do not get"
            survey.differs(found, "connect to etcd by address")


def as_kubeadm(survey: Survey, files: Mapping[str, Any]) -> Document:
    """The result of node_files.read_node_files, as it will be after the conversion."""
    converted: Document = copy.deepcopy(dict(files))
    found, plane = converted["found"], converted.get("control_plane")
    for data in found["stored"].values():
        data.update({key: _with_pki(text) for key, text in data.items()})
    _convert_services(found)
    converted["static_pods"] = [path for path in files["static_pods"] if path not in PROXY_PODS]
    survey.differs(f"binaries are in {BIN}, and certificates in {SSL}", "adopt")
    for path in sorted(set(files["static_pods"]) & set(PROXY_PODS)):
        survey.differs(f"{path} stays, and knows only today's control plane nodes", "delete it after change_endpoint")
    if plane:
        plane["running"] = {name: _with_pki(text) for name, text in plane["running"].items()}
        plane["named_files"] = list(map(_with_pki, plane.get("named_files", ())))
        survey.differs(f"the static pods read their certificates from {SSL}", "rolling_restart")
        stored = found["stored"]["kubeadm-config"]
        cluster = cluster_document(stored)
        local = mapping(cluster.get("etcd")).get("local") or {}
        _convert_etcd(survey, local, plane["running"], cluster.get("imageRepository", "registry.k8s.io"))
        stored["ClusterConfiguration"] = json.dumps(cluster)
    return converted


def check_node(survey: Survey, found: Mapping[str, Any]) -> None:
    own = found[NAME]
    if own["has_separate_ssl"]:
        step = f"Move the certificates to the directory {PKI}, and make {SSL} a link to it"
        survey.refuse(f"{SSL} is a mount point, or {PKI} is not a link to it", step)
    if own["renews_certificates"]:
        text = f"{RENEWAL_TIMER} would restart the control plane without the checks of renew_certificates"
        stop, start = disable_unit(RENEWAL_TIMER)
        step = NextStep("Run: ", stop, ". See docs/certificates.md for a replacement.")
        survey.refuse(text, with_rollback(step, start))
    step = "Move it to an Environment line in /etc/systemd/system/kubelet.service.d/50-custom.conf, which stays"
    for key, _value in ASSIGNMENT.findall(own["files"].get(KUBELET_ENV, "")):
        if not FLAG_VARIABLE.fullmatch(key):
            survey.refuse(f"{KUBELET_ENV} sets {key}, and adopt removes this file", step)


def carry_scheduler_config(variables: Document, found: Mapping[str, Any]) -> None:
    """Put the file into the inventory, so that new control planes get it. As a volume, it would be missing there."""
    text, flags = _scheduler_config(found), variables.get("kube_control_plane_scheduler_args", {})
    if not text or flags.get("config") != SCHEDULER_FILE:
        return
    flags["config"] = SCHEDULER_COPY
    archived = [path for path in variables.pop(ARCHIVED, ()) if path != SCHEDULER_FILE]
    variables |= {ARCHIVED: archived} if set(archived) - set(ALWAYS_ARCHIVED) else {}
    volumes = variables.pop(VOLUMES, {})
    volumes[SCHEDULER] = [one for one in volumes.get(SCHEDULER, ()) if one["mountPath"] != SCHEDULER_FILE]
    variables |= non_empty({VOLUMES: non_empty(volumes), FILES: {SCHEDULER: {SCHEDULER_NAME: text}}})

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reduce what was read on a host to its Survey. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ..cluster.foreign import OWN_FLAG
from ..cluster.running_settings import ETCD, extra_args
from ..cluster.setting_documents import API
from ..common.addresses import LOCAL_HOSTS
from ..common.next_steps import OR, NextStep, Playbook, Shell, UnsetVariable
from ..common.urls import host_port, split_endpoint, with_port
from ..common.version import Version, known_version
from ..host.kubernetes import parse_version
from ..host.manifest_flags import flag
from ..host.other_tools import TOOLS
from ..host.second_manifests import parse_second_manifests
from ..releases.version_skew import ETCD_UPGRADE_FROM
from ..releases.versions import RELEASES, ComponentVersions
from . import kubespray
from .etcd_survey import as_stacked, survey_etcd
from .kubelet_config import NODE_IP, flag_values
from .manifest_proof import Render, prove_manifests
from .node_files import image_tag
from .proxies import describe_proxy
from .services import survey_containerd, survey_kubelet
from .static_pods import survey_other_pods, survey_static_pods
from .stored import LOCAL_PROXY, DocumentError, cluster_document, survey_stored
from .survey import MANAGED, MIGRATE, NOT_A_NODE, Survey


def _pin_older_etcd(survey: Survey, running: Version, wanted: Version) -> bool:
    """Keep an etcd that is one minor version behind, as kubespray's is on 1.34. Returns whether it is."""
    least = known_version(ETCD_UPGRADE_FROM.get(running.series, ""))
    if least is None or (running.major, running.minor + 1) != (wanted.major, wanted.minor):
        return False
    pinned = max(running, least)
    survey.cluster_variables["kube_control_plane_etcd_image_tag"] = f"{pinned}-0"
    found = f"etcd is {running} instead of {wanted}, so the inventory pins {pinned}, which can be upgraded"
    restart, upgrade = Playbook("rolling_restart").saying("rolling_restart"), Playbook("upgrade").saying("run upgrade")
    unpin = UnsetVariable("kube_control_plane_etcd_image_tag").saying("remove the pin")
    survey.differs(found, NextStep(restart, ", then ", unpin, " and ", upgrade))
    return True


def _survey_etcd(survey: Survey, manifest: str, release: ComponentVersions) -> None:
    running, wanted = known_version(survey.versions["etcd"].partition("-")[0]), known_version(release.etcd)
    if running and wanted and _pin_older_etcd(survey, running, wanted):
        return
    if running is None or wanted is None or running.series != wanted.series:
        found = f"etcd is {survey.versions['etcd']}, but this Kubernetes version gets etcd {release.etcd}"
        survey.refuse(found, f"Change etcd to that minor version first. Or: {MIGRATE}")
    elif running > wanted:
        tag = image_tag(manifest)
        # Only etcd's own registries have tags with a v.
        survey.cluster_variables["kube_control_plane_etcd_image_tag"] = f"{running}-0" if tag[0] == "v" else tag
        survey.differs(f"etcd {running} is newer than {wanted}, so the inventory pins it", "remove the pin to upgrade")
    elif running < wanted:
        survey.differs(f"etcd is {running} instead of {wanted}", "rolling_restart")


def _survey_serving_certificates(variables: dict[str, Any]) -> None:
    """With this variable, the playbooks approve the serving certificates of new nodes."""
    is_verified = "kubelet-certificate-authority" in variables.get("kube_control_plane_api_server_args", {})
    if is_verified and variables.get("kube_control_plane_kubelet_config", {}).get("serverTLSBootstrap"):
        variables["kube_kubelet_serving_certificates"] = True


def _endpoint(survey: Survey, data: Mapping[str, Any]) -> str:
    """The stored endpoint, or this control plane's address if there is none."""
    stored = str(cluster_document(data).get("controlPlaneEndpoint") or "")
    port = survey.cluster["bind_port"]
    return with_port(stored, port) if stored else host_port(survey.cluster["advertise_address"], port)


def _describe_cluster(survey: Survey, plane: Mapping[str, Any], stored: Mapping[str, Any]) -> None:
    api, etcd = (plane["running"].get(name, "") for name in (API, ETCD))
    survey.versions |= {
        "kubernetes": parse_version(image_tag(api)) or "",
        "etcd": image_tag(etcd).removesuffix("-0").removeprefix("v"),
    }
    now = cluster_document(plane["stored_now"])
    survey.cluster = {
        "nodes": plane["nodes"],
        "pod_networks": plane["pod_networks"],
        "endpoint_addresses": plane.get("endpoint_addresses", []),
        "advertise_address": flag(api, "advertise-address"),
        "bind_port": int(flag(api, "secure-port") or 6443),
        "is_stored": OWN_FLAG in extra_args(now, API),
        "has_audit_policy": plane.get("has_audit_policy", False),
    }
    survey.cluster["endpoint"] = _endpoint(survey, stored["kubeadm-config"])


def _survey_control_plane(
    survey: Survey, files: Mapping[str, Any], release: ComponentVersions, render: Render | None
) -> None:
    plane, stored = files["control_plane"], files["found"]["stored"]
    cluster = cluster_document(stored["kubeadm-config"])
    if not cluster or not stored["kubelet-config"]:
        step = NextStep(
            "Store them again from the cluster's configuration file: ",
            Shell("kubeadm init phase upload-config all --config FILE"),
        )
        survey.refuse("the ConfigMap kubeadm-config or kubelet-config is missing", step)
        return
    is_external = "external" in (cluster.get("etcd") or {})
    if is_external or ETCD not in plane["running"]:
        found = f"etcd {'is' if is_external else 'is not'} a static pod here, which contradicts kubeadm-config"
        survey.refuse(found, "Restore etcd's manifest, or correct the section etcd of the ConfigMap kubeadm-config")
        return
    for path in plane["missing_keys"]:
        survey.refuse(f"{path} is missing, but joins and renewals need it", "Copy the key to every control plane node")
    survey_stored(survey, stored, plane)
    # The plan checks the version of an etcd on dedicated machines.
    if not survey.etcd or ("member" in survey.etcd and survey.versions["etcd"]):
        _survey_etcd(survey, plane["running"][ETCD], release)
    if plane["plain"]:
        printed = survey_static_pods(survey, plane, cluster)
        if render and not survey.refusals:
            prove_manifests(survey, plane["running"], cluster, printed, render)
        _survey_serving_certificates(survey.cluster_variables)
        if files["found"].get(kubespray.NAME):
            kubespray.carry_scheduler_config(survey.cluster_variables, files["found"])
    else:
        step = NextStep("Find the reason with: ", Shell("kubeadm init phase control-plane all --dry-run"))
        reasons = ("kubeadm cannot generate manifests to compare the running ones with", plane.get("plain_problem"))
        survey.refuse(": ".join(filter(None, reasons)), step)


def _irreversible(survey: Survey, files: Mapping[str, Any]) -> Iterator[str]:
    found, plane = files["found"], files.get("control_plane")
    for name, version in found["versions"].items():
        if files["versions"][name] != version:
            yield f"{name} was {version} and is now {files['versions'][name]}"
    if found["server"] != files["server"]:
        yield f"the kubelet's API server was {found['server']} and is now {files['server']}"
    node_ip = flag_values(found["kubelet"]["command"]).get(NODE_IP)
    if node_ip and files.get("node_ip") and files["node_ip"] != node_ip:
        yield f"the node's address was {node_ip} and is now {files['node_ip']}"
    if files["missing_copies"]:
        yield f"the saved copy of {files['missing_copies'][0]} is missing"
    if plane and _endpoint(survey, plane["stored_now"]) not in (
        survey.cluster["endpoint"],
        plane.get("adopted_endpoint"),
    ):
        yield f"the endpoint was {survey.cluster['endpoint']} and is now {_endpoint(survey, plane['stored_now'])}"
    # Earlier releases adopted no encrypted cluster, so their records lack this entry.
    if plane and flag(plane["running"][API], "encryption-provider-config") != found.get("encryption_config", ""):
        yield "encryption at rest was enabled, or its configuration was moved"


def _survey_node(survey: Survey, files: Mapping[str, Any], render: Render | None) -> None:
    found = files["found"]
    if survey.is_control_plane:
        _describe_cluster(survey, files["control_plane"], found["stored"])
    survey_etcd(survey, files.get("etcd", {}))
    survey.irreversible = list(_irreversible(survey, files))
    if survey.state == MANAGED:
        return
    if found.get(kubespray.NAME):
        survey.tool, survey.proxy = kubespray.NAME, describe_proxy(files)
        kubespray.check_node(survey, found)
        files = kubespray.as_kubeadm(survey, files)
        found = files["found"]
    survey_kubelet(survey, found)
    survey_other_pods(survey, files["static_pods"], parse_second_manifests(files))
    if not survey.is_control_plane and split_endpoint(found["server"].removeprefix("https://"))[0] in LOCAL_HOSTS:
        survey.differs(f"the kubelet {LOCAL_PROXY}", "change_endpoint")
    version = known_version(survey.versions.get("kubernetes") or survey.versions["kubelet"])
    # The plan reports a version that is not supported.
    release = RELEASES.get(version.series) if version else None
    if release:
        survey_containerd(survey, found, release)
    if release and survey.is_control_plane:
        _survey_control_plane(survey, as_stacked(files), release, render)


def _unparsable(survey: Survey, source: str, problem: str, step: str) -> Survey:
    """Whatever was derived so far is incomplete, and is dropped."""
    partial = Survey(survey.state, survey.node, survey.is_control_plane, survey.tool, survey.versions, is_partial=True)
    partial.refuse(f"it cannot parse {source}: {problem}", step)
    return partial


def survey_host(files: Mapping[str, Any], render: Render | None = None) -> Survey:
    """files: the result of node_files.read_node_files. render: runs kubeadm there, to prove the derived variables."""
    survey = Survey(files["state"], files.get("node", ""), files.get("is_control_plane", False), files["tool"])
    survey.versions = dict(files.get("versions", {}))
    survey.foreign_vips = list(files.get("foreign_vips", ()))
    survey.has_saved_balancer = files.get("has_saved_balancer", False)
    if any(tool.has_own_kubelet and tool.name == survey.tool for tool in TOOLS):
        survey.refuse(f"it runs {survey.tool}, which does not use kubeadm", MIGRATE)
    elif files.get("is_machine"):
        step = "Replace it with a static worker of KubeOne, and delete its MachineDeployment"
        survey.refuse("its kubelet has the paths of a machine-controller worker, which does not use kubeadm", step)
    elif files.get("problem"):
        survey.is_partial = True
        step = NextStep("Repair the API first", OR, ". If certificates have expired: ", Playbook("renew_certificates"))
        survey.refuse(f"it cannot read the cluster's configuration: {files['problem']}", step)
    elif files.get("unparsable"):
        return _unparsable(survey, *files["unparsable"])
    elif survey.state != NOT_A_NODE:
        try:
            _survey_node(survey, files, render)
        except DocumentError as exc:
            return _unparsable(survey, exc.where, exc.found, exc.next_step)
    else:
        survey_etcd(survey, files.get("etcd", {}))
    return survey

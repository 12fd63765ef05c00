# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The text that adopt prints: what it found, what differs, and the path to highly available and current. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from ..cluster.foreign_vip import TAKE_OVER, takeover_step
from ..common.findings import Finding
from ..common.next_steps import NextStep, Playbook, SetVariable
from ..common.text_tables import host_list
from ..common.version import Version, known_version, parse_version
from ..kubeadm import proxy_mode
from ..load_balancer import local_proxy
from ..releases.version_skew import upgrade_path
from ..releases.versions import DEFAULT_VERSION, release_for, supported
from .plan import ROLLBACK, AdoptionPlan, AdoptionRequest

QUORUM = 3
ENABLE_AUDIT = NextStep(
    SetVariable("kube_control_plane_audit").saying("set kube_control_plane_audit"),
    ", then ",
    Playbook("rolling_restart").saying("rolling_restart"),
)
MANAGE_KEYS = "optional: let the collection manage the key"
ON_EVERY_NODE = (
    ("the services of the kubelet and containerd are configured by another tool", "adopt"),
    ("sysctls, kernel modules and CNI plugins are not managed", "adopt"),
)
ON_THE_CLUSTER = (("the pod network stays as it is (kube_cni: none)", "upgrade it as before"),)


def _differences(request: AdoptionRequest, name: str) -> Iterator[tuple[str, str]]:
    """A host's survey does not know whether its proxy is taken over, which leaves nothing for change_endpoint."""
    survey = request.surveys[name]
    for found, resolved_by in survey.differences:
        if not (request.proxy_port and resolved_by.endswith("change_endpoint")):
            yield found, resolved_by
    if request.proxy_port and survey.proxy.get("pod"):
        yield f"HAProxy replaces the static pod {survey.proxy['pod']}, on the same port", "adopt"


def _endpoint_steps(request: AdoptionRequest, needed: Collection[str]) -> Iterator[str]:
    if request.proxy_port == request.seed.cluster.get("bind_port"):
        first = f"First set kube_local_proxy_port to {local_proxy.PORT}"
        yield f"Give the control plane nodes a proxy too, without which none can join or be replaced. {first}"
    elif request.has_own_endpoint and not request.proxy_port:
        yield "Move the endpoint to a VIP. First set kube_vip and fill kube_lb: see docs/endpoint.md"
    elif "change_endpoint" in needed:
        yield "Point the kubelets and kube-proxy at the endpoint"


def _is_encrypted(request: AdoptionRequest) -> bool:
    return "encryption-provider-config" in request.seed.cluster_variables.get("kube_control_plane_api_server_args", {})


def vip_lines(request: AdoptionRequest) -> Iterator[str]:
    if hosts := request.vip_hosts:
        yield f"The VIP is served by keepalived on {host_list(hosts)}, which no playbook manages or replaces."
        yield f"Next: {takeover_step(hosts)}"


def warnings(request: AdoptionRequest) -> list[Finding]:
    """The survey takes its variables from the cluster's ConfigMaps, not from the inventory."""
    config = request.seed.cluster_variables.get(proxy_mode.VARIABLE, {})
    return [] if request.rollback else proxy_mode.check_proxy_mode(config)


def inventory_comment(request: AdoptionRequest) -> str:
    hosts = ", ".join(request.vip_hosts)
    lines = (
        f"The VIP is served by keepalived on {hosts}, which no playbook manages or replaces.",
        f"After the adoption, add these hosts to the group kube_lb. Then: {TAKE_OVER}",
    )
    return "".join(f"# {line}\n" for line in lines if hosts)


def found_lines(request: AdoptionRequest) -> Iterator[str]:
    seed = request.seed
    yield f"Found Kubernetes {seed.versions['kubernetes']} with etcd {seed.versions['etcd']}, set up with {seed.tool}"
    yield f"  endpoint     {seed.cluster['endpoint']}" + (
        " (a control plane node's address)" * request.has_own_endpoint
    )
    if request.vip_hosts:
        yield f"  VIP          served by keepalived on {host_list(request.vip_hosts)}"
    yield f"  pod network  {', '.join(seed.cluster['pod_networks']) or 'unknown'}"
    rows: dict[str, list[str]] = {}
    for name, one in reversed(request.nodes.items()):
        versions = ", ".join(f"{tool} {one.versions.get(tool) or 'unknown'}" for tool in ("kubelet", "containerd"))
        rows.setdefault(f"{'control plane' if one.is_control_plane else 'worker'}, {versions}", []).append(name)
    yield from (f"  {host_list(names):<11}  {text}" for text, names in rows.items())
    others = [name for name in request.surveys if name not in request.host_groups]
    if request.etcd.machines:
        yield f"  {host_list(request.etcd.machines):<11}  etcd member"
    if others:
        yield f"  {host_list(others):<11}  not a kubeadm node"


def difference_lines(request: AdoptionRequest) -> Iterator[str]:
    rows: dict[tuple[str, str], list[str]] = {row: list(request.nodes) for row in ON_EVERY_NODE}
    for name in request.nodes:
        for found, resolved_by in _differences(request, name):
            rows.setdefault((found, resolved_by), []).append(name)
    if "audit-policy-file" not in request.seed.cluster_variables.get("kube_control_plane_api_server_args", {}):
        rows["there is no audit log", ENABLE_AUDIT] = []
    if _is_encrypted(request):
        rows["the encryption configuration stays, and backups and new control plane nodes get it", MANAGE_KEYS] = []
    else:
        rows["Secrets are not encrypted at rest", "enable_encryption"] = []
    rows |= {row: [] for row in ON_THE_CLUSTER}
    yield "Differences from a cluster that site builds, and what resolves them:"
    for (found, resolved_by), names in rows.items():
        yield f"  {host_list(names) or 'cluster'}: {found} [{resolved_by}]"


def _has_older_etcd(request: AdoptionRequest) -> bool:
    versions = request.seed.versions
    return parse_version(versions["etcd"].partition("-")[0]) < parse_version(release_for(versions["kubernetes"]).etcd)


def _later_steps(request: AdoptionRequest) -> Iterator[tuple[str, Playbook]]:
    needed = {step.partition(",")[0] for name in request.nodes for _found, step in _differences(request, name)}
    yield from ((text, Playbook("change_endpoint")) for text in _endpoint_steps(request, needed))
    yield from _vip_steps(request)
    if len(request.control_planes) < QUORUM:
        yield (
            "Grow to three control plane nodes. First add them to kube_control_plane",
            Playbook("add_nodes", nodes="NAMES"),
        )
    for playbook, text in (
        ("renew_certificates", "Add the missing names to the API certificates"),
        ("rolling_restart", "Apply the remaining flags and etcd's patch release"),
        ("upgrade_containerd", "Upgrade containerd"),
    ):
        if playbook in needed:
            yield text, Playbook(playbook)
    yield from _upgrade_steps(request)
    if _is_encrypted(request):
        text = "Optional, not for KMS: let the collection manage the encryption key. First see docs/encryption.md"
        yield text, Playbook("rotate_encryption_key")
    else:
        text = "Encrypt Secrets. First set kube_control_plane_encryption_at_rest to true"
        yield text, Playbook("enable_encryption")


def _vip_steps(request: AdoptionRequest) -> Iterator[tuple[str, Playbook]]:
    if hosts := request.vip_hosts:
        yield (
            f"Take the VIP over, or each replacement loses a load balancer. First add {host_list(hosts)} to kube_lb",
            TAKE_OVER,
        )


def _upgrade_steps(request: AdoptionRequest) -> Iterator[tuple[str, Playbook]]:
    if "kube_control_plane_etcd_image_tag" in request.seed.cluster_variables and _has_older_etcd(request):
        yield "Upgrade etcd. First remove kube_control_plane_etcd_image_tag", Playbook("upgrade")
    running, target = parse_version(request.seed.versions["kubernetes"]), parse_version(DEFAULT_VERSION)
    containerd = release_for(running).containerd
    for version in upgrade_path(running, target) if running < target else ():
        yield f"Upgrade to {version}, then set kube_version to it", Playbook("upgrade", kube_version=version)
        if release_for(version).containerd != containerd:
            containerd = release_for(version).containerd
            yield f"Upgrade containerd to {containerd}", Playbook("upgrade_containerd")


def path_lines(request: AdoptionRequest, inventory: Sequence[str]) -> Iterator[str]:
    """inventory: the sources of the later runs, which include the file that adopt writes."""
    steps = [("Take over the nodes", Playbook("adopt")), *_later_steps(request)]
    yield "Path to a highly available, current cluster:"
    for number, (text, command) in enumerate(steps, 1):
        yield f"  {number}. {text}"
        yield f"       {Playbook(command.name, inventory=inventory, **command.options)}"


def _series_to_pass(running: Version) -> list[str]:
    oldest = parse_version(f"{supported()[0]}.0")
    return [f"{running.major}.{minor}" for minor in range(running.minor + 1, oldest.minor + 1)]


def kubeadm_lines(request: AdoptionRequest) -> Iterator[str]:
    """How to reach the oldest supported version. Nothing if the cluster is not older."""
    running = known_version(request.seed.versions["kubernetes"])
    series = _series_to_pass(running) if running else []
    if series:
        yield f"Upgrade with kubeadm to {series[-1]} first, through each minor version: {', '.join(series)}."
        yield "For each, switch the package repository to that version, and use its latest patch release as VERSION:"
        yield "  on the first control plane node:  install kubeadm VERSION; kubeadm upgrade apply vVERSION"
        yield "  on every other node:         install kubeadm VERSION; kubeadm upgrade node"
        yield "  then on one node at a time:  kubectl drain NODE --ignore-daemonsets; install kubelet VERSION;"
        yield "                               systemctl daemon-reload; systemctl restart kubelet; kubectl uncordon NODE"


def step_lines(request: AdoptionRequest, plan: AdoptionPlan) -> Iterator[str]:
    nodes = f"{host_list(plan.pending)}, one at a time and workers first" if plan.pending else "no more nodes"
    yield from request.etcd.lines(request.seed.versions["kubernetes"], rollback=plan.action == ROLLBACK)
    if plan.action == ROLLBACK:
        yield f"Rollback: restore kubeadm's ConfigMaps, then the saved files of {nodes}. Containers keep running."
        return
    backups = host_list([request.control_planes[0], *request.etcd.machines[:1]])
    conversion = "convert etcd, " if request.etcd.pending(rollback=False) else ""
    yield f"Plan: save every node's files, back up etcd and the PKI on {backups},"
    yield f"      take over {nodes}, {conversion}and store the configuration."
    yield "      The Secret kubeadm-certs, in which kubeadm may have left the CA keys, is deleted."
    yield "      containerd and the kubelet restart. Containers keep running."
    if request.proxy_port:
        yield "      The local proxies become the endpoint. A node loses the API while its proxy is replaced."

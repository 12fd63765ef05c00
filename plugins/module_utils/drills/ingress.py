# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the ingress address and the node that holds it, and check that another node can take it over."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from ..addons.names import LABEL as ADDON_LABEL
from ..common.next_steps import CONTROLLER, OR, NextStep, Playbook, Rerun, SetVariable, Shell
from ..common.report_rows import Row, names
from ..errors import RefusedError
from ..kube.client import KubeApi, node_path
from ..kube.service_addresses import BalancedService, candidates, eligible_nodes, read_announcers, read_services

CLASSES = "/apis/networking.k8s.io/v1/ingressclasses"
DAEMON_SETS = "/apis/apps/v1/daemonsets"
DEFAULT_CLASS = "ingressclass.kubernetes.io/is-default-class"
# An IngressClass does not refer to its controller's Service, but installers give both the same labels.
SHARED_LABELS = (ADDON_LABEL, "app.kubernetes.io/instance", "app.kubernetes.io/name")
SCHEMES = {80: "http", 443: "https"}
INSTALL = NextStep(
    SetVariable("kube_addons").saying("Add metallb and traefik to kube_addons"),
    " and run ",
    Playbook("site"),
    OR,
    ", or choose another drill",
)
Object = Mapping[str, Any]


@dataclass(frozen=True)
class IngressFacts:
    ingress_class: str
    service: str
    urls: Sequence[str]
    # The node that announces the address, or that the user has named.
    node: str
    # Whether MetalLB reports that node as the announcer.
    is_confirmed: bool
    # The other nodes that can announce the address.
    standby: Sequence[str]

    def as_dict(self) -> dict[str, Any]:
        return {**asdict(self), "urls": list(self.urls), "standby": list(self.standby)}


def _refusal(what: str, found: str, next_step: str) -> RefusedError:
    return RefusedError(f"{what}; nothing was stopped", where="drill ingress", found=found, next_step=next_step)


def choose_class(classes: Sequence[Object]) -> Object:
    """The metadata of the default IngressClass, or of the only one."""
    found = [one["metadata"] for one in classes]
    chosen = [meta for meta in found if (meta.get("annotations") or {}).get(DEFAULT_CLASS) == "true"] or found
    if not chosen:
        raise _refusal("The cluster has no ingress controller", "no IngressClass", INSTALL)
    if len(chosen) > 1:
        step = f"Set the annotation {DEFAULT_CLASS}=true on exactly one of them"
        raise _refusal("The cluster has no single default IngressClass", names([one["name"] for one in chosen]), step)
    metadata: Object = chosen[0]
    return metadata


def _marks(ingress_class: Object) -> dict[str, str]:
    return {key: value for key, value in (ingress_class.get("labels") or {}).items() if key in SHARED_LABELS}


def refuse_host_ports(api: KubeApi, services: Sequence[BalancedService], ingress_class: Object) -> None:
    marks = _marks(ingress_class)
    if not marks or any(marks.items() <= service.labels.items() for service in services):
        return
    selector = ",".join(f"{key}={value}" for key, value in marks.items())
    for daemon_set in api.list(DAEMON_SETS, {"labelSelector": selector}):
        containers = daemon_set["spec"]["template"]["spec"]["containers"]
        if any(port.get("hostPort") in SCHEMES for one in containers for port in one.get("ports") or ()):
            raise _refusal(
                "No ingress address moves between nodes, so there is no failover to measure",
                f"{daemon_set['metadata']['name']} listens on each node's own address",
                "Test the failover of the DNS records or the load balancer in front of the nodes",
            )


def choose_service(services: Sequence[BalancedService], ingress_class: Object, wanted: str) -> BalancedService:
    """The ingress controller's Service. `wanted` is the user's choice, as NAMESPACE/NAME."""
    web = [service for service in services if not SCHEMES.keys().isdisjoint(service.tcp_ports)]
    if not web:
        found = "no Service of type LoadBalancer has an address and port 80 or 443"
        raise _refusal("The cluster has no ingress address", found, INSTALL)
    marks = _marks(ingress_class)
    related = [service for service in web if marks and marks.items() <= service.labels.items()]
    chosen = [service for service in web if service.title == wanted] if wanted else related or web
    if len(chosen) != 1:
        what = f"{wanted[:80]} has no ingress address" if wanted else "Several Services could be the ingress"
        found = f"these have an address and port 80 or 443: {', '.join(service.title for service in web)}"
        raise _refusal(
            what, found, NextStep("Name the ingress controller's Service: ", Rerun(drill_service="NAMESPACE/NAME"))
        )
    return chosen[0]


def read_ingress(api: KubeApi, wanted: str, host: str) -> IngressFacts:
    """wanted, host: the Service and the node that the user has named, or "". Raises RefusedError without a target."""
    ingress_class = choose_class(api.list(CLASSES))
    services = read_services(api)
    if not wanted:
        refuse_host_ports(api, services, ingress_class)
    service = choose_service(services, ingress_class, wanted)
    address, announcers = service.addresses[0], sorted(read_announcers(api).get(service.title, ()))
    if len(announcers) != 1 and not host:
        found = f"MetalLB reports {names(announcers) or 'no node'} as announcing {service.title} in layer 2 mode"
        step = NextStep(
            "Check ",
            Shell("kubectl get servicel2statuses -A", CONTROLLER),
            OR,
            ". With another load balancer, name the node: ",
            Rerun(nodes="NODE"),
        )
        raise _refusal(f"It is not clear which node holds {address}", found, step)
    if announcers and host and host not in announcers:
        found = f"{names(announcers)} announces it"
        raise _refusal(f"{host} does not hold the ingress address {address}", found, "Omit -e nodes")
    node = host or announcers[0]
    standby = candidates(api, service, eligible_nodes(api, api.list(node_path()), node)) - {node}
    authority = f"[{address}]" if ":" in address else address
    urls = [f"{scheme}://{authority}" for port, scheme in SCHEMES.items() if port in service.tcp_ports]
    return IngressFacts(ingress_class["name"], service.title, urls, node, bool(announcers), sorted(standby))


def check_ingress(facts: IngressFacts, prober: str, nodes: Sequence[str]) -> list[Row]:
    """prober: the host that would send the requests. nodes: the nodes of the inventory."""
    holds = f"{facts.node} holds {facts.urls[0]}"
    if facts.node not in nodes:
        rows = [Row("ingress", facts.service, "fail", f"{holds}, but is not in the inventory", "Add it")]
    elif facts.is_confirmed:
        rows = [Row("ingress", facts.service, "ok", holds)]
    else:
        found = f"no load balancer confirms that {holds}"
        rows = [Row("ingress", facts.service, "warn", found, "If another node holds it, the gap will be too short")]
    if facts.standby:
        rows.append(Row("ingress", facts.service, "ok", f"{names(list(facts.standby))} can take the address over"))
    else:
        step = "Add a second Ready node that runs the ingress controller and is not excluded from load balancers"
        rows.append(Row("ingress", facts.service, "fail", "no other node can take the address over", step))
    if prober in nodes:
        found = "is a node, where kube-proxy answers for the address locally, so a failover would go unnoticed"
        step = "Run the drill on an Ansible host outside the cluster that reaches the API and the ingress address"
        rows.append(Row("prober", prober, "fail", found, step))
    return rows

"""verify."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from functools import lru_cache
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import inventory as certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.certificate import CertificateStatus
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.checks import ExpiryLimits, check_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.pem import only_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import CHECK, find_unfinished, warning_rows
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import read_node
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import (
    ExpectedCluster,
    HostResults,
    ReadyzResponse,
    check_api_servers,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.nodes import check_nodes
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_status import NO_NETWORK
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.parse import CertificateParser
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.health.verify_report import (
    check_cluster,
    with_local_proxies,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.closing import (
    DUE,
    ClosingRun,
    excuse_due,
    excuse_unfinished,
    vip_to_check,
)
from tests.model import modules
from tests.model.inventory import VIP_VARIABLE
from tests.model.run import Run, TaskFailedError

# Starts the message of a playbook that has failed in its last phase.
CLOSING = "closing verify: "
Rows = list[dict[str, Any]]


@lru_cache(maxsize=1000)
def _read_certificates(
    host: str, roles: tuple[str, ...], files: frozenset[tuple[str, str]], now: datetime
) -> list[CertificateStatus]:
    """certificate_info, without the ports and the private keys."""
    texts, results = dict(files), []
    locations = [location for location in certificates.certificate_locations(roles) if location.path]
    for location in locations:
        text = texts.get(location.path, "")
        is_kubeconfig = location.kind == certificates.KUBECONFIG
        result = {
            "name": location.name,
            "state": "present" if text else "absent",
            "pem": kubeconfig_text.first_field(text, "cert") if is_kubeconfig else only_certificates(text),
            "ca_pem": kubeconfig_text.first_field(text, "trust"),
            "uses": "the kubelet's certificate" if location.name == "kubelet.conf" else "",
        }
        key = {"state": "", "mode": "", "found": ""}
        results.append({**result, "found": "", "key": key, "served": {"state": "", "pem": result["pem"], "found": ""}})
    return CertificateParser(host, (), (), now).read(locations, results)


@lru_cache(maxsize=1000)
def _check_certificates(statuses: tuple[CertificateStatus, ...], now: datetime) -> list[Row]:
    return check_certificates(statuses, ExpiryLimits(now))


def _certificate_rows(run: Run, hosts: Sequence[str]) -> list[Row]:
    statuses: list[CertificateStatus] = []
    for machine in run.reachable(hosts):
        roles = tuple(run.layout.host_roles[machine.name])
        paths = (location.path for location in certificates.certificate_locations(roles))
        files = frozenset((path, machine.files[path]) for path in paths if path in machine.files)
        statuses += _read_certificates(machine.name, roles, files, run.world.now)
    return _check_certificates(tuple(statuses), run.world.now)


def _cluster_verify(run: Run, expected: ExpectedCluster) -> Mapping[str, Any]:
    world, layout = run.world, run.layout
    if not world.ready_apis:
        return run.cluster_info()
    vip_url = vip_to_check(layout.as_dict(), expected.due)
    urls = {**layout.control_plane_urls, **({"VIP": vip_url} if vip_url else {})}
    responses = [ReadyzResponse(name, url, modules.readyz(world, url) or 0, "") for name, url in urls.items()]
    rows = check_nodes([read_node(node) for node in world.node_objects()], expected)
    vip = responses[-1] if vip_url else None
    rows += check_api_servers([one for one in responses if one.subject in world.store.nodes], vip)
    for name in world.working_kubelets:
        if name in world.store.nodes and not world.network_of_new_pods(world.machines[name]):
            rows.append(Row("probe pods", name, "fail", "ContainerCreating", NO_NETWORK))
    return {"rows": [row.result() for row in rows]}


def verify(
    run: Run, scope: Sequence[str] | None = None, *, running_version: bool = False, due: Sequence[str] = ()
) -> Rows:
    """scope: the hosts of a run that concerns only some machines."""
    world, layout = run.world, run.layout
    hosts = [*layout.nodes, *layout.load_balancers] if scope is None else list(scope)
    hosts = [name for name in hosts if name not in due]
    nodes = {name: modules.node_info(world.machines[name]).get("node") for name in hosts}
    running = [machine.version for machine in run.reachable(layout.control_planes) if machine.version]
    version = max(running, key=parse_version) if running and running_version else run.version
    planes, workers = (
        tuple(name for name in group if name not in due) for group in (layout.control_planes, layout.workers)
    )
    expected = ExpectedCluster(version, planes, workers, concerned=tuple(scope or ()), due=tuple(due))
    arguments = {
        "due": due,
        "cluster": _cluster_verify(run, expected),
        "etcd": run.etcd_info(),
        "vip": run.variables[VIP_VARIABLE],
        "backends": run.balancer_states(),
        "control_planes": layout.control_planes,
        "etcd_members": layout.etcd_hosts,
    }
    results = HostResults(nodes, tuple(layout.nodes), tuple(layout.load_balancers))
    rows: Rows = check_cluster(arguments, with_local_proxies(results, layout.as_dict()))[0]
    rows = excuse_unfinished(excuse_due(rows, due, ()), ClosingRun(run.playbook, hosts), find_unfinished(nodes))
    rows += [row.result() for row in warning_rows(run.playbook, find_unfinished(nodes))]
    if run.playbook == "verify":
        rows += [row.result() for row in _certificate_rows(run, hosts)]
    # An operator reads the failures first, and then what is unfinished.
    rows.sort(key=lambda row: (row["status"] != "fail", row["check"] != CHECK))
    problems = [row for row in rows if row["status"] != "ok"]
    failed = [f"{row['check']} {row['subject']}: {row['found']}" for row in problems if row["status"] == "fail"]
    if failed:
        prefix = "" if run.playbook == "verify" else CLOSING
        raise TaskFailedError(prefix + "; ".join(failed), map(read_step, problems), is_refusal=False)
    run.printed += (read_step(row) for row in problems if row["check"] == DUE)
    return problems


def verify_playbook(run: Run) -> None:
    run.printed += map(read_step, verify(run))

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API servers of a default cluster verify the kubelets, and the renewal timer approves their next certificates."""

from __future__ import annotations

import base64
import ipaddress
import json
from collections.abc import Sequence
from typing import Any

from cryptography import x509

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from lab import quick_start
from tests.csr_maker import CsrCase, subject_of
from tests.e2e.support import Site

PLANE, WORKER = "cp2", "w1"
USER = f"system:node:{WORKER}"
UNIT = "quorum-kubeadm-certificates.service"
FLAG = "--kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt"
CERTIFICATE = "/var/lib/kubelet/pki/kubelet-server-current.pem"
FOREIGN = "foreign-address"
KUBECTL = "kubectl --request-timeout=10s --kubeconfig=/etc/kubernetes"


def shell(site: Site, node: str, script: str) -> str:
    """The script's output and errors, even if it fails."""
    return site.on(node, "sh", "-c", f"({script}) 2>&1 || true").strip()


def kubectl(site: Site, words: str) -> str:
    return shell(site, PLANE, f"{KUBECTL}/admin.conf {words}")


def logs_problem(site: Site, node: str) -> str:
    pods = f"get pods -n kube-system -l k8s-app=kube-proxy --field-selector spec.nodeName={node} -o name"
    text = kubectl(site, f"logs -n kube-system {kubectl(site, pods)} --tail=1 >/dev/null && echo works")
    return "" if text.endswith("works") else f"kubectl logs fails on {node}: {text}"


def pending(site: Site) -> set[str]:
    """The worker's undecided requests for a serving certificate."""
    requests: list[Any] = json.loads(kubectl(site, "get csr -o json"))["items"]
    return {
        request["metadata"]["name"]
        for request in requests
        if request["spec"]["username"] == USER
        and request["spec"]["signerName"] == "kubernetes.io/kubelet-serving"
        and not request.get("status", {}).get("conditions")
    }


def request_foreign_address(site: Site) -> str:
    """Request a control plane's address with the worker's own credentials. Returns kubectl's output."""
    address = x509.IPAddress(ipaddress.ip_address(site.settings.node(PLANE).address))
    case = CsrCase(FOREIGN, subject=subject_of(USER, "system:nodes"), names=(x509.DNSName(WORKER), address))
    body = base64.b64encode(json.dumps(case.body(FOREIGN)).encode()).decode()
    return shell(site, WORKER, f"echo {body} | base64 -d | {KUBECTL}/kubelet.conf create --validate=false -f -")


def run_timer(site: Site) -> str:
    """Run the timer's service, and return its result."""
    return shell(site, PLANE, f"systemctl start {UNIT} 2>/dev/null; systemctl show {UNIT} -P Result")


def kubelets_are_verified(site: Site, workers: Sequence[str] = (WORKER,)) -> str:
    for name in quick_start.MACHINES:
        if FLAG not in shell(site, name, "pgrep -ax kube-apiserver"):
            return f"the API server of {name} does not run with {FLAG}"
    return "".join(logs_problem(site, name) for name in (*quick_start.MACHINES, *workers))


def timer_approves_only_known_addresses(site: Site) -> str:
    """Leaves the cluster healthy, with no pending request and no failed unit."""
    site.on(WORKER, "sh", "-c", f"rm {CERTIFICATE} && systemctl restart kubelet")
    try:
        if polling.wait(lambda: not pending(site), 40):
            return f"the kubelet of {WORKER} has not requested a certificate"
        if not logs_problem(site, WORKER):
            return "kubectl logs works although the kubelet has no certificate"
        if "created" not in (text := request_foreign_address(site)):
            return f"the request with a foreign address was not created: {text}"
        result = run_timer(site)
        journal = shell(site, PLANE, f"journalctl -u {UNIT} -n 12 -o cat")
        if pending(site) != {FOREIGN} or result == "success":
            return f"the timer's result is {result}, and it has left {sorted(pending(site))} pending: {journal}"
        if problem := polling.wait(lambda: logs_problem(site, WORKER), 30):
            return problem
    finally:
        kubectl(site, f"delete csr {FOREIGN} --ignore-not-found")
        result = run_timer(site)
    return "" if result == "success" else f"without the foreign request, the timer's result is {result}"

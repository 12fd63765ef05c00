# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report an API error that keeps the probe pods from running."""

from __future__ import annotations

from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, SetVariable, Shell
from ..common.report_rows import Row
from ..errors import KubeadmError
from ..kube.admission import is_denial, lacks_service_account
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS
from .control_plane import component_log

CHECK = "probe pods"
EXEMPT = NextStep(
    "Exempt the namespaces quorum-verify-* from the admission policy",
    OR,
    ", or ",
    SetVariable("verify_probe_pods", value=False).saying("set verify_probe_pods: false"),
)
# After the restart of its API server, the controller manager needs a new leader or new watches before it continues.
NO_ACCOUNT = "kube-controller-manager has not created the namespace's default ServiceAccount"
CONTROLLER_LOG = NextStep("Read its log: ", component_log("kube-controller-manager"))


def untested_row(subject: str, reason: str, step: str) -> Row:
    return Row(CHECK, subject, "warn", f"DNS, Services and the pod network were not tested: {reason}", step)


def error_row(namespace: str, error: KubeadmError) -> Row:
    """Treat an admission denial as a warning. It is not a cluster fault and should not fail a completed run."""
    if is_denial(error.found):
        return untested_row(namespace, error.found, EXEMPT)
    if lacks_service_account(error.found):
        return Row(CHECK, namespace, "fail", NO_ACCOUNT, CONTROLLER_LOG, PATIENCE_SECONDS)
    found = error.found or error.what
    return Row(CHECK, namespace, "fail", found, rejection_step(found), SHORT_PATIENCE_SECONDS)


def missing_image_step(image: str, node: str) -> NextStep:
    other = SetVariable("kube_verify_image").saying("set another image with kube_verify_image")
    return NextStep(f"Make {image} available on {node}", OR, ", or ", other)


def is_optional_image(image: str) -> bool:
    """A private repository often has only the images that kubeadm lists."""
    return "/e2e-test-images/agnhost:" in image and not image.startswith("registry.k8s.io/")


def missing_image_row(image: str, nodes: str) -> Row:
    return untested_row(nodes, f"{image} cannot be pulled", missing_image_step(image, nodes))


def rejection_step(message: str) -> str:
    if "failed calling webhook" in message:
        configurations = Shell("kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations", CONTROLLER)
        return NextStep(
            "Repair the webhook's server",
            OR,
            ". If it is gone, find its configuration with ",
            configurations,
            " and ",
            Manual("delete it"),
        )
    return "Check the API server. The message shows which request it rejected"

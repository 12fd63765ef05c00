# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render Helm charts on the controller. helm reads the values from stdin, contacts no cluster and stores nothing."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.secret_values import hide, hiding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Manual, NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import builtin_kinds, json_text, manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.pod_templates import field_at

HELM = "helm"
HELM_SECONDS = 120.0
HOOK = "helm.sh/hook"
TEST_HOOKS = frozenset({"test", "test-success", "test-failure"})
ERROR_SHOWN = 600


@dataclass(frozen=True)
class Chart:
    path: str
    # The product, for messages.
    title: str
    release: str
    namespace: str
    kube_version: str
    # Where the user sets the values.
    variable: str
    # The custom APIs that the chart may assume.
    api_versions: Sequence[str] = ()


def template(chart: Chart, values: Mapping[str, Any], secrets: Sequence[str]) -> list[Any]:
    """All documents of a chart, with its CRDs and hooks. secrets: strings that no error may show."""
    words = ["template", chart.release, chart.path, "--namespace", chart.namespace]
    words += ["--kube-version", chart.kube_version, "--include-crds", "--values", "-"]
    words += ["--api-versions", ",".join(dict.fromkeys([*builtin_kinds.API_VERSIONS, *chart.api_versions]))]
    try:
        done = subprocess.run(
            [HELM, *words], input=json_text.encode(values), capture_output=True, timeout=HELM_SECONDS, check=False
        )
    except OSError as exc:
        raise CommandError(
            f"Rendering the chart of {chart.title} requires helm on the Ansible host",
            found=str(exc),
            next_step="Install Helm 3 or 4 there: https://helm.sh/docs/intro/install/",
        ) from exc
    except subprocess.TimeoutExpired:
        what = f"helm did not render the chart of {chart.title} within {HELM_SECONDS:.0f} s"
        raise CommandError(
            what,
            where=chart.path,
            next_step=NextStep(Manual("Check the Ansible host's load"), ", and ", Rerun().saying("try again")),
        ) from None
    if done.returncode:
        raise CommandError(
            f"helm cannot render the chart of {chart.title}",
            where=chart.variable,
            found=" ".join(hide(done.stderr.decode(errors="replace"), secrets).split())[-ERROR_SHOWN:],
            next_step="Correct the values",
        )
    with hiding(secrets):
        return [one for one in manifest.load_manifest(done.stdout, f"the rendered chart of {chart.title}") if one]


def _name(document: Any) -> str:
    name = field_at(document, "metadata", "name") or field_at(document, "metadata", "generateName")
    return f"{field_at(document, 'kind')}/{name}"


def without_hooks(chart: Chart, documents: Sequence[Any], ignored: Sequence[str]) -> list[Any]:
    """Drop tests and the ignored hooks, and refuse any other hook. ignored: patterns for NAME or KIND/NAME."""
    kept, needed = [], []
    for document in documents:
        hook, name = str(field_at(document, "metadata", "annotations", HOOK) or ""), _name(document)
        is_ignored = any(fnmatchcase(name, one if "/" in one else f"*/{one}") for one in ignored)
        if not hook:
            kept.append(document)
        elif not is_ignored and not {event.strip() for event in hook.split(",")} <= TEST_HOOKS:
            needed.append(f"{name} ({hook})")
    if needed:
        raise InputError(
            f"The chart of {chart.title} has Helm hooks, which the collection does not run",
            where=chart.variable,
            found=", ".join(needed),
            next_step="Turn them off in the values. If the chart works without them, list them in ignored_hooks",
        )
    return kept

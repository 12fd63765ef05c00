# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Have the installed kubelet validate new drop-in files. Only it knows its feature gates and flags.

The kubelet has no option for this. It validates its configuration before it does anything else and reports all errors
together, so it is given one invalid flag that makes it exit there.
"""

from __future__ import annotations

import os
import re
import tempfile

from ..common.next_steps import OR, NextStep, SetVariable
from ..errors import InputError
from .host import Host
from .kubelet_dropins import DropInPlan, render

KUBELET = "/usr/bin/kubelet"
STOP_FLAG = "--max-open-files"
# Preflight checks the cgroup version, with advice.
OVERRIDES = ("--fail-cgroupv1=false", f"{STOP_FLAG}=-1")
# The kubelet logs its last error as text or as JSON.
ERROR = re.compile(r'"command failed"[ ,]+"?err"?[=:]"((?:[^"\\]|\\.)*)"')
# An unknown feature gate in a drop-in file makes it panic instead.
PANIC = re.compile(r"^panic: (?:.*error: )?(.*)", re.MULTILINE)
EXPECTED = re.compile(rf"(?:invalid configuration: )?[^,]*{STOP_FLAG}[^,]*")
VALIDATION = re.compile(r"failed to validate kubelet configuration, error: \[?(.*?)\]?, path: ")


def errors_in(output: str) -> list[str]:
    """The kubelet's complaints, except for the expected one."""
    failure = ERROR.search(output) or PANIC.search(output)
    text = failure[1].replace('\\"', '"') if failure else ""
    validation = VALIDATION.match(text)
    if not validation:
        return [text[:300]] if text and STOP_FLAG not in text else []
    others = EXPECTED.sub("", validation[1]).strip(", ")
    return [part.strip(", ")[:300] for part in others.split("invalid configuration: ") if part]


def validate_dropins(host: Host, plan: DropInPlan) -> None:
    """Raise InputError if the kubelet would not start. Without a kubelet, as in check mode, there is nothing to ask."""
    if not plan.layers or not host.which(KUBELET):
        return
    with tempfile.TemporaryDirectory(prefix="quorum-kubelet-") as folder:
        # The kubelet reads only *.conf files as drop-ins.
        for path, config in {"config.yaml": plan.settings.cluster_config, **plan.layers}.items():
            with open(os.path.join(folder, os.path.basename(path)), "w", encoding="utf-8") as stream:
                stream.write(render(config))
        files = (f"--config={folder}/config.yaml", f"--config-dir={folder}")
        errors = errors_in(host.run([KUBELET, *plan.settings.extra_args, *files, *OVERRIDES]).text)
    if errors:
        raise InputError(
            "The kubelet would not start with these settings. Nothing was changed",
            where=KUBELET,
            found="; ".join(errors),
            next_step=NextStep(
                SetVariable("kubelet_config").saying("Correct kubelet_config"),
                OR,
                ", ",
                SetVariable("kube_control_plane_kubelet_config").saying("kube_control_plane_kubelet_config"),
                OR,
                " or ",
                SetVariable("kubelet_extra_args").saying("kubelet_extra_args"),
            ),
        )

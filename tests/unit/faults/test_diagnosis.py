# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The faults of the campaign `diagnosis` are well formed, and a wrong diagnosis does not pass."""

from __future__ import annotations

import subprocess
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.causes import LAYERS
from tests.faults.diagnosis.diagnosis import MACHINES, misdiagnosis
from tests.faults.diagnosis.diagnosis_faults import FAULTS, HUNG_RUNTIME, NO_FORWARDING

KERNEL = {"check": "kernel", "subject": "w1", "status": "fail", "found": "net.ipv4.ip_forward is 0"}
DAEMON = {"check": "daemons", "subject": "w2", "status": "fail", "found": "containerd is suspended"}


def test_faults_name_existing_checks_and_hosts_and_have_valid_scripts() -> None:
    assert {fault.cause[0] for fault in FAULTS} <= {layer.check or layer.name for layer in LAYERS}
    assert all(fault.undo for fault in FAULTS if fault.manual)
    scripts = [script for fault in FAULTS for script in (*fault.inject, *fault.undo)]
    assert {host for hosts, _text in scripts for host in hosts.split(",")} <= set(MACHINES)
    subprocess.run(["sh", "-n"], input="\n".join(text for _hosts, text in scripts), text=True, check=True)


@pytest.mark.parametrize(
    ("rows", "passes"),
    [
        ([KERNEL, DAEMON], True),
        ([DAEMON, KERNEL], False),
        ([KERNEL], False),
        ([KERNEL, {**DAEMON, "blocked_by": "kernel (w1)"}], False),
        ([], False),
    ],
)
def test_every_cause_must_be_named(rows: list[dict[str, Any]], passes: bool) -> None:
    assert (misdiagnosis((NO_FORWARDING, HUNG_RUNTIME), rows) == "") is passes

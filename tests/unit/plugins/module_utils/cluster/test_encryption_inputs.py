# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What other playbooks say about a cluster whose encryption is not, or not fully, enabled."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import live_inputs
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING
from tests.unit.running_cluster import settings

Running = dict[str, Any]


def restored(running: Running) -> None:
    server = running["stored"]["cluster"]["apiServer"]
    server["extraArgs"] = [one for one in server["extraArgs"] if "encryption" not in one["name"]]


def unencrypted(running: Running) -> None:
    restored(running)
    pod = running["static_pods"]["kube-apiserver"]
    pod["args"] = [word for word in pod["args"] if "encryption" not in word]


def interrupted(running: Running) -> None:
    running["enabling_encryption"] = True


@pytest.mark.parametrize("playbook", [live_inputs.SITE, *live_inputs.ROLLING])
@pytest.mark.parametrize(("change", "level"), [(unencrypted, FATAL), (interrupted, WARNING), (restored, WARNING)])
def test_the_finding_names_enable_encryption(change: Callable[[Running], None], level: str, playbook: str) -> None:
    (finding,) = live_inputs.find_differences("cp1", settings(change), playbook)
    assert finding.level == level
    assert "quorum.kubeadm.enable_encryption" in finding.next_step


def test_a_custom_configuration_is_not_sent_to_enable_encryption() -> None:
    given = settings(unencrypted, api_server_args={"encryption-provider-config": "/etc/kms.yaml"})
    (finding,) = live_inputs.find_differences("cp1", given, live_inputs.SITE)
    assert (finding.level, "Set it back" in finding.next_step) == (FATAL, True)

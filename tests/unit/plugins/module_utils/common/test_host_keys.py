# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host key that SSH rejects is reported with its fix."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_keys import host_key_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import CONTROLLER, Rerun, Shell
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import failure_reason
from tests.unit.doubles.ssh import changed_key, unreachable


def commands(result: dict[str, object]) -> list[str]:
    is_unreachable, problem = problem_of(result)
    assert is_unreachable
    step = host_key_step(problem)
    assert step == host_key_step(failure_reason(result))
    assert not step or step.actions[-1] == Rerun()
    return [action.command for action in step.actions if isinstance(action, Shell) and action.host == CONTROLLER]


@pytest.mark.parametrize(
    ("name", "file", "expected"),
    [
        (
            "192.0.2.21",
            "/srv/operator/.ssh/known_hosts",
            ["ssh-keygen -f /srv/operator/.ssh/known_hosts -R 192.0.2.21", "ssh 192.0.2.21 true"],
        ),
        ("[cp1]:2222", "/my keys/sudo", ["ssh-keygen -f '/my keys/sudo' -R '[cp1]:2222'", "ssh -p 2222 cp1 true"]),
        ("2001:db8::1", "/k", ["ssh-keygen -f /k -R 2001:db8::1", "ssh 2001:db8::1 true"]),
    ],
)
def test_a_changed_key_is_removed_and_accepted_by_the_operator(name: str, file: str, expected: list[str]) -> None:
    assert commands(changed_key(name, file)) == expected
    assert problem_of(changed_key(name, file))[1].endswith(expected[0])


@pytest.mark.parametrize(
    ("output", "expected"),
    [
        ("Host key verification failed.", ["ssh ADDRESS true"]),
        (
            "No ED25519 host key is known for 192.0.2.21 and you have requested strict checking.\r\n"
            "Host key verification failed.",
            ["ssh 192.0.2.21 true"],
        ),
        ("ssh: connect to host 192.0.2.21 port 22: No route to host", []),
    ],
)
def test_an_unknown_key_is_not_removed(output: str, expected: list[str]) -> None:
    assert commands(unreachable(output)) == expected

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the operator sees last, and can paste."""

from unittest.mock import MagicMock

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import fatal, warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Playbook, Shell
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import wrap
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_plan


def test_a_refusal_follows_the_plan_and_the_warnings() -> None:
    messages = MagicMock()
    show_plan(
        messages, OperationPlan([fatal("a", "", "no", "Stop"), warning("b", "", "slow", "Wait")], ["The plan"]), 2
    )
    lines = "\n".join(call.args[0] for call in messages.display.call_args_list).splitlines()
    assert (lines[0], lines[-1]) == ("The plan", "FATAL a: no. Next: Stop")


def test_a_wrapped_command_ends_its_line_without_punctuation() -> None:
    step = NextStep("Run ", Shell("ip link set a up"), ". If that fails, ", Shell("ip link"), ", then wait")
    assert wrap(step, 80, "-> ", "   ") == ["-> Run ip link set a up", "   If that fails, ip link", "   then wait"]


def test_a_command_stays_whole_once_it_has_the_inventory() -> None:
    command = "ansible-playbook quorum.kubeadm.site -i 'my hosts' -i more.yml"
    assert wrap(NextStep.of(f"{command}. Wait", [[Playbook("site")]]), 20) == [command, "Wait"]

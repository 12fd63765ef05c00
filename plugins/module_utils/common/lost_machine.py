# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next steps for a machine that does not respond, if an operation cannot continue with it. Pure."""

from __future__ import annotations

from .login_errors import login_step
from .next_steps import OR, THEN_RERUN, AddHost, Manual, NextAction, NextStep, Playbook, RemoveHost, Rerun

RERUN = Rerun()


def replace_first(name: str, **options: object) -> NextStep:
    return NextStep(
        Manual("start a fresh machine in its place", name),
        " and replace it: ",
        Playbook("replace_node", nodes=name, **options),
        "; ",
        THEN_RERUN,
    )


def leave_out(name: str, resume: NextAction | str = RERUN, join: str = "add_nodes") -> NextStep:
    """For a machine that is in the inventory, but can join only after the operation. join: the playbook for that."""
    return NextStep(
        RemoveHost(name),
        ", then ",
        resume,
        ". Afterwards, ",
        Manual("start a fresh machine in its place", name),
        ", ",
        AddHost(name),
        ", and run ",
        Playbook(join, nodes=name),
    )


def remove_first(name: str, resume: NextAction | str = RERUN) -> NextStep:
    """remove_node works while joins are refused."""
    return NextStep("remove it: ", Playbook("remove_node", nodes=name), "; ", leave_out(name, resume))


def replace_or_remove(name: str) -> NextStep:
    """For a report that does not know which operation is unfinished."""
    return NextStep(
        "replace it: ",
        Playbook("replace_node", nodes=name),
        OR,
        ". If an unfinished operation refuses that, run ",
        Playbook("remove_node", nodes=name),
        " and ",
        RemoveHost(name),
        " until the operation is finished",
    )


def reach_or(name: str, problem: str, if_lost: str) -> NextStep:
    """problem: why the host could not be read. A machine that SSH rejects for its key is not lost."""
    reach = NextStep(Manual("Make it reachable", name), ", ", THEN_RERUN)
    return login_step(problem) or NextStep(reach, OR, ". If it is lost, ", if_lost)

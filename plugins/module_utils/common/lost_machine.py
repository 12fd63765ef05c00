# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next steps for a machine that does not respond, if an operation cannot continue with it. Pure."""

from __future__ import annotations

from collections.abc import Sequence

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


def leave_out(
    name: str, resume: NextAction | str = RERUN, join: str = "add_nodes", others: Sequence[str] = ()
) -> NextStep:
    """For a machine that is in the inventory, but can join only after the operation. join: the playbook for that.

    others: machines that leave and return together with it.
    """
    names = [name, *others]
    start = "start fresh machines in their place" if others else "start a fresh machine in its place"
    return NextStep(
        *(part for one in names for part in (RemoveHost(one), ", ")),
        "then ",
        resume,
        ". Afterwards, ",
        Manual(start, name),
        *(part for one in names for part in (", ", AddHost(one))),
        ", and run ",
        Playbook(join, nodes=",".join(names)),
    )


def remove_first(name: str, resume: NextAction | str = RERUN, others: Sequence[str] = ()) -> NextStep:
    """remove_node works while joins are refused."""
    lead = f"remove it together with {', '.join(others)}: " if others else "remove it: "
    remove = Playbook("remove_node", nodes=",".join((name, *others)))
    return NextStep(lead, remove, "; ", leave_out(name, resume, others=others))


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

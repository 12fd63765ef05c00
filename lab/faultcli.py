# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of `python3 -m lab fault`."""

from __future__ import annotations

import argparse

from lab import faults
from lab.podman import like_existing
from lab.settings import Settings


def add_parser(commands: argparse._SubParsersAction[argparse.ArgumentParser]) -> None:
    """Add the command `fault` with all kinds of faults."""
    top = commands.add_parser("fault", help="inject a fault, or repair it")
    kinds = top.add_subparsers(dest="fault", required=True, metavar="FAULT")
    for name, text in (
        ("kill", "power off nodes"),
        ("start", "start killed nodes again"),
        ("freeze", "suspend all processes of nodes"),
        ("thaw", "resume frozen nodes"),
        ("heal", "remove partitions on nodes"),
    ):
        sub = kinds.add_parser(name, help=text, description=text)
        sub.add_argument("nodes", nargs="+", metavar="NODE")
        sub.set_defaults(run=_on_nodes)
    split = kinds.add_parser("partition", help="block all traffic between two groups of nodes")
    split.add_argument("one", help="node names, separated by commas, such as cp1,w1")
    split.add_argument("other")
    split.set_defaults(run=_partition)
    process = kinds.add_parser("process", help="send a signal to a process in a node, by the name of its binary")
    process.add_argument("node")
    process.add_argument("process")
    process.add_argument("--signal", default="KILL", choices=["KILL", "TERM", "STOP", "CONT"])
    process.set_defaults(run=_process)
    for name, text in (
        ("shrink", "put an unused directory on a small disk"),
        ("fill", "fill a directory's small disk"),
        ("free", "free the space again"),
    ):
        sub = kinds.add_parser(name, help=text, description=text)
        sub.add_argument("node")
        sub.add_argument("directory")
        if name == "shrink":
            sub.add_argument("--mebibytes", type=int, default=256)
        sub.set_defaults(run=_disk)


def _on_nodes(lab: Settings, args: argparse.Namespace) -> int:
    actions = {
        "kill": faults.kill,
        "start": faults.start,
        "freeze": faults.freeze,
        "thaw": faults.thaw,
        "heal": faults.heal,
    }
    actions[args.fault](like_existing(lab), args.nodes)
    return 0


def _partition(lab: Settings, args: argparse.Namespace) -> int:
    faults.partition(like_existing(lab), args.one.split(","), args.other.split(","))
    return 0


def _process(lab: Settings, args: argparse.Namespace) -> int:
    print(*faults.signal_process(lab, lab.node(args.node).name, args.process, args.signal))
    return 0


def _disk(lab: Settings, args: argparse.Namespace) -> int:
    node = lab.node(args.node).name
    if args.fault == "shrink":
        faults.shrink_disk(lab, node, args.directory, args.mebibytes)
    elif args.fault == "fill":
        faults.fill_disk(lab, node, args.directory)
    else:
        faults.free_disk(lab, node, args.directory)
    return 0

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands `probe` and `probe-report`."""

from __future__ import annotations

import argparse
import json
import signal
from collections.abc import Callable
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import probe_report
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.access import open_access
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.prober import KINDS, NAMESPACE, ProbePlan, Prober
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from lab import probe_control
from lab.errors import LabError
from lab.settings import Settings

Command = Callable[[Settings, argparse.Namespace], int]


def add_parsers(commands: argparse._SubParsersAction[argparse.ArgumentParser]) -> None:
    probe = commands.add_parser("probe", help="probe the API ten times a second and check that no write is lost")
    probe.add_argument("--kubeconfig", type=Path, required=True)
    probe.add_argument("--server", default="", help="https://VIP:PORT; default: the kubeconfig's")
    probe.add_argument("--seconds", type=float, default=30.0, help="0: until SIGTERM or SIGINT")
    probe.add_argument("--rate", type=float, default=10.0, help="probes per second")
    probe.add_argument("--timeout", type=float, default=1.0, help="timeout of one probe, in seconds")
    probe.add_argument("--namespace", default=NAMESPACE)
    probe.add_argument("--kind", action="append", choices=KINDS, help=f"kind of probe; default: {', '.join(KINDS)}")
    probe.add_argument(
        "--goes-back", action="store_true", help="etcd will be restored from a snapshot: continue to write"
    )
    probe.add_argument(
        "--patient", type=int, default=0, metavar="SERVERS", help="add clients like a kubelet on this many API servers"
    )
    probe.add_argument("--out", type=Path, required=True, metavar="DIR")
    probe.add_argument("--json", action="store_true")
    probe.set_defaults(run=_with_lab_errors(_probe))
    report = commands.add_parser("probe-report", help="regenerate the report of a probe run from its files")
    report.add_argument("directory", type=Path)
    report.add_argument("--json", action="store_true")
    report.set_defaults(run=_with_lab_errors(_report))


def _with_lab_errors(command: Command) -> Command:
    """Wrap a command so that it raises the collection's errors as LabError."""

    def run(lab: Settings, args: argparse.Namespace) -> int:
        try:
            return command(lab, args)
        except KubeadmError as exc:
            raise LabError(str(exc)) from exc

    return run


def _probe(_lab: Settings, args: argparse.Namespace) -> int:
    access = open_access(str(args.kubeconfig), args.server)
    kinds = tuple(args.kind or KINDS)
    settings = (args.seconds, args.rate, args.timeout, args.namespace, kinds, args.goes_back)
    prober = Prober(ProbePlan(access, args.out, *settings, patient_servers=args.patient))
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda _number, _frame: prober.stop.set())
    with probe_control.controlled(args.out):
        prober.run()
    return _show(args.out, args.json)


def _report(_lab: Settings, args: argparse.Namespace) -> int:
    return _show(args.directory, args.json)


def _show(directory: Path, as_json: bool) -> int:
    content = probe_control.with_control(directory, probe_report.report(directory))
    print(json.dumps(content, indent=1) if as_json else f"{probe_report.text(content)}\n{probe_control.text(content)}")
    return 1 if content["ledger"]["problems"] else 0

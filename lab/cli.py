# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of `python3 -m lab`."""

from __future__ import annotations

import argparse
import json
import os
import shlex
import shutil
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, replace
from pathlib import Path

from lab import (
    addons,
    arm64,
    artifacts,
    cilium,
    components,
    conformance,
    deps,
    faultcli,
    inventory,
    needs,
    nodeimage,
    nodes,
    probecli,
    publishing,
    quick_start,
    s3,
    settings,
    status,
    version,
    vmimage,
)
from lab.debian import SUITES
from lab.delivered import BURDENS, KIND, put, take
from lab.errors import LabError
from lab.podman import containers, exec_argv, like_existing
from lab.releases import DEFAULT, release
from lab.settings import Settings
from lab.shell import run, say

Command = Callable[[Settings, argparse.Namespace], int]
DEFAULT_TOPOLOGY = "lb=2,cp=3,w=2"
ROUTED_TOPOLOGY = "cp=3,w=2"
ROUTED_HELP = "put the nodes in two routed subnets that drop VRRP, and use local proxies instead of a VIP"
MONITORS_HELP = "monitor the cluster with Prometheus on the load balancers"
VM_HELP = "create virtual machines, with KVM if it works and User-Mode Linux otherwise"
DELIVERED_HELP = "delivered: add the quirks of freshly provisioned machines; default: prepared"


def parser() -> argparse.ArgumentParser:
    """Create the parser for the command line."""
    top = argparse.ArgumentParser(prog="python3 -m lab", description="Kubernetes clusters on one machine.")
    commands = top.add_subparsers(dest="command", required=True, metavar="COMMAND")

    def add(name: str, command: Command, text: str) -> argparse.ArgumentParser:
        sub = commands.add_parser(name, help=text, description=text)
        sub.set_defaults(run=command)
        return sub

    add("needs", _needs, "show the resources that a seven-node lab needs")
    add("deps", _deps, "install missing packages on this machine")
    _build_options(add("artifacts", _artifacts, "build or reuse the bundles"))
    _choice(add("prepare", _prepare, "choose the Kubernetes version, and get its bundle and the node image"))
    _wanted_version(
        add("quick-start", _quick_start, "start three nodes, and let the init playbook write the inventory")
    )
    _kube_version(add("arm64", _arm64, "cross-compile or reuse the bundle for an arm64 worker"))
    _kube_version(add("align", _align, "pin the Go modules of a release to the same dependency versions"))
    _kube_version(add("conformance", _conformance, "build or reuse Kubernetes' conformance suite and its images"))
    _kube_version(add("cilium", _cilium, "build or reuse Cilium and helm, and print the variables for Ansible"))
    chosen = add("addons", _addons, "build or reuse add-ons, and add them to an inventory")
    chosen.add_argument("names", nargs="+", metavar="NAME", help=", ".join((*addons.GROUPS, *addons.KNOWN)))
    chosen.add_argument("--write", type=Path, required=True, metavar="DIR", help="the inventory's directory")
    chosen.add_argument("--kube-version", action="append", default=[], metavar="V", help="default: the inventory's")
    chosen.add_argument(
        "--prefer-published", action="store_true", help="download from upstream instead of compiling, if possible"
    )
    add("chart", _chart, "build or reuse helm, and pack Cilium's chart, without building Cilium")
    _suite(add("image", _image, "build or reuse the node image"))
    _machines(add("up", _up, "start nodes and wait until they answer"))
    _vm(_suite(_node_names(add("add", _add, "start more nodes"))))
    _node_names(add("rm", _rm, "remove nodes with their data"))
    _vm(_suite(_node_names(add("recreate", _recreate, "replace nodes with fresh ones"))))
    _suite(add("reset", _reset, "replace all nodes with fresh ones"))
    add("down", _down, "remove the lab")
    add("status", _status, "show the nodes")
    add("env", _env, "print the lab's settings as shell variables")
    shell = add("shell", _shell, "start a shell, or a command with a terminal, in a node")
    shell.add_argument("node")
    shell.add_argument("argv", nargs=argparse.REMAINDER)
    execute = add("exec", _exec, "run a command in a node")
    execute.add_argument("node")
    execute.add_argument("argv", nargs=argparse.REMAINDER)
    hosts = add("inventory", _inventory, "print the Ansible inventory, or write it into a directory")
    hosts.add_argument("--write", type=Path, metavar="DIR")
    publish = add("publish", _publish, "start a mock upstream server and mirror, and print its settings")
    publish.add_argument("nodes", nargs="*", metavar="NODE", help="nodes that use this server instead of upstream")
    _kube_version(publish)
    publish.add_argument(
        "--key",
        choices=sorted(publishing.KEY_LIFETIMES),
        help="sign the packages with a key that expires in two minutes, or that was renewed after the index was signed",
    )
    publish.add_argument("--fence", action="store_true", help="block all traffic of these nodes that leaves the lab")
    add("s3", _s3, "start an S3 server outside the cluster, and print its address and credentials")
    burden = add("burden", _burden, "add a quirk of freshly provisioned machines to nodes")
    burden.add_argument("burden", choices=BURDENS, metavar="BURDEN", help=", ".join(BURDENS))
    _node_names(burden).add_argument("--undo", action="store_true", help="revert it, if possible")
    faultcli.add_parser(commands)
    probecli.add_parsers(commands)
    return top


def _build_options(built: argparse.ArgumentParser) -> None:
    built.add_argument("--kube-version", action="append", default=[], metavar="V")
    built.add_argument(
        "--prefer-published", action="store_true", help="download from upstream instead of compiling, if possible"
    )
    built.add_argument("--node-image", action="store_true", help="build the default node image at the same time")


def _choice(sub: argparse.ArgumentParser) -> None:
    sub.add_argument("--write", type=Path, required=True, metavar="DIR", help="the inventory's directory")
    _wanted_version(sub)


def _wanted_version(sub: argparse.ArgumentParser) -> None:
    sub.add_argument("--kube-version", default="", metavar="V", help="default: the lab's, or the quickest to get")


def _machines(create: argparse.ArgumentParser) -> None:
    create.add_argument("--topology", help=f"default {DEFAULT_TOPOLOGY}; also etcd=N")
    create.add_argument("--lb", type=int)
    create.add_argument("--control-planes", type=int)
    create.add_argument("--workers", type=int)
    create.add_argument("--etcd", type=int)
    create.add_argument("--node", action="append", default=[], metavar="NODE", help="name of an additional node")
    create.add_argument("--machines", choices=("prepared", KIND), default="prepared", help=DELIVERED_HELP)
    create.add_argument("--monitors", action="store_true", help=MONITORS_HELP)
    create.add_argument("--routed", action="store_true", help=ROUTED_HELP)
    families = ("ipv4", settings.IPV6, settings.DUAL)
    create.add_argument("--family", choices=families, default="ipv4", help="IP family; dual means dual-stack")
    _vm(_suite(create), "create all nodes as virtual machines; each needs 3 GB and a CPU")


def _vm(sub: argparse.ArgumentParser, text: str = VM_HELP) -> None:
    sub.add_argument("--vm", action="store_true", help=text)


def _kube_version(sub: argparse.ArgumentParser) -> None:
    sub.add_argument("--kube-version", default=DEFAULT, metavar="V", help="default: %(default)s")


def _suite(sub: argparse.ArgumentParser) -> argparse.ArgumentParser:
    systems = (*nodeimage.SYSTEMS, vmimage.SELINUX, vmimage.ARM)
    sub.add_argument("--suite", default=SUITES[0], choices=systems, help="operating system of the nodes")
    return sub


def _node_names(sub: argparse.ArgumentParser) -> argparse.ArgumentParser:
    sub.add_argument("nodes", nargs="+", metavar="NODE")
    return sub


def wanted_nodes(args: argparse.Namespace) -> list[str]:
    """Return the nodes to start. If --node is the only option, the default topology is left out."""
    counts = {"lb": args.lb, "cp": args.control_planes, "w": args.workers, "etcd": args.etcd}
    counts = {role: count for role, count in counts.items() if count is not None}
    text = args.topology
    if text is None and (counts or not args.node):
        text = ROUTED_TOPOLOGY if args.routed else DEFAULT_TOPOLOGY
    if counts:
        counts = {**{part.partition("=")[0].strip(): part.partition("=")[2] for part in text.split(",")}, **counts}
        text = ",".join(f"{role}={count}" for role, count in counts.items())
    return list(dict.fromkeys([*(settings.topology(text) if text else []), *args.node]))


def _needs(lab: Settings, _args: argparse.Namespace) -> int:
    say(needs.report(needs.read(lab.cache), lab, deps.missing_packages()))
    return 0


def _deps(_lab: Settings, _args: argparse.Namespace) -> int:
    deps.install()
    return 0


def _artifacts(lab: Settings, args: argparse.Namespace) -> int:
    with ThreadPoolExecutor(max_workers=1) as pool:
        image = pool.submit(nodeimage.ensure, lab) if args.node_image else None
        for bundle in artifacts.build_all(lab, args.kube_version, prefer_published=args.prefer_published):
            print(bundle)
    if image:
        image.result()
    return 0


def _prepare(lab: Settings, args: argparse.Namespace) -> int:
    version.record(args.write, _prepared_version(lab, args.write, args.kube_version))
    return 0


def _quick_start(lab: Settings, args: argparse.Namespace) -> int:
    quick_start.require_no_other_lab(lab)
    quick_start.up(lab, _prepared_version(lab, quick_start.directory(lab), args.kube_version))
    return 0


def _prepared_version(lab: Settings, directory: Path, named: str) -> str:
    with ThreadPoolExecutor(max_workers=1) as pool:
        chosen = version.of_lab(lab, directory, named)
        image = pool.submit(nodeimage.ensure, lab)
        chosen = chosen or version.quickest(lab.cache)
        artifacts.build_all(lab, [chosen], prefer_published=True)
    image.result()
    return chosen


def _arm64(lab: Settings, args: argparse.Namespace) -> int:
    print(arm64.make_bundle(lab.cache, release(args.kube_version)))
    return 0


def _align(lab: Settings, args: argparse.Namespace) -> int:
    print(*components.align(lab.cache, release(args.kube_version)), sep="\n")
    return 0


def _conformance(lab: Settings, args: argparse.Namespace) -> int:
    suite = conformance.build(lab.cache, args.kube_version)
    print(suite.programs, suite.images, sep="\n")
    return 0


def _cilium(lab: Settings, args: argparse.Namespace) -> int:
    wanted = release(args.kube_version)
    cilium.make_cilium_bundle(lab.cache, wanted)
    say(f"helm is in {cilium.helm(lab.cache)}, which must be in PATH when Ansible runs.")
    print(json.dumps(cilium.variables(lab.cache, wanted)))
    return 0


def _addons(lab: Settings, args: argparse.Namespace) -> int:
    names, versions = (
        addons.selected(" ".join(args.names)),
        args.kube_version or [version.recorded(args.write) or DEFAULT],
    )
    if not args.write.is_dir():
        raise LabError(f"{args.write} is not a directory.", f"python3 -m lab inventory --write {args.write}")
    print(addons.prepare(lab, names, versions, args.write, prefer_published=args.prefer_published))
    if "velero" in names and not shutil.which("helm"):
        say(f"Velero's chart needs helm. It is in {cilium.helm(lab.cache)}, which must be in PATH when Ansible runs.")
    return 0


def _chart(lab: Settings, _args: argparse.Namespace) -> int:
    say(f"helm is in {cilium.helm(lab.cache)}")
    print(cilium.chart(lab.cache))
    return 0


def _image(lab: Settings, args: argparse.Namespace) -> int:
    print(nodeimage.ensure(lab, args.suite))
    return 0


def _up(lab: Settings, args: argparse.Namespace) -> int:
    machines = args.machines if args.machines == KIND else ""
    family = "" if args.family == "ipv4" else args.family
    names = wanted_nodes(args)
    if args.monitors and all(lab.node(name).role != inventory.MONITOR_ROLE for name in names):
        raise LabError("The load balancers are the monitors, and this lab has none.", "Add lb=2 to the topology")
    wanted = replace(lab, machines=machines, monitored=args.monitors, family=family, routed=args.routed)
    nodes.up(wanted, names, args.suite, names if args.vm else ())
    return 0


def _add(lab: Settings, args: argparse.Namespace) -> int:
    nodes.up(like_existing(lab), args.nodes, args.suite, args.nodes if args.vm else ())
    return 0


def _rm(lab: Settings, args: argparse.Namespace) -> int:
    nodes.remove(lab, args.nodes)
    return 0


def _recreate(lab: Settings, args: argparse.Namespace) -> int:
    nodes.recreate(like_existing(lab), args.nodes, args.suite, args.nodes if args.vm else ())
    return 0


def _reset(lab: Settings, args: argparse.Namespace) -> int:
    existing = [name for name, one in containers(lab).items() if one.node.group]
    if not existing:
        raise LabError(f"The lab {lab.name!r} has no nodes.", "python3 -m lab up")
    nodes.recreate(like_existing(lab), existing, args.suite)
    return 0


def _down(lab: Settings, _args: argparse.Namespace) -> int:
    nodes.down(lab)
    shutil.rmtree(quick_start.directory(lab), ignore_errors=True)
    return 0


def _status(lab: Settings, _args: argparse.Namespace) -> int:
    print(status.table(lab))
    return 0


def _env(lab: Settings, _args: argparse.Namespace) -> int:
    for name, value in status.environment(like_existing(lab)).items():
        print(f"{name}={shlex.quote(value)}")
    return 0


def _shell(lab: Settings, args: argparse.Namespace) -> int:
    argv = exec_argv(lab, lab.node(args.node).name, args.argv or ["bash", "-l"], interactive=True)
    os.execvp(argv[0], argv)  # noqa: S606 - the command takes over the terminal


def _exec(lab: Settings, args: argparse.Namespace) -> int:
    if not args.argv:
        raise LabError("exec needs a command.", "python3 -m lab exec cp1 hostname")
    done = run(exec_argv(lab, lab.node(args.node).name, args.argv), check=False)
    print(done.stdout, end="")
    if done.stderr:
        say(done.stderr.rstrip())
    return done.returncode


def _inventory(lab: Settings, args: argparse.Namespace) -> int:
    print(inventory.write(lab, args.write) if args.write else inventory.current(lab), end="\n" if args.write else "")
    return 0


def _publish(lab: Settings, args: argparse.Namespace) -> int:
    upstream = publishing.up(lab, args.kube_version)
    publishing.make_known(upstream, args.nodes)
    if args.fence:
        publishing.fence(lab, args.nodes)
    print(json.dumps(upstream.facts() | (upstream.with_key(args.key) if args.key else {})))
    return 0


def _s3(lab: Settings, _args: argparse.Namespace) -> int:
    print(json.dumps(asdict(s3.up(lab))))
    return 0


def _burden(lab: Settings, args: argparse.Namespace) -> int:
    (take if args.undo else put)(lab, args.nodes, [args.burden])
    return 0


def main(argv: Sequence[str]) -> int:
    """Run one command. Errors are printed without a stack trace."""
    args = parser().parse_args(argv)
    # The nodes must be able to read what is built here, whatever the user's umask is. Secrets set their own mode.
    os.umask(0o022)
    try:
        return int(args.run(settings.load(), args))
    except LabError as exc:
        say(f"error: {exc}")
        return 1
    except KeyboardInterrupt:
        say("interrupted; run the same command again to continue")
        return 130

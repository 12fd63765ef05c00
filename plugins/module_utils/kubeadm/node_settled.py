# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until a restarted node is stable: everything on it has been healthy for a while, with the same processes.

The kubelet starts static pods late and sometimes more than once, so a single successful check proves nothing.
"""

from __future__ import annotations

import itertools
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep
from ..common.times import try_parse_time
from ..errors import CommandError
from ..kube.node import is_ready, read_node

POLL_SECONDS = 0.5
MIRROR_ANNOTATION = "kubernetes.io/config.mirror"


@dataclass(frozen=True)
class NodeHealth:
    """The result of one check."""

    problems: tuple[str, ...] = ()
    processes: Mapping[str, tuple[int, ...]] = field(default_factory=dict)  # binary name -> process IDs
    pending: tuple[str, ...] = ()  # must clear eventually, but does not delay the start of the stable period


def node_problems(node: Mapping[str, Any], version: str, since: float) -> list[str]:
    """Empty when a kubelet of this version has reported the Node as Ready after `since` (epoch seconds)."""
    status = read_node(node)
    found = status.version.lstrip("v")
    problems = []
    if found != version:
        problems.append(f"the node's kubelet is {found or 'unknown'}, not {version}")
    if not status.ready:
        problems.append(f"the node is not Ready: {status.reason}")
    elif _epoch(status.heartbeat) < int(since):
        problems.append("the kubelet has not reported since its restart")
    return problems


def _mirror_pods(pods: Sequence[Mapping[str, Any]]) -> dict[str, Mapping[str, Any]]:
    """The mirror pods in the API, by component."""
    mirrors = {}
    for pod in pods:
        metadata = pod.get("metadata") or {}
        if MIRROR_ANNOTATION in (metadata.get("annotations") or {}):
            mirrors[str((metadata.get("labels") or {}).get("component", ""))] = pod
    return mirrors


def pod_problems(pods: Sequence[Mapping[str, Any]], images: Mapping[str, str]) -> list[str]:
    """Empty when the API shows the static pods with these images (component to image)."""
    mirrors, problems = _mirror_pods(pods), []
    for component, image in images.items():
        containers = ((mirrors.get(component) or {}).get("spec") or {}).get("containers") or [{}]
        shown = containers[0].get("image")
        if shown != image:
            problems.append(f"the API shows {component} with {shown or 'no image'}, not {image}")
    return problems


def unready_pods(pods: Sequence[Mapping[str, Any]], images: Mapping[str, str]) -> list[str]:
    """Static pods that are not ready yet. This can take a moment, as startup probes first run after 10 s."""
    mirrors = _mirror_pods(pods)
    return [f"the API does not show {name} as ready" for name in images if not is_ready(mirrors.get(name) or {})]


def _epoch(text: str) -> float:
    moment = try_parse_time(text)
    return moment.timestamp() if moment else 0.0


def _restarted(previous: Mapping[str, tuple[int, ...]], now: Mapping[str, tuple[int, ...]]) -> tuple[str, ...]:
    return tuple(f"{name} was restarted" for name in sorted(now) if name in previous and now[name] != previous[name])


def wait_until_settled(
    check: Callable[[], NodeHealth],
    stable_seconds: float,
    timeout: float,
    recent_log: Callable[[], str],
    *,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> float:
    """Wait until the node has had no problems or restarts for `stable_seconds` and nothing is pending.

    Returns the seconds until that stable period began. On timeout, raises CommandError with the latest problems.
    """
    started = clock()
    stable_since = started
    previous: Mapping[str, tuple[int, ...]] | None = None
    problems: tuple[str, ...] = ("no check has finished",)
    for _attempt in polling.attempts_with_pauses(itertools.repeat(POLL_SECONDS), sleep):
        health = check()
        now = clock()
        problems = health.problems or _restarted(previous or {}, health.processes) or health.pending or problems
        if health.problems:
            previous = None
        elif health.processes != previous:
            stable_since, previous = now, health.processes
        if not health.problems and not health.pending and now - stable_since >= stable_seconds:
            return round(stable_since - started, 1)
        if now - started >= timeout + (0 if health.problems else stable_seconds):
            break
    raise CommandError(
        f"The node was not stable within {timeout:.0f} s",
        where="kubelet and static pods",
        found="; ".join(problems) + "\n" + recent_log(),
        next_step=NextStep("Fix these problems, ", THEN_RERUN, ": it continues with this node"),
    )

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the prober against a lab, isolated from the load, and reads its report."""

from __future__ import annotations

import contextlib
import json
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import https_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from bench.cluster import BenchCluster
from bench.priority import PROBER_NICE, prioritizing, raise_priority
from lab.podman import network_namespace
from lab.settings import CHECKOUT
from lab.shell import run, wait_for

# Every availability figure uses these kinds of probes, each on a new and a persistent connection.
RATE = 10.0
ASKED = ("read", "write")
WARM_UP = 5.0


@contextlib.contextmanager
def probing(
    cluster: BenchCluster, out: Path, rate: float = RATE, kinds: Sequence[str] = (), words: Sequence[str] = ()
) -> Iterator[None]:
    """Run the prober for the duration of the block, at `rate` probes per second.

    The prober and the processes that serve it get CPU time first, so that the gaps reflect the cluster, not the host.
    The prober exits with this process, so that it never probes the next lab.
    """
    shutil.rmtree(out, ignore_errors=True)
    argv = [*_network_of(cluster), "setpriv", "--pdeathsig", "INT", "nice", "-n", "-10"]
    argv += [sys.executable, "-m", "lab", "probe", "--kubeconfig", str(cluster.kubeconfig)]
    argv += ["--server", https_url(local_proxy.ADDRESS, local_proxy.PORT)] if cluster.proxy_node else []
    argv += ["--out", str(out), "--rate", str(rate), *(f"--kind={kind}" for kind in kinds), *words]
    with (
        prioritizing(cluster.settings),
        subprocess.Popen(
            [*argv, "--seconds", "0"],
            cwd=CHECKOUT,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            start_new_session=True,
        ) as prober,
    ):
        raise_priority(prober.pid, PROBER_NICE)
        try:
            wait_for("the prober", lambda: (out / "meta.json").exists() or prober.poll() is not None, 90)
            yield
        finally:
            prober.send_signal(signal.SIGINT)
            try:
                prober.wait(timeout=120)
            except subprocess.TimeoutExpired:
                prober.kill()


def _network_of(cluster: BenchCluster) -> list[str]:
    """Only the network is the node's. The prober keeps the host's files, cgroups and priority."""
    if not cluster.proxy_node:
        return []
    return ["nsenter", f"--net={network_namespace(cluster.settings, cluster.proxy_node)}"]


def report(out: Path) -> dict[str, Any]:
    """Create the prober's report."""
    text = run([sys.executable, "-m", "lab", "probe-report", str(out), "--json"], cwd=CHECKOUT, check=False).stdout
    found: dict[str, Any] = json.loads(text)
    return found

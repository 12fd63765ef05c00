# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Serves the dashboard from a real Prometheus on loopback, with synthetic data."""

from __future__ import annotations

import json
import socket
import subprocess
import tempfile
import time
import urllib.parse
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rules import rules
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.dashboard import console_page
from lab.shell import wait_for
from tests.monitoring.world import CASES, World, healthy, open_metrics
from tests.promtool import promtool

PATIENCE = 300.0
FAILING = ("ApiRedundancyLost", "MachineDown", "EtcdMemberDown", "DiskFull", "EtcdSpace", "CertificateEndsSoon",
           "VipTwice", "BackupTooOld")  # fmt: skip


def worlds() -> dict[str, World]:
    """The values of a cluster, by its state."""
    failing = healthy()
    for name in FAILING:
        failing |= CASES[name]
    # The manual shows one alert, on a cluster with a realistic name.
    full_disk = healthy() | CASES["DiskFull"]
    manual = {series.replace('cluster="c"', 'cluster="prod"'): values for series, values in full_disk.items()}
    return {"healthy": healthy(), "failing": failing, "starting": {}, "manual": manual}


def impatient_rules() -> dict[str, object]:
    """Return the rules without their `for` durations and their own intervals."""
    found = rules()
    for group in found["groups"]:
        group.pop("interval", None)
        for rule in group["rules"]:
            rule.pop("for", None)
    return found


@contextmanager
def served(world: World, work: Path) -> Iterator[str]:
    """A Prometheus with these values. Returns its address."""
    (work / "consoles").mkdir()
    (work / "consoles" / "index.html").write_text(console_page(), encoding="utf-8")
    (work / "rules.yml").write_text(json.dumps(impatient_rules()), encoding="utf-8")
    config = {"global": {"evaluation_interval": "1s"}, "rule_files": ["rules.yml"]}
    (work / "prometheus.yml").write_text(json.dumps(config), encoding="utf-8")
    if world:
        (work / "samples").write_text(open_metrics(world, time.time()), encoding="utf-8")
        command = [promtool(), "tsdb", "create-blocks-from", "openmetrics", "samples", "data"]
        subprocess.run(command, cwd=work, check=True, capture_output=True)
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    command = [
        str(Path(promtool()).with_name("prometheus")), "--config.file=prometheus.yml", "--storage.tsdb.path=data",
        f"--web.listen-address={address}", "--web.console.templates=consoles", "--web.console.libraries=consoles",
        # On a busy machine the page may be requested long after the last sample.
        "--query.lookback-delta=1h",
    ]  # fmt: skip
    with (work / "log").open("w", encoding="utf-8") as log:
        process = subprocess.Popen(command, cwd=work, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        wait_for("Prometheus", lambda: evaluated(f"http://{address}"), PATIENCE)
        yield f"http://{address}"
    finally:
        process.terminate()
        process.wait()


def read(address: str) -> str:
    with urllib.request.urlopen(address, timeout=PATIENCE) as answer:
        return str(answer.read().decode())


# Wait for the second evaluation of the last rule. In the first, rules may lack the results of recording rules.
EVALUATED = 'count_over_time(ALERTS{alertname="Watchdog"}[5m]) > 1'


def evaluated(address: str) -> bool:
    """Whether all rules have been evaluated."""
    try:
        answer = json.loads(read(f"{address}/api/v1/query?{urllib.parse.urlencode({'query': EVALUATED})}"))
    except OSError:
        return False
    return bool(answer["data"]["result"])


def dashboard(world: World) -> str:
    """The page with these values."""
    with tempfile.TemporaryDirectory(prefix="dashboard-") as work, served(world, Path(work)) as address:
        return read(f"{address}/consoles/index.html")

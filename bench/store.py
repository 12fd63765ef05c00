# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores results on disk after every measurement, so that an interrupted run loses nothing."""

from __future__ import annotations

import json
import os
import platform
import time
from pathlib import Path
from typing import Any

from lab.releases import release
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

# Not under version control. results/details.md is created from these files.
RESULTS_DIR = Path(__file__).resolve().parents[1] / ".build" / "results"
RESULTS = RESULTS_DIR / "bench"


def machine() -> dict[str, Any]:
    """Describe the hardware and system, without names or addresses."""
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    return {
        "cores": os.cpu_count(),
        "memory_gib": round(memory / 2**30, 1),
        "processor": _first("/proc/cpuinfo", "model name"),
        "kernel": platform.release().split("-")[0],
        "system": _first("/etc/os-release", "PRETTY_NAME").strip('"'),
        "python": platform.python_version(),
    }


def _first(path: str, key: str) -> str:
    try:
        lines = Path(path).read_text(encoding="utf-8").splitlines()
    except OSError:
        return "unknown"
    values = [line.partition("=" if "=" in line else ":")[2].strip() for line in lines if line.startswith(key)]
    return values[0] if values else "unknown"


def upgrade() -> str:
    """The versions that the measured upgrades go from and to."""
    before, after = release(KUBE_VERSION_BEFORE), release(KUBE_VERSION)
    return f"{before.kubernetes} to {after.kubernetes} with etcd {before.etcd} to {after.etcd}"


class Results:
    """A file with results: a description and a list of runs."""

    def __init__(self, name: str, command: str, directory: Path = RESULTS) -> None:
        self.path = directory / f"{name}.json"
        self.data: dict[str, Any] = {
            "name": name,
            "command": command,
            "date": time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime()),
            "machine": machine(),
            "kubernetes": [KUBE_VERSION, KUBE_VERSION_BEFORE],
            "upgrade": upgrade(),
            "runs": [],
        }

    def add(self, run: dict[str, Any]) -> None:
        """Add a run and write the file."""
        self.data["runs"].append(run)
        save(self.path, self.data)


def save(path: Path, data: object) -> None:
    """Write JSON atomically."""
    path.parent.mkdir(parents=True, exist_ok=True)
    fresh = path.with_suffix(".tmp")
    fresh.write_text(json.dumps(data, indent=1) + "\n", encoding="utf-8")
    fresh.replace(path)


def load(name: str, directory: Path = RESULTS) -> dict[str, Any] | None:
    """Load the results of an earlier run, or return None if there are none."""
    path = directory / f"{name}.json"
    if not path.exists():
        return None
    data: dict[str, Any] = json.loads(path.read_text(encoding="utf-8"))
    return data

"""Prometheus, Alertmanager and promtool: this machine's, or out of Debian's packages, which are not installed."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

from lab import settings
from lab.cache import cached, content_key

PACKAGE = "prometheus"


def _unpack(folder: Path) -> None:
    # Debian 13 has promtool in a package of its own.
    for name, needed in ((PACKAGE, True), ("prometheus-alertmanager", True), ("promtool", False)):
        subprocess.run(["apt-get", "download", "-q", name], cwd=folder, check=needed, capture_output=True)
    for package in folder.glob("*.deb"):
        subprocess.run(["dpkg", "-x", package, folder / "root"], check=True, capture_output=True)
        package.unlink()


def promtool() -> str:
    """Its path."""
    return program("promtool")


def program(name: str) -> str:
    """The path of a program of Prometheus."""
    found = shutil.which(name)
    if found:
        return found
    folder = cached(settings.load().cache, "debian", PACKAGE, content_key(Path(__file__)), _unpack)
    return str(folder / "root" / "usr" / "bin" / name)

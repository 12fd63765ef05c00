"""Find Prometheus, Alertmanager and promtool on PATH, or unpack their Debian packages into the cache.

Unit tests that use these binaries need the `system` marker.
"""

from __future__ import annotations

import shutil

from tests.debian_packages import unpacked


def promtool() -> str:
    """Return the path of promtool."""
    return program("promtool")


def program(name: str) -> str:
    """Return the path of a Prometheus binary."""
    found = shutil.which(name)
    if found:
        return found
    # Debian 13 ships promtool as a separate package.
    root = unpacked(["prometheus", "prometheus-alertmanager"], optional=["promtool"])
    return str(root / "usr" / "bin" / name)

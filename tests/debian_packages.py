"""Unpack Debian packages into the cache, to run their binaries without installing a package or starting a service.

Unit tests that use these binaries need the `system` marker.
"""

from __future__ import annotations

import functools
import platform
import re
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from lab import settings
from lab.cache import cached, content_key
from lab.shell import output


def unpacked(packages: Sequence[str], optional: Sequence[str] = ()) -> Path:
    """Return the directory with the files of these packages. An optional package does not exist in every release."""

    def unpack(folder: Path) -> None:
        for name in (*packages, *optional):
            subprocess.run(["apt-get", "download", "-q", name], cwd=folder, check=name in packages, capture_output=True)
        for package in folder.glob("*.deb"):
            subprocess.run(["dpkg", "-x", package, folder / "root"], check=True, capture_output=True)
            package.unlink()

    key = content_key(Path(__file__), packages, optional, platform.freedesktop_os_release()["PRETTY_NAME"])
    return cached(settings.load().cache, "debian", packages[0], key, unpack) / "root"


def missing_libraries(package: str) -> list[str]:
    """Return the libraries that this package needs and this machine lacks. Their names differ between releases."""
    plan = output(["apt-get", "--simulate", "install", "--no-install-recommends", package])
    return sorted(re.findall(r"^Inst (lib\S+)", plan, re.MULTILINE))


@functools.cache
def daemon(name: str) -> tuple[str, ...]:
    """Return the command that runs the daemon of the package with the same name."""
    if found := shutil.which(name):
        return (found,)
    root = unpacked([name, *missing_libraries(name)])
    libraries = sorted({str(path.parent) for path in root.rglob("lib*.so.*")})
    return ("env", f"LD_LIBRARY_PATH={':'.join(libraries)}", str(root / "usr" / "sbin" / name))

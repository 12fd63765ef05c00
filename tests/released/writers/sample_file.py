# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores what a release has written. It imports nothing of the collection, because it runs in older checkouts."""

from __future__ import annotations

import json
import lzma
import socket
import tempfile
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any
from unittest import mock

RELEASED = Path(__file__).resolve().parents[1]
# It gets a directory, and leaves the files of each host in a subdirectory. It returns the API objects by path.
Writer = Callable[[Path], "Mapping[str, Any] | None"]


def _files(host: Path) -> dict[str, dict[str, str]]:
    """/proc belongs to the double, and /run does not survive a reboot."""
    paths = {f"/{path.relative_to(host)}": path for path in sorted(host.rglob("*")) if path.is_file()}
    return {
        name: {"mode": f"{path.stat().st_mode & 0o777:04o}", "text": path.read_text()}
        for name, path in paths.items()
        if not name.startswith(("/proc/", "/run/"))
    }


def _write(path: Path, writer: Writer) -> None:
    with tempfile.TemporaryDirectory() as folder:
        with (
            mock.patch("getpass.getuser", return_value="alice"),
            mock.patch("socket.gethostname", return_value="laptop"),
        ):
            objects = writer(Path(folder)) or {}
        hosts = {host.name: _files(host) for host in sorted(Path(folder).iterdir()) if host.is_dir()}
        text = json.dumps({"written": int(time.time()), "hosts": hosts, "objects": objects}, indent=1) + "\n"
        for local in (folder, str(Path.cwd()), f'"{socket.gethostname()}\\"'):
            assert local not in text, f"{path.name} contains {local}"
    path.parent.mkdir(exist_ok=True)
    if "PRIVATE KEY" in text or "client-key-data" in text:
        path.with_suffix(".json.xz").write_bytes(lzma.compress(text.encode()))
    else:
        path.write_text(text)


def write_missing(commit: str, *writers: Writer) -> None:
    """Each sample has the name of its writer. An existing one is never replaced."""
    for writer in writers:
        if not list((RELEASED / commit).glob(f"{writer.__name__}.json*")):
            _write(RELEASED / commit / f"{writer.__name__}.json", writer)

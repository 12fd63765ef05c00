# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a controller on macOS lacks, simulated on Linux."""

from __future__ import annotations

import os
import subprocess
import sys
import urllib.request
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import validators
from ansible_collections.quorum.kubeadm.plugins.module_utils.software import http_fetch

ROOT = Path(__file__).parents[4]
WITHOUT_LINUX = """
import importlib, os, pathlib, select, socket, sys, time
for module, names in {
    os: "memfd_create pidfd_open O_TMPFILE O_PATH sched_getaffinity posix_fadvise fdatasync getxattr",
    select: "epoll",
    socket: "AF_PACKET AF_NETLINK SO_BINDTODEVICE SO_PEERCRED",
    time: "CLOCK_BOOTTIME",
}.items():
    for name in names.split():
        vars(module).pop(name, None)
for kind in ("action", "filter", "lookup"):
    for path in pathlib.Path(sys.argv[1], kind).glob("*.py"):
        importlib.import_module(f"ansible_collections.quorum.kubeadm.plugins.{kind}.{path.stem}")
"""


@pytest.mark.slow
def test_every_controller_plugin_loads_without_linux_interfaces() -> None:
    environment = {**os.environ, "PYTHONPATH": str(ROOT / ".build" / "collections")}
    command = [sys.executable, "-c", WITHOUT_LINUX, str(ROOT / "plugins")]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize("given", [{}, {"https_proxy": "http://proxy.example.com:3128"}])
def test_downloads_use_only_the_proxies_of_the_environment(
    monkeypatch: pytest.MonkeyPatch, given: dict[str, str]
) -> None:
    """On macOS, urllib falls back to the system's settings exactly if getproxies_environment() is empty."""
    monkeypatch.setattr(os, "environ", dict(given))
    with monkeypatch.context() as mac:
        mac.setattr(sys, "platform", "darwin")
        http_fetch.HttpOpener()
    proxies = urllib.request.getproxies_environment()
    assert proxies
    assert proxies.get("https") == given.get("https_proxy")
    assert not urllib.request.proxy_bypass("github.com")


@pytest.mark.parametrize(
    "folder", ["Kunden (2025)", "o'brien", "R&D", "CORP\\jo", "feature%2Fx", "Jo\u0308rg", "[old] #2"]
)
def test_a_project_may_be_in_an_ordinary_directory(folder: str) -> None:
    path = f"/Users/{folder}/prod/.kube/config"
    assert validators.local_path(path) == path


@pytest.mark.parametrize(("path", "named"), [("$HOME/config", "'$'"), ("/a/../b", "'..'"), ("/a\nb/c", r"'\n'")])
def test_a_refused_path_names_the_character(path: str, named: str) -> None:
    with pytest.raises(validators.NotAllowedError) as caught:
        validators.local_path(path)
    assert str(caught.value) == f"a path without {named}"

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The oldest and the newest Python that supported hosts have, from conda-forge. Running this file installs both."""

from __future__ import annotations

import importlib.util
from pathlib import Path

from lab import conda
from lab.cache import cached, content_key
from lab.settings import load
from lab.shell import run
from tests.lanes import HOST_PYTHONS, ROOT

REQUIREMENTS = ROOT / "requirements" / "pythons.txt"


def bare(version: str) -> Path:
    """The interpreter as a host has it: without Ansible, cryptography or PyYAML."""
    cache, key = load().cache, content_key(version)

    def make(work: Path) -> None:
        conda.install_python(version, work / "prefix", cache / "pythons" / f"bare-{key}" / "prefix")

    return cached(cache, "pythons", "bare", key, make) / "prefix" / "bin" / "python3"


def with_tools(version: str) -> Path:
    """The interpreter with pytest, and with the default environment's Ansible, of which hosts run only a part."""
    spec = importlib.util.find_spec("ansible")
    assert spec is not None
    assert spec.origin is not None
    ansible, python = Path(spec.origin).parent, bare(version)

    def make(work: Path) -> None:
        run([python, "-m", "venv", "--without-pip", work])
        pip = (python, "-m", "pip", "--python", work / "bin" / "python3", "--disable-pip-version-check")
        run([*pip, "install", "--quiet", "--no-input", "--no-compile", "-r", REQUIREMENTS])
        (work / "lib" / f"python{version}" / "site-packages" / "ansible").symlink_to(ansible)

    key = content_key(str(python), str(ansible), REQUIREMENTS)
    return cached(load().cache, "pythons", f"tools-{version}", key, make) / "bin" / "python3"


if __name__ == "__main__":
    for wanted in HOST_PYTHONS:
        with_tools(wanted)

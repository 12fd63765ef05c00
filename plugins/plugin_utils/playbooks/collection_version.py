# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection's version, which every report names."""

from __future__ import annotations

import contextlib
import json
import subprocess
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

from ansible.module_utils.common.yaml import yaml_load

ROOT = Path(__file__).resolve().parents[3]


def _release(root: Path) -> str:
    """ansible-galaxy replaces galaxy.yml with MANIFEST.json when it builds the collection."""
    with contextlib.suppress(OSError):
        return str(yaml_load((root / "galaxy.yml").read_text(encoding="utf-8"))["version"])
    with contextlib.suppress(OSError):
        return str(json.loads((root / "MANIFEST.json").read_text(encoding="utf-8"))["collection_info"]["version"])
    return "unknown"


def _commit(root: Path) -> str:
    """--git-dir keeps Git from reporting the project into which the collection is installed."""
    command = ["git", f"--git-dir={root / '.git'}", "rev-parse", "--short=8", "HEAD"]
    try:
        return subprocess.run(command, capture_output=True, text=True, timeout=5, check=True).stdout.strip()
    except (OSError, subprocess.SubprocessError):
        return ""


@cache
def collection_version(root: Path = ROOT) -> str:
    """Such as 0.4.0, or 0.4.0+1a2b3c4d in a Git clone."""
    return "+".join(filter(None, (_release(root), _commit(root))))


def with_version(document: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    """Add the version to a JSON report, whose only key is the report's name."""
    return {name: {**body, "collection_version": collection_version()} for name, body in document.items()}


def version_line() -> str:
    """The first line of a printed report."""
    return f"quorum.kubeadm {collection_version()}"

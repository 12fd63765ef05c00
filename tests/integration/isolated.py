# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs one of the `*_world` modules in private network, mount and PID namespaces."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest

from tests.integration.reset_world import UNSHARE
from tests.integration.support import ROOT

needs_namespaces = pytest.mark.skipif(
    os.geteuid() != 0 or subprocess.run([*UNSHARE, "true"], capture_output=True, check=False).returncode != 0,
    reason="private network and mount namespaces need root",
)


def run_isolated(module: str, *arguments: str, seconds: float = 120) -> subprocess.CompletedProcess[str]:
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join([str(ROOT), str(ROOT / ".build" / "collections")])}
    argv = [*UNSHARE, "--kill-child", sys.executable, "-m", module, *arguments]
    done = subprocess.run(argv, cwd=ROOT, env=environment, capture_output=True, text=True, timeout=seconds, check=False)
    assert done.returncode == 0, done.stderr[-3000:]
    return done

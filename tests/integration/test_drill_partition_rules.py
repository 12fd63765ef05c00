# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The partition drill with a real nftables, over IPv4 and IPv6."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from typing import Any

import pytest

from tests.integration.partition_world import ETCD, SSH
from tests.integration.reset_world import UNSHARE
from tests.integration.support import ROOT

pytestmark = pytest.mark.skipif(
    os.geteuid() != 0 or subprocess.run([*UNSHARE, "true"], capture_output=True, check=False).returncode != 0,
    reason="a network and mounts of its own need root",
)


def test_only_ssh_and_vrrp_pass_until_the_partition_ends_or_expires() -> None:
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join([str(ROOT), str(ROOT / ".build" / "collections")])}
    argv = [*UNSHARE, sys.executable, "-m", "tests.integration.partition_world"]
    done = subprocess.run(argv, cwd=ROOT, env=environment, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, done.stderr[-3000:]
    found: dict[str, Any] = json.loads(done.stdout)
    assert found["nft_problem"] == ""
    assert (found["cut"], found["vrrp"]) == ([SSH, SSH], True)
    assert min(found["dropped"].values()) > 0
    assert found["ended"] == found["expired"] == [SSH, ETCD, SSH, ETCD]
    assert "table inet own" in found["before"]
    assert found["before"] == found["after_dry_run"] == found["after"]

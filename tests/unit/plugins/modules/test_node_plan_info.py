# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variant of node_info that is the only remote call of a `site` run without changes."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.lanes import ROOT
from tests.unit.plugins.modules.upload import KIB, compressed_size, run_node_info

CONFIGURATIONS = ("ansible.cfg", "plugins/plugin_utils/init/ansible.cfg", "docs/install.md")


@pytest.mark.slow
def test_site_uploads_at_most_400_kib_to_a_host(tmp_path: Path) -> None:
    run = run_node_info(tmp_path, settled="kube_lb", etcd=True, receipts=True, upgrade=False)
    assert 100 * KIB < compressed_size(run) <= 400 * KIB, "move what node_plan_info does not call out of its imports"
    for path in CONFIGURATIONS:
        assert "\nssh_args = -C " in (ROOT / path).read_text(), path

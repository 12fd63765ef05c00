# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variant of node_info for `verify` and `status`."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.plugins.modules.upload import KIB, compressed_size, run_node_info


@pytest.mark.slow
def test_status_reads_the_health_and_the_certificates_in_one_smaller_call(tmp_path: Path) -> None:
    run = run_node_info(tmp_path, health=True, certificates={"name": "lb1", "roles": ["load_balancer"]})
    (result,) = run.results
    assert result["node"]["health"]["disks"]
    assert [certificate["host"] for certificate in result["certificates"]] == ["lb1"]
    assert compressed_size(run) <= 350 * KIB

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The README and the manual show what `init`, `status` and `replace_node` really print."""

from __future__ import annotations

from pathlib import Path

from tests.unit.plays import manual_samples
from tests.unit.plays.manual_samples import comparable


def test_the_pages_show_the_current_output(tmp_path: Path) -> None:
    command = f"PYTHONPATH=.build/collections python3 -m {manual_samples.__name__}"
    for page, current in manual_samples.current_pages(tmp_path).items():
        assert comparable(page.read_text()) == comparable(current), f"{page.name} is stale: run `{command}`"

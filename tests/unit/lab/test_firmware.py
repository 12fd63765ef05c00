# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import pytest

from lab import firmware


@pytest.mark.parametrize(("statuses", "starts"), [(["129", "129", "130"], 2), (["137"], 0), (["0"], 0), ([""], 0)])
def test_only_a_reboot_starts_the_container_again(statuses: list[str], starts: int) -> None:
    calls: list[tuple[str, ...]] = []

    def podman(*words: str) -> str:
        calls.append(words)
        return statuses.pop(0) if words[0] == "wait" else "abc 42"

    firmware.watch("lab-w1", podman, lambda _pid: True)
    assert [words for words in calls if words[0] == "start"] == [("start", "abc")] * starts

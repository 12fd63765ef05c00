# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The advice shown after kubeadm fails."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.advice import repair_step


@pytest.mark.parametrize(
    ("printed", "is_timeout"),
    [
        ("client rate limiter Wait returned an error: rate: Wait(n=1) would exceed context deadline", True),
        ("[kubelet-start] Starting the kubelet\nnot finished after 300 s", True),
        ("[ERROR Port-10250]: Port 10250 is in use", False),
    ],
)
def test_only_a_timeout_names_the_timeout_factor(printed: str, is_timeout: bool) -> None:
    assert ("kube_timeout_factor" in repair_step(printed)) == is_timeout

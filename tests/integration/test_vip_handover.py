# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kube_lb role's keepalived.conf.j2, in a real keepalived on three load balancers."""

from __future__ import annotations

import json

from tests.debian_packages import daemon
from tests.integration.isolated import needs_namespaces, run_isolated
from tests.integration.vrrp_world import HANDOVERS

pytestmark = needs_namespaces


def test_clients_follow_the_vip_when_both_backups_take_it_at_once() -> None:
    done = run_isolated("tests.integration.vrrp_world", *daemon("keepalived"), seconds=300)
    assert "Master received advert" in done.stderr, "no handover had two masters"
    assert json.loads(done.stdout) == [""] * HANDOVERS

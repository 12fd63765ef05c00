# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of systemd units that are needed without importing the code behind them."""

from __future__ import annotations

EVICTION_GUARD = "quorum-kubeadm-eviction-guard"
EVICTION_GUARD_STATUS = f"/run/{EVICTION_GUARD}/status.json"
PACKET_FILTER_UNIT = "quorum-kubeadm-filter"
DEFRAG_SERVICE = "quorum-kubeadm-defrag.service"

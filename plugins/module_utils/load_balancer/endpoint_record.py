# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The path and the stages of the record that hosts keep while a cluster moves to another endpoint."""

from __future__ import annotations

RECORD = "/var/lib/quorum-kubeadm/endpoint.json"
# The nodes are moving to the target; they all use it; the previous endpoint is being removed.
SWITCHING, SWITCHED, RETIRING = "switching", "switched", "retiring"

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names that the hosts report and the plan reads. Kept apart, so that no host receives the plan's code."""

from __future__ import annotations

KUBELET_CONF = "kubelet.conf"
ADMIN_CONFS = ("admin.conf", "super-admin.conf")
COMPONENT_CONFS = ("controller-manager.conf", "scheduler.conf")
# Results of probing an endpoint.
REACHED, OTHER_CA = "", "the server there has a certificate from another CA"

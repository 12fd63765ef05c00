# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The roles that a machine can have. Modules take and return these strings, so they must not change."""

from __future__ import annotations

CONTROL_PLANE = "control_plane"
WORKER = "worker"
ETCD = "etcd"
LOAD_BALANCER = "load_balancer"
MONITOR = "monitor"
ROLES = (CONTROL_PLANE, WORKER, ETCD, LOAD_BALANCER, MONITOR)

# kube_preflight_groups, and the released steps that take or return its lists, have this key for the load balancers.
LOAD_BALANCER_KEY = "lb"


def role_of(key: str) -> str:
    """The role of the hosts under this key of kube_preflight_groups."""
    return LOAD_BALANCER if key == LOAD_BALANCER_KEY else key


def key_of(role: str) -> str:
    """The key of kube_preflight_groups for this role."""
    return LOAD_BALANCER_KEY if role == LOAD_BALANCER else role

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the hosts' credentials will work on the restored cluster. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence

from ..certificates.inventory import CLUSTER_CA, ETCD_CA, FRONT_PROXY_CA
from ..certificates.unfinished_rotation import EXTEND
from ..common.next_steps import THEN_RERUN, NextStep, Playbook, Rerun, Shell
from .database import EtcdDatabase

ADMINS = "kubeadm:cluster-admins"
SUPER_ADMIN_CONF = "/etc/kubernetes/super-admin.conf"
# In protobuf, a subject's name follows its API group, a field tag and one byte for the length.
SUBJECT = re.compile(
    rb"rbac\.authorization\.k8s\.io\x1a.(%s|quorum-kubeadm:rotation-[0-9a-f]{16})" % ADMINS.encode(), re.DOTALL
)
CAS = {CLUSTER_CA.name, FRONT_PROXY_CA.name, ETCD_CA.name}
SHUT_OUT = "the snapshot was taken while a leaked admin.conf was shut out, so it gives admin.conf no permissions"
READMIT = NextStep(
    f"Prefer another backup: {SHUT_OUT}. With this one, kubeadm init fails. Run ",
    Shell(f"kubectl --kubeconfig {SUPER_ADMIN_CONF} set subject clusterrolebinding {ADMINS} --group {ADMINS}"),
    " on that control plane node, ",
    THEN_RERUN,
    ". That admits the leaked file too, so replace the keys afterwards: ",
    Playbook("rotate_ca", rotate_mode="leak"),
)


def temporary_admin_group(database: EtcdDatabase) -> str:
    """The group that has replaced the usual one of admin.conf in a snapshot from the response to a leak, if any."""
    # The role's reference has its kind in this position, so only subjects match.
    groups = [
        name.decode() for name in SUBJECT.findall(database.value(f"/registry/clusterrolebindings/{ADMINS}".encode()))
    ]
    return "" if ADMINS in groups else next(iter(groups), "")


def admin_problems(admin_group: str, leak_groups: Collection[str]) -> list[str]:
    """admin_group: the snapshot's temporary group. leak_groups: those that the hosts' admin.conf files have."""
    if not admin_group or admin_group in leak_groups:
        return []
    return [NextStep(f"{SHUT_OUT}. Use one from before or after that run of rotate_ca: ", Rerun(snapshot="PATH"))]


def expiry_problems(expired: Mapping[str, Sequence[str]], *, is_rotating: bool) -> list[str]:
    """expired: the names of the expired certificates on each host that is to start."""
    names = sorted({name for certificates in expired.values() for name in certificates})
    if not names:
        return []
    hosts = ", ".join(host for host, certificates in expired.items() if certificates)
    # renew_certificates does not work during a CA rotation.
    command = EXTEND if is_rotating or CAS.intersection(names) else Playbook("renew_certificates")
    found = f"certificates have expired on {hosts} ({', '.join(names)}), so the cluster would not start. "
    return [NextStep(found, "Replace them first, which works without etcd: ", command)]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The firewalls that are active on a host."""

from __future__ import annotations

from typing import NamedTuple


class Firewalls(NamedTuple):
    firewalld: bool
    ufw: bool
    # The output of iptables-save and ip6tables-save, if it contains rules that may block traffic.
    iptables: str
    ip6tables: str
    # Family and name of each user-defined nftables table.
    tables: tuple[tuple[str, str], ...]
    # Whether nftables.service loads them at boot.
    lasting: bool

    @property
    def found(self) -> bool:
        return bool(self.firewalld or self.ufw or self.iptables or self.ip6tables or self.tables)

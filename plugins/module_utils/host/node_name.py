# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The name under which this machine's kubelet registers."""

from __future__ import annotations

from ..common.x509 import certificates, common_name
from ..errors import InputError
from . import kubeconfig_text
from .host import Host

# The kubelet rotates this certificate, so it takes precedence over one embedded in kubelet.conf.
KUBELET_CERTIFICATE = "/var/lib/kubelet/pki/kubelet-client-current.pem"
NODE_USER = "system:node:"


def node_name(host: Host, kubelet_conf: str) -> str | None:
    """This machine's node name, read from the kubelet's client certificate."""
    try:
        found = certificates(host.read_text(KUBELET_CERTIFICATE) or kubeconfig_text.first_field(kubelet_conf, "cert"))
        user = common_name(found[0]) if found else ""
    except (ValueError, InputError):
        return None
    return user[len(NODE_USER) :] if user.startswith(NODE_USER) else None

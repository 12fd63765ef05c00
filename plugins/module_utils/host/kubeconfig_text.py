# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and edit a kubeconfig as text, so that everything else stays as it is. Pure.

The edits are for kubeadm's files, which have one cluster and one user. `kube/kubeconfig.py` parses any kubeconfig.
"""

from __future__ import annotations

import base64
import re

from ..common.unchecked import base64_text
from ..errors import RefusedError

# The fields that embed PEM text, by their short names.
FIELDS = {"trust": "certificate-authority-data", "cert": "client-certificate-data", "key": "client-key-data"}
# The groups are the text before the URL, and HOST:PORT.
SERVER_LINE = re.compile(r"""^([ \t-]*["']?server["']?:[ \t]+["']?)https://([^"'\s,]+)""", re.MULTILINE)
UNSAFE = "The kubeconfig cannot be edited safely"


def server_of(kubeconfig: str) -> str:
    """The server as HOST:PORT. Empty unless the file has exactly one."""
    servers = SERVER_LINE.findall(kubeconfig)
    return str(servers[0][1]).rstrip("/") if len(servers) == 1 else ""


def with_server(kubeconfig: str, server: str, where: str) -> str:
    if not server_of(kubeconfig):
        raise RefusedError(
            UNSAFE,
            where=where,
            found=f"{len(SERVER_LINE.findall(kubeconfig))} servers instead of one",
            next_step="Remove the clusters that kubeadm did not write",
        )
    return SERVER_LINE.sub(lambda line: f"{line[1]}https://{server}", kubeconfig)


def _field_line(name: str) -> re.Pattern[str]:
    return re.compile(rf"""^([ \t-]*["']?{FIELDS[name]}["']?:[ \t]+["']?)([A-Za-z0-9+/=]+)""", re.MULTILINE)


def first_field(kubeconfig: str, name: str) -> str:
    """The PEM text of a field's first occurrence. Empty if it is damaged, or the kubeconfig refers to a file."""
    line = _field_line(name).search(kubeconfig)
    return base64_text(line[2]) if line else ""


def only_field(kubeconfig: str, name: str, where: str) -> str:
    """Like `first_field`, for a field that will be edited. Raises RefusedError if it occurs more than once."""
    count = len(_field_line(name).findall(kubeconfig))
    if count > 1:
        raise RefusedError(
            UNSAFE,
            where=where,
            found=f"{FIELDS[name]} occurs {count} times",
            next_step="Remove the clusters and users that kubeadm did not write",
        )
    return first_field(kubeconfig, name)


def with_field(kubeconfig: str, name: str, pem: str) -> str:
    return _field_line(name).sub(lambda line: line[1] + base64.b64encode(pem.encode()).decode(), kubeconfig)

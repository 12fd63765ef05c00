# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A digest of everything that the tasks which prepare a host depend on.

The same inputs produce the same tasks. If all of a host's receipts are valid and have this digest, Ansible can skip
creating the tasks, which would otherwise dominate a no-op run.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path
from typing import Any

from ansible import release

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import WORKER
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.file_digest import COLLECTION, tree_digest
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments

PARTS = ("plugins", "roles", "playbooks")


@cache
def collection_digest(root: Path = COLLECTION) -> str:
    """Changes with the files of the collection and with the version of Ansible."""
    digests = [release.__version__, *(tree_digest(root / part) for part in PARTS)]
    return hashlib.sha256(" ".join(digests).encode()).hexdigest()


def shared_inputs(groups: Mapping[str, Iterable[str]], addresses: Mapping[str, str]) -> str:
    """The digest of the inventory data that every host's tasks use: the other hosts and their addresses.

    Workers are left out, because no other host's tasks depend on them. The names are sorted, because the difference of
    two groups has a different order in each run.
    """
    members = {group: sorted(names) for group, names in groups.items() if group != WORKER}
    named = {name for names in members.values() for name in names}
    known = {name: address for name, address in addresses.items() if name in named}
    return hashlib.sha256(json.dumps([members, known], sort_keys=True).encode()).hexdigest()


def inputs_digest(host: str, values: Mapping[str, Any], own: Mapping[str, Any], shared: str) -> str:
    """The digest for one host. "" if its values contain a secret, because not even a hash of it may be stored.

    values: the roles' variables of this host. own: its address, groups and system. shared: see shared_inputs.
    """
    if role_arguments.secrets(values):
        return ""
    # These paths differ between controllers, and in a read-only project between runs.
    values = {name: value for name, value in values.items() if not name.endswith("_kubeconfig")}
    text = json.dumps([collection_digest(), host, values, own, shared], sort_keys=True, default=str)
    return hashlib.sha256(text.encode()).hexdigest()

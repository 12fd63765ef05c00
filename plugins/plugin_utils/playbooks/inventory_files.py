# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find inventory files that Ansible could not parse. By default it only warns, and runs without their machines."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ansible import constants
from ansible.inventory.manager import InventoryManager

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError

VARIABLE_FOLDERS = ("group_vars", "host_vars", "vars_plugins")
# Other files in an inventory directory, such as certificates, cannot hide a machine.
HOST_LIST = re.compile(rb"""(?m)\b(hosts|children)["']?\s*:|^\s*\[[\w:-]+\]""")
PLUGIN_KEY = re.compile(rb"""(?m)(^|[{,]\s*)["']?plugin["']?\s*:""")


def files_of(source: str) -> Iterator[str]:
    """The files that Ansible reads from an inventory source, in its order."""
    if os.path.isfile(source):
        yield source
    for name in sorted(os.listdir(source)) if os.path.isdir(source) else ():
        ignored = name.startswith(".") or name in VARIABLE_FOLDERS
        ignored = ignored or name.endswith(tuple(constants.config.get_config_value("INVENTORY_IGNORE_EXTS")))
        patterns = constants.config.get_config_value("INVENTORY_IGNORE_PATTERNS")
        if not ignored and not any(re.search(pattern, name) for pattern in patterns):
            yield from files_of(os.path.join(source, name))


def is_static(path: str) -> bool:
    """Whether the file lists hosts. Scripts and inventory plugins are never run a second time."""
    try:
        with open(path, "rb") as stream:
            content = stream.read()
    except OSError:
        return True
    return bool(HOST_LIST.search(content)) and not content.startswith(b"#!") and not PLUGIN_KEY.search(content)


def check_inventory_files(sources: Sequence[str], groups: Iterable[str], loader: Any) -> None:
    """groups: all groups of the inventory, because a file may refer to those of a dynamic source."""
    if constants.config.get_config_value("INVENTORY_ANY_UNPARSED_IS_FAILED"):
        return
    manager = InventoryManager(loader, parse=False)
    for group in groups:
        manager.add_group(str(group))
    files = [path for source in sources for path in files_of(str(source)) if is_static(path)]
    # A list of hosts has a comma, and some inventory plugins are selected with @NAME.
    missing = [str(source) for source in sources if not os.path.exists(source) and not re.search("[,@]", source)]
    if broken := missing + [path for path in files if not manager.parse_source(path)]:
        raise InputError(
            "Ansible cannot parse part of the inventory, so machines may be missing. Nothing was changed",
            where=", ".join(broken),
            found="the parser's warning above",
            next_step="Correct the path or the file, or move it out of the inventory directory",
        )

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hash the collection's own files, so that a receipt written by other code is not valid."""

from __future__ import annotations

import hashlib
import os
from functools import cache
from pathlib import Path

COLLECTION = Path(__file__).resolve().parents[3]
IGNORED_SUFFIXES = (".md", ".pyc")


def tree_digest(root: Path) -> str:
    """The digest of the names and contents of all files below a directory. pathlib would take three times as long."""
    digest, start = hashlib.sha256(), len(str(root))
    for folder, _subfolders, names in sorted(os.walk(root)):
        for name in sorted(names):
            # An editor's lock file can be a link to nothing.
            if not name.endswith(IGNORED_SUFFIXES) and os.path.isfile(path := f"{folder}/{name}"):
                with open(path, "rb", buffering=0) as stream:
                    digest.update(os.fsencode(f"\0{path[start:]}\0") + stream.read())
    return digest.hexdigest()


@cache
def host_code_digest() -> str:
    """Every task with a receipt needs it, so `preload` computes it before the workers are forked."""
    return tree_digest(COLLECTION / "plugins" / "module_utils")

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Halves the time that a large module spends on imports on a host. Import it before any other file of the collection.

Ansible sends a module as a zip file without bytecode. Python's zipimport compiles each file in it twice: once only to
learn its name, and once to run it. Outside such a zip file, importing this has no effect.
"""

from __future__ import annotations

import atexit
import gc
import os
import sys
import zipimport

# With Python's default of 700, the garbage collector runs hundreds of times during the imports and finds nothing.
GC_ALLOCATIONS = 50_000


class SourceImporter(zipimport.zipimporter):
    """An importer for a zip file that contains only source files."""

    def get_filename(self, fullname: str) -> str:
        stem = os.path.join(self.archive, self.prefix, fullname.rpartition(".")[2])
        return os.path.join(stem, "__init__.py") if self.is_package(fullname) else f"{stem}.py"


def install(archive: str) -> None:
    """Use SourceImporter for the packages in this zip file that have not been imported yet."""

    def importer_for(path: str) -> SourceImporter:
        if not path.startswith(archive + os.sep):
            raise ImportError("another importer handles this path", path=path)
        return SourceImporter(path)

    sys.path_hooks.insert(0, importer_for)


if isinstance(_loader := globals().get("__loader__"), zipimport.zipimporter):
    install(_loader.archive)
    gc.set_threshold(GC_ALLOCATIONS)
    # Python would collect the garbage before it exits, while Ansible waits for the result.
    atexit.register(gc.freeze)

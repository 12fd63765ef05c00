# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pass a secret to a library or a command that reads only files, without storing it on a disk."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager

SHARED_MEMORY = "/dev/shm"  # noqa: S108 - the file has no name, and only its owner can read it


@contextmanager
def memory_file(text: str) -> Iterator[int]:
    """Yield the descriptor of an unnamed file, which a killed process cannot leave behind. Needs Linux."""
    # A Python that was built for an old glibc, such as conda's, has no memfd_create.
    with (
        open(os.memfd_create("secret"), "wb")
        if hasattr(os, "memfd_create")
        else tempfile.TemporaryFile(dir=SHARED_MEMORY)
    ) as stream:
        stream.write(text.encode())
        stream.flush()
        yield stream.fileno()


def has_memory_files() -> bool:
    return os.path.isdir("/proc/self/fd") and (hasattr(os, "memfd_create") or os.access(SHARED_MEMORY, os.W_OK))


@contextmanager
def private_path(text: str) -> Iterator[str]:
    """Yield a path for this process to read: a memory file, or on macOS a short-lived file with mode 0600."""
    if has_memory_files():
        with memory_file(text) as descriptor:
            yield f"/proc/self/fd/{descriptor}"
        return
    with tempfile.NamedTemporaryFile() as stream:
        stream.write(text.encode())
        stream.flush()
        yield stream.name

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep kubeadm from overwriting files in place, because a power cut would leave them empty.

kubeadm has no options for most of its paths. It therefore runs in a mount namespace in which copies hide the live
files, and the copies are installed afterwards.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import CommandError
from ..host.key_pairs import NewFile, replace_files
from .host import KubeadmHost
from .run import format_documents
from .static_pod_host import SCRATCH_DIR

# With `slave`, the namespace does not keep the mounts of containers that exit in the meantime.
IN_NAMESPACE = ("unshare", "--mount", "--propagation", "slave")
WITH_BIND_MOUNT = ("sh", "-c", 'mount --no-mtab --bind "$1" "$2" && shift 2 && exec "$@"', "sh")


def with_copies(copies: Mapping[str, str], argv: Sequence[str]) -> list[str]:
    """The command that runs `argv` with these copies. copies: by the file or directory that each one hides."""
    mounts = [word for path, copy in copies.items() for word in (*WITH_BIND_MOUNT, copy, path)]
    return [*IN_NAMESPACE, *mounts, *argv]


@contextmanager
def scratch_folder(name: str, failure: str) -> Iterator[str]:
    """An empty, private directory in memory. Needs the host's lock. failure: the sentence for an OSError."""
    folder = f"{SCRATCH_DIR}/{name}"
    # A killed run may have left its copies.
    shutil.rmtree(folder, ignore_errors=True)
    try:
        for path in (SCRATCH_DIR, folder):
            os.makedirs(path, mode=0o700, exist_ok=True)
        yield folder
    except OSError as exc:
        raise CommandError(
            failure,
            where=str(exc.filename or SCRATCH_DIR),
            found=str(exc.strerror),
            next_step=NextStep("Check the disk's free space and mount options, ", THEN_RERUN),
        ) from exc
    finally:
        shutil.rmtree(folder, ignore_errors=True)


def run_on_files(
    host: KubeadmHost, argv: Sequence[str], documents: list[dict[str, Any]], timeout: float, paths: Sequence[str]
) -> tuple[int, str]:
    """Returns kubeadm's exit status and output. If it succeeds, those of `paths` that it has written are replaced."""
    with scratch_folder("files", "The files that kubeadm has updated cannot be replaced") as folder:
        copies = {path: f"{folder}/{number}" for number, path in enumerate(filter(os.path.isfile, paths))}
        for path, copy in copies.items():
            shutil.copyfile(path, copy)
            # A file with a newer time makes the kubelet restart, even if its content is the same.
            os.utime(copy, (0, 0))
        code, printed = host.kubeadm(with_copies(copies, argv), format_documents(documents), timeout)
        for path, copy in copies.items():
            if not code and os.stat(copy).st_mtime:
                with open(copy, "rb") as stream:
                    replace_files({path: NewFile.replacing(path, stream.read(), 0o600)})
    return code, printed

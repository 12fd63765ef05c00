# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host on which kubeadm runs, with write access to its files, and the API server that runs there."""

from __future__ import annotations

import grp
import os
import re
import ssl
import stat
import subprocess

from ..common.memory_file import memory_file
from ..common.proxies import without_proxies
from ..host.atomic_write import make_folders, remove, write_file
from ..host.host import Host
from ..host.network_probes import probe_api
from ..host.processes import static_pod_containers
from .durability import synced_changes

# kubeadm's system verification prints color codes even into a pipe.
COLOR = re.compile(rb"\x1b\[[0-9;]*m")


def plain_text(printed: bytes) -> str:
    return COLOR.sub(b"", printed).decode(errors="replace")


class KubeadmHost(Host):
    """A host that kubeadm runs on.

    lock: the descriptor of this host's lock. kubeadm inherits it and holds the lock for as long as it runs.
    env: additional environment variables for kubeadm. Inherited proxy variables are dropped, because kubeadm would
    reach the VIP through the proxy and copy the variables into the static pods.
    """

    def __init__(self, lock: int | None = None, env: dict[str, str] | None = None) -> None:
        super().__init__()
        self._lock_descriptors = () if lock is None else (lock,)
        self._env = {**without_proxies(os.environ), "LC_ALL": "C.UTF-8", **(env or {})}

    def read(self, path: str) -> str:
        """Read a file. Unlike `read_text`, this raises OSError if it does not exist."""
        with open(path, encoding="utf-8") as handle:
            return handle.read()

    def write(self, path: str, text: str, mode: int) -> None:
        make_folders(os.path.dirname(path))
        write_file(path, text, mode)

    def remove(self, path: str) -> None:
        remove(path)

    def chmod(self, path: str, mode: int) -> bool:
        changed = (os.stat(path).st_mode & 0o7777) != mode
        if changed:
            os.chmod(path, mode)
        return changed

    def access(self, path: str) -> tuple[int, int]:
        """Group ID and mode."""
        info = os.stat(path)
        return info.st_gid, stat.S_IMODE(info.st_mode)

    def set_permission(self, path: str, group: int | None, mode: int) -> None:
        """Set the group before the mode, so that the wrong group can never read the file."""
        os.chown(path, 0, -1 if group is None else group)
        os.chmod(path, mode)

    def group_id(self, name: str) -> int | None:
        try:
            return grp.getgrnam(name).gr_gid
        except KeyError:
            return None

    def is_key_pair(self, cert: str, key: str) -> bool:
        """Whether the key belongs to the certificate. Checked in anonymous memory, so no file is written."""
        with memory_file(f"{cert.strip()}\n{key.strip()}\n") as descriptor:
            try:
                # Without a password argument, OpenSSL asks for the passphrase on the terminal.
                ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(f"/proc/self/fd/{descriptor}", password="")
            except (ssl.SSLError, OSError, ValueError):
                return False
        return True

    def kubeadm(self, argv: list[str], document: str, timeout: float) -> tuple[int, str]:
        """Returns the exit status and the output, once the files that kubeadm has changed are on disk.

        The configuration is in anonymous memory, not in a file.
        """
        try:
            with synced_changes(self), memory_file(document) as descriptor:
                done = subprocess.run(
                    [*argv, "--config", f"/proc/self/fd/{descriptor}"],
                    stdin=subprocess.DEVNULL,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT,
                    pass_fds=(descriptor, *self._lock_descriptors),
                    timeout=timeout,
                    check=False,
                    env=self._env,
                )
        except subprocess.TimeoutExpired as exc:
            return 124, f"{plain_text(exc.stdout or b'')}\nnot finished after {timeout:.0f} s"
        except FileNotFoundError:
            return 127, f"{argv[0]} is not installed on this host"
        return done.returncode, plain_text(done.stdout)

    def api_arguments(self) -> str:
        """The command line of the running API server; empty when none is running."""
        containers = static_pod_containers(self, "kube-apiserver")
        return "\0".join(containers[0].argv) if containers else ""

    def api_ready(self, url: str) -> bool:
        # 401 and 403 mean that the server is up but anonymous access is disabled.
        return probe_api(url)["status"] in (200, 401, 403)

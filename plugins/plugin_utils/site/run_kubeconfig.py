# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The run's temporary kubeconfig, for a controller that has no working one or nowhere to keep it.

It is stored in Ansible's private per-run directory, which Ansible deletes when it exits. While it exists, it replaces
kube_kubeconfig for all API requests. Only its credentials are used: every task names the servers itself.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
from collections.abc import Sequence

from ansible import constants

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, InputError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import new_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lease import PATH as LEASE_PATH
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import write_obstacle

# A killed Ansible does not delete its directory. The delay lets the lock process release the Lease first.
JANITOR = """
import contextlib, os, sys, time
path, run, delay = sys.argv[1], int(sys.argv[2]), float(sys.argv[3])
try:
    while os.path.exists(path):
        os.kill(run, 0)
        time.sleep(0.5)
except OSError:
    time.sleep(delay)
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
"""
JANITOR_DELAY_SECONDS = 6.0
# RBAC ignores the version, so this is authorized like the run lock, but ends with a 404 that needs no etcd. Without
# quorum, even a read from the watch cache hangs.
UNSERVED_LEASE = LEASE_PATH.replace("/v1/", "/v0/")
CHECK_SECONDS = 3.0
REJECTIONS = {401: "its credentials have expired or were rejected", 403: "its user is not a cluster administrator"}


def path() -> str:
    return os.path.join(constants.DEFAULT_LOCAL_TMP, "quorum-kubeadm.kubeconfig")


def in_use(configured: str) -> str:
    """The kubeconfig that the controller uses for the API. configured: the value of kube_kubeconfig."""
    return path() if os.path.exists(path()) else os.path.expanduser(configured)


def unless_read_only(default: str) -> str:
    """The default path, or the temporary one if the project is read-only and has no private file there."""
    with contextlib.suppress(OSError):
        if not os.stat(default).st_mode & 0o077 and os.access(default, os.R_OK):
            return default
    return path() if write_obstacle(os.path.dirname(default)) else default


def problem(kubeconfig: str, endpoints: Sequence[str]) -> str:
    """Why the file is of no use, or "". It passes if the API is down."""
    try:
        params = {"kubeconfig": kubeconfig, "endpoints": endpoints, "timeout": 0}
        api = open_api(params, dry_run=True, read_seconds=CHECK_SECONDS)
        if endpoints:
            api.get(UNSERVED_LEASE)
    except InputError as exc:
        return exc.what[0].lower() + exc.what[1:]
    except ApiError as exc:
        return REJECTIONS.get(exc.status, "")
    except UnreachableError as exc:
        return "it does not trust the API server's certificate" if "is not trusted" in exc.found else ""
    return ""


def save(content: bytes, run: int) -> None:
    """Write the file. run: the process ID of ansible-playbook, after which it is deleted."""
    is_new = not os.path.exists(path())
    with new_file(path(), sync=False) as stream:
        stream.write(content)
    if is_new:
        subprocess.Popen(
            [sys.executable, "-I", "-c", JANITOR, path(), str(run), str(JANITOR_DELAY_SECONDS)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            cwd="/",
            start_new_session=True,
        )


def follow(stored: str, admin: bytes | None) -> None:
    """Keep the file current after a worker has checked the kubeconfig `stored`, and perhaps read a new `admin`."""
    if admin is not None and (stored == path() or os.path.exists(path())):
        save(admin, os.getppid())
    elif stored != path():
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path())

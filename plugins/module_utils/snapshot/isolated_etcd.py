# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run etcd on a copy of its data in a separate network namespace, reachable only through a root-only socket.

This is used to apply a surviving member's WAL to its database, and to verify restored data.
"""

from __future__ import annotations

import contextlib
import glob
import hashlib
import os
import shutil
import signal
import subprocess
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ..common import polling
from ..common.http_client import Connection, answered
from ..common.next_steps import OR, NextStep, Rerun, Shell
from ..common.paths import STATIC_PODS as MANIFESTS
from ..common.paths import STATIC_PODS_KEPT as KEPT
from ..errors import CommandError, InputError, KubeadmError
from ..etcd.client import EtcdApi
from ..host.file_specs import check_path
from ..host.host import Host
from ..host.kubernetes import manifest_image
from .file import HEAD, database_size

RUN_DIRECTORY = "/run/quorum-kubeadm"
# etcd dies with this process and cannot reach other members, whatever addresses its data contains.
ISOLATED = ("setpriv", "--pdeathsig", "KILL", "unshare", "--net")
NAME = "alone"
NO_PEER_URL = "http://localhost:1"
# These flags restore a snapshot as a standalone member.
RESTORE_FLAGS = (
    f"--name={NAME}",
    f"--initial-cluster={NAME}={NO_PEER_URL}",
    f"--initial-advertise-peer-urls={NO_PEER_URL}",
)
# The largest quota that etcd allows, so that a full database still starts. Nothing is written to it.
QUOTA = 8 << 30
IN_IMAGE = "usr/local/bin/etcd"
POLL_SECONDS = 0.1
BLOCK = 1 << 20
START_CONTAINERD = NextStep(
    "Start containerd with ", Shell("systemctl start containerd"), OR, ", or set `etcd` to the path of an etcd binary"
)
EXPECTED_EXITS = (0, -signal.SIGTERM)
# Restored data includes any alarms that were active. They make /health return 503 even though etcd serves reads.
HEALTH = "/health?exclude=NOSPACE&exclude=CORRUPT"


def _process_path(name: str) -> str:
    """A path unique to this process, because a backup drill and a recovery may run concurrently."""
    return f"{RUN_DIRECTORY}/{name}-{os.getpid()}"


def _abandoned(name: str) -> list[str]:
    """Per-process paths left behind by killed processes."""
    return [
        path
        for path in glob.glob(f"{RUN_DIRECTORY}/{name}-[0-9]*")
        if not os.path.exists(f"/proc/{path.split('-')[-1]}")
    ]


def _request(path: str, method: str, target: str, body: bytes | None, timeout: float) -> tuple[int, bytes]:
    with answered(Connection(path, timeout), method, target, body) as response:
        return response.status, response.read()


def _is_ready(path: str) -> bool:
    """Whether etcd has applied its whole log and serves reads."""
    try:
        return _request(path, "GET", HEALTH, None, 5.0)[0] == 200
    except OSError:
        return False


def _api(path: str, seconds: float) -> EtcdApi:
    """A client for the gateway behind this socket."""

    def post(url: str, body: bytes, timeout: float) -> tuple[int, bytes]:
        return _request(path, "POST", url[len(NO_PEER_URL) :], body, timeout)

    return EtcdApi(NO_PEER_URL, post, seconds)


def _wait(process: subprocess.Popen[str], path: str, seconds: float, log: str, next_step: str) -> None:
    for _attempt in polling.attempts(seconds, POLL_SECONDS):
        if _is_ready(path):
            return
        if process.poll() is not None:
            break
    code = process.poll()
    status = f"it exited with status {code}" if code is not None else f"it is not ready after {seconds:.0f} s"
    raise CommandError(
        "etcd failed to start on the copy of the data",
        where=log,
        found=f"{status}; {_tail(log)}",
        next_step=next_step,
    )


def _tail(log: str) -> str:
    with contextlib.suppress(OSError), open(log, encoding="utf-8", errors="replace") as stream:
        return "\n".join(line[:400] for line in stream.read().splitlines()[-5:])
    return "no log"


@contextlib.contextmanager
def running_etcd(
    host: Host,
    program: str,
    data_dir: str,
    seconds: float,
    *more: str,
    next_step: str = Rerun().saying("Run this again"),
) -> Iterator[EtcdApi]:
    """Run etcd on this data directory, which it may modify. On exit, etcd has closed its database."""
    directory = _process_path("etcd")
    for path in (*_abandoned("etcd"), directory):
        shutil.rmtree(path, ignore_errors=True)
    os.makedirs(directory, mode=0o700)
    log, socket = f"{data_dir}/etcd.log", f"{directory}/client"
    flags = {
        "name": NAME,
        "data-dir": data_dir,
        "listen-client-urls": f"unix://{socket}",
        "advertise-client-urls": NO_PEER_URL,
        "listen-peer-urls": f"unix://{directory}/peer",
        "initial-advertise-peer-urls": NO_PEER_URL,
        "initial-cluster": f"{NAME}={NO_PEER_URL}",
        "quota-backend-bytes": QUOTA,
        # Even a lone member waits for up to two election timeouts before it leads.
        "heartbeat-interval": 20,
        "election-timeout": 200,
        "log-outputs": log,
        "log-level": "warn",
    }
    argv = [*ISOLATED, program, *more, *(f"--{name}={value}" for name, value in flags.items())]
    process = host.start(argv)
    if process is None:
        raise InputError("setpriv is not installed", where=argv[0], next_step="Install util-linux")
    try:
        _wait(process, socket, seconds, log, next_step)
        yield _api(socket, seconds)
        process.terminate()
        result = host.finish(process, seconds)
        if result.code not in EXPECTED_EXITS:
            raise CommandError("etcd did not close its database", where=log, found=_tail(log), next_step=next_step)
    finally:
        process.kill()
        process.wait()
        shutil.rmtree(directory, ignore_errors=True)


def apply_log(host: Host, program: str, data_dir: str, seconds: float) -> None:
    """Let etcd apply its whole log to the database, clear its alarms, and close the database."""
    next_step = NextStep("Recover from another surviving member", OR, ", or from a snapshot: ", Rerun(snapshot="PATH"))
    with running_etcd(host, program, data_dir, seconds, "--force-new-cluster", next_step=next_step) as api:
        clear_alarms(api, seconds)


def clear_alarms(api: EtcdApi, seconds: float) -> None:
    """Clear the alarms inherited from the old cluster, which would make the new cluster reject writes.

    After NOSPACE, also free space, or the first write would raise the alarm again. The old revisions are useless
    anyway, because a restore marks them as compacted.
    """
    alarms = api.alarms()
    for identity, alarm in alarms:
        api.disarm(identity, alarm)
    if all(alarm != "NOSPACE" for _identity, alarm in alarms):
        return
    # Lack of disk space for this must not stop a recovery. The playbooks retry once the new cluster is running.
    with contextlib.suppress(KubeadmError):
        now = api.read()
        if not api.compacted(now):
            api.compact(now, seconds)
        api.defragment(seconds)


def snapshot_of(database: str) -> Iterator[bytes]:
    """A snapshot of a closed database in etcd's format: its pages, then their SHA-256."""
    with open(database, "rb") as stream:
        left = database_size(stream.read(HEAD)) or 0
        stream.seek(0)
        checksum = hashlib.sha256()
        while left and (block := stream.read(min(BLOCK, left))):
            checksum.update(block)
            left -= len(block)
            yield block
    yield checksum.digest()


def find_image(host: Host, path: str) -> str:
    """The image of this host's etcd static pod. Empty if the etcd binary is installed on the host."""
    if host.which(path):
        return ""
    texts = [host.read_text(f"{directory}/etcd.yaml") for directory in (MANIFESTS, KEPT)]
    image = next((found for text in texts if text and (found := manifest_image(text))), "")
    if not image:
        raise InputError(
            "There is no etcd on this host",
            where=path,
            found=f"no such binary, and no etcd.yaml manifest in {MANIFESTS} or {KEPT}",
            next_step="Set `etcd` to the path of an etcd binary of the same version as the data",
        )
    return image


@contextlib.contextmanager
def etcd_program(host: Host, path: str, ctr: str, folder: str) -> Iterator[str]:
    """Yield the path of the host's etcd binary, or of a temporary copy extracted from the static pod image."""
    image = find_image(host, path)
    if image:
        with mounted_image(host, ctr, image) as mount:
            shutil.copyfile(f"{mount}/{IN_IMAGE}", f"{folder}/etcd")
        os.chmod(f"{folder}/etcd", 0o700)
    yield f"{folder}/etcd" if image else path


@contextlib.contextmanager
def mounted_image(host: Host, ctr: str, image: str) -> Iterator[str]:
    """Mount an image from this host's containerd and yield the mount point."""
    base = [ctr, "-n", "k8s.io", "images"]
    for path in _abandoned("image"):
        _unmount(host, base, path)
    path = _process_path("image")
    os.makedirs(path, mode=0o700, exist_ok=True)
    result = host.run([*base, "mount", image, path])
    try:
        if result.code:
            found = f"exit status {result.code}: {result.text[-500:]}"
            raise CommandError("The etcd image cannot be mounted", where=image, found=found, next_step=START_CONTAINERD)
        yield path
    finally:
        _unmount(host, base, path)


def _unmount(host: Host, base: list[str], path: str) -> None:
    host.run([*base, "unmount", "--rm", path])
    with contextlib.suppress(OSError):
        os.rmdir(path)


def etcd_starter(
    host: Host, params: Mapping[str, Any]
) -> Callable[[str, str], contextlib.AbstractContextManager[EtcdApi]]:
    """Return a function that starts etcd, given work and data directories. Fails early if etcd is unavailable."""
    find_image(host, check_path(params["etcd"]))

    @contextlib.contextmanager
    def start(folder: str, data_dir: str) -> Iterator[EtcdApi]:
        seconds = params["wait_seconds"]
        next_step = "Take another snapshot, and check this host's memory and disk"
        with (
            etcd_program(host, params["etcd"], check_path(params["ctr"]), folder) as path,
            running_etcd(host, path, data_dir, seconds, next_step=next_step) as api,
        ):
            yield api

    return start

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Damaged snapshots: a flipped bit, a truncated file, added bytes, or a raw copy of a member's database.

Each is checked by etcd_snapshot with `state: verified` and by etcd_restore with `state: examined`, which recover_quorum
uses before it stops anything. Needs no lab, only a real etcd on the loopback interface.
"""

from __future__ import annotations

import random
import shutil
from collections.abc import Callable, Collection, Iterator
from functools import partial
from pathlib import Path
from typing import Any

from tests.e2e.support import Site
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.steps import outcome
from tests.integration.etcd_cluster import EtcdCluster
from tests.integration.servers import program
from tests.integration.support import run_module

SEED = 20260131
FLIPS, CUTS = 200, 50
# Like Kubernetes: many small objects, some written repeatedly.
KEYS, WRITES = 300, 900
SETUP = (
    "A snapshot of a real etcd, damaged in ways that a seed decides. Both `etcd_snapshot` and `etcd_restore` must "
    "refuse each file, and accept the intact one."
)


def checks(work: Path) -> dict[str, Callable[[Path], dict[str, Any]]]:
    """The modules that check a snapshot."""
    etcdutl = str(program("etcd", "etcdutl"))
    empty = work / "empty"
    empty.mkdir(mode=0o700)
    return {
        "etcd_snapshot": lambda path: run_module(
            "etcd_snapshot", {"state": "verified", "path": str(path), "etcdutl": etcdutl}
        ),
        "etcd_restore": lambda path: run_module(
            "etcd_restore", {"state": "examined", "snapshot": str(path), "etcdutl": etcdutl, "data_dir": str(empty)}
        ),
    }


def snapshot(work: Path) -> tuple[bytes, bytes, bytes]:
    """An intact snapshot, and the member's database file while it runs and after it was stopped."""
    cluster = EtcdCluster.create(work / "etcd", ["cp1"])
    try:
        chance = random.Random(SEED)
        for number in range(WRITES):
            cluster.put("cp1", f"/registry/pods/default/pod-{number % KEYS}", chance.randrange(20, 2000))
        tools = {name: str(program("etcd", name)) for name in ("etcdctl", "etcdutl")}
        path = work / "whole.db"
        asked = {"path": str(path), "endpoints": [cluster.members["cp1"].url], **cluster.files(), **tools}
        done = run_module("etcd_snapshot", {**asked, "minimum_free_bytes": 0, "verify": "restore"})
        if done.get("failed"):
            raise RuntimeError(str(done["msg"]))
        raw = work / "etcd" / "cp1" / "member" / "snap" / "db"
        running = raw.read_bytes()
    finally:
        cluster.stop()
    return path.read_bytes(), running, raw.read_bytes()


def flipped(whole: bytes, chance: random.Random) -> tuple[str, bytes]:
    """Flip a random bit."""
    bit = chance.randrange(len(whole) * 8)
    changed = bytearray(whole)
    changed[bit // 8] ^= 1 << bit % 8
    return f"bit {bit}", bytes(changed)


def cut(whole: bytes, chance: random.Random) -> tuple[str, bytes]:
    """Truncate the snapshot, half of the time at a page boundary, where it is harder to detect."""
    length = chance.randrange(len(whole))
    length = length // 4096 * 4096 if chance.random() < 0.5 else length
    return f"{length} bytes", whole[:length]


def cases(whole: bytes, running: bytes, ended: bytes) -> Iterator[tuple[str, list[tuple[str, bytes]]]]:
    """Every kind of damage, identical in every run."""
    chance = random.Random(SEED)
    yield "one bit flipped", [flipped(whole, chance) for _index in range(FLIPS)]
    yield "cut off", [cut(whole, chance) for _index in range(CUTS)]
    yield "without its checksum", [("32 bytes", whole[:-32])]
    yield "something added", [("1 byte", whole + b"x"), ("a page", whole + bytes(4096))]
    yield "a raw copy of the database", [("etcd ran", running), ("etcd was ended", ended)]


def accepting(path: Path, ask: dict[str, Callable[[Path], dict[str, Any]]]) -> list[str]:
    """The modules that accept the file as a snapshot."""
    return [name for name, check in ask.items() if not check(path).get("failed")]


def try_all(work: Path) -> str:
    """Check every file. The intact one comes first and last, to show that the modules do not refuse everything."""
    whole, running, ended = snapshot(work)
    ask, path = checks(work), work / "judged.db"
    problems, tried = [untouched(whole, path, ask)], []
    for kind, files in cases(whole, running, ended):
        tried.append(f"{kind}: {len(files)}")
        for name, content in files:
            path.write_bytes(content)
            if takers := accepting(path, ask):
                problems.append(f"{kind}, {name}: accepted by {' and '.join(takers)}")
    problems.append(untouched(whole, path, ask))
    shutil.rmtree(work / "etcd")
    return outcome(problems, "; ".join(tried))


def untouched(whole: bytes, path: Path, ask: dict[str, Callable[[Path], dict[str, Any]]]) -> str:
    path.write_bytes(whole)
    missing = sorted(set(ask) - set(accepting(path, ask)))
    return f"the intact file was refused by {', '.join(missing)}" if missing else ""


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: [("damaged snapshots are refused", partial(try_all, site.work))]}, only)

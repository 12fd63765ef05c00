# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages of a CA rotation, and the public record that every machine keeps of it. Pure.

Each stage defines what the hosts trust and which key signs. Neighboring stages are compatible, so the cluster keeps
working as long as no host enters a stage before all hosts have completed the previous one.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from ..certificates.inventory import ROTATION_RECORD
from ..common.machine_roles import CONTROL_PLANE, ETCD
from ..common.next_steps import Manual, NextStep, Rerun
from ..errors import RefusedError

FORMAT = 1
CLUSTER_CA, FRONT_PROXY, ETCD_CA, SERVICE_ACCOUNT = "ca", "front-proxy", "etcd", "service-account"
# The role of the hosts that have each private key.
KEY_HOLDERS = {CLUSTER_CA: CONTROL_PLANE, FRONT_PROXY: CONTROL_PLANE, ETCD_CA: ETCD, SERVICE_ACCOUNT: CONTROL_PLANE}
SUBJECTS = tuple(KEY_HOLDERS)
CAS = (CLUSTER_CA, FRONT_PROXY, ETCD_CA)
ROTATE, EXTEND, LEAK = "rotate", "extend", "leak"
OLD, NEW = "old", "new"
PREPARE, TRUST, SIGN, DROP, UNSIGN, UNTRUST, FINISH = "prepare", "trust", "sign", "drop", "unsign", "untrust", "finish"
# The keys that each stage trusts. The first one signs. A rotation passes some of these stages, from top to bottom.
TRUSTED: dict[str, tuple[str, ...]] = {
    PREPARE: (OLD,),
    TRUST: (OLD, NEW),
    SIGN: (NEW, OLD),
    DROP: (NEW,),
    EXTEND: (NEW,),
    UNSIGN: (OLD, NEW),
    UNTRUST: (OLD,),
    FINISH: (),
}
STAGES = tuple(TRUSTED)
# Noted in a record like a part, once the host has passed the proof of its stage.
PROOF = "proof"
ROLLBACK_STAGES = (UNSIGN, UNTRUST)
RUN_AGAIN = NextStep(Manual("Fix this problem"), ", then ", Rerun().saying("run the same command again to continue"))


@dataclass(frozen=True)
class Rotation:
    """The subjects and certificates of a rotation, which are the same on all machines."""

    mode: str
    started: int  # epoch seconds
    # By subject, the OLD and the NEW certificate. The service account has public keys instead.
    certificates: Mapping[str, Mapping[str, str]]
    # The certificates that servers send after their own, if the OLD or the NEW cluster CA has signed it.
    chains: Mapping[str, str] = field(default_factory=dict)
    # After a leak, this group replaces the one of the leaked certificate until the drop.
    admin_group: str = ""
    # When the CAs were last extended during this rotation, in epoch seconds.
    extended: int = 0

    @property
    def subjects(self) -> tuple[str, ...]:
        return tuple(subject for subject in SUBJECTS if subject in self.certificates)

    @property
    def replaced(self) -> tuple[str, ...]:
        """The subjects that get a new key. The others are only extended."""
        pairs = self.certificates
        return tuple(name for name in self.subjects if self.mode != EXTEND and pairs[name][OLD] != pairs[name][NEW])

    def is_version_of(self, other: Rotation) -> bool:
        """Whether this is the same rotation, before or after an extension."""
        return self == other or (self.started == other.started and self.extended != other.extended)

    def trusted(self, subject: str, stage: str) -> list[str]:
        return [self.certificates[subject][age] for age in TRUSTED[stage]]


@dataclass(frozen=True)
class HostRecord:
    """A host writes its stage before it changes a file, and notes each part when that runs with the new files."""

    rotation: Rotation
    stage: str = PREPARE
    done: Mapping[str, int] = field(default_factory=dict)  # part to epoch seconds

    def entering(self, stage: str, part: str = "") -> HostRecord:
        done = (
            {name: time for name, time in self.done.items() if name not in (part, PROOF)} if stage == self.stage else {}
        )
        return replace(self, stage=stage, done=done)

    def completed(self, part: str, now: float) -> HostRecord:
        return replace(self, done={**self.done, part: int(now)})

    def has_completed(self, stage: str, part: str) -> bool:
        return self.stage == stage and part in self.done

    def as_dict(self) -> dict[str, Any]:
        values = {"format": FORMAT, **asdict(self.rotation), "stage": self.stage, "done": dict(self.done)}
        # Earlier releases refuse a record with this field.
        if not self.rotation.extended:
            del values["extended"]
        return values

    def as_text(self) -> str:
        return json.dumps(self.as_dict(), indent=2, sort_keys=True) + "\n"


def parse_record(text: str) -> HostRecord:
    try:
        values = dict(json.loads(text))
        version, stage, done = values.pop("format"), values.pop("stage"), dict(values.pop("done"))
        if version == FORMAT and stage in STAGES:
            return HostRecord(Rotation(**values), stage, done)
        found = f"format {version}, stage {stage}"
    except (ValueError, TypeError, KeyError) as exc:
        found = f"it is damaged ({exc})"
    raise RefusedError(
        "The record of a CA rotation cannot be read",
        where=ROTATION_RECORD,
        found=found,
        next_step="Use the release that started the rotation. If the file is damaged, delete it on this host only",
    )

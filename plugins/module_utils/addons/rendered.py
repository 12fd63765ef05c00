# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An add-on that is ready to apply: its definition, combined with the user's settings and the upstream files."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from .conditions import Condition
from .record import AddonRecord, ObjectRef

Object = dict[str, Any]


@dataclass(frozen=True)
class RenderedStep:
    """Objects that are applied together. The next step starts when they are ready and the conditions hold."""

    name: str
    objects: tuple[Object, ...] = field(repr=False)
    wait: tuple[Condition, ...] = ()


@dataclass(frozen=True)
class RenderedAddon:
    # The record without its objects.
    rules: AddonRecord
    steps: tuple[RenderedStep, ...]
    # Values of secret settings, which must not appear in any output.
    secrets: tuple[str, ...] = field(default=(), repr=False)
    # Upstream supports upgrading by only one minor version at a time.
    sequential_upgrades: bool = False
    # The proofs, with the settings filled in.
    proofs: tuple[Mapping[str, Any], ...] = field(default=(), repr=False)
    # The images that have no digest.
    unpinned: tuple[str, ...] = ()
    # API paths that respond while the add-on works. Unlike conditions, they need no jmespath.
    apis: tuple[str, ...] = ()
    # The tools whose objects the add-on may take over.
    take_over: tuple[str, ...] = ()
    # If the add-on denies privileged pods: patterns for the namespaces that are exempt.
    privileged_only_in: tuple[str, ...] | None = None

    @property
    def name(self) -> str:
        return self.rules.name

    @property
    def objects(self) -> list[Object]:
        return [obj for step in self.steps for obj in step.objects]

    @property
    def record(self) -> AddonRecord:
        return replace(self.rules, objects=tuple(map(ObjectRef.of, self.objects)))

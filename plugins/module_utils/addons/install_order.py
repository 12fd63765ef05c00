# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Order add-ons so that each comes after those it depends on. Pure."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from graphlib import CycleError, TopologicalSorter

from ..common.next_steps import OR, NextStep, SetVariable
from ..errors import InputError
from .names import CLOUD_PROVIDER, VARIABLE
from .release import AddonRelease
from .requirements import Requirement


def _providers(name: str, addons: Sequence[AddonRelease]) -> list[str]:
    return [one.name for one in addons if name in (one.name, *one.provides)]


def _with_dependencies(names: Sequence[str], before: Mapping[str, Sequence[str]]) -> list[str]:
    return [one for name in names for one in (*_with_dependencies(before[name], before), name)]


def _refusal(addon: str, missing: Sequence[Requirement], known: Sequence[AddonRelease]) -> InputError:
    names = [one.name for one in missing]
    choices = [" or ".join(_providers(name, known)) or f"an add-on that provides {name}" for name in names]
    step = SetVariable(VARIABLE).saying(
        f"Add {' and '.join(choices)} to {VARIABLE}. If the cluster already has it from another source, "
        f"add {{name: external, provides: [{', '.join(names)}], objects: []}}"
    )
    for text in (one.alternative.rstrip(".") for one in missing if one.alternative):
        step = NextStep(step, OR, ". ", SetVariable(VARIABLE).saying(text))
    return InputError(f"{addon} requires {' and '.join(names)}", where=VARIABLE, next_step=step)


def install_order(
    addons: Sequence[AddonRelease],
    required: Mapping[str, Sequence[Requirement]],
    catalog: Callable[[], Sequence[AddonRelease]],
) -> list[str]:
    """The names, in the listed order unless a dependency must come first.

    required: by add-on, the requirements that apply with its settings. catalog: the add-ons to suggest.
    """
    before = {}
    for addon in addons:
        others = [one for one in addons if one is not addon]
        missing = [one for one in required[addon.name] if not _providers(one.name, others)]
        if missing:
            raise _refusal(addon.name, missing, catalog())
        earlier = [*(one.name for one in required[addon.name]), *addon.after]
        before[addon.name] = [one for name in earlier for one in _providers(name, others)]
    try:
        TopologicalSorter(before).prepare()
    except CycleError as exc:
        found = " -> ".join(reversed(exc.args[1]))
        step = "Remove one of these dependencies from requires or after"
        raise InputError("The add-ons depend on each other", where=VARIABLE, found=found, next_step=step) from None
    first = _with_dependencies(_providers(CLOUD_PROVIDER, addons), before)
    ordered: list[str] = []
    while len(ordered) < len(before):
        ready = (name for name in (*first, *before) if name not in ordered and set(before[name]) <= set(ordered))
        ordered.append(next(ready))
    return ordered

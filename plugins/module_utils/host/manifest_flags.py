# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and edit the flags in a static pod manifest. An edit keeps the rest of the text, and all comments. Pure.

Names are given without the dashes.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Sequence

from ..common.yaml_source import SourceScalar
from .manifest import read_manifest

_NEXT_COMMA = re.compile(r"((?:\s|#.*\n)*),")


def flag(manifest: str, name: str) -> str:
    """The value of a flag, or "" if it is not set. The last occurrence wins."""
    return next((found.value for found in reversed(read_manifest(manifest).named([name]))), "")


def written_flags(manifest: str) -> list[str]:
    """All flags, each as one word."""
    pod = read_manifest(manifest)
    return [str("=".join(pod.words[found.place])) for found in pod.flags]


def _with_word(manifest: str, number: int, new: str) -> str:
    """The word keeps its quoting if that can express the new text."""
    words = read_manifest(manifest).words
    word, expected = words[number], (*words[:number], new, *words[number + 1 :])
    before, source, after = manifest[: word.start], manifest[word.start : word.end], manifest[word.end :]
    edited = before + source.replace(word, new, 1) + after
    is_right = read_manifest(edited).words == expected and read_manifest(edited).pod == read_manifest(manifest).pod
    return edited if is_right else before + json.dumps(new, ensure_ascii=False) + after


def with_changed_values(manifest: str, names: Iterable[str], change: Callable[[str], str]) -> str:
    """Pass the values of these flags through `change`. A flag that is not set, or is empty, stays so."""
    pod = read_manifest(manifest)
    for found in pod.named(names):
        if found.value:
            number = found.place.stop - 1
            manifest = _with_word(manifest, number, pod.words[number].removesuffix(found.value) + change(found.value))
    return manifest


def with_flag(manifest: str, name: str, value: str) -> str:
    return with_changed_values(manifest, [name], lambda _current: value)


def _without_word(manifest: str, word: SourceScalar) -> str:
    after = manifest[word.end :]
    if word.dash is None:
        before, comma = manifest[: word.start], _NEXT_COMMA.match(after)
        return before + comma[1] + after[comma.end() :] if comma else re.sub(r",(\s*)\Z", r"\1", before) + after
    comment, _break, following = after.partition("\n")
    before = manifest[: word.dash]
    return before + after.lstrip() if comment.strip() else before.rstrip(" ") + following


def without_flags(manifest: str, names: Iterable[str]) -> str:
    pod = read_manifest(manifest)
    words = [word for found in pod.named(names) for word in pod.words[found.place]]
    for word in sorted(words, key=lambda word: -word.start):
        manifest = _without_word(manifest, word)
    return manifest


def with_lines_after(manifest: str, name: str, lines: Sequence[str]) -> str:
    """Insert list items or comments after the first occurrence of a flag. It must be in a list with dashes."""
    pod = read_manifest(manifest)
    word = next((pod.words[found.place][-1] for found in pod.named([name])), None)
    if word is None or word.dash is None:
        return manifest
    indent, end = manifest[: word.dash].rpartition("\n")[2], f"{manifest}\n".index("\n", word.end)
    return manifest[:end] + "".join(f"\n{indent}{line}" for line in lines) + manifest[end:]

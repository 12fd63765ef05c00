"""Builds the table of Kubernetes versions from the campaigns that passed on each, as support.yml specifies."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import (
    DEFAULT_VERSION,
    RELEASES,
    for_new_clusters,
)
from bench.recorded import FAULTS, Section, has_failed, sections

from .source import load, table

Claim = Mapping[str, Any]


def proven(claims: Iterable[Claim], results: Mapping[str, Section]) -> Iterator[tuple[str, str]]:
    """The version and text of each claim whose step has run and passed."""
    for claim in claims:
        section = results.get(claim["from"])
        recorded = [row for row in section.rows if row["step"] == str(claim["step"])] if section else []
        if not section or not recorded or has_failed(recorded[0]):
            continue
        before = section.versions[1]
        yield recorded[0]["Kubernetes"], claim["text"].format(before=before)
        if "{before}" in claim["text"]:
            yield before, "installed"


def rows(facts: Iterable[tuple[str, str]]) -> Iterator[tuple[str, ...]]:
    """A row for each supported minor version."""
    texts: dict[str, list[str]] = {}
    for version, text in dict.fromkeys(facts):
        texts.setdefault(version, []).append(text)
    for series, release in RELEASES.items():
        newest = parse_version(release.newest_patch)
        kind = " (preview)" if newest.is_preview else " (default)" if str(newest) == DEFAULT_VERSION else ""
        kind = kind if series in for_new_clusters() else " (existing clusters)"
        ran = [f"{one}: {', '.join(texts[one])}" for one in texts if parse_version(one).series == series]
        yield series + kind, str(newest), release.etcd, ". ".join(ran) or "No recorded run"


def versions() -> list[str]:
    """The table of the supported versions."""
    facts = proven(load(Path(__file__).with_name("support.yml")), sections(FAULTS))
    return table(("Kubernetes", "Newest patch", "etcd", "Tested"), rows(facts))

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the steps of an add-on file. Each takes its objects from manifests, from a chart, or from the file. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from ..common.next_steps import NextStep, Shell
from ..errors import InputError
from . import fields
from .conditions import parse_condition
from .entries import Entries, check_entries, entries
from .patches import parse_exclusion, parse_patch
from .substitution import check_expression, check_markers

SOURCES = ("manifest", "chart", "objects")
CHART_FIELDS = ("values", "release", "ignored_hooks", "api_versions")
API_VERSION = re.compile(r"[a-z0-9.-]{1,253}/v[a-z0-9]{1,20}(?:/[A-Za-z0-9]{1,63})?", re.ASCII)


@dataclass(frozen=True)
class AddonFile:
    """A manifest or chart. url: or a path on the controller, for which the checksum is optional."""

    url: str
    sha256: str = ""

    @property
    def is_local(self) -> bool:
        return "://" not in self.url

    @property
    def base_name(self) -> str:
        return self.url.rpartition("/")[2]


@dataclass(frozen=True)
class Step:
    name: str
    when: str = ""
    manifests: tuple[AddonFile, ...] = ()
    chart: AddonFile | None = None
    objects: Entries = field(default=(), repr=False)
    values: Mapping[str, Any] = field(default_factory=dict, repr=False)
    # The name of the Helm release. The default is the add-on's name.
    release: str = ""
    # Patterns for NAME or KIND/NAME of the chart's hooks that the add-on works without.
    ignored_hooks: tuple[str, ...] = ()
    # APIs that the chart may assume, besides those of Kubernetes and of earlier steps and add-ons.
    api_versions: tuple[str, ...] = ()
    exclude: Entries = ()
    patches: Entries = field(default=(), repr=False)
    wait: Entries = ()

    @property
    def files(self) -> tuple[AddonFile, ...]:
        return (self.chart,) if self.chart else self.manifests


def location(value: Any) -> str:
    """A reader for the URL or the local path of a file."""
    text = value if isinstance(value, str) else ""
    if text.startswith(("/", "~/")):
        return read.local_path(text.rstrip("/"))
    if text.startswith("oci://"):
        raise read.NotAllowedError("an https URL or a local path. Download an OCI chart with helm pull first")
    if not read.URL.fullmatch(text) or text.count("/") < 3 or text.endswith("/"):
        raise read.NotAllowedError(
            "an http or https URL of a file, without credentials or a query, or an absolute path on the Ansible host"
        )
    return text


def _sha256(value: Any) -> Any:
    text = value.lower().removeprefix("sha256:") if isinstance(value, str) else value
    return read.text(read.SHA256, "64 hexadecimal digits")(text)


FIELDS: dict[str, read.Reader] = {
    "manifest": lambda value: entries(value) if isinstance(value, list) and value else location(value),
    "chart": location,
    "sha256": read.optional(_sha256),
    "objects": entries,
    "values": fields.data_mapping,
    "release": fields.name,
    "ignored_hooks": fields.each(fields.sentence),
    "api_versions": fields.each(read.text(API_VERSION, "a list of entries like GROUP/VERSION or GROUP/VERSION/KIND")),
    "exclude": entries,
    "patches": entries,
    "wait": entries,
}


def _file(url: str, sha256: str, where: str) -> AddonFile:
    found = AddonFile(url, sha256)
    if not sha256 and not found.is_local:
        step = NextStep("Set sha256 to the output of: ", Shell(f"curl -fsSL {url} | sha256sum"))
        raise InputError("A download needs a checksum", where=where, found="missing: sha256", next_step=step)
    return found


def _listed_file(raw: Any, where: str) -> AddonFile:
    found = fields.read_fields(raw, {"url": location, "sha256": _sha256}, ("url",), where, "manifest")
    return _file(found["url"], found.get("sha256", ""), where)


def _check_source(given: Mapping[str, Any], where: str) -> None:
    sources = [name for name in SOURCES if name in given]
    if len(sources) != 1:
        found = " and ".join(sources) or "none"
        step = f"Set one of {', '.join(SOURCES)}. To combine them, use steps"
        raise InputError("A step needs exactly one source of objects", where=where, found=found, next_step=step)
    unused = [] if "chart" in given else [name for name in CHART_FIELDS if name in given]
    unused += ["sha256"] if "sha256" in given and not isinstance(given[sources[0]], str) else []
    if unused:
        what = f"These fields have no effect with this kind of {sources[0]} step"
        raise InputError(what, where=where, found=", ".join(unused), next_step="Remove them")


def parse_step(raw: Any, default_name: str, settings: Collection[str], where: str) -> Step:
    readers = {"name": fields.sentence, "when": lambda text: check_expression(text, settings, where), **FIELDS}
    given = fields.read_fields(raw, readers, (), where, "step")
    _check_source(given, where)
    manifest, chart, sha256 = given.pop("manifest", ()), given.pop("chart", ""), given.pop("sha256", "")
    listed = [{"url": manifest, "sha256": sha256 or None}] if isinstance(manifest, str) else manifest
    step = Step(
        **{"name": default_name, **given},
        manifests=tuple(_listed_file(one, where) for one in listed),
        chart=_file(chart, sha256, where) if chart else None,
    )
    check_markers(step.values, settings, f"{where}, values")
    check_entries(step.objects, lambda _obj, _at: None, settings, f"{where}, objects")
    check_entries(step.exclude, parse_exclusion, settings, f"{where}, exclude")
    check_entries(step.patches, parse_patch, settings, f"{where}, patches")
    check_entries(step.wait, parse_condition, settings, f"{where}, wait")
    return step

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Assemble a support bundle: remove the secrets, keep the size limit, and write the archive with its summary page."""

from __future__ import annotations

import io
import json
import re
import tarfile
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.secret_values import likely_secrets, strings_in
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.secret_text import hide_shapes
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import new_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.status.overview import host_table
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.contents import (
    BundlePart,
    encoded,
    fit,
    is_cut,
    total_bytes,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.redaction import credentials_in, value_redactor
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.render import render
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.shares import API_SHARE, FILE_OVERHEAD

CLUSTER = "cluster"


def inventory_secrets(variables: Mapping[str, Any]) -> Iterator[str]:
    yield from likely_secrets(variables)
    for text in strings_in(variables):
        yield from credentials_in(text)


def safe_path(path: str) -> str:
    """Names come from the hosts and the inventory. None may lead out of the directory, or need quoting in a link."""
    return "/".join(re.sub(r"[^A-Za-z0-9._-]|^\.", "_", part) for part in path.split("/") if part)


def _map_text(value: Any, change: Callable[[str], str]) -> Any:
    if isinstance(value, Mapping):
        return {key: _map_text(entry, change) for key, entry in value.items()}
    if isinstance(value, list):
        return [_map_text(entry, change) for entry in value]
    return change(value) if isinstance(value, str) else value


def _fit_parts(files: Mapping[str, str], room: int) -> dict[str, str]:
    """The API's files get their share, and whatever the hosts have not used."""
    of_api = {name: text for name, text in files.items() if name.startswith(CLUSTER)}
    of_hosts = {name: text for name, text in files.items() if name not in of_api}
    of_api = fit(of_api, max(int(room * API_SHARE), room - total_bytes(of_hosts)))
    return of_api | fit(of_hosts, room - total_bytes(of_api))


def assemble(
    parts: Mapping[str, BundlePart], status: Mapping[str, Any], secrets: Iterable[str], span: str, limit: int
) -> dict[str, str]:
    """The text of each file. parts: by directory. The hosts have already searched their files for the shapes."""
    redactor = value_redactor(secrets)

    def redact(text: str) -> str:
        return hide_shapes(redactor.text(text), keep_ids=True)

    files = {
        safe_path(f"{directory}/{name}"): redact(text) if directory == CLUSTER else redactor.text(text)
        for directory, part in parts.items()
        for name, text in part.files.items()
    }
    # Redacted before it is formatted, because escaping changes how a secret is spelled.
    status = _map_text(status, redact)
    gaps = [(directory, redact(gap)) for directory, part in parts.items() for gap in part.gaps]

    def reports(listed: Mapping[str, str]) -> dict[str, str]:
        listing: dict[str, list[tuple[str, int, bool]]] = {}
        for name, text in sorted(listed.items()):
            directory = "/".join(name.split("/")[: 1 if name.startswith(CLUSTER) else 2])
            listing.setdefault(directory, []).append((name, len(encoded(text)), is_cut(text)))
        values = {"status": status, "hosts": host_table(status["hosts"]), "span": span, "gaps": gaps}
        page = render("support_bundle.html.j2", **values, listing=listing)
        return {"index.html": page, "status.json": json.dumps({"status": status}, indent=2) + "\n"}

    files = {name: text for name, text in files.items() if text}
    files = _fit_parts(files, max(limit - total_bytes(reports({})) - FILE_OVERHEAD * len(files), 0))
    return {**reports(files), **files}


def write_archive(path: str, directory: str, files: Mapping[str, str]) -> None:
    """Only its owner can read the archive, and it appears only when it is complete."""
    with new_file(path) as stream, tarfile.open(fileobj=stream, mode="w:gz", compresslevel=6) as archive:
        for name, text in files.items():
            data, entry = encoded(text), tarfile.TarInfo(f"{directory}/{name}")
            entry.size, entry.mtime, entry.mode = len(data), int(time.time()), 0o600
            archive.addfile(entry, io.BytesIO(data))

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the public content of a host's certificate files, and replace them. Private keys are read only on request."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace

from ..certificates.inventory import PKI, ROTATION_RECORD, roles_on_host
from ..common import pem
from ..common.next_steps import THEN_RERUN, NextStep
from ..common.paths import LEAK_RECORD
from ..errors import CommandError, RefusedError
from ..host import kubeconfig_text
from ..host.file_cache import json_object
from ..host.host import Host
from ..host.key_pairs import NewFile, finish_switch, replace_files
from ..kubeadm.host import KubeadmHost
from .record import HostRecord, parse_record
from .slots import AUTHORITIES, KEYS, KUBECONFIG, LEAF, Slot, slots_of

# By path: `trust` (a bundle), `cert` (a certificate and its chain), and `problem` or, in a change, `key`.
Contents = Mapping[str, Mapping[str, str]]


class CertificateFiles:
    def __init__(self, host: Host, roles: Collection[str]) -> None:
        self._host = host
        self._slots = {slot.path: slot for slot in slots_of(roles_on_host(roles, host.read_text))}

    def read(self) -> dict[str, dict[str, str]]:
        texts = {path: self._host.read_text(path) for path in self._slots}
        return {path: self._public(self._slots[path], text) for path, text in texts.items() if text is not None}

    def _public(self, slot: Slot, text: str) -> dict[str, str]:
        if slot.form == KUBECONFIG:
            found = {
                name: pem.joined([kubeconfig_text.only_field(text, name, slot.path)]) for name in ("trust", "cert")
            }
            return {name: value for name, value in found.items() if value}
        if slot.form != LEAF:
            return {"trust": pem.joined([text])}
        # An earlier release may have been interrupted between the two files.
        has_key = KubeadmHost().is_key_pair(pem.joined([text]), pem.private_key(self._host.read_text(slot.key)))
        return {"cert": pem.joined([text]), **({} if has_key else {"problem": "its key does not match"})}

    def _with_keys(self) -> list[Slot]:
        return [slot for path in AUTHORITIES.values() if (slot := self._slots.get(path)) and slot.key]

    def missing_keys(self) -> list[str]:
        return [slot.subject for slot in self._with_keys() if not self._host.exists(slot.key)]

    def current_keys(self) -> dict[str, str]:
        return {slot.subject: pem.private_key(self._host.read_text(slot.key)) for slot in self._with_keys()}

    def stored_keys(self) -> dict[str, dict[str, str]]:
        """The old and the new key of each subject, as `prepare` stored them."""
        try:
            return dict(json.loads(self._host.read_text(KEYS) or "{}"))
        except (ValueError, TypeError):
            step = "Copy it from another host with the same role"
            raise RefusedError("The keys of the CA rotation are damaged", where=KEYS, next_step=step) from None

    def record(self) -> HostRecord | None:
        text = self._host.read_text(ROTATION_RECORD)
        return None if text is None else parse_record(text)

    def leak_group(self) -> str:
        """The temporary group of admin.conf, if a leaked one is shut out."""
        return str(json_object(self._host.read_text(LEAK_RECORD) or "").get("group", ""))

    def write_leak_group(self, group: str) -> bool:
        """An empty group deletes the record."""
        if self.leak_group() == group:
            return False
        self.write(LEAK_RECORD, json.dumps({"group": group}) + "\n" if group else None, 0o600)
        return True

    def write_record(self, record: HostRecord) -> None:
        self.write(ROTATION_RECORD, record.as_text())

    def prepare(self, record: HostRecord, keys: Mapping[str, Mapping[str, str]]) -> bool:
        """Store the record and this host's keys. A host that has entered a stage keeps its progress."""
        own = {slot.subject: keys[slot.subject] for slot in self._with_keys() if slot.subject in keys}
        current = self.record()
        has_record, has_keys = current and current.rotation == record.rotation, self.stored_keys() == own
        if not has_keys:
            self.write(KEYS, json.dumps(own) if own else None, 0o600)
        if not has_record:
            # After an extension, the host repeats its stage with the extended CAs.
            self.write_record(record.entering(current.stage) if current and record.rotation.extended else record)
        return not (has_record and has_keys)

    def forget(self) -> bool:
        found = [path for path in (KEYS, ROTATION_RECORD) if self._host.exists(path)]
        for path in found:
            self.write(path, None)
        return bool(found)

    def rendered(self, changes: Contents) -> dict[str, str | None]:
        """The new text of each file, None to delete it."""
        texts: dict[str, str | None] = {}
        for path, change in changes.items():
            slot, text = self._slots[path], self._host.read_text(path) or ""
            if slot.form == KUBECONFIG:
                for name, value in change.items():
                    text = kubeconfig_text.with_field(text, name, value)
                texts[path] = text
            elif slot.key == path:
                texts[path] = change["cert"] + (change.get("key") or pem.private_key(text))
            else:
                texts |= {slot.key: change["key"]} if "key" in change else {}
                texts[path] = change["cert"] if slot.form == LEAF else change["trust"] or None
        return texts

    def snapshot(self, paths: Iterable[str]) -> dict[str, str | None]:
        return {path: self._host.read_text(path) for path in paths}

    def write_all(self, texts: Mapping[str, str | None]) -> None:
        """The certificates and keys of a directory change at once."""
        with _disk_errors(", ".join(texts) or PKI):
            for folder in (PKI, f"{PKI}/etcd"):
                finish_switch(self._host.real(folder))
            replace_files({self._host.real(path): self._new_file(path, text, 0o644) for path, text in texts.items()})

    def write(self, path: str, text: str | None, mode: int = 0o644) -> None:
        """An existing file keeps its owner and mode, and a symbolic link keeps its target. None deletes the file."""
        with _disk_errors(path):
            replace_files({self._host.real(path): self._new_file(path, text, mode)})

    def _new_file(self, path: str, text: str | None, mode: int) -> NewFile | None:
        if text is None:
            return None
        file = NewFile.replacing(self._host.real(path), text.encode(), mode)
        return replace(file, mode=0o600) if pem.private_key(text) and file.mode & 0o007 else file


@contextmanager
def _disk_errors(where: str) -> Iterator[None]:
    try:
        yield
    except OSError as exc:
        raise CommandError(
            "A file of the CA rotation cannot be written",
            where=where,
            found=str(exc.strerror),
            next_step=NextStep("Check the disk's free space and mount options, ", THEN_RERUN),
        ) from exc

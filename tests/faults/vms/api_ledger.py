# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A slow writer of ConfigMaps and Secrets. Its acknowledged writes are kept in a file, so a campaign can resume."""

from __future__ import annotations

import base64
import contextlib
import json
import threading
import uuid
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

from lab.errors import LabError
from tests.e2e.observer import Observer, connect

NAMESPACE, LABEL = "default", "lab-ledger"
PAUSE_SECONDS, REQUEST_SECONDS = 4.0, 5.0
SECRET_EVERY = 4


@dataclass
class Ledger:
    """Each line of the file has an object's name, which is also its value, and the etcd revision of its write."""

    path: Path

    def acknowledged(self) -> dict[str, int]:
        return dict(map(json.loads, self.path.read_text(encoding="utf-8").splitlines())) if self.path.exists() else {}

    def record(self, name: str, revision: int) -> None:
        with self.path.open("a", encoding="utf-8") as stream:
            stream.write(json.dumps([name, revision]) + "\n")

    def lost(self, stored: Mapping[str, str]) -> list[str]:
        """The acknowledged writes that are missing or have another value."""
        return [name for name in self.acknowledged() if stored.get(name) != name]

    def roll_back(self, revision: int) -> list[str]:
        """Forget the writes that a restore to this revision discards, and return them."""
        before = self.acknowledged()
        self.path.write_text("", encoding="utf-8")
        for name in (name for name in before if before[name] <= revision):
            self.record(name, before[name])
        return [name for name in before if before[name] > revision]

    def write(self, api: Observer, *, secret: bool) -> None:
        name = f"{LABEL}-{uuid.uuid4().hex[:12]}"
        create = api.core.create_namespaced_secret if secret else api.core.create_namespaced_config_map
        body = {"metadata": {"name": name, "labels": {LABEL: ""}}, "stringData" if secret else "data": {"value": name}}
        self.record(name, int(create(NAMESPACE, body, _request_timeout=REQUEST_SECONDS).metadata.resource_version))

    @contextlib.contextmanager
    def writing(self, kubeconfig: Path) -> Iterator[None]:
        """Write during the block. The kubeconfig is read each time, because playbooks create and replace it."""
        stop = threading.Event()

        def keep_writing() -> None:
            turn = 0
            while not stop.is_set():
                # No client relies on a write that was not acknowledged.
                with contextlib.suppress(LabError, OSError), connect(kubeconfig.read_text("utf-8"), retries=0) as api:
                    self.write(api, secret=turn % SECRET_EVERY == 0)
                    turn += 1
                stop.wait(PAUSE_SECONDS)

        thread = threading.Thread(target=keep_writing, daemon=True)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()


def stored(api: Observer) -> dict[str, str]:
    """The values of the ledger's objects by name. The request fails if a Secret cannot be decrypted."""
    config_maps = api.core.list_namespaced_config_map(NAMESPACE, label_selector=LABEL).items
    secrets = api.core.list_namespaced_secret(NAMESPACE, label_selector=LABEL).items
    values = {item.metadata.name: item.data["value"] for item in config_maps}
    return values | {item.metadata.name: base64.b64decode(item.data["value"]).decode() for item in secrets}

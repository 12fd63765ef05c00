# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens the samples in tests/released/COMMIT/."""

from __future__ import annotations

import json
import lzma
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from tests.unit.plugins.module_utils.fake_host import FakeHost

RELEASED = Path(__file__).parents[2] / "released"


@dataclass(frozen=True)
class Sample:
    # Epoch seconds.
    written: int
    # The `mode` and `text` of each file, by host and path.
    hosts: dict[str, dict[str, dict[str, str]]]
    # API objects by path.
    objects: dict[str, Any]

    def copy_to(self, host: Host, name: str) -> None:
        for path, file in self.hosts[name].items():
            target = Path(host.real(path))
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_text(file["text"])
            target.chmod(int(file["mode"], 8))

    def host(self, folder: Path, name: str) -> FakeHost:
        """Write this host's files below `folder`."""
        host = FakeHost(folder / name)
        self.copy_to(host, name)
        return host

    def text(self, name: str, suffix: str) -> str:
        """The content of the host's only file whose path ends like this."""
        (text,) = (file["text"] for path, file in self.hosts[name].items() if path.endswith(suffix))
        return text


def load(name: str) -> Sample:
    """name: COMMIT/NAME, without a suffix."""
    (path,) = RELEASED.glob(f"{name}.json*")
    content = path.read_bytes()
    return Sample(**json.loads(lzma.decompress(content) if path.suffix == ".xz" else content))

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build Debian packages from binaries and texts."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from lab.shell import run

ARCH = "amd64"
REVISION = "1.1"


@dataclass(frozen=True)
class Deb:
    """A Debian package.

    `programs` maps installed paths to executable files. `texts` maps installed paths to file content.
    """

    name: str
    version: str
    depends: tuple[str, ...] = ()
    programs: Mapping[str, Path] = field(default_factory=dict)
    texts: Mapping[str, str] = field(default_factory=dict)
    conffiles: tuple[str, ...] = ()

    def build(self, folder: Path) -> None:
        """Write the package to a directory."""
        control = {
            "Package": self.name, "Version": f"{self.version}-{REVISION}", "Architecture": ARCH,
            "Maintainer": "lab <lab@localhost>", "Depends": ", ".join(self.depends), "Description": "built by the lab",
        }  # fmt: skip
        texts = {**self.texts, "/DEBIAN/control": "".join(f"{key}: {text}\n" for key, text in control.items() if text)}
        if self.conffiles:
            texts["/DEBIAN/conffiles"] = "".join(f"{path}\n" for path in self.conffiles)
        with tempfile.TemporaryDirectory(dir=folder) as work:
            root = Path(work)
            root.chmod(0o755)
            for path in (*self.programs, *texts):
                (root / path.lstrip("/")).parent.mkdir(parents=True, exist_ok=True)
            for path, program in self.programs.items():
                shutil.copy(program, root / path.lstrip("/"))
            for path, text in texts.items():
                (root / path.lstrip("/")).write_text(text)
            name = f"{self.name}_{self.version}-{REVISION}_{ARCH}.deb"
            run(["dpkg-deb", "--root-owner-group", "-Znone", "--build", root, folder / name])

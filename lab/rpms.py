# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""RPM specs, from which upstream/rpms builds a signed repository."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path


@dataclass(frozen=True)
class Rpm:
    """An RPM package.

    `programs` maps installed paths to binaries on the build machine. `texts` maps installed paths to file content.
    `directories` are the ones that the package owns.
    """

    name: str
    version: str
    requires: tuple[str, ...] = ()
    provides: tuple[str, ...] = ()
    programs: Mapping[str, str] = field(default_factory=dict)
    texts: Mapping[str, str] = field(default_factory=dict)
    directories: tuple[str, ...] = ()

    def spec(self) -> str:
        """The spec file."""
        lines = [f"Name: {self.name}", f"Version: {self.version}", "Release: 1", "License: GPL-3.0-or-later"]
        lines += ["Summary: Built by the lab", "AutoReqProv: no"]
        lines += [f"Requires: {name}" for name in self.requires] + [f"Provides: {name}" for name in self.provides]
        lines += ["%description", "Built by the lab.", "%install"]
        lines += [f"mkdir -p %{{buildroot}}{path}" for path in self.directories]
        for path, source in self.programs.items():
            lines.append(f"install -D -m 755 {shlex.quote(source)} %{{buildroot}}{path}")
        for path, text in self.texts.items():
            lines += [f"mkdir -p %{{buildroot}}{Path(path).parent}", f"cat >%{{buildroot}}{path} <<'END'"]
            lines += [text.rstrip("\n"), "END"]
        configuration = [f"%config(noreplace) {path}" for path in self.texts if path.startswith("/etc/")]
        others = [path for path in (*self.programs, *self.texts) if not path.startswith("/etc/")]
        owned = [f"%dir {path}" for path in self.directories]
        return "\n".join([*lines, "%files", *owned, *others, *configuration, ""])


def write_specs(folder: Path, packages: Sequence[Rpm]) -> None:
    """Write the spec files for the `rpms` script."""
    folder.mkdir(parents=True)
    for number, package in enumerate(packages):
        (folder / f"{number:02}-{package.name}.spec").write_text(package.spec())

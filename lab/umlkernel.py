# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the kernel for User-Mode Linux from Debian's source.

Debian's own build has no IPv4 tables, neither for nftables nor for iptables, so kube-proxy cannot work on it.
"""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from lab.cache import cached, content_key
from lab.debian import ANY_AGE, debootstrap
from lab.errors import LabError
from lab.settings import LAB_DIR
from lab.shell import run, say

# The kernel of Debian 13 lacks UML's seccomp mode, without which system calls are too slow for a control plane.
SUITE = "forky"
CONFIG = LAB_DIR / "vm-files" / "uml.config"


def build(cache: Path) -> Path:
    """Build or reuse a directory with linux.uml, and its modules in lib/modules."""

    def make(work: Path) -> None:
        source = cached(cache, "vmimage", "linux-source", content_key(SUITE), _fetch_source) / "linux"
        objects = work / "objects"
        command: list[str | Path] = ["make", "-s", "-C", source, "ARCH=um", f"O={objects}"]
        run([*command, f"KCONFIG_ALLCONFIG={CONFIG}", "allnoconfig"])
        if ignored := ignored_options(CONFIG.read_text("utf-8"), (objects / ".config").read_text("utf-8")):
            raise LabError(f"This kernel does not accept {', '.join(ignored)}.", f"Update {CONFIG}")
        say("Compiling the kernel, which takes up to 15 minutes on two cores.")
        run([*command, f"-j{len(os.sched_getaffinity(0))}", "linux", "modules"])
        # The guest's image has its own depmod.
        run([*command, f"INSTALL_MOD_PATH={work}", "DEPMOD=true", "modules_install"])
        shutil.copy(objects / "linux", work / "linux.uml")
        shutil.rmtree(objects)

    return cached(cache, "vmimage", "uml-kernel", content_key(SUITE, CONFIG), make)


def ignored_options(wanted: str, actual: str) -> list[str]:
    """Kconfig silently drops an option that is unknown, or whose dependencies are off."""
    lines = set(actual.splitlines())
    return [line for line in wanted.splitlines() if line.startswith("CONFIG_") and line not in lines]


def _fetch_source(work: Path) -> None:
    debootstrap(SUITE, "extract", ("linux-source",), work / "package", (ANY_AGE,))
    (archive,) = (work / "package/usr/src").glob("linux-source-*.tar.xz")
    (work / "linux").mkdir()
    run(["tar", "-xf", archive, "-C", work / "linux", "--strip-components=1"])
    shutil.rmtree(work / "package")

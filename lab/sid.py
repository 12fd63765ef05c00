# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with the programs that Ubuntu 26.04 has changed, in the versions of Debian unstable. It is not Ubuntu."""

from __future__ import annotations

from lab.debian import ANY_AGE
from lab.settings import LAB_DIR

SUITE = "sid"
EXTRA_PACKAGES = ("sudo-rs", "rust-coreutils")
FILES = LAB_DIR / "sid-files"
SETUP = "/usr/local/sbin/lab-sid"
OPTIONS = (
    ANY_AGE,
    f"--setup-hook=sync-in {FILES} /",
    f'--customize-hook=chroot "$1" {SETUP}',
)

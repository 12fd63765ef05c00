# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run pytest on one of the hosts' Pythons: python3 -m tests.pythons VERSION [ARGUMENT ...]."""

from __future__ import annotations

import os
import sys

from tests.pythons.interpreters import with_tools

if __name__ == "__main__":
    python = str(with_tools(sys.argv[1]))
    os.execv(python, [python, "-m", "pytest", *sys.argv[2:]])

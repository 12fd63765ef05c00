# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take screenshots of the dashboard and of a drill report with synthetic data. Prometheus serves the dashboard.

Usage: python3 -m tests.monitoring [DIRECTORY]
The rules are the real ones, except that alerts fire immediately. Requires a browser: apt-get install chromium
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from lab.settings import CHECKOUT
from tests.monitoring.browser import browser, pictures
from tests.monitoring.drill import drill_report
from tests.monitoring.served import dashboard, worlds

PICTURES = CHECKOUT / ".build" / "dashboard"


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m tests.monitoring", description=__doc__)
    parser.add_argument("directory", nargs="?", type=Path, default=PICTURES, help="default: %(default)s")
    args = parser.parse_args()
    if not browser():
        sys.stderr.write("No browser was found. Next: apt-get install chromium\n")
        return 2
    pages = {name: dashboard(world) for name, world in worlds().items()}
    taken = pictures({**pages, "drill": drill_report()}, args.directory)
    problems = [picture.problem for picture in taken if picture.problem]
    print("\n".join([*(str(picture.path) for picture in taken), *(problems or ["No page is wider than its window."])]))
    return int(bool(problems))


if __name__ == "__main__":
    sys.exit(main())

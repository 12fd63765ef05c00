"""A copy of the installer in an empty home directory, with doubles for `python -m venv` and pip."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

from tests.consistency.repo import ROOT

# It passes for Python 3.13 only if its name says so. pip writes each package's version into a file of that name.
PYTHON = f"""#!/bin/sh
case "$2" in *"< (3, 13)"*) exec test "${{0##*/}}" = python3.13 ;; esac
[ "$1 $2" = "-m venv" ] || exec "{sys.executable}" -S "$@"
mkdir -p "$3/bin"
cat >"$3/bin/pip" <<'END'
#!/bin/sh
[ -z "${{OFFLINE:-}}" ] || exit 1
while [ "$1" != -r ] && [ "$1" != -c ]; do shift; done
pins() {{ cat "$1"; sed -n 's|^-r |requirements/|p' "$1" | xargs cat; }}
pins "$2" | sed -n 's/==/ /p' | while read -r name version; do
    case "$* " in "-r "* | *" $name "*) echo "$version" >"${{0%/*}}/$name" ;; esac
done
END
chmod +x "$3/bin/pip"
"""


class Project:
    def __init__(self, home: Path, archive: Path | None = None) -> None:
        self.home, self.root = home, home / "my project"
        if archive:
            shutil.copytree(archive, self.root)
        else:
            shutil.copytree(ROOT / "requirements", self.root / "requirements")
            shutil.copy(ROOT / "Makefile", self.root)
        self.root.chmod(0o755)
        self.python = home / "python"
        for python in (self.python, home / "python3.13"):
            python.write_text(PYTHON)
            python.chmod(0o755)

    def make(self, target: str, **variables: str) -> subprocess.CompletedProcess[str]:
        env = {"HOME": str(self.home), "PATH": "/usr/bin:/bin", "PYTHON": str(self.python), **variables}
        return subprocess.run(["make", target], cwd=self.root, env=env, capture_output=True, text=True, check=False)

    def has(self, package: str) -> bool:
        return (self.root / ".venv" / "bin" / package).exists()

    def version(self, package: str) -> str:
        return (self.root / ".venv" / "bin" / package).read_text().strip()

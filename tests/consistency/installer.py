"""A copy of the installer in an empty home directory, with doubles for `python -m venv` and pip."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

from tests.consistency.repo import ROOT

# pip creates an empty command for each package that the requirements file pins.
PYTHON = f"""#!/bin/sh
[ "$1 $2" = "-m venv" ] || exec "{sys.executable}" -S "$@"
mkdir -p "$3/bin"
cat >"$3/bin/pip" <<'END'
#!/bin/sh
[ -z "${{OFFLINE:-}}" ] || exit 1
for file; do :; done
sed -n 's/==.*//p' "$file" | while read -r name; do : >"${{0%/*}}/$name"; done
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
        self.python.write_text(PYTHON)
        self.python.chmod(0o755)

    def make(self, target: str, **variables: str) -> subprocess.CompletedProcess[str]:
        env = {"HOME": str(self.home), "PATH": "/usr/bin:/bin", "PYTHON": str(self.python), **variables}
        return subprocess.run(["make", target], cwd=self.root, env=env, capture_output=True, text=True, check=False)

    def has(self, package: str) -> bool:
        return (self.root / ".venv" / "bin" / package).exists()

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the pinned Go toolchain, regardless of the Go version that is installed."""

from __future__ import annotations

import json
import re
import shutil
import tempfile
import time
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from lab.background import repeating
from lab.cache import cached
from lab.errors import LabError
from lab.shell import TAIL_LINES, output, run, say

GO_VERSION = "1.26.8"
TOOLCHAIN = f"golang.org/toolchain@v0.0.1-go{GO_VERSION}.linux-amd64"
# The first Go version that can download other toolchains itself.
FIRST_WITH_TOOLCHAINS = (1, 21)
PLACES = ("/usr/local/go/bin/go", "/usr/lib/go/bin/go")
BUILD_FLAGS = ("-mod=readonly", "-buildvcs=false", "-trimpath")
# The linker strips debug information, so the compiler need not generate it. The machine code is the same, which is why
# this flag is not part of any cache key. All builds must use the same compiler flags to share Go's build cache.
COMPILER_FLAGS = ("-gcflags=all=-dwarf=false",)
ALIGN_ROUNDS = 12
CLIENT_GO = "k8s.io/client-go"
PROGRESS_SECONDS = 30.0
REQUIREMENT = re.compile(r"^\t(\S+) (v\S+)(?: // indirect)?$", re.MULTILINE)
EXCLUSIONS = re.compile(r"^exclude \(.*?^\)", re.MULTILINE | re.DOTALL)


def find_go() -> tuple[str, tuple[int, int]] | None:
    """Find Go on this machine, with its version."""
    for candidate in (shutil.which("go"), *PLACES):
        if candidate and Path(candidate).is_file():
            version = re.search(r"go(\d+)\.(\d+)", output([candidate, "version"], env={"GOTOOLCHAIN": "local"}))
            if version:
                return candidate, (int(version[1]), int(version[2]))
    return None


def go_command(cache: Path) -> str:
    """Return a Go command that has the pinned version, or switches to it through GOTOOLCHAIN."""
    found = find_go()
    if found is None:
        raise LabError("Go is not installed on this machine.", "python3 -m lab deps")
    program, version = found
    if version >= FIRST_WITH_TOOLCHAINS:
        return program
    return str(cached(cache, "toolchain", "go", GO_VERSION, lambda work: _fetch(program, work)) / "bin" / "go")


def _fetch(program: str, work: Path) -> None:
    # An old Go can download the pinned toolchain as a module. Modules do not have executable bits.
    environment = {"GOMODCACHE": str(work / "modules"), "GOFLAGS": "-modcacherw", "GO111MODULE": "on"}
    run([program, "mod", "download", TOOLCHAIN], cwd=work, env=environment)
    root = next((work / "modules" / "golang.org").glob("toolchain@*"))
    for entry in root.iterdir():
        entry.rename(work / entry.name)
    shutil.rmtree(work / "modules")
    for directory in (work / "bin", *(work / "pkg" / "tool").glob("*")):
        for tool in directory.iterdir():
            tool.chmod(0o755)


def toolchain(module: Path) -> str:
    """Return the pinned Go version, or a newer one if the module requires it, as Kubernetes pre-releases do."""
    needed = re.search(r"^go ([\d.]+)", (module / "go.mod").read_text(encoding="utf-8"), re.MULTILINE)
    known = [GO_VERSION, *([needed[1]] if needed else [])]
    return max(known, key=lambda version: [int(part) for part in version.split(".")])


def _environment(module: Path) -> dict[str, str]:
    return {"GOTOOLCHAIN": f"go{toolchain(module)}", "GOFLAGS": "", "GOWORK": "off"}


def sources(cache: Path, module: Path, dependency: str) -> Path:
    """Return the source directory of a dependency, at the version that the module's go.mod pins."""
    words = [go_command(cache), "mod", "download", "-json", dependency]
    found = json.loads(run(words, cwd=module, env=_environment(module)).stdout)
    return Path(found["Dir"])


def download(cache: Path, module: Path, *, packages: Sequence[str], flags: tuple[str, ...], cgo: bool) -> None:
    """Download the modules that `build` needs for these packages, and compile nothing."""
    _go(cache, module, ["list", "-deps", *BUILD_FLAGS, *flags, *packages], cgo=cgo)


def build(
    cache: Path,
    module: Path,
    target: Path,
    *,
    name: str,
    packages: Sequence[str],
    flags: tuple[str, ...],
    cgo: bool,
    cross: Mapping[str, str] | None = None,
) -> None:
    """Build packages of a module into `target`, and report the progress. Uses only dependencies in its go.sum.

    cross: the environment variables that select another architecture.
    """
    environment = {**_build_environment(module, cgo), **(cross or {})}
    words = ["build", "-v", *BUILD_FLAGS, *COMPILER_FLAGS, *flags, "-o", f"{target}/", *packages]
    started = time.monotonic()
    with tempfile.NamedTemporaryFile() as log:

        def lines() -> list[str]:
            return Path(log.name).read_text(errors="replace").splitlines()

        with repeating(lambda: say(progress(name, lines(), time.monotonic() - started)), PROGRESS_SECONDS):
            done = run(_argv(cache, words), cwd=module, env=environment, check=False, log=log)
        if done.returncode:
            tail = "\n".join([line for line in lines() if not _is_package(line)][-TAIL_LINES:])
            raise LabError(f"go build in {module} exited with status {done.returncode}:\n{tail}")


def progress(name: str, lines: Sequence[str], seconds: float) -> str:
    """Summarize what `go build -v` has printed so far."""
    compiled = sum(map(_is_package, lines))
    state = f"{compiled} packages compiled" if compiled else "downloading or linking"
    return f"  {name}: {state}, {seconds // 60:.0f}:{int(seconds % 60):02} elapsed"


def _is_package(line: str) -> bool:
    """`go build -v` prints each package that it compiles. All its other lines have a space."""
    return len(line.split()) == 1


def tools(cache: Path, module: Path) -> list[str]:
    """Return the packages in the `tool` directive of a module's go.mod."""
    return [tool["Path"] for tool in json.loads(_go(cache, module, ["mod", "edit", "-json"]))["Tool"]]


def build_tests(cache: Path, module: Path, target: Path, *, package: str, flags: tuple[str, ...]) -> None:
    """Compile a package's tests into the binary `target`. The package may belong to a dependency."""
    _go(cache, module, ["test", "-c", "-vet=off", *BUILD_FLAGS, *COMPILER_FLAGS, *flags, "-o", target, package])


def requirements(module: Path) -> dict[str, str]:
    """Return the version of each dependency in a module's go.mod."""
    text = (module / "go.mod").read_text(encoding="utf-8")
    return dict(REQUIREMENT.findall(EXCLUSIONS.sub("", text)))


def align(cache: Path, module: Path, reference: Path, keep: Collection[str] = ()) -> None:
    """Pin the dependencies that two modules have in common, except those in `keep`, to the versions in `reference`.

    Go reuses a compiled package only if its version and the versions of all its imports are the same.
    """
    own = requirements(module).keys() - set(keep)
    # Kubernetes requires some of its staging modules as v0.0.0, which only its own replace directives can resolve.
    shared = {name: version for name, version in requirements(reference).items() if name in own and version != "v0.0.0"}
    pins = [f"-require={name}@{version}" for name, version in shared.items()]
    exclusions: list[str] = []
    # An older version than a dependency asks for may not compile, so only client-go, the largest part, is worth that.
    listing = ["list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", f"{CLIENT_GO}/kubernetes"]
    needed = _go(cache, reference, listing).split() if CLIENT_GO in shared else []
    for _round in range(ALIGN_ROUNDS):
        _go(cache, module, ["mod", "edit", *pins, *exclusions])
        _go(cache, module, ["mod", "tidy"])
        # Go chooses the highest version that any dependency requires, unless go.mod excludes that version.
        selected = requirements(module)
        raised = [name for name in shared if name in needed and selected.get(name, shared[name]) != shared[name]]
        if not raised:
            return
        exclusions = [f"-exclude={name}@{selected[name]}" for name in raised]
    raise LabError(f"{module / 'go.mod'} still needs newer versions than {reference.name}: {', '.join(raised)}")


def _go(cache: Path, module: Path, words: Sequence[str | Path], *, cgo: bool = False) -> str:
    return run(_argv(cache, words), cwd=module, env=_build_environment(module, cgo)).stdout


def _argv(cache: Path, words: Sequence[str | Path]) -> list[str | Path]:
    return ["nice", "-n", "10", go_command(cache), *words]


def _build_environment(module: Path, cgo: bool) -> dict[str, str]:
    return {
        **_environment(module),
        "GOOS": "linux",
        "GOARCH": "amd64",
        # The compiler and the linker collect garbage only when they approach the memory limit.
        "GOGC": "off",
        "GOMEMLIMIT": "2GiB",
        "CGO_ENABLED": "1" if cgo else "0",
    }

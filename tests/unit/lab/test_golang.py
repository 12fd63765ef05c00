"""Toolchain selection, version stamps, trimmed plugins, and dependencies shared with Kubernetes."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab import golang
from lab.components import KUBERNETES_CLIENTS, TrimmedMain, components, kubernetes
from lab.errors import LabError
from lab.releases import DEFAULT, release


@pytest.mark.parametrize(("line", "newer"), [("go 1.26", ""), ("go 1.26.0", ""), ("go 9.1.0", "9.1.0"), ("", "")])
def test_a_module_may_need_a_newer_go(tmp_path: Path, line: str, newer: str) -> None:
    (tmp_path / "go.mod").write_text(f"module lab/x\n\n{line}\n\ntool x\n")
    assert golang.toolchain(tmp_path) == (newer or golang.GO_VERSION)


def test_a_pre_release_reports_its_version() -> None:
    assert "k8s.io/component-base/version.gitVersion=v1.38.0-rc.0" in kubernetes("1.38.0-rc.0").stamps
    assert "k8s.io/component-base/version.gitMinor=38" in kubernetes("1.38.0-rc.0").stamps


def test_blank_imports_are_replaced_or_dropped() -> None:
    main = TrimmedMain("x", "main.go", {"x/all": ("x/a", "x/b"), "x/udp": ()})
    source = 'import (\n\t_ "x/all"\n\t_ "x/udp"\n\t_ "x/udplite"\n)\n'
    assert main.rewrite(source).split() == ["import", "(", "_", '"x/a"', "_", '"x/b"', "_", '"x/udplite"', ")"]
    with pytest.raises(LabError, match="does not import x/udp"):
        main.rewrite('import _ "x/all"')


@pytest.mark.parametrize("name", KUBERNETES_CLIENTS)
def test_the_default_release_compiles_client_go_once(name: str) -> None:
    parts = components(release(DEFAULT))
    own, reference = (golang.requirements(parts[one].module) for one in (name, "kubernetes"))
    for module in ("k8s.io/client-go", "k8s.io/api", "golang.org/x/net", "google.golang.org/protobuf"):
        assert own[module] == reference[module], "Run: python3 -m lab align"


@pytest.mark.parametrize(("keep", "is_excluded"), [((), True), ((golang.CLIENT_GO,), False)])
def test_newer_versions_are_excluded_only_to_share_client_go(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, keep: tuple[str, ...], is_excluded: bool
) -> None:
    own, reference, calls = tmp_path / "own", tmp_path / "reference", []

    def write(module: Path, net: str) -> None:
        module.mkdir(exist_ok=True)
        (module / "go.mod").write_text(f"require (\n\t{golang.CLIENT_GO} v0.37.0\n\tx/net {net}\n)\n")

    def go(_cache: Path, _module: Path, words: list[str]) -> str:
        calls.extend(words)
        write(own, "v1.0.0" if "-exclude=x/net@v1.1.0" in calls else "v1.1.0")
        return f"{golang.CLIENT_GO} x/net"

    write(own, "v1.1.0")
    write(reference, "v1.0.0")
    monkeypatch.setattr(golang, "_go", go)
    golang.align(tmp_path, own, reference, keep)
    assert golang.requirements(own)["x/net"] == ("v1.0.0" if is_excluded else "v1.1.0")
    # containerd's go.sum lacks most of client-go's dependencies, so listing them there fails.
    assert ("list" in calls) == is_excluded


def test_a_build_reports_its_progress_and_its_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "go.mod").touch()
    script = "echo 'go: downloading x v1'; echo 'a.go:1: undefined: b'; seq 40; sleep 0.5; exit 1"
    monkeypatch.setattr(golang, "_argv", lambda _cache, _words: ["sh", "-c", f"({script}) >&2"])
    monkeypatch.setattr(golang, "PROGRESS_SECONDS", 0.05)
    with pytest.raises(LabError, match="undefined: b"):
        golang.build(tmp_path, tmp_path, tmp_path, name="etcd", packages=["tool"], flags=(), cgo=False)
    assert "etcd: 40 packages compiled, 0:" in capsys.readouterr().err

"""`make install` gives users no test tools, takes none from developers, and says what is missing."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.consistency.installer import Project
from tests.consistency.test_requirements import pins


@pytest.fixture
def project(tmp_path: Path) -> Project:
    return Project(tmp_path)


@pytest.mark.slow
def test_only_venv_adds_the_test_tools_and_install_keeps_them(project: Project) -> None:
    assert project.make("install").returncode == 0
    assert project.has("ansible-core")
    assert not project.has("pytest")
    assert (project.root / ".build/collections/ansible_collections/quorum/kubeadm").samefile(project.root)
    assert project.make("venv").returncode == 0
    assert project.has("pytest")
    assert "keeping the test tools" in project.make("install").stdout
    assert project.has("pytest")
    (project.root / ".venv").unlink()
    assert project.make("install").returncode == 0
    assert not project.has("pytest")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("target", "python", "pinned_in"),
    [("install", "python", "run"), ("install", "python3.13", "newest"), ("venv", "python3.13", "run")],
)
def test_only_install_takes_the_newest_ansible(project: Project, target: str, python: str, pinned_in: str) -> None:
    assert project.make(target, PYTHON=str(project.home / python)).returncode == 0
    for package in pins("run"):
        assert project.version(package) == pins(pinned_in)[package]
    assert project.has("pytest") == (target == "venv")


@pytest.mark.slow
def test_install_prefers_a_python_for_the_newest_ansible(project: Project) -> None:
    # The system's own Python may be new enough too, and must not download anything.
    script = project.root / "requirements" / "venv.sh"
    script.write_text(script.read_text().replace("/usr/bin/python3", str(project.python)))
    assert project.make("install", PYTHON="", PATH=f"{project.home}:/usr/bin:/bin").returncode == 0
    assert project.version("ansible-core") == pins("newest")["ansible-core"]


@pytest.mark.slow
def test_a_failed_download_is_repeated(project: Project) -> None:
    assert "pip could not install" in project.make("install", OFFLINE="1").stderr
    assert project.make("install").returncode == 0
    assert project.has("ansible-core")


def test_an_environment_that_the_user_created_is_left_alone(project: Project) -> None:
    (project.root / ".venv" / "bin").mkdir(parents=True)
    (project.root / ".venv" / "bin" / "black").touch()
    assert "was not created by make install" in project.make("install").stderr
    assert project.has("black")


def test_a_directory_whose_configuration_ansible_ignores_is_refused(project: Project) -> None:
    project.root.chmod(0o777)
    done = project.make("install")
    assert done.returncode != 0
    assert "chmod o-w ." in done.stderr


@pytest.mark.parametrize(
    ("release", "advice"),
    [
        ('ID=debian\nVERSION_ID="12"', "apt install python3-venv"),
        ('ID=debian\nVERSION_ID="11"', "use a newer one"),
        ('ID=ubuntu\nID_LIKE=debian\nVERSION_ID="22.04"', "apt install python3.11-venv"),
        ('ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"', "apt install python3-venv"),
        ('ID="rocky"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.4"', "dnf install python3.12"),
        ("ID=arch", "your package manager"),
    ],
)
def test_a_missing_python_names_the_package(project: Project, release: str, advice: str) -> None:
    (project.home / "os-release").write_text(release)
    done = project.make("install", PYTHON="false", OS_RELEASE=str(project.home / "os-release"))
    assert done.returncode != 0
    assert advice in done.stderr

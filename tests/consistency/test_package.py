"""The built collection contains the runtime files, the installer, the manual and the examples, and nothing else."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest

from tests.consistency import pages
from tests.consistency.installer import Project
from tests.consistency.repo import MODULES, ROLES, ROOT, ROUTED, load, playbook_files

RUNTIME = {"meta", "plugins", "roles", "playbooks"}
METADATA = {"FILES.json", "MANIFEST.json", "LICENSE"}
# What `make install` needs in the unpacked archive.
INSTALLER = {"Makefile", "ansible.cfg", "requirements/run.txt", "requirements/newest.txt", "requirements/venv.sh"}
INSTALLER |= {"requirements/completion.sh", "requirements/completion-words"}
# These directories hold pages of the manual, or pages that it links to.
MANUAL = {"docs", "bench", "lab", "maintenance", "tests"}
# Files that a user's checkout may contain and that must never be published.
PRIVATE = (
    "cluster/hosts.yml",
    "inventories/example-stacked/.kube/config",
    "inventories/example-stacked/.drills/report.json",
    "inventories/example-stacked/.vault_pass",
    "inventories/example-stacked/kubeconfig",
    "inventories/example-stacked/admin.conf",
    "inventories/production/hosts.yml",
    "inventories/eu/hosts.yml",
    "inventories/examples/hosts.yml",
)


def run(*command: str | Path, cwd: Path, **env: str) -> str:
    done = subprocess.run(command, cwd=cwd, env=os.environ | env, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def files(folder: Path) -> list[str]:
    return sorted(str(path.relative_to(folder)) for path in folder.rglob("*") if path.is_file())


@pytest.fixture(scope="module")
def checkout(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A Git repository with the current working tree, and untracked private files."""
    target = tmp_path_factory.mktemp("checkout")
    for name in run("git", "ls-files", "--cached", "--others", "--exclude-standard", "-z", cwd=ROOT).split("\0"):
        if (ROOT / name).is_file():
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, target / name)
    git = ("git", "-c", "user.name=Test", "-c", "user.email=test@example.com")
    for command in (("init", "-q"), ("add", "--all"), ("commit", "-q", "-m", "Test")):
        run(*git, *command, cwd=target, GIT_CONFIG_GLOBAL=os.devnull)
    for name in PRIVATE:
        (target / name).parent.mkdir(exist_ok=True)
        (target / name).write_text("secret")
    return target


@pytest.fixture(scope="module")
def unpacked(checkout: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    target = tmp_path_factory.mktemp("galaxy")
    run("ansible-galaxy", "collection", "build", "--output-path", target, cwd=checkout)
    (archive,) = target.glob("quorum-kubeadm-*.tar.gz")
    with tarfile.open(archive) as tar:
        tar.extractall(target / "unpacked")
    return target / "unpacked"


@pytest.fixture(scope="module")
def names(unpacked: Path) -> list[str]:
    return files(unpacked)


@pytest.mark.slow
def test_package_holds_no_development_files(names: list[str]) -> None:
    assert set(names) >= INSTALLER
    names = [name for name in names if name not in INSTALLER]
    code = [
        name for name in names if not name.endswith(".md") and not name.startswith(("docs/examples/", "docs/images/"))
    ]
    assert {Path(name).parts[0] for name in code} == RUNTIME | METADATA | {"inventories"}
    assert {Path(name).parts[0] for name in names if "/" in name} == RUNTIME | MANUAL | {"inventories"}
    assert not [name for name in names if name.endswith((".pyc", ".tar.gz")) or "__pycache__" in name]


@pytest.mark.slow
def test_package_holds_every_runtime_file(checkout: Path, names: list[str]) -> None:
    """This includes data files: option specifications, alert rules and HTML templates."""
    assert set(run("git", "ls-files", *RUNTIME, cwd=checkout).splitlines()) <= set(names)


@pytest.mark.slow
def test_package_holds_the_example_inventories_and_no_private_file(checkout: Path, names: list[str]) -> None:
    examples = run("git", "ls-files", "inventories/example-*", cwd=checkout).splitlines()
    assert "inventories/example-stacked/hosts.yml" in examples
    assert {name for name in names if name.startswith("inventories/")} == set(examples)


@pytest.mark.slow
def test_a_git_install_matches_the_archive_and_loads(checkout: Path, names: list[str], tmp_path: Path) -> None:
    env = {"ANSIBLE_COLLECTIONS_PATH": str(tmp_path), "PYTHONPATH": ""}
    run("ansible-galaxy", "collection", "install", f"git+file://{checkout}", cwd=tmp_path, **env)
    installed = tmp_path / "ansible_collections" / "quorum" / "kubeadm"
    assert files(installed) == names
    inventory = installed / "inventories" / "example-stacked"
    listed = run("ansible-playbook", "quorum.kubeadm.verify", "-i", inventory, "--list-hosts", cwd=tmp_path, **env)
    assert "gpu1" in listed


@pytest.mark.slow
def test_the_unpacked_archive_installs_itself_and_loads(unpacked: Path, tmp_path: Path) -> None:
    project = Project(tmp_path, unpacked)
    assert project.make("install").returncode == 0
    # The double of pip installs no Ansible, so this one comes from the tests' environment.
    command = ("ansible-playbook", "quorum.kubeadm.verify", "-i", "inventories/example-stacked", "--list-hosts")
    env = ("env", "-i", f"HOME={project.home}", f"PATH={os.environ['PATH']}", "LC_ALL=C.UTF-8")
    assert "gpu1" in run(*env, *command, cwd=project.root)
    explained = run(*env, "ansible-playbook", "quorum.kubeadm.help", "-e", "playbook=upgrade", cwd=project.root)
    assert "Guide: docs/upgrade.md" in explained
    assert "need a Git checkout" in project.make("test").stderr


@pytest.mark.slow
def test_the_execution_environment_lists_the_controller_requirements(unpacked: Path) -> None:
    def packages(path: Path) -> set[str]:
        return set(re.findall(r"^[a-z][\w-]*", path.read_text(), re.MULTILINE))

    dependencies = load(unpacked / "meta" / "execution-environment.yml")["dependencies"]
    assert packages(unpacked / dependencies["python"]) == packages(ROOT / "requirements" / "run.txt") - {"ansible-core"}
    assert "skopeo" in packages(unpacked / dependencies["system"])


@pytest.mark.slow
def test_package_holds_every_role_and_module(names: list[str]) -> None:
    for role in ROLES:
        assert f"roles/{role}/meta/argument_specs.yml" in names
    for module in MODULES:
        assert f"plugins/modules/{module}.py" in names
        assert module in ROUTED or f"plugins/action/{module}.py" in names
    for path in playbook_files():
        assert str(path.relative_to(ROOT)) in names


@pytest.mark.slow
def test_links_of_the_package_resolve(unpacked: Path) -> None:
    lost = [
        f"{path.relative_to(unpacked)}: {name}"
        for path in unpacked.rglob("*.md")
        for name, _anchor in pages.links(path.read_text())
        if not (path.parent / name).exists()
    ]
    assert not lost, "remove them from build_ignore in galaxy.yml, or mention the file without a link"


@pytest.mark.slow
def test_galaxy_metadata() -> None:
    galaxy = load(ROOT / "galaxy.yml")
    assert (galaxy["namespace"], galaxy["name"]) == ("quorum", "kubeadm")
    assert galaxy["license"] == ["GPL-3.0-or-later"]
    assert galaxy["dependencies"] == {}, "the roles need only ansible-core"


@pytest.mark.slow
def test_the_changelog_starts_with_this_version_and_has_every_version_added() -> None:
    releases = re.findall(r"^## (\d+\.\d+\.\d+)\b", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)
    assert releases[0] == load(ROOT / "galaxy.yml")["version"]
    assert len(releases) == len(set(releases))
    # A release's own commit cannot contain its hash, so only the newest heading may lack one.
    with_commit = re.findall(r"^## (\S+) \([0-9a-f]{8}\) ", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)
    assert set(releases[1:]) <= set(with_commit)
    sources = [path.read_text() for pattern in ("*/*.py", "*/*.yml") for path in (ROOT / "plugins").glob(pattern)]
    major, minor, _patch = releases[0].split(".")
    upcoming = [f"{major}.{int(minor) + 1}.0"] if "\n## Unreleased\n" in (ROOT / "CHANGELOG.md").read_text() else []
    assert set(re.findall(r"version_added: (\S+)", "\n".join(sources))) <= {*releases, *upcoming}


@pytest.mark.slow
def test_playbooks_use_the_full_names_of_our_roles_and_modules() -> None:
    for path in playbook_files("**/*.yml"):
        text = path.read_text()
        for role in ROLES:
            assert f"name: {role}\n" not in text, (
                f"{path.name}: quorum.kubeadm.{role} is found wherever it is installed"
            )

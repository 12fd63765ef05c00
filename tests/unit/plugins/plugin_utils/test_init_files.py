"""init never replaces a file, and the recommended ansible.cfg has one source."""

from __future__ import annotations

import configparser
import errno
import re
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import files

ROOT = Path(__file__).parents[4]
CONTENT = {"hosts.yml": "new", "group_vars/all.yml": "new"}
# These would affect the other playbooks of a user's project.
ONLY_IN_CHECKOUT = r"(?m)^(collections_path|gathering|retry_files_enabled) = .*\n"


def tree(folder: Path) -> dict[str, str]:
    return {str(path.relative_to(folder)): path.read_text() if path.is_file() else "" for path in folder.rglob("*")}


def test_only_a_missing_or_empty_directory_is_written(tmp_path: Path) -> None:
    (tmp_path / "empty").mkdir()
    for name in ("empty", "deep/missing"):
        files.require_unused(str(tmp_path / name))
        files.write_inventory(str(tmp_path / name), CONTENT)
        assert tree(tmp_path / name) == {**CONTENT, "group_vars": ""}
    before = tree(tmp_path)
    for name in ("empty", "empty/hosts.yml"):
        with pytest.raises(RefusedError, match="never overwrites"):
            files.write_inventory(str(tmp_path / name), {"hosts.yml": "other"})
    assert tree(tmp_path) == before


def test_the_current_directory_is_never_replaced(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    with pytest.raises(RefusedError, match="-e init_dir=PATH"):
        files.require_unused(".")


def test_a_failed_write_leaves_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def write_file(path: str, content: str, _mode: None) -> None:
        if path.endswith("all.yml"):
            raise OSError(errno.ENOSPC, "No space left on device")
        Path(path).write_text(content)

    monkeypatch.setattr(files, "write_file", write_file)
    with pytest.raises(InputError, match="No space left"):
        files.write_inventory(str(tmp_path / "cluster"), CONTENT)
    assert tree(tmp_path) == {}


def test_ansible_cfg_is_written_only_if_none_is_in_effect(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert files.provide_configuration("/checkout/ansible.cfg", is_recommended=True, check_mode=False) == []
    assert "left as it is" in files.provide_configuration("/etc/ansible.cfg", is_recommended=False, check_mode=False)[0]
    assert "Would write" in files.provide_configuration("", is_recommended=False, check_mode=True)[0]
    assert tree(tmp_path) == {}
    files.provide_configuration("", is_recommended=False, check_mode=False)
    assert tree(tmp_path) == {"ansible.cfg": files.RECOMMENDED.read_text()}


def test_an_ansible_cfg_that_ansible_ignores_is_kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    tmp_path.chmod(0o777)
    (tmp_path / "ansible.cfg").write_text("mine")
    (note,) = files.provide_configuration("", is_recommended=False, check_mode=False)
    assert note.endswith(f"export ANSIBLE_CONFIG={tmp_path}/ansible.cfg")
    assert tree(tmp_path) == {"ansible.cfg": "mine"}


def settings(text: str) -> dict[tuple[str, str], str]:
    parser = configparser.ConfigParser(interpolation=None)
    parser.read_string(text)
    return {(section, name): value for section in parser.sections() for name, value in parser[section].items()}


def test_the_checkout_and_the_manual_have_the_recommended_settings() -> None:
    recommended = files.RECOMMENDED.read_text()
    assert re.sub(ONLY_IN_CHECKOUT, "", (ROOT / "ansible.cfg").read_text()) == recommended
    (block,) = re.findall(r"(?s)```ini\n(\[defaults\].*?)```", (ROOT / "docs" / "install.md").read_text())
    assert settings(block) == settings(recommended)

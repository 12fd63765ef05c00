# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Secret settings of add-ons arrive intact, and reach neither the most verbose output nor any module's arguments."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.unit.addon_world import SECRET, addon_file, thing
from tests.unit.plays.rehearsal import Rehearsal, serving

UNSAFE = "{{ not-a-template }}"


def with_addons(folder: Path, text: str) -> tuple[Rehearsal, tuple[str, ...]]:
    """text: the group_vars file, in which PATH is an add-on file and VAULTED is the encrypted secret."""
    plays, password = serving(folder), folder / "password"
    password.write_text("vault password")
    command = [
        str(Path(sys.executable).parent / "ansible-vault"),
        "encrypt_string",
        "--vault-password-file",
        str(password),
    ]
    vaulted = subprocess.run(command, input=SECRET, capture_output=True, text=True, check=True).stdout
    # Preflight passes only if both values match their patterns.
    settings = {
        "key": {"secret": True, "required": True, "pattern": "hunter2-s[3]cret"},
        "text": {"pattern": re.escape(UNSAFE)},
    }
    secret = thing("Secret", stringData={"key": {"$setting": "key"}})
    path = addon_file(folder, settings=settings, kernel_modules=["rbd"], objects=[secret])
    (plays.folder / "group_vars").mkdir()
    (plays.folder / "group_vars" / "all.yml").write_text(text.replace("PATH", path).replace("VAULTED", vaulted))
    return plays, ("-vvv", "--diff", "--vault-password-file", str(password))


def test_site_never_shows_a_secret(tmp_path: Path) -> None:
    settings = f"  settings:\n    text: !unsafe '{UNSAFE}'\n    key: VAULTED\n"
    text = f"kube_source: public\nkube_addons:\n- name: PATH\n{settings}"
    plays, words = with_addons(tmp_path, text)
    assert plays.play("site", *words) == 0, plays.output[-3000:]
    assert plays.of("addon_apply")
    assert plays.of("release_images")
    assert SECRET not in plays.output
    assert SECRET not in (plays.folder / "calls.jsonl").read_text()
    assert plays.of("node_info", "w1")[0].arguments["kernel_modules"] == ["rbd"]
    loaded = {
        call.host: call.arguments["kernel_modules"]
        for call in plays.of("host_config")
        if "kernel_modules" in call.arguments
    }
    assert ("rbd" in loaded["w1"], "rbd" in loaded["lb1"]) == (True, False)


@pytest.mark.parametrize(
    ("playbook", "text", "words"),
    [
        ("site", "kube_addons:\n- name: PATH\n  settings:\n    kye: VAULTED\n", "Rename it to key"),
        (
            "site",
            "kube_addons:\n- name: PATH\n  settings:\n    text: '{{ typo }}'\n    key: VAULTED\n",
            "'typo' is undefined",
        ),
        ("site", "kube_addons:\n  web:\n    key: VAULTED\n", "it must be a list, but is a mapping"),
        ("bundle", "kube_bundle_arch: amd64\nkube_addons:\n  web:\n    key: VAULTED\n", "kube_addons is a mapping"),
    ],
    ids=["misspelled", "undefined", "mapping", "bundle"],
)
def test_a_mistake_stops_the_run_without_showing_the_secret(
    tmp_path: Path, playbook: str, text: str, words: str
) -> None:
    plays, options = with_addons(tmp_path, text)
    assert plays.play(playbook, *options) != 0
    assert words in " ".join(plays.output.split()), plays.output[-3000:]
    assert SECRET not in plays.output
    assert plays.order() == []

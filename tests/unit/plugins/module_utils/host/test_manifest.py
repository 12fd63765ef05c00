# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manifests in generated styles are read as PyYAML reads them, and edits change nothing else."""

import json
import random

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import flags_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.yaml_source import parse
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.manifests import settings_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import manifest_flags
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.etcd_manifest import with_guard, with_uid
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubeadm_files import command_line
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.manifest import read_manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.running_manifest import differing_flags

PIECES = [*"abc   \n\n\t#:,-?'\"\\{}[]&*!|>%@=é😀", ": ", " #", "- ", "---", "long words in a row "]
EDITED = """\
kind: Pod
metadata:  # ours
  name: etcd
spec:
  containers:
  - {name: sidecar, image: other, command: [other, --data-dir=/other]}
  - command:
    - etcd
    - --data-dir=/ssd  # it's faster
    # - --data-dir=/old
    - --name
    - cp1  # the host
    - --initial-advertise-peer-urls=https://a:2380  # private
    - --initial-cluster=cp1=https://a:2380  # from kubeadm
    image: "etcd:3"  # pinned
    name: etcd
"""


def pod(*words: str) -> dict[str, object]:
    container = {"name": "a", "command": ["a", *words], "image": "a:1"}
    return {"kind": "Pod", "metadata": {"name": "a"}, "spec": {"containers": [container]}}


def in_any_style(document: object, rng: random.Random) -> str:
    text = yaml.dump(
        document,
        Dumper=yaml.CSafeDumper,
        default_flow_style=rng.choice((True, False, False, None)),
        default_style=rng.choice((None, None, "'", '"', "|", ">")),
        width=rng.choice((20, 200)),
        indent=rng.choice((2, 4)),
        allow_unicode=rng.random() < 0.5,
        explicit_start=rng.random() < 0.2,
        line_break=rng.choice(("\n", "\n", "\r\n")),
    )
    assert parse(text) == yaml.safe_load(text), text
    # The emitter changes a folded scalar that starts with a space.
    if rng.random() < 0.1 or parse(text) != document:
        return json.dumps(document, indent=rng.choice((None, 2)), ensure_ascii=False)
    return text


@pytest.mark.parametrize("seed", range(4))
def test_generated_styles(seed: int) -> None:
    rng = random.Random(seed)
    for _case in range(40):
        old, new, word = ("".join(rng.choices(PIECES, k=rng.randint(1, 9))) for _value in range(3))
        document = {word: [old, {"b": new}], "same": [pod(word)] * 2}
        text = in_any_style(document, rng)
        assert parse(text) == document, text
        text = in_any_style(pod(f"--x={old}", "--y", f"v{word}"), rng)
        assert (manifest_flags.flag(text, "x"), manifest_flags.flag(text, "y")) == (old, f"v{word}"), text
        load = json.loads if text.endswith("}") else yaml.safe_load
        assert load(manifest_flags.with_flag(text, "x", new)) == pod(f"--x={new}", "--y", f"v{word}"), text
        assert load(manifest_flags.without_flags(text, ["x"])) == pod("--y", f"v{word}"), text
        assert load(manifest_flags.without_flags(text, ["y"])) == pod(f"--x={old}"), text


@pytest.mark.parametrize(("name", "value"), [("data-dir", "/ssd"), ("name", "cp1")])
def test_all_users_of_a_manifest_agree(name: str, value: str) -> None:
    assert manifest_flags.flag(EDITED, name) == value
    assert flags_of(command_line(EDITED))[name] == value
    assert settings_of("etcd", EDITED)[f"--{name}"] == value
    assert f"--{name}" not in differing_flags("etcd", EDITED, ["etcd", f"--{name}={value}"])
    assert read_manifest(EDITED).image == "etcd:3"


def test_edits_keep_every_comment() -> None:
    edited = with_uid(with_guard(manifest_flags.with_flag(EDITED, "data-dir", "/new")), "1")
    assert all(line[line.index("#") :] in edited for line in EDITED.splitlines() if "#" in line)
    document = yaml.safe_load(edited)
    assert document["metadata"]["uid"] == "1"
    assert {"--data-dir=/new", "--initial-cluster-state=existing"} < set(document["spec"]["containers"][1]["command"])


def test_a_damaged_manifest_defines_no_pod_but_keeps_its_intact_lines() -> None:
    damaged = EDITED.replace("spec:", "spec: [")
    assert (read_manifest(damaged).pod, command_line(damaged)) == ("", None)
    assert (read_manifest(damaged).image, manifest_flags.flag(damaged, "data-dir")) == ("etcd:3", "/ssd")

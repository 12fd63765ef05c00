# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add-on files and kube_addons entries: what is accepted, what is refused, and in which order add-ons install."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.release import parse_release
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.request import AddonRequest, parse_requests
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from tests.unit.addon_world import DIGEST, IMAGE, SECRET, addon_file

URL, SUM = "https://example.com/web.yaml", "b" * 64
RAW: dict[str, Any] = {
    "name": "web",
    "version": "1.2.3",
    "kubernetes": "1.34.0",
    "manifest": URL,
    "sha256": SUM,
    "images": {IMAGE: DIGEST},
}
STEPS = {"manifest": None, "sha256": None}


@pytest.mark.parametrize("name", catalog.known_names())
def test_every_built_in_file_is_valid(name: str) -> None:
    addon = catalog.load(name)
    assert addon.name == name
    assert all(file.url.startswith("https://") and file.sha256 for file in addon.files)
    assert addon.original_format == (name == "metrics-server")
    assert all(setting.description for setting in addon.settings.values())


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"replicas": 2}, "unknown: replicas"),
        ({"sha256": ""}, "missing: sha256"),
        ({"sha256": "abc"}, "Set sha256 to 64 hexadecimal digits"),
        ({"version": 1.1}, "a version in quotes"),
        ({"images": {"example.com/web": DIGEST}}, "example.com/web"),
        ({"images": {"example.com/web:1": "latest"}}, "sha256:"),
        ({"manifest": "file:///etc/passwd"}, "Set manifest to an http or https URL"),
        ({"manifest": None, "chart": "oci://example.com/web"}, "helm pull"),
        ({"chart": URL}, "manifest and chart"),
        ({"values": {"a": 1}}, "no effect"),
        ({"manifest": [{"url": URL}], "sha256": None}, "missing: sha256"),
        ({"steps": [{"objects": []}]}, "Move them into a step"),
        ({**STEPS, "steps": [{"name": "a", "objects": []}] * 2}, "same name"),
        ({**STEPS, "steps": [{"when": "tls", "objects": []}]}, "unknown name"),
        ({**STEPS, "objects": [{"a": {"$setting": "to_string(tsl)"}}], "settings": {"tls": {}}}, "tsl in to_string"),
        ({**STEPS, "objects": [{"a": {"$cluster": "node"}}]}, "Use nodes, schedulable"),
        ({**STEPS, "objects": [{"a": {"$settings": "tls"}}]}, "substitution is malformed"),
        ({"kubernetes": 1.34}, "three numbers"),
        ({"kubernetes": {"oldest": "1.37", "newest": "1.36"}}, "is empty"),
        ({"namespace_labels": {"a": "b"}}, "needs a namespace"),
        ({"settings": {"a": {"type": "boolean", "format": "url"}}}, "cannot have format"),
        ({"settings": {"a": {"type": "integer", "default": "many"}}}, "invalid default"),
        ({"checks": [{"expect": "a ==", "message": "m"}]}, "valid JMESPath"),
        ({"ports": [{"port": 0, "from": "nodes"}]}, "from 1 to 65535"),
        ({"patches": [{"kind": "Deployment"}]}, "missing: merge"),
        ({"health": [{"name": "n", "path": "/x", "expect": "a"}]}, "a path of the Kubernetes API"),
        ({"proofs": [{"type": "magic"}]}, "no valid type"),
        ({"apis": ["/../x"]}, "a path of the Kubernetes API"),
        ({"requests_per_node": {"cpu": 1}}, "cpu in millicores and memory in MiB"),
    ],
)
def test_a_file_with_a_mistake_is_refused(change: dict[str, Any], words: str) -> None:
    with pytest.raises(InputError) as caught:
        parse_release({**RAW, **change}, "web.yml")
    assert words in str(caught.value)
    assert caught.value.where.startswith("web.yml")
    assert caught.value.next_step


def test_a_repeated_key_is_refused_but_a_merged_one_is_not(tmp_path: Path) -> None:
    path = tmp_path / "web.yml"
    settings = "settings: {a: &a {default: x}, b: &b {<<: *a, default: y}, c: {<<: *b}}"
    path.write_text(f"name: web\nversion: 1.2.3\nobjects: []\n{settings}\n")
    assert catalog.load(str(path)).settings["c"].default == "y"
    path.write_text(path.read_text() + "objects: []\n")
    with pytest.raises(InputError, match="line 5, column 1: objects is repeated"):
        catalog.load(str(path))


@pytest.mark.parametrize(
    ("text", "words"),
    [("name: web\nimages:\n\ta: null\n", "tab in line 3"), ("---\nname:\u00a0web\nversion: x\n", "space in line 2")],
)
def test_an_invisible_mistake_is_named(tmp_path: Path, text: str, words: str) -> None:
    (tmp_path / "web.yml").write_text(text, encoding="utf-8")
    with pytest.raises(InputError, match=words):
        catalog.load(str(tmp_path / "web.yml"))


def test_a_list_is_taken_as_people_write_it() -> None:
    assert parse_requests("metrics-server") == [AddonRequest("metrics-server")]
    assert parse_requests([{"name": "metallb", "settings": None}]) == [AddonRequest("metallb")]
    full = {"name": "metrics-server", "args": ["--metric-resolution=30s"], "manifest": "/srv/components.yaml"}
    (found,) = parse_requests([full])
    assert (found.args, found.manifest, found.inline) == (("--metric-resolution=30s",), "/srv/components.yaml", None)
    assert parse_requests(None) == []


@pytest.mark.parametrize(
    "entry",
    [
        {"name": "podinfo", "version": "6.7.0", "chart": URL, "sha256": SUM, "namespace": "web", "values": {"a": 1}},
        {"name": "traefik", "chart": "/srv/charts/traefik"},
        {"name": "x", "manifest": URL, "sha256": SUM},
        {"name": "x", "manifest": "/srv/x.yaml", "sha256": SUM},
    ],
)
def test_an_entry_can_define_an_addon(entry: dict[str, Any]) -> None:
    ((release, request),) = catalog.chosen([entry])
    assert [file.url for file in release.files] == [entry.get("chart") or entry["manifest"]]
    assert (request.values, release.lists_images) == (entry.get("values", {}), False)


@pytest.mark.parametrize(
    ("value", "words"),
    [
        ({"metrics-server": {"a": SECRET}}, r"must be a list.*\[metrics-server\]"),
        (["web", "web"], "twice"),
        (["metrics"], "Unknown add-on"),
        (["files/web.yml"], "must be absolute"),
        (["/no/web.yml"], "Cannot read the add-on file"),
        ([[{"settings": {"a": SECRET}}]], "neither an add-on's name nor a path"),
        (f"[{{password: {SECRET}, name: web}}]", "neither an add-on's name nor a path"),
        ([{"name": "web", f"password:{SECRET}": None}], r"unknown: password\[\.\.\.\]"),
        ([{"name": "web", "settings": f"password={SECRET}"}], "settings is a string"),
        ([{"name": "web", "values": [SECRET]}], "values is a list"),
        ([{"name": "web", "patches": [{"kind": "Secret", "merge": SECRET}], "objects": []}], "merge is a string"),
        ([{"name": "web", "chart": f"https://me:{SECRET}@example.com/a.tgz"}], "without credentials"),
        ([{"name": "web", "args": f"--token={SECRET}"}], "Set args to a list"),
        ([{"name": "web", "args": ["a; b"]}], "an argument like --name=value"),
        ([{"name": "metrics-server", "version": "1.0.0"}], "unknown: version"),
        ([{"name": "metrics-server", "values": {"a": 1}}], "has no Helm chart"),
        ([{"name": "metrics-server", "files": {"other.yaml": "/srv/a"}}], "matches 0 files.*components.yaml"),
    ],
)
def test_a_list_with_a_mistake_is_refused_without_showing_secrets(value: Any, words: str) -> None:
    with pytest.raises(InputError, match=words) as caught:
        catalog.chosen(value)
    assert SECRET not in str(caught.value)
    assert caught.value.next_step


def test_values_for_several_charts_are_nested_under_their_steps(tmp_path: Path) -> None:
    path = addon_file(tmp_path, steps=[{"name": name, "chart": f"/srv/{name}"} for name in "ab"])
    assert catalog.chosen([{"name": path, "values": {"b": {"replicas": 2}}}])
    with pytest.raises(InputError, match=r"several Helm charts.*replicas.*steps: a, b"):
        catalog.chosen([{"name": path, "values": {"replicas": 2}}])


def test_two_addons_cannot_share_a_name(tmp_path: Path) -> None:
    with pytest.raises(InputError, match="Two add-ons have the same name"):
        catalog.chosen(["metrics-server", addon_file(tmp_path, name="metrics-server", objects=[])])


def order(**addons: dict[str, list[str]]) -> list[str]:
    entries = [{"name": name, "objects": [], **fields} for name, fields in addons.items()]
    return [release.name for release, _request in catalog.chosen(entries)]


def test_dependencies_come_first_and_the_rest_keeps_its_order() -> None:
    assert order(c={}, b={}, a={}) == ["c", "b", "a"]
    found = order(app={"requires": ["lb"], "after": ["crds", "absent"]}, crds={}, metal={"provides": ["lb"]}, z={})
    assert found == ["crds", "metal", "app", "z"]


def test_a_missing_requirement_is_refused_with_a_suggestion() -> None:
    with pytest.raises(InputError, match=r"app requires storage.*Add .*rook-ceph"):
        order(app={"requires": ["storage"]})


def test_a_cycle_is_refused() -> None:
    with pytest.raises(InputError, match=r"depend on each other.*a -> b -> c -> a"):
        order(a={"requires": ["b"]}, b={"after": ["c"]}, c={"requires": ["a"]})

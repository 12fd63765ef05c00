# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""--tags and --limit either work or are named as the cause, in every public playbook."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import selection, specs

GROUPS = {"kube_control_plane": ["cp1", "cp2"], "kube_node": ["w1", "w2"], "kube_lb": ["lb1"], "etcd": ["etcd1"]}
HOSTS = {host for members in GROUPS.values() for host in members}
FILTERS: list[dict[str, Any]] = [
    {"tags": ("upgrade",)},
    {"tags": ("always",)},
    {"skip_tags": ("drain",)},
    {"start_at_task": "Workers"},
]


def check_limit(playbook: str, included: set[str], **given: str) -> None:
    options = {name: [given[name]] if name in given else [] for name in specs.accepted_options(playbook)}
    selection.check_limit(playbook, "LIMIT", included, GROUPS, options)


@pytest.mark.parametrize("playbook", specs.public_playbooks())
def test_no_playbook_runs_in_part(playbook: str) -> None:
    for name in (f"quorum.kubeadm.{playbook}", str(specs.PLAYBOOKS / f"{playbook}.yml")):
        selection.check_task_filters({"args": (name,), "tags": ("all",), "skip_tags": ()})
        for arguments in FILTERS:
            with pytest.raises(InputError, match="have no tags"):
                selection.check_task_filters({"args": (name,), **arguments})


@pytest.mark.parametrize("arguments", FILTERS)
def test_a_users_playbook_may_have_tags(arguments: dict[str, Any]) -> None:
    selection.check_task_filters({"args": ("cluster.yml", "quorum.kubeadm.verify"), **arguments})


def test_no_task_has_a_tag_that_would_select_a_part_of_a_playbook() -> None:
    files = [path for part in ("*.yml", "phases/*.yml", "tasks/**/*.yml") for path in specs.PLAYBOOKS.glob(part)]
    files += specs.PLAYBOOKS.parent.glob("roles/*/tasks/*.yml")
    lines = {(path.name, line.strip()) for path in files for line in path.read_text().splitlines()}
    tagged = {(name, line) for name, line in lines if line.startswith("tags:")}
    assert tagged == {("start.yml", "tags: [always]"), ("options.yml", "tags: [never]")}


@pytest.mark.parametrize(
    ("own", "tags", "skip_tags", "skipped"),
    [
        ([], ["mine"], [], True),
        ([], ["untagged"], [], False),
        ([], ["all"], ["mine"], False),
        (["k8s"], ["k8s", "mine"], [], False),
        (["k8s"], ["tagged"], [], False),
        (["k8s"], ["all"], ["k8s"], True),
        (["k8s", "never"], ["all"], ["mine"], True),
        (["k8s", "never"], ["k8s"], [], False),
    ],
)
def test_tags_of_an_import(own: list[str], tags: list[str], skip_tags: list[str], skipped: bool) -> None:
    assert selection.is_skipped_by_tags(own, {"tags": tags, "skip_tags": skip_tags}) is skipped


@pytest.mark.parametrize("playbook", sorted(set(specs.public_playbooks()) - set(selection.ANY_LIMIT)))
def test_a_limit_is_named_as_the_cause(playbook: str) -> None:
    check_limit(playbook, HOSTS)
    with pytest.raises(InputError, match=r"--limit LIMIT.*it excludes etcd1.*without --limit") as error:
        check_limit(playbook, HOSTS - {"etcd1"})
    assert "remove" not in error.value.next_step


def test_the_message_names_the_options_that_select_hosts() -> None:
    with pytest.raises(
        InputError, match=r"excludes w2.*add -e nodes=NAME or -e roll_only=GROUP or -e roll_until=HOST$"
    ):
        check_limit("upgrade", HOSTS - {"w2"})


@pytest.mark.parametrize(
    ("playbook", "option"), [(name, one) for name, options in selection.NAMING_OPTIONS.items() for one in options]
)
def test_a_limit_must_include_the_named_hosts(playbook: str, option: str) -> None:
    check_limit(playbook, HOSTS - {"w2"}, **{option: "w1"})
    with pytest.raises(InputError, match="it excludes w2"):
        check_limit(playbook, HOSTS - {"w2"}, **{option: "w1, w2"})

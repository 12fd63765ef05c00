"""Tasks on the controller must not use sudo just because the inventory sets ansible_become."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import yaml

from tests.consistency.repo import ROOT, playbook_files

HOSTS = (
    r"(?:__cluster\.(?:control_planes|etcd_hosts|etcd_machines|load_balancers|monitors|nodes|workers)|groups\[[^]]+\])"
)
# Reading a host's variables needs no connection, so hostvars[...] does not count.
FIRST_HOST = re.compile(rf"(?<!hostvars\[){HOSTS}(?:\[0\]|\[:1\]|\.0\b| *\| *first)")
MAY_USE_THE_FIRST_HOST = {
    "restore_cluster.yml": "it is the documented default of restore_host",
    "rotate_ca.yml": "its plan refuses to run unless every control plane responds",
}


def tasks(content: Any) -> Iterator[dict[str, Any]]:
    """All tasks, including those in blocks."""
    for entry in content if isinstance(content, list) else []:
        if isinstance(entry, dict):
            yield entry
            for key in ("tasks", "block", "rescue", "always", "pre_tasks", "post_tasks"):
                yield from tasks(entry.get(key))


def test_a_task_on_the_controller_turns_become_off_with_a_variable() -> None:
    """ansible_become in the inventory overrides the `become: false` keyword."""
    found = []
    for folder in ("playbooks", "roles"):
        for path in sorted((ROOT / folder).rglob("*.yml")):
            for task in tasks(yaml.safe_load(path.read_text())):
                if task.get("delegate_to") == "localhost":
                    found.append(path.name)
                    assert (task.get("vars") or {}).get("ansible_become") is False, f"{path.name}: {task['name']}"
    assert found, "nothing was looked at"


def test_the_first_host_of_a_group_is_recognized() -> None:
    assert FIRST_HOST.search("{{ __cluster.etcd_hosts | first }}")
    assert FIRST_HOST.search("inventory_hostname == groups['etcd'][0]")
    assert not FIRST_HOST.search("{{ hostvars[__cluster.control_planes[0]].kube_version }}")


def test_no_task_depends_on_the_first_host_of_the_inventory() -> None:
    """It may be down while another one could do the job."""
    files = {path.name for path in playbook_files("**/*.yml") if FIRST_HOST.search(path.read_text())}
    assert files <= MAY_USE_THE_FIRST_HOST.keys(), "choose one in the plan, or with tasks/cluster/responding_host.yml"

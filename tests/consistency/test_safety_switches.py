"""Every switch is classified for playbooks/safety_switches.py, and the reference describes the value that it shows."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import catalog, specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.safety_switches import INTERNAL, PUBLIC
from docs.reference import variables
from docs.reference.source import public, set_by_plays
from tests.consistency.repo import ROLES, options, playbook_files
from tests.consistency.repo import specs as entry_points

ROLE_VARIABLES = {name: option for role in ROLES for name, option in options(role).items()}
TASK_FILE_SWITCH = re.compile(r"(?<![\w.'\"])([a-z]\w*) \| (?:default\(\w+\) \| )?default\((?:true|false)\)")
# Internal switches that choose what is done or read, and skip no check.
HARMLESS = """
addons_quiet addresses_later api_route_creates containerd_restarts etcd_backup_snapshot etcd_recover_service
etcd_renew_all etcd_restore_service gates_resume inspect_versions kube_control_plane_first kube_control_plane_renew_all
kube_control_plane_renew_certificates kube_control_plane_restores kube_lb_close_sessions
kube_lb_keepalived_subsecond_checks kube_lb_serves_vip kube_lb_staged kube_monitor_http2_option kube_preflight_etcd_disk
kube_preflight_upgrade kubelet_restart kubelet_restarts service_incomplete service_keeps_silence service_rebooted
serving_stores_names site_addons site_checks_only
"""
# The words with which an option's name or description says that it overrides a refusal.
OVERRIDES = re.compile(r"_(?:allow|force|skip|confirm|accept)(?:_|$)|\beven (?:if|though)\b|^Accept ")


def test_every_internal_switch_is_classified() -> None:
    of_roles = {
        name
        for name, option in ROLE_VARIABLES.items()
        if option["type"] == "bool" and not variables.is_for_users(name, option)
    }
    text = "\n".join(path.read_text() for path in playbook_files("**/*.yml"))
    of_task_files = (set(TASK_FILE_SWITCH.findall(text)) & set_by_plays()) - ROLE_VARIABLES.keys()
    unclassified = (of_roles | of_task_files) - {*INTERNAL, *PUBLIC, *HARMLESS.split()}
    assert not unclassified, "add it to safety_switches.py if it can skip a check, and to HARMLESS otherwise"


def test_only_internal_parameters_are_refused() -> None:
    of_public_entry_points = {
        name
        for role, entries in public("roles").items()
        for entry in entries
        for name in entry_points(role)[entry].get("options") or ()
    }
    assert set(PUBLIC) <= of_public_entry_points
    assert set(INTERNAL) <= {*ROLE_VARIABLES, *set_by_plays()}
    assert not set(INTERNAL) & {*of_public_entry_points, *specs.all_playbook_options()}
    assert not re.findall("|".join(rf"`{name}`" for name in INTERNAL), variables.render_variables())


def test_an_option_that_overrides_a_refusal_says_so() -> None:
    # These repeat work, and skip no check.
    unmarked = {"restart_containerd", "restart_kubelet", "restart_pods", "restore_min_revision"}
    for playbook in specs.public_playbooks():
        for name, option in specs.own_options(playbook).items():
            if OVERRIDES.search(name) or OVERRIDES.search(str(option["description"])):
                assert option.get("skips_check") or name in unmarked, f"{playbook}: {name} needs `skips_check`"


def test_a_switch_is_described_with_the_value_that_is_shown() -> None:
    switch = {"type": "bool", "default": True, "description": "Take a backup."}
    (option,) = catalog.describe_options({"backup": switch | {"if_false": "Take no backup."}})
    assert (option.value, option.text) == ("false", "Take no backup.")
    with pytest.raises(LookupError, match="if_false"):
        list(catalog.describe_options({"backup": switch}))

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The add-on examples in the manual and in example-production are accepted, and the pages list every field."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons import conditions, release, request, settings, steps
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.config import parse_destination
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.config import alertmanager_config
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.published import configure_addons
from lab.addons import ALL
from tests.consistency.repo import ROOT
from tests.faults.addons import addons_example

DOCS = ROOT / "docs"
CERTIFICATE = "-----BEGIN CERTIFICATE-----\n...\n-----END CERTIFICATE-----"
PLACEHOLDERS = {"VERSION": "1.0.0", "CHECKSUM": "a" * 64, "DIGEST": "a" * 64, "{{ inventory_dir }}": "/inventory"}


def blocks(page: str) -> list[str]:
    return re.findall(r"```yaml\n(.*?)```", (DOCS / page).read_text(), re.DOTALL)


def configured(entries: Any) -> list[str]:
    """Validate the entries and their settings. Returns the names in install order."""
    variables = {"kube_addons": entries, "groups": {"kube_node": ["w1"]}, "hostvars": {"w1": {}}}
    return [addon.describe().name for addon in configure_addons(variables, nodes=["w1"])]


@pytest.mark.slow
def test_the_guide_defines_everything_that_example_production_needs(tmp_path: Path) -> None:
    inventory = shutil.copytree(ROOT / "inventories" / "example-production", tmp_path / "prod")
    (vault,) = (block for block in blocks("applications.md") if block.startswith("vault_"))
    (inventory / "group_vars" / "all" / "vault.yml").write_text(vault)
    (inventory / ".files").mkdir()
    for name in re.findall(r"`prod/(\.files/\S+)`", (DOCS / "applications.md").read_text()):
        (inventory / name).write_text(CERTIFICATE)
    names = "[kube_addons, etcd_backup_destinations, etcd_backup_recipient, kube_monitor_receivers]"
    task = {"ansible.builtin.copy": {"content": f"{{{{ {names} | to_json }}}}", "dest": str(tmp_path / "values.json")}}
    play = {"hosts": "lb1", "connection": "local", "gather_facts": False, "tasks": [task]}
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]))
    command = ["ansible-playbook", "-i", str(inventory), str(tmp_path / "play.yml")]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr

    entries, (destination,), recipient, receivers = json.loads((tmp_path / "values.json").read_text())
    order = configured(entries)
    assert order.index("metallb") < order.index("traefik")
    assert not [name for name in order if catalog.load(name).untested]
    (issuer,) = (
        obj for step in catalog.load("cert-manager").steps if step.when == "acme_email" for obj in step.objects
    )
    assert f"cluster-issuer: {issuer['metadata']['name']}}}" in (DOCS / "examples" / "file-store.yml").read_text()
    assert next(entry for entry in entries if "cert-manager" in str(entry))["settings"]["acme_email"]
    assert parse_destination(destination, "example").type == "s3"
    assert recipient == CERTIFICATE
    assert "https://alerts.example.com/page" in json.dumps(alertmanager_config(receivers))


def test_the_campaign_runs_example_production_without_a_public_acme_server() -> None:
    text = addons_example.edited(addons_example.ADDONS_FILE)
    assert "acme" not in text
    assert addons_example.WILDCARD["tls_key"] in text
    assert set(addons_example.names()) <= set(ALL)


@pytest.mark.parametrize("block", [*blocks("addons.md"), *blocks("addon-recipes.md"), *blocks("logs.md")])
def test_the_entries_in_the_manual_are_valid(block: str) -> None:
    for name, value in PLACEHOLDERS.items():
        block = block.replace(name, value)
    entries = yaml.safe_load(block)["kube_addons"]
    assert len(configured(entries)) == len(entries)


def test_the_example_file_is_valid(tmp_path: Path) -> None:
    (block,) = (block for block in blocks("addon-format.md") if "steps:" in block)
    (tmp_path / "wiki.yml").write_text(block)
    entry = {"name": str(tmp_path / "wiki.yml"), "settings": {"host": "wiki.example.com", "password": "correct horse"}}
    assert configured([entry]) == ["wiki"]


@pytest.mark.parametrize(
    ("page", "names"),
    [
        ("addons.md", [*request.FIELDS]),
        (
            "addon-format.md",
            [*release.FIELDS, *steps.FIELDS, *settings.FIELDS, *settings.FORMATS, *conditions.HEALTH_FIELDS],
        ),
    ],
)
def test_every_field_is_documented(page: str, names: list[str]) -> None:
    text = (DOCS / page).read_text()
    assert not [name for name in names if f"`{name}`" not in text]

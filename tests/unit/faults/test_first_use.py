# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The campaign `first-use` reads what the pages and the playbooks really print."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest
import yaml

from lab.quick_start import container_settings
from tests import page_commands
from tests.e2e.support import Run
from tests.faults.first_use import first_use_controller, first_use_lab, first_use_runbooks, first_use_tasks
from tests.lanes import KUBE_VERSION

PAGE = """\
# Title

## Steps

1. Write it:

   ```sh
   # A comment.
   cat >>file <<'EOF'
   # kept

   key: value    # kept too
   EOF
   one --two \\
     three    # why
   read -r name <<<word
   ```

### Details

```yaml
not: a command
```

```sh
a |
  b
```

## Other

```sh
other
```
"""


def test_a_section_has_whole_commands(tmp_path: Path) -> None:
    (tmp_path / "page.md").write_text(PAGE)
    assert page_commands.commands(page_commands.section(tmp_path / "page.md", "Steps")) == [
        "cat >>file <<'EOF'\n# kept\n\nkey: value    # kept too\nEOF",
        "one --two \\\n  three",
        "read -r name <<<word",
        "a |\n  b",
    ]
    with pytest.raises(LookupError, match="no heading 'A comment"):
        page_commands.section(tmp_path / "page.md", "A comment.")


def test_only_whole_example_values_are_replaced_and_only_once() -> None:
    values = {"192.0.2.2": "192.0.2.21", "192.0.2.21": "a"}
    assert page_commands.substitute("192.0.2.2,192.0.2.21,192.0.2.210", values) == "192.0.2.21,a,192.0.2.210"


def test_the_user_inherits_only_what_pip_needs() -> None:
    needed = {"PIP_CERT": "ca", "https_proxy": "proxy"}
    others = dict.fromkeys(("PYTHONPATH", "ANSIBLE_CONFIG", "KUBECONFIG", "SSH_AUTH_SOCK", "HOME", "PATH"), "mine")
    found = first_use_controller.environment(needed | others)
    assert needed.items() <= found.items()
    assert "mine" not in found.values()


def test_the_overrides_keep_host_key_checking_and_the_default_source() -> None:
    names = container_settings()
    assert "kube_preflight_allow_cgroup_v1" in names
    assert not [name for name in names if name.startswith(("ansible_", "kube_source", "kube_bundle"))]


@pytest.mark.parametrize(
    ("line", "is_problem"),
    [
        ("[WARNING]: No match", True),
        ("[DEPRECATION WARNING]: Old", True),
        ("/a/b.py:18: DeprecationWarning: DSA", True),
        ("Warning: cp1 has no clock", False),
    ],
)
def test_only_warnings_of_ansible_fail_a_step(line: str, *, is_problem: bool) -> None:
    assert bool(first_use_lab.warnings_problem(Run(0, f"Plan\n{line}\n", {}, {}))) == is_problem


def followed(place: tuple[Path, str], settings: str, values: dict[str, str]) -> list[str]:
    """The commands of a section, with the edited settings at their place among them."""
    events: list[str] = []
    reader = Mock(values=values, follow=events.extend, settings=lambda: settings)
    reader.lab.controller.write = lambda _name, text: events.append(text)
    first_use_tasks.follow_with_edit(reader, place)
    return events


def test_the_version_is_edited_between_the_backup_and_the_upgrade() -> None:
    settings = "# Pinned.\nkube_version: 1.0.0\n\nsecret: !vault |\n  text\n"
    backup, edited, preview, upgrade, _nodes = followed(first_use_tasks.UPGRADE, settings, {})
    assert "backup_etcd" in backup
    assert edited == settings.replace("1.0.0", KUBE_VERSION)
    assert preview == f"{upgrade} --check"


def test_https_extends_the_addons_of_the_first_application() -> None:
    appended = first_use_runbooks.APPENDED.fullmatch(first_use_runbooks.commands(first_use_runbooks.TUTORIAL)[0])
    assert appended
    account = first_use_tasks.ACME_ACCOUNT
    values = {account: f'{account}, acme_ca: "a\\nb"'}
    _helm, edited, site, *_others, request = followed(first_use_tasks.HTTPS, appended[1], values)
    assert edited.startswith(appended[1])
    assert yaml.safe_load(edited)["kube_addons"][-1]["settings"]["acme_ca"] == "a\nb"
    assert "quorum.kubeadm.site" in site
    assert request.endswith(f"https://{first_use_tasks.HOST_NAME}/")


def test_the_pages_use_the_names_that_the_campaign_replaces() -> None:
    host_key, init, join, _nodes = first_use_runbooks.commands(first_use_tasks.ADD_WORKER)
    assert first_use_tasks.WORKER_ADDRESS in host_key
    assert init.endswith(f"init_add={first_use_tasks.WORKER_ADDRESS}")
    assert join.endswith(f"nodes={first_use_tasks.WORKER}")
    status, _nodes, forget_key, *_others = first_use_runbooks.commands(first_use_runbooks.REPLACE)
    assert "quorum.kubeadm.status" in status
    assert forget_key == f"ssh-keygen -R {first_use_runbooks.ADDRESS}"

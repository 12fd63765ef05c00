# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""ansible-core 2.22 deprecates `warnings` among the arguments of exit_json, and 2.23 removes it."""

from importlib import import_module
from unittest.mock import Mock

import pytest


@pytest.mark.parametrize("name", ["kube_apply", "kube_node_absent"])
def test_the_warnings_of_a_result_go_to_the_warn_method(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    source, module = import_module(f"ansible_collections.quorum.kubeadm.plugins.modules.{name}"), Mock()
    monkeypatch.setattr(source, "AnsibleModule", Mock(return_value=module))
    monkeypatch.setattr(source, "call", Mock(return_value={"changed": False, "warnings": ["kept"]}))
    source.main()
    module.warn.assert_called_once_with("kept")
    module.exit_json.assert_called_once_with(changed=False)

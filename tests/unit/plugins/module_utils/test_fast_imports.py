# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cost of a module's imports: a host compiles every file that it imports from the payload, in every call."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import zipfile
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports

PROGRAM = """
import json, sys
sys.path.insert(0, sys.argv[1])
compiled = []
sys.addaudithook(lambda event, arguments: compiled.append(str(arguments[1])) if event == "compile" else None)
import utils.fast_imports, utils.host.facts, decimal
print(json.dumps([utils.host.facts.__file__, utils.host.facts.VALUE, compiled.count(utils.host.facts.__file__)]))
"""
NODE_INFO_IMPORTS = """
import sys
import ansible_collections.quorum.kubeadm.plugins.modules.node_info
print(*(name.partition(".plugins.module_utils.")[2] for name, module in sys.modules.items()
        if name.startswith("ansible_collections.") and getattr(module, "__file__", None)))
"""


def test_a_file_in_the_payload_is_compiled_once(tmp_path: Path) -> None:
    payload = tmp_path / "payload.zip"
    with zipfile.ZipFile(payload, "w") as archive:
        archive.write(fast_imports.__file__, "utils/fast_imports.py")
        archive.writestr("utils/__init__.py", "")
        archive.writestr("utils/host/__init__.py", "")
        archive.writestr("utils/host/facts.py", "from .nested import VALUE")
        archive.writestr("utils/host/nested/__init__.py", "from .inner import VALUE")
        archive.writestr("utils/host/nested/inner.py", "VALUE = 7")
    printed = subprocess.run([sys.executable, "-I", "-c", PROGRAM, str(payload)], capture_output=True, check=True)
    assert json.loads(printed.stdout) == [f"{payload}/utils/host/facts.py", 7, 1]


def test_nothing_changes_outside_a_zip_file() -> None:
    assert not [hook for hook in sys.path_hooks if hook.__module__ == fast_imports.__name__]


def test_node_info_leaves_what_only_some_hosts_need_for_later() -> None:
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    argv = [sys.executable, "-c", NODE_INFO_IMPORTS]
    imported = subprocess.run(argv, env=environment, capture_output=True, text=True, check=True).stdout.split()
    assert "host.facts" in imported
    on_demand = ("etcd.", "kube.", "kubeadm.", "upgrade.", "firewall.rules", "software.bundle", "common.http_client")
    assert [name for name in imported if name.startswith(on_demand)] == []
    assert len(imported) <= 70, "every host compiles these files in every playbook"

#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that Thanos can use a bucket before a monitor is configured with it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: thanos_bucket
short_description: (Internal) Check that Thanos can list a bucket
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Changes nothing. Settings that are already installed are not checked again, so an outage of the object store does
    not block other changes to a monitor.
options:
  binary:
    description: Path of Thanos on the host.
    type: str
    required: true
  secret_b64:
    description: Thanos' object storage configuration as base64-encoded JSON.
    type: str
    required: true
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Checks nothing if Thanos is not installed yet.
"""

EXAMPLES = r"""
- name: Check the bucket
  quorum.kubeadm.thanos_bucket:
    binary: /usr/local/bin/thanos
    secret_b64: "{{ kube_monitor_thanos_s3 | quorum.kubeadm.thanos_bucket_config | b64encode }}"
"""

RETURN = r"""
checked:
  description: Whether the bucket was listed.
  returned: success
  type: bool
"""

import base64
import json
import os
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.memory_file import memory_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.thanos import BUCKET_FILE

SPEC: dict[str, Any] = {
    "binary": {"type": "str", "required": True},
    "secret_b64": {"type": "str", "required": True, "no_log": True},
}
LIST = ("tools", "bucket", "ls", "--log.level=error", "--log.format=json", "--timeout=1m")


def reason(output: str, config: str) -> str:
    """Thanos' error without its stack trace, and without the credentials, which some servers repeat."""
    last = (output.strip().splitlines() or ["no output"])[-1]
    try:
        text = str(json.loads(last)["err"]).partition("\ngithub.com/")[0]
    except (ValueError, KeyError, TypeError):
        text = last
    settings = json.loads(config)["config"]
    for name in ("secret_key", "access_key", "session_token"):
        text = text.replace(settings[name], f"<{name}>") if settings.get(name) else text
    return " ".join(text.split())[:500]


def run(host: Host, binary: str, config: str, *, check_mode: bool) -> dict[str, Any]:
    if host.read_text(BUCKET_FILE) == config or (check_mode and not host.exists(binary)):
        return {"changed": False, "checked": False}
    # The file exists only in memory, so even a killed run leaves no credentials behind.
    with memory_file(config) as descriptor:
        path = f"/proc/{os.getpid()}/fd/{descriptor}"
        answer = host.run([binary, *LIST, f"--objstore.config-file={path}"], timeout=90)
    if answer.code:
        raise CommandError(
            "Thanos cannot list the bucket. No service was changed",
            where=json.loads(config)["config"]["endpoint"],
            found=reason(answer.text, config),
            next_step=NextStep(
                "Create the bucket, allow this host to reach it",
                OR,
                ", or ",
                SetVariable("kube_monitor_thanos_s3").saying("correct kube_monitor_thanos_s3"),
            ),
        )
    return {"changed": False, "checked": True}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    config = base64.b64decode(module.params["secret_b64"]).decode()
    try:
        module.exit_json(**run(Host(), module.params["binary"], config, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()

#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure what clients of the API notice during a drill."""

from __future__ import annotations

DOCUMENTATION = r"""
module: drill_probe
short_description: (Internal) Measure API availability during a drill or a pod network change
version_added: 0.2.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Starts a prober that sends readiness checks, reads and writes ten times per second, each on a new and a persistent
    connection. Writes go to two Leases in C(kube-system), and every acknowledged write must be present at the end.
  - Run it on a host that can reach the API, but not on the drill's target. The prober exits after O(lasts) seconds, or
    when its results have not been read for a third of that time.
options:
  state:
    description:
      - V(started) starts the prober and waits for its first requests, which begin the V(baseline) phase. V(marked)
        records the start of another O(phase).
      - V(watched) waits until O(phase) is over, for at most O(slice) seconds per call. V(stopped) stops the prober and
        returns the measurement.
      - V(queried) finds the ingress address and the node that holds it, and fails if there is none.
    type: str
    choices: [queried, started, marked, watched, stopped]
    required: true
  kubeconfig:
    description: Path of the kubeconfig on the host where the module runs. Required for V(queried) and V(started).
    type: path
  server:
    description:
      - URL of the API, or several, separated by commas, to use in turn. Required for V(queried) and V(started).
    type: str
  servers:
    description: Maps host names to API server URLs.
    type: dict
    default: {}
  pods:
    description: Also count pending pods.
    type: bool
    default: false
  workload:
    description: Image (agnhost) of a test workload to deploy and probe along with the API. Empty for no workload.
    type: str
    default: ""
  ingress:
    description:
      - RV(ingress), plus the C(image) (agnhost) of an application to deploy behind that ingress and to probe from this
        host. Ignored without C(urls).
    type: dict
    default: {}
  service:
    description: For V(queried), the ingress controller's Service as C(NAMESPACE/NAME). By default it is detected.
    type: str
    default: ""
  rate:
    description: How often each kind of request is sent, per second.
    type: float
    default: 10.0
  lasts:
    description: Seconds after which the prober exits on its own.
    type: float
    default: 900.0
  program:
    description:
      - The base64-encoded prober, built by the P(quorum.kubeadm.host_program#lookup) lookup from C(drills.probe_main).
        Required for V(started).
    type: str
  directory:
    description: The RV(directory) returned by V(started). Required for V(marked), V(watched) and V(stopped).
    type: path
  phase:
    description: The phase of the drill.
    type: str
    choices: [baseline, failure, end]
    default: baseline
  problem:
    description: For V(marked) and V(stopped), why the previous phase was aborted.
    type: str
    default: ""
  host:
    description: The drill's target host. V(watched) aborts the phase if another host also fails.
    type: str
    default: ""
  seconds:
    description: For V(watched), how long the phase lasts.
    type: float
    default: 30.0
  limit:
    description: For V(watched), abort the phase if a client waits longer than this many seconds.
    type: float
    default: 10.0
  slice:
    description: For V(watched), return after this many seconds even if the phase is not over.
    type: float
    default: 10.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Does nothing, except for V(queried).
"""

EXAMPLES = r"""
- name: Start the prober
  quorum.kubeadm.drill_probe:
    state: started
    kubeconfig: ./admin.conf
    server: https://192.0.2.10:6443
    program: "{{ lookup('quorum.kubeadm.host_program', 'drills.probe_main') }}"
  delegate_to: localhost
  register: prober

- name: Stop the prober and return the measurement
  quorum.kubeadm.drill_probe:
    state: stopped
    directory: "{{ prober.directory }}"
  delegate_to: localhost
"""

RETURN = r"""
directory:
  description: The directory with the prober's recordings.
  returned: O(state=started)
  type: str
ingress:
  description: The C(ingress_class), its C(service) and C(urls), the C(node) with the address, and C(standby) nodes.
  returned: O(state=queried)
  type: dict
earlier:
  description: The cluster's drill history, which the C(drill) playbook stores in a ConfigMap.
  returned: O(state=started)
  type: list
  elements: dict
finished:
  description: Whether the phase is over.
  returned: O(state=watched)
  type: bool
problem:
  description: Why the phase was aborted, or empty if it was not.
  returned: O(state=watched)
  type: str
measurement:
  description: Gaps, latencies, writes and events, in seconds from the start of the prober.
  returned: O(state=stopped)
  type: dict
"""

import base64
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import probe_process
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ingress import read_ingress
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.recording import PHASES
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.watch import WatchRequest, watch_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.last_drill import CONFIG_MAP, parse_history

# Reading the whole recording takes CPU time away from the prober, so it is not polled more often.
POLL_SECONDS = 1.0
# The options that are passed on to the prober.
CONFIG = ("kubeconfig", "server", "servers", "pods", "workload", "rate", "lasts")
SPEC: dict[str, Any] = {
    "state": {"type": "str", "choices": ["queried", "started", "marked", "watched", "stopped"], "required": True},
    "kubeconfig": {"type": "path"},
    "server": {"type": "str"},
    "servers": {"type": "dict", "default": {}},
    "pods": {"type": "bool", "default": False},
    "workload": {"type": "str", "default": ""},
    "ingress": {"type": "dict", "default": {}},
    "service": {"type": "str", "default": ""},
    "rate": {"type": "float", "default": 10.0},
    "lasts": {"type": "float", "default": 900.0},
    "program": {"type": "str"},
    "directory": {"type": "path"},
    "phase": {"type": "str", "choices": list(PHASES), "default": "baseline"},
    "problem": {"type": "str", "default": ""},
    "host": {"type": "str", "default": ""},
    "seconds": {"type": "float", "default": 30.0},
    "limit": {"type": "float", "default": 10.0},
    "slice": {"type": "float", "default": 10.0},
}
RULES: dict[str, Any] = {
    "required_if": [
        ("state", "queried", ["kubeconfig", "server"]),
        ("state", "started", ["kubeconfig", "server", "program"]),
        *(("state", state, ["directory"]) for state in ("marked", "watched", "stopped")),
    ]
}


def watch(params: dict[str, Any]) -> dict[str, Any]:
    directory = probe_process.own_directory(params["directory"])
    request = WatchRequest(*(params[name] for name in ("phase", "seconds", "host", "limit")))
    for _attempt in polling.attempts(params["slice"], POLL_SECONDS):
        status = watch_status(probe_process.read_recording(directory), request)
        if status.finished:
            break
    return {"changed": False, "finished": status.finished, "problem": status.problem}


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    if params["state"] == "queried":
        api = open_api({**params, "endpoints": params["server"].split(","), "timeout": 10}, dry_run=True)
        return {"changed": False, "ingress": read_ingress(api, params["service"], params["host"]).as_dict()}
    if check_mode:
        return {"changed": False}
    if params["state"] == "started":
        api = open_api({**params, "endpoints": params["server"].split(","), "timeout": 10}, dry_run=False)
        earlier = parse_history(api.find(CONFIG_MAP))
        config = {name: params[name] for name in CONFIG}
        config["ingress"] = params["ingress"] if params["ingress"].get("urls") else {}
        directory = probe_process.start_prober(base64.b64decode(params["program"]), config)
        return {"changed": False, "directory": str(directory), "earlier": earlier}
    if params["state"] == "watched":
        return watch(params)
    directory = probe_process.own_directory(params["directory"])
    if params["state"] == "marked":
        probe_process.mark(directory, params["phase"], params["problem"])
        return {"changed": False}
    return {"changed": False, "measurement": probe_process.stop_prober(directory, params["problem"])}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True, **RULES)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take the cluster lock for this run. A separate process holds it until the run ends."""

from __future__ import annotations

import atexit
import contextlib
import os
import shutil
import signal
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from ansible import constants, context

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import ROTATION_CONFIG_MAP
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import CA_ROTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import config_map_refusal
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lease as run_lease
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lock as run_lock
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.host_lock_file import RECORDED
from ansible_collections.quorum.kubeadm.plugins.modules.run_lock import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.run_lock_guard import state_directory
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import controller_lock, lock_process, lock_relay
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import state as run_state
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock.lock_client import NoCredentialsError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig

RELEASE_SECONDS, POLL_SECONDS = 5.0, 0.01
ROTATION_READ_SECONDS = 10
# Check mode takes no lock, so this file tells an imported playbook that the run has already passed the check.
CHECK_MODE_MARKER = "checked"


def locks_directory() -> str:
    """The lock directory, which all of this user's runs on this controller share."""
    return os.path.join(os.path.expanduser(constants.config.get_config_value("ANSIBLE_HOME")), "quorum-kubeadm")


def playbook() -> str:
    """The playbooks that were given to ansible-playbook."""
    given = context.CLIARGS.get("args") or ()
    return ", ".join(os.path.basename(name) for name in ([given] if isinstance(given, str) else given))


def lock_job(given: dict[str, Any]) -> dict[str, Any]:
    """The job for the lock process. The parent of this worker process is ansible-playbook."""
    if not given["endpoints"]:
        raise InputError("The lock needs `endpoints`", next_step="List the API server URLs, starting with the VIP")
    run = os.getppid()
    return {
        "run": run_state.run_name(run),
        "playbook": playbook(),
        "since": format_time(datetime.now(timezone.utc)),
        "cluster": given["endpoints"][0],
        "kubeconfig": os.path.abspath(given["kubeconfig"]) if given["kubeconfig"] else "",
        "run_kubeconfig": run_kubeconfig.path() if given["kubeconfig"] else "",
        "relays": given["relays"],
        "repairs_credentials": given["playbook"] in run_lock.REPAIRS_CREDENTIALS,
        "expects_outage": given["playbook"] in run_lock.EXPECTS_OUTAGE,
        "endpoints": given["endpoints"],
        "locks": locks_directory(),
        "state": state_directory(),
        "watched": run,
        "started": run_state.process_start_time(run),
    }


def held_result(held: dict[str, Any]) -> dict[str, Any]:
    return {"changed": False, "held": True, "level": held["level"], "token": held["token"], "run": held["run"]}


def open_client(given: dict[str, Any], timeout: int = 0) -> KubeApi:
    if given["relays"]:
        return lock_relay.RelayClients(given["relays"], given["kubeconfig"], given["endpoints"]).open()
    path = run_kubeconfig.in_use(given["kubeconfig"])
    return open_api({**given, "kubeconfig": path, "timeout": timeout}, dry_run=True)


def acquire(given: dict[str, Any]) -> dict[str, Any]:
    """Take the lock, unless this run already holds it."""
    directory = state_directory()
    held = run_state.require_held(directory)
    if held:
        return held_result(held)
    os.makedirs(directory, mode=0o700, exist_ok=True)
    response = lock_process.start(lock_job(given))
    if "error" in response:
        return {"failed": True, **response}
    # Without the Lease there is no API to ask. With it, no rotation can start between this check and the run's changes.
    if not may_run_during_rotation(given) and response["level"] == run_lock.LEASE:
        try:
            refuse_rotation(given, open_client(given, ROTATION_READ_SECONDS).find(ROTATION_CONFIG_MAP))
        except KubeadmError:
            release()
            raise
    return held_result(response) | ({"warnings": [response["warning"]]} if response["warning"] else {})


def may_run_during_rotation(given: dict[str, Any]) -> bool:
    if given["playbook"] is None:
        return bool(given["during_ca_rotation"])
    return CA_ROTATION.allows(given["playbook"])


def refuse_rotation(given: dict[str, Any], config_map: dict[str, Any] | None) -> None:
    if config_map is not None:
        raise config_map_refusal(given["playbook"] or "", CA_ROTATION, config_map)


def read_holder(given: dict[str, Any]) -> dict[str, Any]:
    """Report the holder in check mode, which neither takes the lock nor is blocked by it."""
    holder, warning = controller_lock.read_holder(locks_directory(), given["endpoints"][0]), ""
    path = given["kubeconfig"] and run_kubeconfig.in_use(given["kubeconfig"])
    marker = Path(state_directory(), CHECK_MODE_MARKER)
    checks_rotation = not (may_run_during_rotation(given) or marker.exists() or run_state.read(state_directory()))
    rotation = None
    if (checks_rotation or not holder) and (given["relays"] or os.path.exists(path)):
        try:
            api = open_client(given)
            if given["playbook"] in run_lock.EXPECTS_OUTAGE:
                run_lease.require_etcd(api)
            holder = holder or run_lease.read_holder(api)
            rotation = api.find(ROTATION_CONFIG_MAP) if checks_rotation else None
        except NoCredentialsError:
            pass
        except KubeadmError as exc:
            warning = f"It is not known whether another run is changing this cluster. {exc}"
    refuse_rotation(given, rotation)
    marker.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    marker.touch()
    if holder:
        warning = f"Another run is changing this cluster: {holder}"
    result: dict[str, Any] = {"changed": False, "held": False, "holder": vars(holder) if holder else None}
    return result | ({"warnings": [warning]} if warning else {})


def release() -> dict[str, Any]:
    """Release the lock before the run exits."""
    directory = state_directory()
    held = run_state.read(directory)
    if not held:
        return {"changed": False, "held": False}
    process = held["pid"], held.get("started", "")
    if run_state.is_alive(*process):
        with contextlib.suppress(ProcessLookupError):
            os.kill(held["pid"], signal.SIGTERM)
    polling.wait(lambda: run_state.is_alive(*process), RELEASE_SECONDS, POLL_SECONDS)
    shutil.rmtree(directory, ignore_errors=True)
    return {"changed": False, "held": False}


@atexit.register
def release_at_exit() -> None:
    """Keep ansible-playbook alive until the Lease is released, whether the run has passed or failed.

    A job's container and SSH agent end with ansible-playbook, which would leave the lock process no time. A last task
    would not run after a failure. Ansible imports this file in its main process, and its workers skip exit handlers.
    """
    if (run_state.read(state_directory()) or {}).get("watched") == os.getpid():
        release()


class ActionModule(CollectionAction):
    """Runs on the controller. Only state=host_locked calls the module on a host."""

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, given = self.validate_argument_spec(SPEC)
        given = plain(given)
        try:
            if given["state"] == "host_locked":
                return result | self._lock_host(task_vars)
            given["relays"] = [self._describe(name, task_vars or {}) for name in dict.fromkeys(given["via"])]
            if self._task.check_mode:
                return result | read_holder(given)
            return result | (acquire(given) if given["state"] == "held" else release())
        except KubeadmError as exc:
            return result | {"failed": True, **exc.result()}

    def _describe(self, name: str, task_vars: dict[str, Any]) -> dict[str, Any]:
        # Like delegate_to, this accepts an address that is not in the inventory.
        variables = task_vars["hostvars"][name] if name in task_vars["groups"]["all"] else {"ansible_host": name}
        return lock_relay.describe_host(name, variables, self._task, self._connection)

    def _lock_host(self, task_vars: dict[str, Any] | None) -> dict[str, Any]:
        directory = state_directory()
        if self._task.check_mode:
            return {"changed": False, "skipped": True, "msg": "Check mode does not lock the host"}
        held = run_state.require_held(directory)
        if not held:
            raise InputError(
                "A run without the cluster lock cannot lock a host", next_step="Take the lock first, with `state: held`"
            )
        claim = {key: held[key] for key in RECORDED} | {"running": controller_lock.running(locks_directory())}
        done: dict[str, Any] = self._execute_module(
            module_name="quorum.kubeadm.run_lock",
            module_args={"state": "host_locked", "claim": claim},
            task_vars=task_vars,
        )
        if not done.get("failed"):
            run_state.note_lock_files(directory)
        return done

"""enable_encryption and rotate_encryption_key."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import ENCRYPTION_MARKER
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import enable_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.config import (
    EncryptionConfig,
    new_secret,
    parse,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.stored import UNENCRYPTED
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.config import ENCRYPTION_CONFIG
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, StaticPodRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods_hold import read_status
from ansible_collections.quorum.kubeadm.plugins.modules import encryption_enable
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from tests.model import modules
from tests.model.drivers import service, site
from tests.model.drivers.maintenance import Maintenance, check
from tests.model.drivers.verify import verify
from tests.model.machine import Machine, parse_keys
from tests.model.run import Run

Result = dict[str, Any]


def _read_config(machine: Machine, *, enabling: bool = True) -> EncryptionConfig:
    if ENCRYPTION_CONFIG not in machine.files:
        raise InputError("The encryption configuration cannot be read", where=ENCRYPTION_CONFIG)
    return parse(json.loads(machine.files[ENCRYPTION_CONFIG]), ENCRYPTION_CONFIG, enabling=enabling)


def _loaded(machine: Machine) -> EncryptionConfig | None:
    if not machine.is_running(API):
        return None
    return machine.encryption_keys() or EncryptionConfig({"resources": []}, {})


def write_keys(machine: Machine, order: Sequence[str], source: str) -> None:
    """encryption_key with `state: present`. A key that the source lacks too is created."""
    machine.call("encryption_key present")
    current = _read_config(machine)
    secrets = {name: new_secret(os.urandom) for name in order} | dict(parse_keys(source).secrets)
    dropped = [name for name in current.secrets if name not in order]
    retired = {
        f"{os.path.dirname(ENCRYPTION_CONFIG)}/retired-{name}.yaml": machine.files[ENCRYPTION_CONFIG]
        for name in dropped
    }
    machine.put({**retired, ENCRYPTION_CONFIG: current.text(order, secrets)}, "write the encryption keys")


@contextmanager
def _enabling_host(machine: Machine) -> Iterator[enable_host.EnablingHost]:
    """EnablingHost uses the file system directly, so its functions are redirected to the machine."""
    paths = SimpleNamespace(exists=machine.exists, dirname=os.path.dirname)
    with patch.multiple(
        enable_host,
        os=SimpleNamespace(path=paths, makedirs=lambda *_, **__: None, unlink=machine.remove),
        read_config=lambda _path, enabling: _read_config(machine, enabling=enabling),
        write_file=machine.write,
        remove_leftovers=lambda _path: None,
    ):
        yield enable_host.EnablingHost(StaticPodRunner(machine, 0), loaded=lambda _path: _loaded(machine))


def _query_mode(machine: Machine) -> Result:
    with _enabling_host(machine) as host:
        return encryption_enable.query(host)


def _query_keys(machine: Machine) -> Result:
    config, loaded = _read_config(machine, enabling=False), _loaded(machine)
    return {
        "keys": [asdict(key) for key in config.keys],
        "loaded": None if loaded is None else [asdict(key) for key in loaded.keys],
        "rest": config.other_settings,
    }


def _stage(run: Run, query: Callable[[Machine], Result], stage: str, **arguments: Any) -> Result:
    """Read every control plane, and plan the run or check the next stage."""
    results = dict.fromkeys(run.layout.control_planes, modules.UNREACHABLE)
    for machine in run.reachable(run.layout.control_planes):
        try:
            results[machine.name] = query(machine)
        except KubeadmError as error:
            results[machine.name] = {"failed": True, **error.result()}
    run.register(registers.ENCRYPTION_KEYS, results)
    operation = "enable" if query is _query_mode else "rotate"
    return run.step("encryption_plan", operation=operation, stage=stage, hosts=run.layout.control_planes, **arguments)


def _begin(run: Run, query: Callable[[Machine], Result]) -> Result:
    run.take_lock()
    with run.before_the_plan():
        for machine in run.reachable(run.layout.control_planes):
            pods = read_status(machine).facts()
            run.register(registers.ROTATION_STOPPED_PODS, {machine.name: pods})
            if (pods["held"] or pods["starting"]) == [API]:
                service.start_pods(machine, [API])
    service.undo_drain(run, run.layout.control_planes)
    run.read_hosts(run.layout.control_planes)
    run.check_unfinished()
    nodes = [name for name, node in run.world.store.nodes.items() if node.is_control_plane]
    result = _stage(run, query, "begin", nodes=nodes)
    run.schedule(result["members"])
    return result


def _out_of_service(run: Run, group: str) -> Iterator[Machine]:
    for machine in run.play(group):
        turn = Maintenance(run, machine.name, ["api_server"])
        turn.leave()
        yield machine
        turn.give_back()


def _rewrite(run: Run) -> dict[str, int]:
    """Write every Secret again. Returns the number of values in etcd by key."""
    run.world.call("encryption_rewrite")
    keys = run.world.machines[run.world.ready_apis[0]].encryption_keys() if run.world.ready_apis else None
    key = keys.keys[0].name if keys and keys.encrypts else ""
    run.world.update("rewrite the Secrets", secrets_key=key)
    return {f"secretbox:{key}" if key else UNENCRYPTED: 1}


def enable_encryption(run: Run) -> None:
    plan = _begin(run, _query_mode)["plan"]
    for name in plan["checked"]:
        check(run, name, ["api_server"])
    run.check_proxies(plan["restarting"])
    for machine in _out_of_service(run, "kube_encryption_decrypt"):
        source = None if machine.name == plan["donor"] else _read_config(run.machine(plan["donor"]))
        with _enabling_host(machine) as host:
            machine.call("encryption_enable decrypting")
            host.decrypt(source)
    _stage(run, _query_mode, "promote")
    site.store_encryption_settings(run)
    for machine in _out_of_service(run, "kube_encryption_encrypt"):
        with _enabling_host(machine) as host:
            machine.call("encryption_enable encrypting")
            host.encrypt()
    _stage(run, _query_mode, "rewrite")
    _stage(run, _query_mode, "finish", stored=_rewrite(run))
    for machine in run.play("kube_encryption_all"):
        machine.remove(ENCRYPTION_MARKER)
    verify(run, running_version=True)


def _restart_with_keys(run: Run, group: str, orders: dict[str, list[str]], donor: str) -> None:
    for machine in _out_of_service(run, group):
        source = run.machine(donor or machine.name).files[ENCRYPTION_CONFIG]
        service.stop_pods(machine, [API], temporary=True)
        write_keys(machine, orders[machine.name], source)
        service.start_pods(machine, [API])


def rotate_encryption_key(run: Run) -> None:
    result = _begin(run, _query_keys)
    plan = result["plan"]
    for name in () if result["interrupted"] else run.layout.control_planes:
        check(run, name, ["api_server"])
    run.check_proxies(run.layout.control_planes)
    _restart_with_keys(run, "kube_rotate_add", plan["keys"], plan["donor"])
    if run.hosts("kube_rotate_promote_check"):
        _stage(run, _query_keys, "promote", new=plan["new"])
    _restart_with_keys(run, "kube_rotate_promote", plan["promoted"], "")
    if run.hosts("kube_rotate_rewrite"):
        _stage(run, _query_keys, "rewrite", new=plan["new"])
        _stage(run, _query_keys, "drop", new=plan["new"], stored=_rewrite(run))
    _restart_with_keys(run, "kube_rotate_drop", {name: [plan["new"]] for name in plan["drop"]}, "")
    verify(run, running_version=True)

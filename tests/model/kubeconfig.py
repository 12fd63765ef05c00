"""The user's kubeconfig on the controller. The collection decides its servers. Its credentials are not modeled."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from functools import cache
from typing import TYPE_CHECKING, Any
from unittest.mock import patch

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import ADMIN_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import endpoint_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import client_servers, kubeconfig_failover
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import StoredKubeconfig
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import ClientServers, Health, Tree
from tests.model.machine import Machine
from tests.model.world import World

if TYPE_CHECKING:
    from tests.model.run import Run

PATH = "/dev/null/model/config"


@cache
def _address_in(text: str) -> str:
    return endpoint_of(client_servers.current_server(json.loads(text)))[0] if text else ""


def address(world: World) -> str:
    """Where kubectl connects. Empty until a playbook has written the file."""
    return _address_in(world.kubeconfig)


def works(world: World) -> bool:
    return bool(world.kubeconfig and world.api_at(address(world)))


def _health(world: World) -> Health:
    def is_gone(url: str) -> bool:
        return not any(machine.is_on and machine.address == endpoint_of(url)[0] for machine in world.machines.values())

    return Health(lambda url: not world.api_at(endpoint_of(url)[0]), is_gone)


def _save(world: World, tree: Tree) -> None:
    """This is not a step, because it changes no machine."""
    world.kubeconfig = json.dumps(tree, sort_keys=True)


@contextmanager
def _controller(world: World) -> Iterator[None]:
    """Replace the file and the probes of kubeconfig_failover."""

    def read(_dest: str, _servers: ClientServers) -> StoredKubeconfig:
        credentials: Any = None
        return StoredKubeconfig(credentials, json.loads(world.kubeconfig), b"")

    def write(_dest: str, content: bytes, *, check_mode: bool) -> str:
        _save(world, yaml.load(content, yaml.CSafeLoader))
        return ""

    replaced: Any = {"health_check": lambda *_: _health(world), "reaches_any": lambda *_: True}
    with patch.multiple(kubeconfig_failover, _read=read, _write=write, **replaced):
        yield


def _servers(run: Run) -> ClientServers:
    return ClientServers(**run.layout.client_servers)


def fail_over(run: Run) -> None:
    """The start of every playbook."""
    if run.world.kubeconfig and run.layout.local_proxy_url:
        with _controller(run.world):
            kubeconfig_failover.fail_over(PATH, _servers(run), check_mode=False)


def update_contexts(run: Run, stopping: Collection[str] = ()) -> None:
    """tasks/cluster/update_contexts.yml, and with `stopping`, tasks/service/release_kubeconfig.yml."""
    if run.world.kubeconfig and run.layout.local_proxy_url:
        with _controller(run.world):
            kubeconfig_failover.update_contexts(
                PATH, _servers(run), run.layout.api_urls, stopping=stopping, check_mode=False
            )


def _admin_conf(server: str) -> Tree:
    return {
        "clusters": [{"name": "kubernetes", "cluster": {"server": server}}],
        "contexts": [{"name": "admin@kubernetes", "context": {"cluster": "kubernetes", "user": "admin"}}],
        "users": [{"name": "admin", "user": {}}],
        "current-context": "admin@kubernetes",
    }


def copy_from(run: Run, machine: Machine, *, new_endpoint: bool = False) -> None:
    """The kubeconfig module, when it reads this control plane's admin.conf."""
    world, servers = run.world, _servers(run)
    server = f"https://{kubeconfig_text.server_of(machine.files[ADMIN_CONF])}"
    tree = json.loads(world.kubeconfig) if world.kubeconfig else _admin_conf(server)
    if servers.replace(server):
        is_new = new_endpoint or not world.kubeconfig
        _save(world, client_servers.for_clients(tree, servers, _health(world), new_endpoint=is_new))
    else:
        _save(world, client_servers.with_servers(tree, server, {}))

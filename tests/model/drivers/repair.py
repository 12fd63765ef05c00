"""repair_node. An outdated proxy is the only fault of the model that it can repair."""

from __future__ import annotations

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from tests.model.drivers import site
from tests.model.drivers.verify import verify
from tests.model.run import Run


def repair_node(run: Run) -> None:
    run.take_lock()
    run.inspect(run.world.inventory.hosts, balancers=False)
    run.register(
        registers.VERIFY_FACTS, {name: run.hostvars[name][registers.PREFLIGHT_FACTS] for name in run.play_hosts}
    )
    run.schedule(run.step("repair_plan")["members"])
    for machine in run.play("kube_roll"):
        if run.inputs[machine.name]["updates_proxy"]:
            site.update_proxy(run, machine)
    if hosts := run.hosts("kube_repair_verified"):
        verify(run, hosts, running_version=True)

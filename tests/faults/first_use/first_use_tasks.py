# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps of the campaign `first-use` that upgrade the README's cluster, add a worker and add TLS, as the manual says."""

from __future__ import annotations

import json
import re
import shutil
from functools import partial
from pathlib import Path

from lab import cilium
from lab.podman import containers
from tests import page_commands
from tests.faults.first_use import first_use_runbooks as runbooks
from tests.faults.first_use.first_use_controller import HOME
from tests.faults.first_use.first_use_lab import INVENTORY, FirstUseLab
from tests.faults.first_use.first_use_runbooks import DOCS, MACHINES, SETTINGS, Reader, commands, inventory_hosts
from tests.faults.supplied import acme_server
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import require
from tests.lanes import KUBE_VERSION

UPGRADE = (DOCS / "upgrade.md", "Upgrade the cluster")
ADD_WORKER = (DOCS / "nodes.md", "Add a worker")
HTTPS = (DOCS / "applications.md", "Add HTTPS")
WORKER, WORKER_ADDRESS = "w1", "192.0.2.24"
HOST_NAME, ACME_ACCOUNT = "hello.example.com", "acme_email: admin@example.com"
ACME_ROOT = f"{HOME}/acme-root.crt"


def with_setting(settings: str, block: str) -> str:
    """The file in which a page's YAML block has replaced the variable that it sets. The rest stays as it is."""
    name = block.partition(":")[0]
    edited, count = re.subn(rf"(?m)^{name}:.*\n(?: .*\n)*", lambda _match: block, settings)
    require(count == 1, f"{SETTINGS} sets {name} {count} times")
    return edited


def follow_with_edit(reader: Reader, place: tuple[Path, str]) -> str:
    """Run a section's commands, and copy its YAML block into the inventory in its turn. Returns the last output."""
    text = page_commands.section(*place)
    (block,) = page_commands.blocks(text, "yaml")
    written = page_commands.commands(text)
    before_edit = len(page_commands.commands(text.partition("```yaml")[0]))
    reader.follow(written[:before_edit])
    edited = with_setting(reader.settings(), page_commands.substitute(block, reader.values))
    reader.lab.controller.write(SETTINGS, edited)
    return reader.follow(written[before_edit:])


def upgrade(lab: FirstUseLab) -> str:
    reader = Reader(lab, {})
    follow_with_edit(reader, UPGRADE)
    lab.site.version = KUBE_VERSION
    lab.wait_until_ready(inventory_hosts(lab))
    lab.check_kubelets(KUBE_VERSION)
    return reader.passed(f"every kubelet runs {KUBE_VERSION}")


def add_worker(lab: FirstUseLab) -> str:
    written = commands(ADD_WORKER)
    if WORKER in inventory_hosts(lab):
        # `init` refuses to add the machine of an earlier attempt again.
        written = [command for command in written if "init_add" not in command]
    else:
        lab.replace_machines([WORKER])
    # What `init` chooses for the new host would outrank the group's setting, which protects this machine's swap.
    keep_swap = lab.controller.path(f"{INVENTORY}/group_vars/kube_node.yml")
    if keep_swap.exists():
        lab.controller.write(f"{INVENTORY}/host_vars/{WORKER}.yml", keep_swap.read_bytes())
    runbooks.answer_ssh_prompts(lab)
    reader = Reader(lab, {WORKER_ADDRESS: lab.dns_name(WORKER)})
    reader.follow(written)
    lab.wait_until_ready([*MACHINES, WORKER])
    return reader.passed(f"{WORKER} is Ready")


def start_acme_server(lab: FirstUseLab) -> acme_server.AcmeServer:
    """Start Pebble on a machine outside the cluster. It sends its challenges to the first node."""
    if acme_server.NODE not in containers(lab.site.settings):
        lab.replace_machines([acme_server.NODE])
    server = acme_server.AcmeServer(lab.site.settings, lab.work, lab.address(MACHINES[0]))
    server.up()
    return server


def add_https(lab: FirstUseLab) -> str:
    """A private ACME server stands in for Let's Encrypt, so the add-on gets its settings next to the page's."""
    runbooks.provide_addon(lab, "cert-manager")
    lab.controller.provide(Path(shutil.which("helm") or cilium.helm(lab.site.settings.cache) / "helm"))
    server, host = start_acme_server(lab), lab.dns_name("hello")
    lab.controller.resolve(host, *map(lab.address, MACHINES))
    lab.controller.write(ACME_ROOT, server.root().read_bytes())
    server_settings = [f"{name}: {json.dumps(value)}" for name, value in server.addon_settings().items()]
    values = {
        HOST_NAME: host,
        ACME_ACCOUNT: ", ".join([ACME_ACCOUNT, *server_settings]),
        "curl": f"curl --noproxy {host} --cacert {ACME_ROOT}",
    }
    reader = Reader(lab, values)
    response = follow_with_edit(reader, HTTPS)
    (expected,) = page_commands.blocks(page_commands.section(*HTTPS), "text")
    require(response.strip().endswith(expected.strip()), f"{host} responds with {response[-200:]!r}")
    return reader.passed("curl accepts the certificate, and trusts only the ACME server's root")


def steps(lab: FirstUseLab) -> Steps:
    return [
        ("upgrade.md: the cluster is upgraded", partial(upgrade, lab)),
        ("nodes.md: a worker is added", partial(add_worker, lab)),
        ("applications.md: the first application responds there too", partial(runbooks.first_application, lab)),
    ]

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps of the campaign `first-use` that run the manual's numbered steps from their text, on the README's cluster."""

from __future__ import annotations

import re
import time
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import parse_time
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.upstream_files import published_file
from lab import addon_files, addons, extended, faults, s3
from lab.cache import file_sha256
from lab.podman import containers, inside
from lab.settings import CHECKOUT, Settings
from lab.shell import parallel, run
from tests import page_commands
from tests.faults.first_use.first_use_controller import HOME
from tests.faults.first_use.first_use_lab import INVENTORY, FirstUseLab, failure, warnings_problem
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import Passed, require

DOCS = CHECKOUT / "docs"
REPLACE = (DOCS / "nodes.md", "Replace a dead control plane node")
BACK_UP = (DOCS / "backups.md", "Back up to S3")
RESTORE = (DOCS / "disaster-recovery.md", "Restore a snapshot")
TUTORIAL = (DOCS / "applications.md", "Your first application")
MACHINES = ("cp1", "cp2", "cp3")
ADDRESS, ENDPOINT, BUCKET = "192.0.2.21", "https://s3.example.com", "prod-backups"
ADDONS = ("traefik", "local-path")
SETTINGS, SECRET = f"{INVENTORY}/group_vars/all.yml", f"{HOME}/typed-secret"
HOSTS = f"{INVENTORY}/hosts.yml"
# The time between a loss and the operator's first command.
REACTION_SECONDS = 10.0
CACHE = f"{HOME}/.cache/quorum-kubeadm"
APPENDED = re.compile(rf"cat >>{re.escape(SETTINGS)} <<'EOF'\n(.*)EOF", re.DOTALL)
CONFIRMATION = re.compile(r"-e confirm=(\S+)")


def commands(place: tuple[Path, str]) -> list[str]:
    return page_commands.commands(page_commands.section(*place))


class Reader:
    """Types a page's commands with the lab's values, and answers their prompts."""

    def __init__(self, lab: FirstUseLab, values: Mapping[str, str]) -> None:
        self.lab, self.values = lab, dict(values)
        self.count, self.warning = 0, ""

    def settings(self) -> str:
        return self.lab.controller.path(SETTINGS).read_text(encoding="utf-8")

    def type(self, written: str) -> str:
        """Run one command, and return its output."""
        command = page_commands.substitute(written, self.values)
        # An earlier attempt at this step has added these settings.
        if (appended := APPENDED.fullmatch(command)) and f"\n{appended[1]}" in self.settings():
            return ""
        if command.startswith("read "):
            command += f" <{SECRET}"
        elif command.startswith("ssh "):
            command = f"SSH_ASKPASS=answer-yes SSH_ASKPASS_REQUIRE=force {command}"
        done = self.lab.shell(command, check=False)
        require(not done.status, failure(command, done))
        self.count, self.warning = self.count + 1, self.warning or warnings_problem(done)
        return done.text

    def follow(self, written: Sequence[str]) -> str:
        """Run the commands in order, and return the last one's output."""
        return [self.type(command) for command in written][-1]

    def passed(self, note: str) -> str:
        return Passed(f"{self.count} commands; {note}. {self.warning}".strip())


def inventory_hosts(lab: FirstUseLab) -> list[str]:
    return list(yaml.safe_load(lab.controller.path(HOSTS).read_text(encoding="utf-8"))["all"]["hosts"])


def answer_ssh_prompts(lab: FirstUseLab) -> None:
    """Provide the script with which a Reader accepts a host key."""
    answer = lab.work / "answer-yes"
    answer.write_text("#!/bin/sh\necho yes\n", encoding="utf-8")
    lab.controller.provide(answer)


def replace_control_plane(lab: FirstUseLab) -> str:
    """The page's commands for the host key are the first that need the fresh machine."""
    settings, dead, began = lab.site.settings, MACHINES[0], int(time.time())
    written = commands(REPLACE)
    first_key_command = next(index for index, command in enumerate(written) if command.startswith("ssh-keygen"))
    reader = Reader(lab, {ADDRESS: lab.dns_name(dead)})
    if containers(settings)[dead].running:
        faults.kill(settings, [dead])
    time.sleep(REACTION_SECONDS)
    reader.follow(written[:first_key_command])
    lab.replace_machines([dead])
    answer_ssh_prompts(lab)
    reader.follow(written[first_key_command:])
    lab.wait_until_ready(inventory_hosts(lab))
    created = {name: parse_time(node["metadata"]["creationTimestamp"]) for name, node in lab.nodes().items()}
    new = [name for name, when in created.items() if when.timestamp() >= began]
    require(new == [dead], f"the new Nodes are {new}")
    return reader.passed(
        f"kubectl works after `status`, and {dead} has joined from a fresh machine with a new host key"
    )


def back_up(reader: Reader) -> None:
    written = commands(BACK_UP)
    encrypts = next(index for index, command in enumerate(written) if "encrypt_string" in command)
    # The page refuses to overwrite the vault password, so a second attempt continues after that part.
    if "!vault" in reader.settings():
        written = written[encrypts + 1 :]
    else:
        reader.lab.shell("rm -f ~/vault-password")
    reader.follow(written)


def restore(reader: Reader) -> None:
    """Takes the backup's name and the confirmation from the output, as a reader does."""
    for command in commands(RESTORE):
        output = reader.type(command)
        if names := re.findall(r"^(etcd-\S+)\.json$", output, re.MULTILINE):
            reader.values["NAME"] = max(names, key=lambda name: name.rpartition("-")[2])
        if confirmation := CONFIRMATION.search(output):
            require("on the Ansible host" in output, "the preview does not use the downloaded snapshot")
            reader.values["CONFIRMATION"] = confirmation[1]


def restore_from_s3(lab: FirstUseLab) -> str:
    store = s3.up(lab.site.settings, [BUCKET])
    lab.controller.provide(Path("/usr/bin/rclone"))
    lab.controller.write(SECRET, f"{store.secret_key}\n")
    reader = Reader(lab, {ENDPOINT: store.url, "ACCESS_KEY": store.access_key})
    before, after = (f"{name}-{int(time.time())}" for name in ("before", "after"))
    lab.kubectl("create", "configmap", before)
    back_up(reader)
    require(store.secret_key not in reader.settings(), "the inventory has the secret key in plain text")
    lab.kubectl("delete", "configmap", before)
    lab.kubectl("create", "configmap", after)
    restore(reader)
    found = lab.kubectl("get", "configmaps", "-o", "name")
    require(before in found and after not in found, f"the restored ConfigMaps are {found.split()}")
    for name in MACHINES:
        left = inside(lab.site.settings, name, "ls -A /var/lib/quorum-kubeadm/restore 2>/dev/null", check=False)
        require(not left, f"{name} still has {left}")
    left = lab.shell("find ~/restore ~/.ansible -name '*.db' -size +100k 2>/dev/null", check=False).text.strip()
    require(not left, f"the controller still has {left}")
    return reader.passed("a deleted ConfigMap is back, a later one is gone, and no copy of the snapshot is left")


def import_images(settings: Settings, archive: Path, name: str) -> None:
    path = f"/var/tmp/{archive.name}"
    run(["podman", "cp", archive, f"{settings.container(name)}:{path}"])
    inside(settings, name, f"ctr --namespace k8s.io images import --local {path} && rm {path}")


def provide_addon(lab: FirstUseLab, name: str) -> None:
    """The mock upstream has no add-ons, so put the images on the nodes and the manifests in the controller's cache."""
    settings, addon = lab.site.settings, catalog.load(name)
    archive = addons.archive_of(settings.cache, addon) / extended.ARCHIVE
    parallel(partial(import_images, settings, archive), inventory_hosts(lab))
    for file in (file for step in addon.steps if not step.when for file in step.files):
        source = addon_files.local_copy(settings.cache, addon_files.Wanted(name, addon.version, file.url, file.sha256))
        published = published_file(addon, file)
        lab.controller.write(f"{CACHE}/{published.folder}/{published.cache_name}", source.read_bytes())
        if (checksum := file_sha256(source)) != file.sha256:
            lab.override_checksum(file.url, checksum)


def first_application(lab: FirstUseLab) -> str:
    for name in ADDONS:
        provide_addon(lab, name)
    lab.kubectl("delete", "namespace", "hello", "--ignore-not-found")
    (expected,) = page_commands.blocks(page_commands.section(*TUTORIAL), "text")
    *preparations, request = commands(TUTORIAL)
    reader = Reader(lab, {})
    reader.follow(preparations)
    for name in MACHINES:
        reader.values[ADDRESS] = lab.address(name)
        response = reader.type(request)
        require(response.strip().endswith(expected.strip()), f"{name} responds with {response[-200:]!r}")
    return reader.passed(f"all three machines respond with `{expected.strip()}`")


def steps(lab: FirstUseLab) -> Steps:
    """The application comes last, because a fresh machine could not pull the images of its add-ons."""
    return [
        ("nodes.md: the first machine dies, and is replaced", partial(replace_control_plane, lab)),
        ("backups.md and disaster-recovery.md: a backup is restored from S3", partial(restore_from_s3, lab)),
        ("applications.md: the first application responds", partial(first_application, lab)),
    ]

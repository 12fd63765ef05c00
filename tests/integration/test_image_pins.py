# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""image_pins against a real containerd with its CRI plugin, running in private directories."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Any

import pytest

from lab.images import Image, Layer, write_archive
from tests.integration.containerd import Daemon, running_containerd
from tests.integration.etcd_cluster import eventually
from tests.integration.support import run_module

REFS = tuple(f"registry.k8s.io/kube-scheduler:v1.{minor}.0" for minor in (35, 36))


class Runtime(Daemon):
    def labels(self) -> dict[str, str]:
        return {row.split()[0]: row.split()[-1] for row in self.must("images", "ls").splitlines()[1:]}

    def pinned(self) -> set[str]:
        return {ref for ref, labels in self.labels().items() if "io.cri-containerd.pinned=pinned" in labels}

    def module(self, check: bool = False, **args: Any) -> dict[str, Any]:
        result = run_module("image_pins", {"ctr": str(self.ctr), **args}, check=check)
        assert not result.get("failed"), result
        return result


@pytest.fixture(scope="module")
def runtime(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Runtime]:
    """A containerd with two images, the first of which is used by a container."""
    place = tmp_path_factory.mktemp("containerd")
    with running_containerd(place) as daemon:
        made = Runtime(daemon.ctr)
        for ref in REFS:
            content = place / "file"
            content.write_text(ref)
            write_archive([Image(ref, {"file": content})], Layer(place / "none", ""), place / "images.tar")
            made.must("images", "import", "--local", str(place / "images.tar"))
        # The CRI plugin labels the images that it has picked up.
        eventually(made.labels, lambda seen: all("image=managed" in labels for labels in seen.values()))
        made.must("containers", "create", "--snapshotter", "native", REFS[0], "scheduler", "/file")
        yield made


def test_pins_come_and_go_as_predicted(runtime: Runtime) -> None:
    before = runtime.labels()
    assert runtime.pinned() == set()
    asked = {"pinned": [REFS[1]], "running": True}
    told = runtime.module(check=True, **asked)
    assert runtime.labels() == before
    done = runtime.module(**asked)
    assert told == done
    assert done["used"] == [REFS[0]]
    assert runtime.pinned() == set(REFS) == set(done["pinned"])
    assert runtime.module(**asked)["changed"] is False

    refused = run_module("image_pins", {"ctr": str(runtime.ctr), "running": True, "unpinned": [REFS[0]]})
    assert refused["failed"] is True
    assert runtime.pinned() == set(REFS)

    runtime.must("containers", "delete", "scheduler")
    after = {"pinned": [REFS[1]], "unpinned": [REFS[0], "registry.k8s.io/gone:v1"]}
    assert runtime.module(**after)["steps"] == [f"unpin {REFS[0]}"]
    # The CRI plugin is notified of every change, but must not restore the pin under any of the image's names.
    time.sleep(1)
    assert runtime.pinned() == {REFS[1]}
    assert runtime.module(**after)["changed"] is False
    assert runtime.labels()[REFS[0]] == before[REFS[0]]

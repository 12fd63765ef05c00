# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An API for the tests of the run lock."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lease import PATH
from tests.unit.doubles.api import Answer, ApiRequest, FakeApi, Object


class LeaseApi(FakeApi):
    """`meanwhile` runs once, between the next read of the Lease and the following write."""

    def __init__(self) -> None:
        super().__init__()
        self.meanwhile: Callable[[], object] | None = None
        self.on(f"GET {PATH}", self._read)

    @property
    def lease(self) -> Object | None:
        return self.objects.get(PATH)

    @lease.setter
    def lease(self, lease: Object | None) -> None:
        self.objects.pop(PATH, None)
        if lease:
            self.objects[PATH] = lease

    def _read(self, request: ApiRequest) -> Answer:
        answer = self.serve(request)
        interruption, self.meanwhile = self.meanwhile, None
        if interruption:
            interruption()
        return answer

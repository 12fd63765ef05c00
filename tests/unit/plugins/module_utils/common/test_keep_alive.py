# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renewing a lease in the background, with shortened intervals."""

from __future__ import annotations

import threading

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.keep_alive import KeepAlive


def test_it_renews_until_nothing_is_left() -> None:
    answers, done = [0.001, 0.001, None], threading.Event()

    def renew() -> float | None:
        if len(answers) == 1:
            done.set()
        return answers.pop(0)

    renewal = KeepAlive(renew, 0.001)
    renewal.start()
    assert done.wait(60)
    renewal.stop(60)
    assert answers == []


def test_it_ends_when_it_is_stopped_and_a_renewal_under_way_is_waited_for() -> None:
    begun, goes_on, ended = threading.Event(), threading.Event(), threading.Event()

    def renew() -> float:
        begun.set()
        goes_on.wait(60)
        ended.set()
        return 0.0

    renewal = KeepAlive(renew, 0.0)
    renewal.start()
    assert begun.wait(60)
    threading.Timer(0.05, goes_on.set).start()
    renewal.stop(60)
    assert ended.is_set()


def test_what_has_not_begun_can_be_stopped() -> None:
    renewal = KeepAlive(lambda: None, 0.0)
    renewal.stop(60)

# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a loop in a thread for the duration of a block."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager


@contextmanager
def in_background(loop: Callable[[threading.Event], None]) -> Iterator[None]:
    """When the block ends, set the event that `loop` was given, and wait for it to return."""
    stop = threading.Event()
    thread = threading.Thread(target=loop, args=(stop,))
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def repeating(action: Callable[[], object], pause: float) -> AbstractContextManager[None]:
    """Call `action` in the background during the block, with a pause of this many seconds before each call."""

    def loop(stop: threading.Event) -> None:
        while not stop.wait(pause):
            action()

    return in_background(loop)

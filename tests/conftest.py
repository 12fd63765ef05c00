"""Settings and markers shared by all tests."""

from __future__ import annotations

import gc
import os

import pytest
from hypothesis import settings

# Tests parse the output of Ansible's default callback. Tests of the progress callback select it themselves.
os.environ["ANSIBLE_STDOUT_CALLBACK"] = "default"

# The commands that .venv/bin/activate adds would give every test this checkout's collection and ansible.cfg.
os.environ["PATH"] = ":".join(path for path in os.get_exec_path() if not path.endswith("/.build/venv/commands"))

# Importing Molecule would otherwise force colors on every Ansible process that a test starts.
os.environ["ANSIBLE_FORCE_COLOR"] = "0"

# On a busy machine, a slow example says nothing about the code.
settings.register_profile("steady", deadline=None)
settings.load_profile("steady")


def pytest_collection_finish() -> None:
    """Keep the garbage collector from walking through thousands of collected tests again and again."""
    gc.freeze()
    gc.set_threshold(20_000)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--by-hand", action="store_true", help="also run the tests marked by_hand")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Skip by_hand tests instead of deselecting them, so that every summary lists them by name."""
    if config.getoption("--by-hand"):
        return
    for item in items:
        if marker := item.get_closest_marker("by_hand"):
            item.add_marker(pytest.mark.skip(reason=f"{item.name} runs with --by-hand: {marker.kwargs['reason']}"))

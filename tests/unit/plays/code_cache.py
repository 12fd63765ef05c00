"""Share compiled Jinja templates and collection plugins between rehearsals.

Ansible compiles both again in every process. The cache wraps Jinja's `Environment.compile` and Python's `compile`, so
it does not depend on Ansible's internals.
"""

from __future__ import annotations

import builtins
import fcntl
import importlib.util
import marshal
import os
import tempfile
from collections.abc import Callable
from types import CodeType
from typing import Any

import jinja2

# The settings of a Jinja environment that a template can override and that affect the compiled code.
SYNTAX = (
    "block_start_string",
    "block_end_string",
    "variable_start_string",
    "variable_end_string",
    "comment_start_string",
    "comment_end_string",
    "line_statement_prefix",
    "line_comment_prefix",
    "trim_blocks",
    "lstrip_blocks",
    "newline_sequence",
    "keep_trailing_newline",
    "autoescape",
)


class CodeCache:
    """Code objects by source. Forked processes inherit the cache and append what they compile to a shared journal."""

    def __init__(self) -> None:
        self.known: dict[Any, CodeType] = {}
        self.journal = tempfile.TemporaryFile()  # noqa: SIM115 - stays open for the life of the process
        # Many processes write concurrently.
        fcntl.fcntl(self.journal, fcntl.F_SETFL, os.O_APPEND)

    def get(self, key: Any, make: Callable[[], CodeType]) -> CodeType:
        """Return the code for the key, and compile it if no earlier run has."""
        if key not in self.known:
            self.known[key] = make()
            os.write(self.journal.fileno(), marshal.dumps((key, self.known[key])))
        return self.known[key]

    def load_journal(self) -> None:
        """Add what the last run compiled. The parent process calls this between runs."""
        self.journal.seek(0)
        try:
            while True:
                key, code = marshal.load(self.journal)
                self.known[key] = code
        except (EOFError, TypeError, ValueError):  # The journal ends here, or a writer was killed mid-record.
            self.journal.truncate(0)


def install() -> CodeCache:
    """Enable the cache in this process and its forks."""
    cache = CodeCache()
    compile_template: Any = jinja2.Environment.compile
    compile_python: Any = builtins.compile

    def cached_template(self: jinja2.Environment, source: Any, *args: Any, **kwargs: Any) -> Any:
        # Ansible interprets backslashes differently depending on where it found the template.
        if args or kwargs or (isinstance(source, str) and "\\" in source):
            return compile_template(self, source, *args, **kwargs)
        # str.__str__ drops Ansible's string subclass, which marshal rejects. An expression arrives as a syntax tree.
        text = ("template", str.__str__(source)) if isinstance(source, str) else ("expression", repr(source))
        key = (type(self).__name__, *text, *(repr(getattr(self, name)) for name in SYNTAX))
        return cache.get(key, lambda: compile_template(self, source))

    def cached_python(source: Any, filename: Any, mode: str, flags: int = 0, *args: Any, **kwargs: Any) -> Any:
        def make() -> Any:
            return compile_python(source, filename, mode, flags, *args, **kwargs)

        if flags or not isinstance(source, bytes):
            return make()
        # A rehearsal may have its own copy of the collection.
        name = str(filename).rpartition("/ansible_collections/")[2]
        return cache.get((name, mode, importlib.util.source_hash(source)), make)

    environment: Any = jinja2.Environment
    environment.compile = cached_template
    builtins.compile = cached_python
    return cache

"""docs/reference/public.yml lists the public interface. Everything else must say that it is internal."""

from __future__ import annotations

import re

from docs.reference import modules, playbooks, variables
from docs.reference.source import INTERNAL, documentation, plugin_names, public
from tests.consistency.repo import ROLES, ROOT, SHARED, SHARED_DEFAULTS, load, playbook_files, specs, tasks
from tests.consistency.rules import rule

KINDS = ("modules", "filter", "lookup")
PUBLIC_ROLES = sorted(public("roles"))


@rule(KINDS)
def test_exactly_the_unlisted_plugins_are_marked_internal(kind: str) -> None:
    unmarked = [
        name for name in plugin_names(kind) if not documentation(kind, name)["short_description"].startswith(INTERNAL)
    ]
    assert unmarked == public(kind), f"start the short_description with {INTERNAL!r}, or add the name to public.yml"


@rule(KINDS)
def test_the_reference_shows_exactly_the_public_plugins(kind: str) -> None:
    page = modules.render()
    assert [name for name in plugin_names(kind) if f"`{name}`" in page] == public(kind)


def test_public_modules_support_check_mode() -> None:
    """The reference says so. The shared fragment declares full support unless a module overrides it."""
    for name in public("modules"):
        attributes = documentation("modules", name).get("attributes", {})
        assert attributes.get("check_mode", {}).get("support", "full") == "full", name


@rule([*ROLES, SHARED_DEFAULTS])
def test_exactly_the_unlisted_entry_points_are_marked_internal(role: str) -> None:
    unmarked = {name for name, spec in specs(role).items() if not spec["short_description"].startswith(INTERNAL)}
    assert unmarked == set(public("roles").get(role, ()))
    description = load(ROOT / "roles" / role / "meta" / "main.yml")["galaxy_info"]["description"]
    assert description.startswith(INTERNAL) == (role not in PUBLIC_ROLES)


@rule(sorted(set(ROLES) - {SHARED}))
def test_no_role_silently_does_nothing(role: str) -> None:
    assert list(tasks(ROOT / "roles" / role / "tasks" / "main.yml")), "add a main.yml that fails and names the playbook"


@rule(ROLES)
def test_repeated_shared_variables_match_their_specification(role: str) -> None:
    shared = specs(SHARED)["main"]["options"]
    for spec in specs(role).values():
        for name, option in (spec.get("options") or {}).items():
            for key in ("type", "elements", "choices", "no_log") if name in shared else ():
                assert option.get(key) == shared[name].get(key), f"{role}: {key} of {name}"


@rule(PUBLIC_ROLES)
def test_a_standalone_role_validates_the_shared_variables_that_it_reads(role: str) -> None:
    """Any value passes as a plain string, the playbooks set kube_receipts, and actions check kube_timeout_factor."""
    shared = specs(SHARED)["main"]["options"]
    typed = {name for name, option in shared.items() if option["type"] != "str" or "choices" in option}
    files = [path for part in ("tasks", "templates", "vars") for path in (ROOT / "roles" / role).glob(f"{part}/*")]
    words = {word for path in files for word in re.findall(r"\w+", path.read_text())}
    validated = {name for entry in public("roles")[role] for name in specs(role)[entry].get("options") or {}}
    assert (typed & words) - validated <= {"kube_receipts", "kube_timeout_factor"}


def test_the_reference_has_a_row_for_every_role() -> None:
    rows = variables.render_roles().splitlines()
    for role in (*ROLES, SHARED_DEFAULTS):
        (row,) = (row for row in rows if f'<a id="{role}"></a>' in row)
        found = [] if row.startswith("These roles are internal") else re.findall(r"`(\w+)`", row.split(" | ")[-1])
        assert found == public("roles").get(role, [])


def test_a_playbook_has_a_specification_or_is_marked_internal() -> None:
    specified = {path.name.removesuffix(".meta.yml") for path in (ROOT / "playbooks").glob("*.meta.yml")}
    unmarked = {path.stem for path in playbook_files() if not path.read_text().startswith("---\n# Internal: ")}
    assert specified == unmarked == set(playbooks.names())

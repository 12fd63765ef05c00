"""Generated pages are up to date, and no page has a wrong link, command, name or default."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from docs import generate
from docs.reference import figures, indexes, playbooks, variables
from tests.consistency import pages
from tests.consistency.pages import DOCUMENTS, MANUAL
from tests.consistency.recipe import example_files
from tests.consistency.repo import ROLES, ROOT, where
from tests.consistency.rules import rule

DOCS = ROOT / "docs"
# The hand-written pages for contributors that are outside docs/.
SOURCE_GUIDES = (
    "CONTRIBUTING.md",
    "maintenance/README.md",
    "molecule/README.md",
    "roles/README.md",
    "tests/README.md",
    "tests/faults/README.md",
)
# Kubernetes has controllers too, so this finds only the phrases that are about a machine.
OLD_TERMS = re.compile(
    r"\bon (?:the|this) controller\b(?![ -]manager)|\bcontrol planes\b"
    r"|\b(?:a|another|each|every|first|one) control plane\b(?! (?:node|component|endpoint))",
    re.IGNORECASE,
)
# Rewording a message of a program that is installed on hosts would make `site` replace that program.
QUOTED_FROM_HOST_PROGRAMS = ("If the control planes have not started yet",)


@rule(generate.PAGES)
def test_generated_pages_are_fresh(name: str) -> None:
    assert (DOCS / name).read_text() == generate.PAGES[name](), f"docs/{name} is stale: run `make docs`"


@rule(generate.INDEXES)
def test_index_pages_are_fresh(name: str) -> None:
    text = (ROOT / name / "README.md").read_text()
    assert text == generate.INDEXES[name](), f"{name}/README.md is stale: run `make docs`"


def test_a_directory_without_a_purpose_and_a_purpose_without_a_directory_are_refused(tmp_path: Path) -> None:
    for name in ("known/a.py", "new/inner/b.yml", "removed/__pycache__/c.pyc"):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).touch()
    with pytest.raises(LookupError, match="Add or remove new, removed under"):
        indexes.directory_rows(tmp_path, {"known": "Stays", "removed": "Is gone"}, tmp_path)


@rule(generate.TABLES)
def test_generated_tables_are_fresh(name: str) -> None:
    assert (DOCS / name).read_text() == generate.with_tables(name), f"docs/{name} is stale: run `make docs`"


def test_figures_of_the_readme_are_fresh() -> None:
    text = (ROOT / "README.md").read_text()
    assert figures.README_PART.search(text)
    assert text == figures.headlines(text), "README.md has other figures than docs/measurements.md: run `make docs`"


def anchors(path: Path) -> set[str]:
    text = path.read_text()
    titles = re.findall(r"^#+ (.*)$", text, re.MULTILINE) + re.findall(r'<a id="([\w-]+)"></a>', text)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


@rule(DOCUMENTS)
def test_links_resolve(path: Path) -> None:
    for name, anchor in pages.links(path.read_text()):
        link = f"{name}#{anchor}"
        target = (path.parent / name).resolve() if name else path
        assert target.exists(), f"{where(path)}: {link}"
        if anchor and target.suffix == ".md":
            assert anchor in anchors(target), f"{where(path)}: no heading for {link}"


@rule(DOCUMENTS)
def test_named_playbooks_and_targets_exist(path: Path) -> None:
    text = pages.without_the_example(path.read_text())
    for name in re.findall(r"\bplaybooks/([\w-]+\.yml)", text):
        assert (ROOT / "playbooks" / name).exists(), f"{path.name} names playbooks/{name}"
    targets = set(re.findall(r"^([a-z0-9 -]+):", (ROOT / "Makefile").read_text(), re.MULTILINE))
    known = {word for line in targets for word in line.split()}
    for name in re.findall(r"`make ([a-z0-9-]+)", text):
        assert name in known, f"{path.name} names `make {name}`"


@rule(DOCUMENTS)
def test_commands_work_as_printed(path: Path) -> None:
    for command in pages.commands(pages.without_the_example(path.read_text())):
        problems = list(pages.problems_of_command(command))
        assert not problems, f"{where(path)}: ansible-playbook {command}: {'; '.join(problems)}"


@rule(playbooks.names())
def test_the_examples_of_a_specification_work(name: str) -> None:
    commands = pages.commands(f"```sh\n{playbooks.playbook(name).command}\n```")
    assert not [problem for command in commands for problem in pages.problems_of_command(command)]


def test_bad_commands_are_found() -> None:
    def problems(text: str) -> list[str]:
        return [problem for command in pages.commands(text) for problem in pages.problems_of_command(command)]

    assert not problems("`ansible-playbook quorum.kubeadm.site -i prod`, and `ansible-playbook` alone")
    assert not problems("```sh\nansible-playbook quorum.kubeadm.bundle \\\n  -e kube_version=1.36.3\n```")
    assert "has no -i" in problems("`ansible-playbook quorum.kubeadm.verify`")[0]
    assert "not of the form" in problems("`ansible-playbook playbooks/site.yml -i prod`")[0]
    assert "which does not exist" in problems("`ansible-playbook quorum.kubeadm.sight -i prod`")[0]
    assert "does not know -e w=" in problems("`ansible-playbook quorum.kubeadm.add_nodes -i prod -e w=w4`")[0]


@rule(MANUAL)
def test_named_variables_exist_with_their_defaults(path: Path) -> None:
    text = pages.without_the_example(path.read_text())
    unknown = pages.unknown_names(text)
    assert not unknown, f"{where(path)} names {', '.join(sorted(unknown))}"
    wrong = list(pages.wrong_defaults(text))
    assert not wrong, f"{where(path)}: {'; '.join(wrong)}"


def test_wrong_names_and_defaults_are_found() -> None:
    assert pages.unknown_names("`kube_vipp: 192.0.2.10`, `kube_vip`, `etcd_server_has_leader`, kube_other") == {
        "kube_vipp"
    }
    assert list(pages.wrong_defaults("`kube_api_port` (default `6444`), `kube_version`")) == [
        "kube_api_port has the default 6443, not 6444"
    ]
    table = "| variable | default |\n|---|---|\n| `drain_seconds` | `30` |\n| `drain_policy=POLICY` | `fail` |\n"
    assert list(pages.wrong_defaults(table)) == ["drain_seconds has the default 300, not `30`"]


@rule(MANUAL)
def test_files_of_the_controller_are_found(path: Path) -> None:
    """Ansible resolves relative paths against the playbook, and parses every non-hidden file next to an inventory."""
    text = path.read_text()
    found = re.findall(r"lookup\(\s*'(?:ansible\.builtin\.)?file',\s*'[^/'][^']*'", text)
    found += re.findall(r"kube_cni_manifest: +[\"']?(?![\"'/{])\S+", text)
    assert not found, f"{where(path)}: begin with inventory_dir ~ '/.files/': {found}"
    visible = re.findall(r"inventory_dir(?: ~ '| \}\})/[^.]\S*", text)
    assert not visible, f"{where(path)}: with a directory as inventory Ansible would read {visible}: use /.files/"


@rule([path for path in MANUAL if path.name != "measurements.md"])
def test_measured_times_stand_in_the_measurements_alone(path: Path) -> None:
    text = figures.README_PART.sub("", path.read_text())
    assert not pages.measured(text), f"{where(path)}: {pages.measured(text)}; they belong into docs/measurements.md"


@pytest.mark.parametrize("name", generate.PAGES)
def test_generated_pages_use_the_terms_of_the_manual(name: str) -> None:
    """The machine that runs Ansible is the "Ansible host", and a machine of the control plane is a "node"."""
    text = " ".join((DOCS / name).read_text().split())
    for quotation in QUOTED_FROM_HOST_PROGRAMS:
        text = text.replace(quotation, "")
    assert not OLD_TERMS.findall(text)


def test_every_variable_is_in_one_page() -> None:
    settings, options = ((DOCS / name).read_text() for name in ("variables.md", "playbooks.md"))
    for role in ROLES:
        for name, option in variables.options(role).items():
            if name in variables.RUN_OPTIONS:
                assert re.search(rf"`{name}[=`]", options), name
            else:
                entry = rf"(?m)^Advanced: .*`{name}`" if variables.is_advanced(name) else rf"(?m)^- \[?`{name}`"
                assert bool(re.search(entry, settings)) == variables.is_for_users(name, option), name


@rule(playbooks.names())
def test_every_option_has_a_row_or_links_to_one(name: str) -> None:
    text = "\n".join(playbooks.section(playbooks.playbook(name)))
    for option in specs.entry(name).get("options", ()):
        link = re.search(rf"\[`{option}`\]\(([\w.]*)#([\w-]+)\)", text)
        home = text
        if link:
            sections = re.split(r"^#+ ", (DOCS / (link[1] or "playbooks.md")).read_text(), flags=re.MULTILINE)
            (home,) = (part for part in sections if part.lower().replace(" ", "-").startswith(f"{link[2]}\n"))
        assert re.search(rf"(?m)^[|-] `{option}=", home), option


@rule([*sorted(DOCS.glob("*.md")), ROOT / "README.md", *(ROOT / name for name in SOURCE_GUIDES)])
def test_named_files_exist(path: Path) -> None:
    """Checks every path in backticks that starts with one of this repository's directories."""
    directories = "docs|inventories|lab|maintenance|molecule|playbooks|plugins|requirements|roles|tests"
    for name in re.findall(rf"`((?:{directories})/[\w/.-]+)`", path.read_text()):
        if name in example_files() or "NAME" in name:
            continue
        hidden = "/." in name  # created at run time
        assert hidden or (ROOT / name).exists(), f"{path.name} names {name}"


def test_readme_gives_the_commands_that_ci_runs() -> None:
    assert "suite test" in (ROOT / ".ci" / "run").read_text().splitlines()
    assert re.search(r"^make lab(?: +#.*)?$", (ROOT / "README.md").read_text(), re.MULTILINE)
    assert re.search(r"^make test(?: +#.*)?$", (ROOT / "README.md").read_text(), re.MULTILINE)


def test_the_compromise_runbook_drops_the_stolen_keys() -> None:
    """Without rotate_mode=leak, rotate_ca pauses while the old keys are still trusted."""
    runbook = (DOCS / "security.md").read_text().partition("### A compromised control plane")[2].partition("\n#")[0]
    commands = re.findall(r"ansible-playbook quorum\.kubeadm\.rotate_ca.*", runbook)
    assert commands
    assert all("rotate_mode=leak" in command for command in commands)

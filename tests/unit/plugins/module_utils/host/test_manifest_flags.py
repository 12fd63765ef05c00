"""Reading and editing the flags of a static pod manifest as text."""

from __future__ import annotations

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import manifest_flags as subject

MANIFEST = """\
spec:
  containers:
  - command:
    - etcd
    # - --name=commented
    - --name=cp1
    - --name-suffix=cp1
    - '--urls=https://[fd00::1]:2379'
    - --verbose
    image: cp1
"""


def test_a_flag_is_found_by_its_exact_name_with_or_without_quotes() -> None:
    assert subject.flag(MANIFEST, "name") == "cp1"
    assert subject.flag(MANIFEST, "urls") == "https://[fd00::1]:2379"
    assert subject.flag(MANIFEST, "nam") == ""


def test_the_last_occurrence_wins() -> None:
    assert subject.flag(MANIFEST.replace("--verbose", "--name=cp2"), "name") == "cp2"


def test_all_flags_are_listed_without_quotes() -> None:
    expected = ["--name=cp1", "--name-suffix=cp1", "--urls=https://[fd00::1]:2379", "--verbose"]
    assert subject.written_flags(MANIFEST) == expected


def test_a_new_value_changes_nothing_else() -> None:
    assert subject.with_flag(MANIFEST, "name", r"a\1") == MANIFEST.replace("--name=cp1", r"--name=a\1")
    assert subject.with_flag(MANIFEST, "urls", "none") == MANIFEST.replace("https://[fd00::1]:2379", "none")
    assert subject.with_flag(MANIFEST, "absent", "1") == MANIFEST


def test_only_the_named_flags_are_changed() -> None:
    edited = subject.with_changed_values(MANIFEST, ["name"], str.upper)
    assert edited == MANIFEST.replace("--name=cp1", "--name=CP1")


def test_a_removed_flag_takes_its_line_with_it() -> None:
    expected = MANIFEST.replace("    - --name=cp1\n", "").replace("    - '--urls=https://[fd00::1]:2379'\n", "")
    assert subject.without_flags(MANIFEST, ["name", "urls"]) == expected


def test_inserted_lines_get_the_indentation_of_the_flag() -> None:
    edited = subject.with_lines_after(MANIFEST, "name", ["# why", "- --new=1"])
    assert edited == MANIFEST.replace("--name=cp1\n", "--name=cp1\n    # why\n    - --new=1\n")

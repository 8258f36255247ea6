#!/usr/bin/env python3
"""Checks the list of differences from Docker, and that its reference page shows exactly that list.

    test/lint/compatibility.py            check
    test/lint/compatibility.py --update   rewrite the generated part of the page
"""
import argparse
import collections
import os
import re
import sys
import tomllib
from typing import Any

LIST = "test/conformance/differences.toml"
PAGE = "docs/reference/differences.md"
GENERATED = re.compile(r"(<!-- generated[^>]*-->\n).*(<!-- end of generated part -->)", re.S)
KINDS = {"unsupported": "Unsupported features", "bug": "Known bugs", "design": "Differences by design"}
AREAS = ("Containers", "Logs", "Builds", "Images", "Networks", "Volumes", "Swarm", "Services", "Daemon", "Compose", "Stacks", "Command line")

Entry = dict[str, Any]


def read(root: str, path: str) -> str:
    with open(os.path.join(root, path), encoding="utf-8") as file:
        return file.read()


def test_exists(root: str, name: str) -> bool:
    """The name is the path of a test file, or an end-to-end test as [PACKAGE.]MODULE.CLASS[.METHOD]."""
    if "/" in name:
        return os.path.isfile(os.path.join(root, name))
    words = name.split(".")
    depth = 1 if name.startswith("test_") else 2
    path, parts = f"test/e2e/{'/'.join(words[:depth])}.py", words[depth:]
    if not parts or not os.path.isfile(os.path.join(root, path)):
        return False
    return all(re.search(rf"^\s*(class|def) {re.escape(part)}\(", read(root, path), re.M) for part in parts)


def entry_errors(root: str, entry: Entry) -> list[str]:
    errors = [f"has no {key}" for key in ("id", "summary", "reason") if not entry.get(key)]
    if entry.get("kind") not in KINDS:
        errors.append(f"kind must be one of {', '.join(KINDS)}")
    if entry.get("area") not in AREAS:
        errors.append(f"area must be one of {', '.join(AREAS)}")
    tests = [entry["test"]] if isinstance(entry.get("test"), str) else entry.get("test", [])
    if not entry.get("match") and not tests:
        errors.append("needs a match or a test, so that the page claims only what is checked")
    errors += [f"there is no test {name}" for name in tests if not test_exists(root, name)]
    return [f"{LIST}: {entry.get('id')}: {error}" for error in errors]


def render(entries: list[Entry]) -> str:
    lines = []
    for kind, title in KINDS.items():
        lines += ["", f"## {title}"]
        for area in AREAS:
            chosen = [entry for entry in entries if (entry.get("kind"), entry.get("area")) == (kind, area)]
            if chosen:
                lines += ["", f"### {area}", ""]
                lines += [" ".join(f"- {entry['summary']} {entry['reason']}".split()) for entry in chosen]
    return "\n".join(lines) + "\n\n"


def expected_page(root: str, entries: list[Entry]) -> str:
    return GENERATED.sub(lambda match: match[1] + render(entries) + match[2], read(root, PAGE))


def load(root: str) -> list[Entry]:
    return tomllib.loads(read(root, LIST))["difference"]


def check(root: str) -> tuple[int, list[str]]:
    """Returns (entries checked, errors)."""
    entries = load(root)
    errors = [error for entry in entries for error in entry_errors(root, entry)]
    counts = collections.Counter(entry.get("id") for entry in entries)
    errors += [f"{LIST}: {name} is listed {count} times" for name, count in counts.items() if count > 1]
    page = read(root, PAGE)
    if not errors and (not GENERATED.search(page) or page != expected_page(root, entries)):
        errors.append(f"{PAGE} does not match {LIST}; run test/lint/compatibility.py --update")
    return len(entries), errors


def main() -> int:
    parser = argparse.ArgumentParser(description="checks the page of differences from Docker against their list")
    parser.add_argument("--update", action="store_true", help="rewrite the generated part of the page")
    root = os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", ".."))
    if parser.parse_args().update:
        page = expected_page(root, load(root))
        with open(os.path.join(root, PAGE), "w", encoding="utf-8") as file:
            file.write(page)
    count, errors = check(root)
    print("\n".join(errors) or f"{count} differences, and the page lists them all")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())

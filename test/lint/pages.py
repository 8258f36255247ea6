#!/usr/bin/env python3
"""Checks the Markdown pages: every link, anchor and file name that a page mentions must exist.

    test/lint/pages.py [--root DIR]
"""
import argparse
import collections
import os
import re
import sys
from collections.abc import Iterator

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import names  # noqa: E402

_LINK = re.compile(r"\]\(([^)\s]+)[^)]*\)")
_EXTERNAL = re.compile(r"[a-z]+:")
_HEADING = re.compile(r"#{1,6} +(.*)")
_CODE = re.compile(r"`([^`\n]+)`")
_PATH = re.compile(r"(?:src|test|docs|scripts|bench|cmake|packaging|examples|debian|ui)/[\w./+-]*\w")
_SOURCE = re.compile(r"(?:\w+/)*\w+\.(?:cc|h|c|proto)")  # relative to a directory that the same line names
_PLACEHOLDER = re.compile(r"[A-Z]{3}|\*")  # test/fuzz/corpus/NAME/


def prose(text: str) -> Iterator[tuple[int, str]]:
    """Yields the numbered lines outside fenced code blocks."""
    fenced = False
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith("```"):
            fenced = not fenced
        elif not fenced:
            yield number, line


def anchors(text: str) -> set[str]:
    """Returns the anchors that GitHub generates for the headings. A repeated heading gets a numeric suffix."""
    seen: collections.Counter[str] = collections.Counter()
    found = set()
    for _, line in prose(text):
        if heading := _HEADING.fullmatch(line):
            slug = re.sub(r"[^\w -]", "", _LINK.sub("", heading[1]).strip().lower()).replace(" ", "-")
            found.add(f"{slug}-{seen[slug]}" if seen[slug] else slug)
            seen[slug] += 1
    return found


class Repository:
    """The files, directories and anchors that a page may refer to."""

    def __init__(self, root: str) -> None:
        self.files = set(names.repository_files(root))
        self.directories = {parent for path in self.files for parent in _parents(path)}
        self.pages = {}
        for path in sorted(path for path in self.files if path.endswith(".md")):
            with open(os.path.join(root, path), encoding="utf-8") as file:
                self.pages[path] = file.read()
        self.anchors = {path: anchors(text) for path, text in self.pages.items()}

    def has(self, path: str) -> bool:
        return path in self.files or path in self.directories

    def broken_links(self, page: str, line: str) -> Iterator[str]:
        for link in _LINK.findall(_CODE.sub("", line)):
            if _EXTERNAL.match(link):
                continue
            path, _, anchor = link.partition("#")
            target = os.path.normpath(os.path.join(os.path.dirname(page), path)) if path else page
            if not self.has(target):
                yield f"names {target}, which does not exist"
            elif anchor and target in self.anchors and anchor not in self.anchors[target]:
                yield f"names {target}#{anchor}, but that page has no such heading"

    def missing_files(self, line: str) -> Iterator[str]:
        words = [word.rstrip("/") for code in _CODE.findall(line) for word in code.split() if not _PLACEHOLDER.search(word)]
        paths = [word for word in words if _PATH.fullmatch(word)]
        bases = {path if path in self.directories else os.path.dirname(path) for path in paths} or self.directories
        for word in words:
            if word not in paths and _SOURCE.fullmatch(word) and not any(f"{base}/{word}" in self.files for base in bases):
                yield f"names {word}, which is in none of the directories on that line"
        for path in paths:
            if not self.has(path):
                yield f"names {path}, which does not exist"


def _parents(path: str) -> list[str]:
    parts = path.split("/")[:-1]
    return ["/".join(parts[:end]) for end in range(1, len(parts) + 1)]


def check(root: str) -> tuple[int, list[str]]:
    """Returns (pages read, errors)."""
    repository = Repository(root)
    errors = []
    for page, text in repository.pages.items():
        for number, line in prose(text):
            problems = [*repository.missing_files(line), *repository.broken_links(page, line)]
            errors += [f"{page}:{number}: {problem}" for problem in problems]
    return len(repository.pages), errors


def main() -> int:
    parser = argparse.ArgumentParser(description="checks the links, anchors and file names in Markdown pages")
    parser.add_argument("--root", default=os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", ".."))
    count, errors = check(os.path.abspath(parser.parse_args().root))
    print("\n".join(errors) or f"checked {count} pages")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())

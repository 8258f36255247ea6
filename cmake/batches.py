#!/usr/bin/env python3
"""Groups source files into unity batches: batches.py MAX_LINES FILE...

Prints `BATCH FILE` for each file that shares a batch. Files keep their order, so that neighbors share the cost of their headers and
templates. Two files never share a batch if a private name of one, such as a static function, could clash with a name in the other or
in the other's headers. Two files may repeat the same alias. A file with `using namespace` or `#undef` is compiled alone.
"""
import os
import re
import sys
from dataclasses import dataclass, field

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
TYPE = re.compile(r"^(?:struct|class|enum class|enum|using) (\w+)(?= *(?:[={]|:[^:]|final))", re.M)
ALIAS = re.compile(r"^(?:using|namespace) (\w+) = ([^;]*);", re.M)
USING_DECLARATION = re.compile(r"^using [\w:]+::(\w+);", re.M)
SCOPED_CONSTANT = re.compile(r"^ +(?:static )?const(?:expr)? .*", re.M)  # In a function or a class.
FORWARD_DECLARATION = re.compile(r"^(?:struct|class) (\w+);", re.M)
UNNAMED_NAMESPACE = re.compile(r"^namespace \{\n(.*?)^\}  // namespace$", re.M | re.S)
# The name in a declaration that starts in the first column, such as `static Result<> name(` or `int name = `.
DECLARATION = re.compile(r"^[A-Za-z][\w:<>,*& ]*?[ *&](\w+)(?:\(|\{| = |\[)", re.M)
INCLUDE = re.compile(r'^#include "([^"]+)"', re.M)
CONSTANT = re.compile(r"\b(k[A-Z]\w*)(?: =|\{|\[)")
HEADER_CONSTANT = re.compile(r"^(?:inline |static )?const(?:expr)? .*?\b(k[A-Z]\w*)(?: =|\{|\[)", re.M)


class Headers:
    """Finds the types and constants that a file gets from the project's headers, directly or indirectly."""

    def __init__(self) -> None:
        self.names_by_path: dict[str, set[str]] = {}

    def included_names(self, path: str, text: str) -> set[str]:
        names: set[str] = set()
        for include in INCLUDE.findall(text):
            candidates = (os.path.join(base, include) for base in (os.path.dirname(path), ROOT + "/src", ROOT + "/test"))
            header = next(filter(os.path.exists, candidates), None)
            if header is not None:
                names |= self.names_in(os.path.normpath(header))
        return names

    def names_in(self, header: str) -> set[str]:
        if header not in self.names_by_path:
            self.names_by_path[header] = set()  # This ends the recursion if headers include each other.
            with open(header, encoding="utf-8") as file:
                text = file.read()
            declared = {name for pattern in (TYPE, FORWARD_DECLARATION, HEADER_CONSTANT) for name in pattern.findall(text)}
            self.names_by_path[header] = declared | self.included_names(header, text)
        return self.names_by_path[header]


@dataclass
class Batch:
    files: list[str] = field(default_factory=list)
    lines: int = 0
    private_names: set[str] = field(default_factory=set)
    visible_names: set[str] = field(default_factory=set)  # Everything that the files and their headers declare.
    aliases: set[tuple[str, str]] = field(default_factory=set)  # Each name with its definition.

    def clashes_with(self, other: "Batch") -> bool:
        names = self.private_names & other.visible_names | self.visible_names & other.private_names
        return bool(names - {name for name, _ in self.aliases & other.aliases})

    def merge(self, other: "Batch") -> None:
        self.files += other.files
        self.lines += other.lines
        self.private_names |= other.private_names
        self.visible_names |= other.visible_names
        self.aliases |= other.aliases


def batch_of_file(path: str, text: str, headers: Headers) -> Batch:
    private = {*CONSTANT.findall(SCOPED_CONSTANT.sub("", text)), *TYPE.findall(text), *re.findall(r"^#define (\w+)", text, re.M)}
    for part in [*UNNAMED_NAMESPACE.findall(text), *re.findall(r"^static .*", text, re.M)]:
        private |= set(DECLARATION.findall(part))
    aliases = set(ALIAS.findall(text))
    private |= {name for name, _ in aliases}
    visible = {*private, *DECLARATION.findall(text), *USING_DECLARATION.findall(text), *headers.included_names(path, text)}
    return Batch([path], text.count("\n"), private, visible, aliases)


def main() -> None:
    max_lines, headers = int(sys.argv[1]), Headers()
    batches: list[Batch] = []
    for path in sys.argv[2:]:
        with open(path, encoding="utf-8") as file:
            text = file.read()
        if re.search(r"^(#undef|using namespace) ", text, re.M):
            continue
        new = batch_of_file(path, text, headers)
        target = next((batch for batch in batches if batch.lines + new.lines <= max_lines and not batch.clashes_with(new)), None)
        if target is None:
            batches.append(new)
        else:
            target.merge(new)
    for number, batch in enumerate(batches):
        for path in batch.files if len(batch.files) > 1 else []:
            print(number, path)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Checks that no class in src/ declares more than 30 methods. The exceptions are in class_sizes.json, and may only shrink.

    test/lint/class_sizes.py            check
    test/lint/class_sizes.py --update   lower or remove the exceptions of classes that have shrunk

Constructors, destructors, operators and each overload count, wherever they are defined. Defaulted and deleted functions, friends and
the methods of nested classes do not.
"""
import argparse
import dataclasses
import functools
import json
import os
import re
import sys
from collections.abc import Iterator

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import cpp_text  # noqa: E402
import ratchet  # noqa: E402

MAX_METHODS = 30
EXCEPTIONS = "test/lint/class_sizes.json"

PUNCTUATION = re.compile(r"[(){};]")
# What may precede a function's name and would be mistaken for a part of it.
PREFIX = re.compile(r"\b(?:public|protected|private):|\[\[.*?\]\]|\b(?:alignas|decltype)\((?:[^()]|\([^()]*\))*\)")
OPERATOR = re.compile(r"\boperator\b(?:\(\)|[^(]*)")
TEMPLATE_ARGUMENTS = re.compile(r"<[^<>]*>")
FUNCTION = re.compile(r"[^=(]*?((?:\w+::)*~?\w+)\(")
# A leading comma continues a constructor's initializer list after a member with braces.
NOT_A_METHOD = re.compile(r"^\s*(?:,|(?:template\s+)?(?:friend|using|typedef|static_assert)\b)|= (?:default|delete)\s*$")


@dataclasses.dataclass
class Class:
    name: str  # with its namespaces and enclosing classes
    path: str
    methods: list[str] = dataclasses.field(default_factory=list)


@functools.cache
def code_of(text: str) -> str:
    """Removes comments, literals and directives. This takes most of the time, so cycles.py shares the result."""
    return cpp_text.blank_directives(cpp_text.blank(text))


def declarations(code: str) -> Iterator[tuple[str, str | None]]:
    """Yields each declaration of a scope: its text up to the semicolon or brace, and the text between its braces, if it has any."""
    start = body = depth = 0
    for mark in PUNCTUATION.finditer(code):
        if mark[0] in "({":
            body = mark.end() if depth == 0 else body
            depth += 1
        elif mark[0] in ")}":
            depth -= 1
        if depth == 0 and mark[0] in ";}":
            yield (code[start:mark.start()], None) if mark[0] == ";" else (code[start:body - 1], code[body:mark.start()])
            start = mark.end()


def function_name(head: str) -> str | None:
    """Returns the name of the function that a declaration declares, or None if it declares something else."""
    head = OPERATOR.sub("operator", head.replace("->", " "))
    while (shorter := TEMPLATE_ARGUMENTS.sub("", head)) != head:
        head = shorter
    function = FUNCTION.match(head)
    if not function or NOT_A_METHOD.search(head) or re.fullmatch(r"[A-Z0-9]+_[A-Z0-9_]+", function[1]):
        return None
    return function[1]


def scan(code: str, path: str, scope: tuple[str, ...], owner: Class | None, classes: list[Class], definitions: list[str]) -> None:
    """Adds the classes of a scope to `classes`, and the qualified names of the methods that it defines outside of them to `definitions`."""
    for head, body in declarations(code):
        head = PREFIX.sub(" ", head)
        if body is not None and ratchet.classify(head) == "scope":
            if name := ratchet.scope_name(head):
                classes.append(Class("::".join((*scope, name)), path))
                scan(body, path, (*scope, name), classes[-1], classes, definitions)
            else:
                scan(body, path, (*scope, *re.findall(r"namespace ([\w:]+)", head)), None, classes, definitions)
        elif function := function_name(head):
            if owner:
                owner.methods.append(function)
            elif body is not None and "::" in function:
                definitions.append("::".join((*scope, function)))


def measure(root: str) -> list[Class]:
    """Returns the classes in src/, without those of tests."""
    classes: list[Class] = []
    definitions: list[str] = []
    for path in cpp_text.files_under(root, "src", cpp_text.CODE + cpp_text.HEADERS):
        if not cpp_text.is_test(path):
            scan(code_of(cpp_text.read(os.path.join(root, path))), path, (), None, classes, definitions)

    # A method that a macro declares shows only in its definition.
    in_headers = {found.name: found for found in classes if found.path.endswith(cpp_text.HEADERS)}
    for definition in definitions:
        name, _, method = definition.rpartition("::")
        if name in in_headers and method not in in_headers[name].methods:
            in_headers[name].methods.append(method)
    return classes


def oversized(root: str) -> dict[str, Class]:
    """Returns the classes over the limit by name. Of private classes with the same name in several files, it returns the largest."""
    classes = sorted(measure(root), key=lambda found: len(found.methods))
    return {found.name: found for found in classes if len(found.methods) > MAX_METHODS}


def read_exceptions(root: str) -> dict[str, int]:
    return ratchet.load(os.path.join(root, EXCEPTIONS))


def check(root: str) -> list[str]:
    """An exception that is larger than its class is an error too, because it would let the class grow again."""
    classes, exceptions = oversized(root), read_exceptions(root)
    errors = []
    for name, found in sorted(classes.items()):
        limit = exceptions.get(name, MAX_METHODS)
        if len(found.methods) > limit:
            errors.append(f"{found.path}: class {name} has {len(found.methods)} methods, and its limit is {limit}; extract a class")
    for name, limit in sorted(exceptions.items()):
        if name not in classes or len(classes[name].methods) < limit:
            errors.append(f"{EXCEPTIONS}: class {name} no longer has {limit} methods; run test/lint/class_sizes.py --update")
    return errors


def update(root: str) -> None:
    """Never adds or raises an exception."""
    classes = oversized(root)
    exceptions = {name: min(limit, len(classes[name].methods)) for name, limit in read_exceptions(root).items() if name in classes}
    with open(os.path.join(root, EXCEPTIONS), "w", encoding="utf-8") as file:
        file.write(json.dumps(exceptions, indent=2, sort_keys=True) + "\n")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", default=os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", ".."))
    parser.add_argument("--update", action="store_true", help="lower or remove the exceptions of classes that have shrunk")
    options = parser.parse_args()
    if options.update:
        update(options.root)
    errors = check(options.root)
    print(*errors, f"{len(read_exceptions(options.root))} exceptions, {len(errors)} errors", sep="\n")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())

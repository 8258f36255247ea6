#!/usr/bin/env python3
"""Checks the structure of src/: directories must not include each other in a cycle, and a class must be defined in one directory.
It also runs class_sizes.py.

    test/lint/cycles.py [--root DIR]
"""
import argparse
import collections
import graphlib
import os
import re
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import class_sizes  # noqa: E402
import cpp_text  # noqa: E402

# The definition of a method outside of its class. clang-format starts it in the first column.
METHOD = re.compile(r"^(?![\s}])[^(=;\n]*?\b([A-Z]\w*)::~?\w+\(", re.M)
NAMESPACE = re.compile(r"^namespace ([\w:]+) \{", re.M)
MAX_METHODS = class_sizes.MAX_METHODS  # self_test.py reads the limit here


def read_sources(root: str) -> dict[str, str]:
    """Returns the text of each source file by its path. Unit tests may combine components, so they are left out."""
    paths = cpp_text.files_under(root, "src", cpp_text.CODE + cpp_text.HEADERS)
    return {path: cpp_text.read(os.path.join(root, path)) for path in paths if not path.endswith("_test.cc")}


def include_graph(sources: dict[str, str]) -> dict[str, dict[str, str]]:
    """Maps each directory to the directories that it includes, each with one include as an example."""
    graph: dict[str, dict[str, str]] = collections.defaultdict(dict)
    for path, text in sources.items():
        for line, _, target in cpp_text.includes(text):
            source, destination = os.path.dirname(path), os.path.dirname("src/" + target)
            if "src/" + target in sources and source != destination:
                graph[source].setdefault(destination, f"{path}:{line} includes {target}")
    return graph


def cycle_errors(sources: dict[str, str]) -> list[str]:
    graph = include_graph(sources)
    errors: list[str] = []
    while True:
        try:
            graphlib.TopologicalSorter(graph).prepare()
            return errors
        except graphlib.CycleError as error:
            cycle = error.args[1][::-1]
            errors.append("include cycle: " + "; ".join(graph[source][destination] for source, destination in zip(cycle, cycle[1:])))
            del graph[cycle[0]][cycle[1]]


def location_errors(sources: dict[str, str]) -> list[str]:
    headers = "\n".join(text for path, text in sources.items() if path.endswith(cpp_text.HEADERS))
    declared = collections.Counter(re.findall(r"^(?:class|struct) (\w+)(?: final)? [:{]", headers, re.M))
    directories: dict[tuple[str, str], set[str]] = collections.defaultdict(set)
    for path, text in sources.items():
        namespace = NAMESPACE.search(text)
        for name in METHOD.findall(class_sizes.code_of(text)):
            if declared[name] and not re.search(rf"^(?:class|struct) {name}\b(?!::).*\{{", text, re.M):
                directories[namespace[1] if namespace else "", name].add(os.path.dirname(path))
    return [f"class {name} is defined in several directories: {', '.join(sorted(places))}"
            for (_, name), places in sorted(directories.items()) if len(places) > 1]


def check(root: str) -> tuple[int, list[str], list[str]]:
    """Returns the number of files, the include cycles and the errors about classes."""
    sources = read_sources(root)
    return len(sources), cycle_errors(sources), location_errors(sources) + class_sizes.check(root)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", default=os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", ".."))
    count, cycles, classes = check(os.path.abspath(parser.parse_args().root))
    print(*cycles, *classes, f"{count} files, {len(cycles) + len(classes)} errors", sep="\n")
    return 1 if cycles or classes else 0


if __name__ == "__main__":
    sys.exit(main())

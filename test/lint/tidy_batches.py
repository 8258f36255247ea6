"""Plans the translation units for clang-tidy: which sources share one, and with which compiler flags."""
import json
import os
import re
import shlex
import sys
from dataclasses import dataclass

import cpp_text

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
sys.path.insert(0, os.path.join(ROOT, "cmake"))
import batches  # noqa: E402

MAX_BATCH_LINES = 12000
PLUGIN_SOURCE = "test/lint/tidy_scope.cc"
PLUGIN_FLAGS = ("-std=c++17", "-isystem", "/usr/lib/llvm-19/include")
UNIT_PROLOGUE = "test/unit_prologue.h"
FUZZER_PROLOGUE = "#undef LLVMFuzzerTestOneInput\n#define LLVMFuzzerTestOneInput fuzz_target_{number}\n"


class BuildDirectory:
    """Provides the compiler flags and the generated headers of a CMake build, with or without unity builds."""

    def __init__(self, path: str) -> None:
        self.path = os.path.realpath(path)
        with open(os.path.join(path, "compile_commands.json"), encoding="utf-8") as file:
            commands = {os.path.relpath(os.path.realpath(entry["file"]), ROOT): entry["command"] for entry in json.load(file)}
        self.flags_by_source = {source: compiler_flags(command) for source, command in commands.items()}
        self.flags_by_source[PLUGIN_SOURCE] = PLUGIN_FLAGS
        self.common_flags = (*self.flags_by_source["src/base/pch.cc"], "-I" + os.path.join(ROOT, "test"))
        self.includes_by_file: dict[str, list[str]] = {}
        self.unity_files = {os.path.relpath(os.path.realpath(source), ROOT): unity
                            for unity in commands if "/Unity/" in unity for source in batches.INCLUDE.findall(read(unity))}

    def flags(self, source: str) -> tuple[str, ...]:
        """Returns the common flags, unless the build compiles the source without a precompiled header, as it does for C files."""
        if cpp_text.is_test(source):
            return (*self.common_flags, "-include", os.path.join(ROOT, UNIT_PROLOGUE))
        own = self.flags_by_source.get(source)
        return self.common_flags if own is None or "-include-pch" in own else own

    def direct_includes(self, path: str) -> list[str]:
        if path not in self.includes_by_file:
            directories = (os.path.dirname(path), "src", "test", os.path.join(self.path, "gen"))
            names = batches.INCLUDE.findall(read(path))
            found = (next((header for base in directories if is_file(header := os.path.join(base, name))), None) for name in names)
            self.includes_by_file[path] = [os.path.normpath(header) for header in found if header is not None]
        return self.includes_by_file[path]

    def inputs(self, source: str) -> set[str]:
        """Returns the source and the project's headers that it includes, directly or indirectly."""
        found: set[str] = set()
        pending = [source, UNIT_PROLOGUE] if cpp_text.is_test(source) else [source]
        while pending:
            path = pending.pop()
            if path not in found:
                found.add(path)
                pending += self.direct_includes(path)
        return found


@dataclass(frozen=True)
class Batch:
    sources: tuple[str, ...]
    flags: tuple[str, ...]

    def halves(self) -> list["Batch"]:
        middle = len(self.sources) // 2
        return [Batch(self.sources[:middle], self.flags), Batch(self.sources[middle:], self.flags)]

    def unity_source(self) -> str:
        text = ""
        for number, source in enumerate(self.sources):
            if source.startswith("test/fuzz/"):
                text += FUZZER_PROLOGUE.format(number=number)
            text += f'#include "{os.path.join(ROOT, source)}"  // NOLINT(bugprone-suspicious-include)\n'
        return text


def read(path: str) -> str:
    return str(cpp_text.read(os.path.join(ROOT, path)))


def is_file(path: str) -> bool:
    return os.path.isfile(os.path.join(ROOT, path))


def compiler_flags(command: str) -> tuple[str, ...]:
    """Removes the compiler, the output and the input from one of CMake's compile commands."""
    arguments = shlex.split(command)
    return tuple(arguments[1:arguments.index("-o")])


def batch_group(build: BuildDirectory, source: str, text: str) -> tuple[str, ...]:
    """Returns a key that is equal for sources that may share a batch.

    Sources from different batches of the build stay apart, or one could supply an include that the other lacks in the package's build.
    """
    if not source.endswith(".cc") or re.search(r"^#(undef|define) |LLVMFuzzerInitialize", text, re.M):
        return (source,)
    program = "unit" if cpp_text.is_test(source) else build.unity_files.get(source, "src") if source.startswith("src/") else "/".join(source.split("/")[:2])
    return (program, *sorted(re.findall(r"^using namespace (.*);", text, re.M)))


def plan(build: BuildDirectory, sources: list[str]) -> list[Batch]:
    """Puts each source into exactly one batch. The largest batches come first, so that parallel jobs finish together."""
    headers = batches.Headers()
    groups: dict[tuple[tuple[str, ...], tuple[str, ...]], list[batches.Batch]] = {}
    for source in sources:
        text = read(source)
        group = groups.setdefault((build.flags(source), batch_group(build, source, text)), [])
        new = batches.batch_of_file(os.path.join(ROOT, source), text, headers)
        target = next((batch for batch in group if batch.lines + new.lines <= MAX_BATCH_LINES and not batch.clashes_with(new)), None)
        if target is None:
            group.append(new)
        else:
            target.merge(new)
    planned = [Batch(tuple(os.path.relpath(path, ROOT) for path in batch.files), flags) for (flags, _), group in groups.items() for batch in group]
    return sorted(planned, key=lambda batch: -len(batch.sources))

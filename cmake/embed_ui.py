#!/usr/bin/env python3
"""Embeds the web UI's files, compressed, in a C++ source file: embed_ui.py DIRECTORY OUT.cc. See src/io/ui_files.h."""
import gzip
import hashlib
import os
import sys

TYPES = {
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".svg": "image/svg+xml",
    ".png": "image/png",
    ".woff2": "font/woff2",
    ".json": "application/json",
    ".txt": "text/plain; charset=utf-8",
}
LINE = 48  # bytes


def files_below(directory: str) -> list[str]:
    found = [os.path.relpath(os.path.join(at, name), directory) for at, _, names in os.walk(directory) for name in names]
    return sorted(found)


def literal(data: bytes) -> str:
    """Returns a string literal. Every octal escape has three digits, so it cannot absorb the character after it."""
    lines = [data[at:at + LINE] for at in range(0, len(data), LINE)]
    return "\n".join('    "' + "".join(f"\\{byte:03o}" for byte in line) + '"' for line in lines)


def source(directory: str) -> str:
    rows, texts = [], []
    for number, name in enumerate(files_below(directory)):
        kind = TYPES.get(os.path.splitext(name)[1])
        if not kind:
            raise SystemExit(f"{directory}/{name}: unknown file type; add it to TYPES in cmake/embed_ui.py")
        with open(os.path.join(directory, name), "rb") as file:
            data = file.read()
        compressed = gzip.compress(data, 9, mtime=0)
        texts.append(f"static constexpr char k{number}[] =\n{literal(compressed)};")
        tag = hashlib.sha256(data).hexdigest()[:20]
        rows.append(f'      {{"{name}", "{kind}", "{tag}", {{k{number}, sizeof k{number} - 1}}, {len(data)}}},')
    return "\n".join(['#include "io/ui_files.h"', "", "namespace panal {", "", *texts, "", "std::span<const UiFile> ui_files() {",
                      "  static constexpr UiFile kAll[] = {", *rows, "  };", "  return kAll;", "}", "", "}  // namespace panal", ""])


def main() -> None:
    directory, out = sys.argv[1:]
    with open(out, "w", encoding="ascii") as file:
        file.write(source(directory))


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""The page's files as a source file, packed: page.py FOLDER OUT.cc. See src/io/ui_files.h."""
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


def files_below(folder: str) -> list[str]:
    found = [os.path.relpath(os.path.join(at, name), folder) for at, _, names in os.walk(folder) for name in names]
    return sorted(found)


def literal(data: bytes) -> str:
    """Octal, with all three digits: no digit that follows can become part of one."""
    lines = [data[at:at + LINE] for at in range(0, len(data), LINE)]
    return "\n".join('    "' + "".join(f"\\{byte:03o}" for byte in line) + '"' for line in lines)


def source(folder: str) -> str:
    rows, texts = [], []
    for number, name in enumerate(files_below(folder)):
        kind = TYPES.get(os.path.splitext(name)[1])
        if not kind:
            raise SystemExit(f"{folder}/{name}: the page has no files of this kind (cmake/page.py)")
        with open(os.path.join(folder, name), "rb") as file:
            data = file.read()
        packed = gzip.compress(data, 9, mtime=0)
        texts.append(f"static constexpr char k{number}[] =\n{literal(packed)};")
        tag = hashlib.sha256(data).hexdigest()[:20]
        rows.append(f'      {{"{name}", "{kind}", "{tag}", {{k{number}, sizeof k{number} - 1}}, {len(data)}}},')
    return "\n".join(['#include "io/ui_files.h"', "", "namespace panal {", "", *texts, "", "std::span<const PageFile> page_files() {",
                      "  static constexpr PageFile kAll[] = {", *rows, "  };", "  return kAll;", "}", "", "}  // namespace panal", ""])


def main() -> None:
    folder, out = sys.argv[1:]
    with open(out, "w", encoding="ascii") as file:
        file.write(source(folder))


if __name__ == "__main__":
    main()

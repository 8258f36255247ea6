#!/usr/bin/env python3
"""Checks that the code that decides on a swarm's state does not search a message for a fixed text. It must use a typed reason, which
src/model/status_texts.cc derives for older releases.

    test/lint/message_texts.py [--root DIR]
"""
import argparse
import os
import re
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import cpp_text  # noqa: E402

LAYERS = ("swarm", "manager", "doctor", "alerts")
# An RPC error has no typed reason in any release, and this file is its decoder.
DECODERS = {"src/manager/leader_errors.cc"}

MESSAGE = r"\b(?:\w+_)?(?:error|message|warning)"
FIXED_TEXT = r'(?:"[^"]|k[A-Z])'
TEXT_TEST = re.compile(rf"{MESSAGE}(?:\.(?:starts_with|ends_with|contains|find|rfind)\(|\s*[!=]=)\s*{FIXED_TEXT}")


def check(root: str) -> tuple[int, list[str]]:
    """Returns the number of files and the errors."""
    paths = [path for layer in LAYERS for path in cpp_text.files_under(root, f"src/{layer}", cpp_text.CODE + cpp_text.HEADERS)
             if not cpp_text.is_test(path) and path not in DECODERS]
    errors: list[str] = []
    for path in paths:
        text = cpp_text.blank(cpp_text.read(os.path.join(root, path)), keep_strings=True)
        errors += [f"{path}:{cpp_text.line_of(text, found.start())}: depends on the text of a message; use a typed reason"
                   for found in TEXT_TEST.finditer(text)]
    return len(paths), errors


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", default=os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", ".."))
    count, errors = check(os.path.abspath(parser.parse_args().root))
    print(*errors, f"{count} files, {len(errors)} errors", sep="\n")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())

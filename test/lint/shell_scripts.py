#!/usr/bin/env python3
"""Runs ShellCheck on every shell script in the repository, and fails on warnings and errors.

    test/lint/shell_scripts.py [--root DIR]
"""
import argparse
import os
import re
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
import names  # noqa: E402

# A sourced file has no interpreter line, and names its shell in a directive instead.
SHELL_HEADER = re.compile(rb"\A#!.*\b(ba)?sh\b|^# shellcheck shell=", re.M)
SHELLCHECK = ["shellcheck", "--external-sources", "--severity=warning", "--format=gcc"]


def is_shell_script(root: str, path: str) -> bool:
    if path.startswith("test/fuzz/corpus/"):
        return False
    with open(os.path.join(root, path), "rb") as file:
        header = file.readline(300) + file.readline(300)
    return path.endswith(".sh") or SHELL_HEADER.search(header) is not None


def check(root: str) -> tuple[int, list[str]]:
    """Returns the number of scripts checked, and the errors."""
    scripts = [path for path in names.repository_files(root) if is_shell_script(root, path)]
    if not scripts:
        return 0, []
    if not shutil.which(SHELLCHECK[0]):
        return 0, ["shellcheck is not installed; run scripts/setup test"]
    result = subprocess.run([*SHELLCHECK, *scripts], cwd=root, capture_output=True, text=True, check=False)
    return len(scripts), (result.stdout + result.stderr).splitlines() if result.returncode else []


def main() -> int:
    parser = argparse.ArgumentParser(description="Runs ShellCheck on every shell script.")
    parser.add_argument("--root", default=os.path.join(HERE, "..", ".."))
    count, errors = check(os.path.abspath(parser.parse_args().root))
    print("\n".join(errors) or f"{count} scripts, no warnings")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Python: files newer than this check pass pyflakes, and those that are no tests have types that mypy agrees with. Older ones stand
in older_python.txt, which only gets shorter.

    test/lint/python_files.py [--root DIR]
"""
import argparse
import os
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
import names  # noqa: E402

OLDER = os.path.join(HERE, "older_python.txt")
MYPY = ["mypy", "--no-error-summary", "--cache-dir=build/mypy", "--scripts-are-modules", "--follow-imports=silent",
        "--ignore-missing-imports", "--disallow-untyped-defs", "--disallow-incomplete-defs", "--check-untyped-defs"]


def is_python(root: str, path: str) -> bool:
    if path.endswith(".py"):
        return True
    with open(os.path.join(root, path), "rb") as file:
        first = file.readline(200)
    return first.startswith(b"#!") and b"python" in first


def is_typed(path: str) -> bool:
    """Tests say what they expect by failing; the tools of this folder, the runner and the trial are no tests."""
    if path.startswith("test/runner/"):
        return not path.endswith("_test.py")
    return not path.startswith("test/") or path.startswith(("test/lint/", "test/trial/"))


def complaints(root: str, command: list[str], files: list[str]) -> list[str]:
    """What a program says about the files, a line each; that it is not installed, too."""
    if not files:
        return []
    if not shutil.which(command[0]):
        return [f"{command[0]} is not installed: scripts/setup test"]
    done = subprocess.run([*command, *files], cwd=root, capture_output=True, text=True, check=False)
    return (done.stdout + done.stderr).splitlines() if done.returncode else []


def check(root: str, older: str = OLDER) -> tuple[int, list[str]]:
    """Returns (files checked, errors)."""
    with open(older, encoding="utf-8") as file:
        known = set(file.read().split())
    files = [path for path in names.repository_files(root) if is_python(root, path)]
    errors = [f"{os.path.basename(older)}: {path} is gone: take its line out" for path in sorted(known - set(files))]
    fresh = [path for path in files if path not in known]
    errors += complaints(root, ["pyflakes3"], fresh)
    by_folder: dict[str, list[str]] = {}  # two scripts of one name would be one module
    for path in filter(is_typed, fresh):
        by_folder.setdefault(os.path.dirname(path), []).append(path)
    for folder in sorted(by_folder):
        errors += complaints(root, MYPY, by_folder[folder])
    return len(fresh), errors


def main() -> int:
    parser = argparse.ArgumentParser(description="lints new Python, and checks the types of what is no test")
    parser.add_argument("--root", default=os.path.join(HERE, "..", ".."))
    parser.add_argument("--older", default=OLDER)
    options = parser.parse_args()
    count, errors = check(os.path.abspath(options.root), options.older)
    print("\n".join(errors) or f"{count} files, none wrong")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())

"""Collects the reports of a sanitized daemon. A test that kills or restarts the daemon would not notice that it had crashed."""

import atexit
import os
import pathlib
import shutil
import tempfile


def collect():
    """Returns the directory in which all sanitized programs that this process starts write their reports."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="panal-sanitizer-"))
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    for variable in ("ASAN_OPTIONS", "UBSAN_OPTIONS"):
        os.environ[variable] = f"{os.environ.get(variable, '')} log_path={directory}/report"
    return directory


def report(directory):
    """Prints a failure for each report, and returns their number."""
    paths = sorted(directory.iterdir())
    for path in paths:
        print(f"FAIL a sanitizer has reported:\n{path.read_text(errors='replace')}")
    return len(paths)

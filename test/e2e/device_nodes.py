"""Detects a test, or a container, that changes one of the machine's own device nodes."""

import os

NAMES = ("null", "zero", "full", "random", "urandom", "tty", "ptmx")


def permissions():
    return {name: (oct(info.st_mode), info.st_uid, info.st_gid) for name in NAMES for info in [os.stat("/dev/" + name)]}


def report_changes(before):
    """Prints a failure for each node whose mode or owner has changed, and returns their number."""
    changed = {name: now for name, now in permissions().items() if now != before[name]}
    for name, now in changed.items():
        print(f"FAIL /dev/{name}: its mode and owner changed from {before[name]} to {now} during the run")
    return len(changed)

"""Reads CPU time from cgroups. getrusage misses the processes that end with their PID namespace, as those of a test host do."""

import os
from pathlib import Path

V1_ROOT = Path("/sys/fs/cgroup/cpuacct")
ROOT = V1_ROOT if V1_ROOT.is_dir() else V1_ROOT.parent
LOG_VARIABLE = "PANAL_E2E_CPU_LOG"


def seconds_of(cgroup: Path) -> float:
    if ROOT == V1_ROOT:
        return int((cgroup / "cpuacct.usage").read_text()) / 1e9
    return int(dict(line.split() for line in (cgroup / "cpu.stat").read_text().splitlines())["usage_usec"]) / 1e6


def log_host(host_id: str) -> None:
    """Tells scripts/test what a test host has used, before its cgroup is removed."""
    if LOG_VARIABLE in os.environ and (ROOT / host_id).is_dir():
        with open(os.environ[LOG_VARIABLE], "a", encoding="utf-8") as log:
            log.write(f"{seconds_of(ROOT / host_id)}\n")

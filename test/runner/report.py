"""Prints the progress, the failures and the summary of a run."""
import os
import re
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path

from areas import area_of, read_areas
from jobs import Counts, Job, Result
from processes import log_of
from schedule import Schedule

FAILURE_LINES = 70
CLEAR_LINE = "\r\033[K" if sys.stdout.isatty() else ""


def lines_starting(prefix: str, results: dict[Job, Result]) -> list[str]:
    return [line for result in results.values() for line in result.output.splitlines() if line.startswith(prefix)]


def flaky_notes(results: dict[Job, Result]) -> list[str]:
    """A suite that repeats a test itself prints the first failure, indented, below the test's name."""
    notes = [note for result in results.values() for note in re.findall(r"^FLAKY: .*(?:\n .*)*", result.output, re.MULTILINE)]
    return [line[:300] for note in notes for line in note.splitlines()[:FAILURE_LINES]]


def unfinished_by_area(results: dict[Job, Result]) -> list[str]:
    areas = read_areas()
    groups: dict[str, list[Result]] = {}
    for job, result in results.items():
        groups.setdefault(area_of(job, areas), []).append(result)
    unfinished = {area: [result for result in group if not result.is_complete] for area, group in sorted(groups.items())}
    return [f"{area}: {len(own)} of {len(groups[area])} jobs, with {sum(result.counts.skipped for result in own)} tests" for area, own in unfinished.items() if own]


def warn_of_full_disk() -> None:
    hosts = Path(os.environ.get("PANAL_E2E_DIR", "/var/tmp"))
    directory = next(path for path in (hosts, *hosts.parents) if path.exists())
    disk = shutil.disk_usage(directory)
    if disk.free < disk.total / 10:
        print(f"{CLEAR_LINE}\nWarning: the disk of {directory} has {disk.free / 1e9:.1f} GB free. Panal keeps a tenth of a disk free, "
              f"so tests of backups and volumes fail with less than {disk.total / 10 / 1e9:.1f} GB.", flush=True)


class Report:
    def __init__(self, now: Callable[[], float], repeat_command: str) -> None:
        self.now, self.repeat_command = now, repeat_command
        self.next_progress = 0.0

    def progress(self, schedule: Schedule) -> None:
        """A terminal shows one line that changes every second. Other output gets a line every minute."""
        if time.monotonic() < self.next_progress:
            return
        self.next_progress = time.monotonic() + (1 if CLEAR_LINE else 60)
        suites = ", ".join(sorted({job.suite for job in schedule.running}))
        optional = f" and {len(schedule.optional)} optional ones" if schedule.optional else ""
        line = f"{self.now() / 60:.0f} min: {len(schedule.waiting)} jobs{optional} waiting, {len(schedule.running)} running ({suites})"
        print(f"{CLEAR_LINE}\033[?7l{line}\033[?7h" if CLEAR_LINE else line + "\n", end="", flush=True)

    def failure(self, job: Job, result: Result) -> None:
        lines = [line[:300] for line in result.output.splitlines() if not line.startswith("ok ")]
        first = next((index for index, line in enumerate(lines) if re.match("FAIL|TEST CASE:", line)), max(0, len(lines) - FAILURE_LINES))
        print(f"{CLEAR_LINE}\n== {job.name} failed. Its output is in {log_of(job)}.")
        print("".join(f"  | {line}\n" for line in lines[first:first + FAILURE_LINES]), flush=True)
        warn_of_full_disk()

    def summary(self, results: dict[Job, Result], omitted: dict[str, list[str]]) -> None:
        self.section("Skipped", lines_starting("skip", results))
        self.section("Skipped, because only `scripts/test release` runs them", [test for tests in omitted.values() for test in tests])
        self.section("Skipped for lack of time, or because a prerequisite has failed", unfinished_by_area(results))
        self.section("These tests passed only when they were run again, and do not count as passed", flaky_notes(results))
        failed = [job for job, result in results.items() if result.counts.failed]
        self.section("Failed. To repeat a test job, run: " + self.repeat_command + " SUITE --only PART", [job.name for job in failed])

        print(f"{CLEAR_LINE}\n{'suite':16}{'passed':>8}{'failed':>8}{'skipped':>8}{'flaky':>8}{'CPU s':>8}")
        totals: dict[str, Counts] = {}
        for suite in sorted({job.suite for job in results} | set(omitted)):
            own = [result for job, result in results.items() if job.suite == suite]
            counts = totals[suite] = sum((result.counts for result in own), Counts(skipped=len(omitted.get(suite, []))))
            cpu_seconds = sum(result.cost.cpu_seconds for result in own)
            print(f"{suite:16}{counts.passed:8}{counts.failed:8}{counts.skipped:8}{counts.flaky:8}{cpu_seconds:8.0f}")
        total = sum(totals.values(), Counts())
        print(f"Total time: {self.now():.0f} s\n{total.passed} passed, {total.failed} failed, {total.skipped} skipped")

    @staticmethod
    def section(title: str, lines: list[str]) -> None:
        if lines:
            print(f"{CLEAR_LINE}\n{title}", *lines, sep="\n  ")

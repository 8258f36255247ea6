"""What the test queue runs, and what it learns from each run."""
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum, auto
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COUNTS_LINE = re.compile(r"^(?:\w+: )?(\d+) passed, (\d+) failed(?:, (\d+) skipped)?(?:, (\d+) flaky)?$", re.M)
DOCTEST_LINE = re.compile(r"^\[doctest\] test cases: .*\| +(\d+) passed \| +(\d+) failed", re.M)
FAILED_TEST = re.compile(r"^FAIL (?:(?:setUp|tearDown)Class \()?(\w+(?:\.\w+)+)", re.M)


class Kind(Enum):
    STEP = auto()  # A build or a download. It counts only if it fails.
    TEST = auto()  # One test, which the exit code decides.
    TESTS = auto()  # Tests that print their counts.
    FILES = auto()  # Checks that print their counts, and may have no file to check.


@dataclass(frozen=True)
class Counts:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    flaky: int = 0

    def __add__(self, other: "Counts") -> "Counts":
        return Counts(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped, self.flaky + other.flaky)


@dataclass(frozen=True)
class Cost:
    cpu_seconds: float
    seconds: float

    @property
    def load(self) -> float:
        """The number of cores that the job uses on average."""
        return self.cpu_seconds / max(self.seconds, 1)


UNMEASURED = Cost(cpu_seconds=20, seconds=60)


@dataclass(frozen=True)
class Result:
    counts: Counts
    cost: Cost = Cost(0, 0)
    output: str = ""
    is_complete: bool = True  # False if the job has not run, or was stopped.


@dataclass(frozen=True)
class Job:
    suite: str
    part: str
    command: str  # For bash, in the repository's root, with the functions of scripts/steps.
    needs: tuple["Job", ...] = field(default=(), compare=False)
    kind: Kind = Kind.TESTS
    lock: str = ""  # Jobs with the same lock never run at the same time.
    tests: int = 1  # How many tests count as skipped if the job cannot run.
    source: str = ""  # The file or directory with its tests, by which areas.toml knows an optional job.
    # Returns the command that repeats the failed tests of a result, or None if they must not be repeated.
    retry: Callable[[Result], str | None] | None = field(default=None, compare=False)

    @property
    def name(self) -> str:
        return f"{self.suite}/{self.part}"


def count(kind: Kind, exit_code: int, output: str) -> Counts:
    """A job also fails if it exits with an error, or if it should have run tests and has not."""
    if kind in (Kind.STEP, Kind.TEST):
        return Counts(failed=1) if exit_code else Counts(passed=int(kind is Kind.TEST))
    lines = DOCTEST_LINE.findall(output) or COUNTS_LINE.findall(output)
    counts = Counts(*(int(number or 0) for number in lines[-1])) if lines else Counts()
    is_empty = not lines if kind is Kind.FILES else counts == Counts()
    if not counts.failed and (exit_code or is_empty):
        return counts + Counts(failed=1)
    return counts


def failed_tests(output: str) -> list[str]:
    return sorted(set(FAILED_TEST.findall(output)))


def count_stopped(job: Job, output: str) -> Counts:
    """The tests that have ended keep their results, and the others are skipped."""
    if job.kind is not Kind.TESTS:
        return Counts(skipped=int(job.kind is not Kind.STEP))
    passed, failed = len(re.findall(r"^ok ", output, re.M)), len(failed_tests(output))
    return Counts(passed, failed, skipped=max(job.tests - passed - failed, int(not failed)))


def with_prerequisites(jobs: list[Job]) -> list[Job]:
    """Returns each job once, after those that it needs."""
    return list(dict.fromkeys(each for job in jobs for each in (*with_prerequisites(list(job.needs)), job)))

"""What the test queue runs, and what it learns from each run."""
import re
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum, auto
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COUNTS_LINE = re.compile(r"^(?:\w+: )?(\d+) passed, (\d+) failed(?:, (\d+) skipped)?(?:, (\d+) flaky)?$", re.M)
DOCTEST_LINE = re.compile(r"^\[doctest\] test cases: .*\| +(\d+) passed \| +(\d+) failed", re.M)


class Kind(Enum):
    STEP = auto()  # A build or a download. It counts only if it fails.
    TEST = auto()  # One test, which the exit code decides.
    TESTS = auto()  # Tests that print their counts.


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


@dataclass(frozen=True)
class Result:
    counts: Counts
    cost: Cost = Cost(0, 0)
    output: str = ""


@dataclass(frozen=True)
class Job:
    suite: str
    part: str
    command: str  # For bash, in the repository's root, with the functions of scripts/steps.
    needs: tuple["Job", ...] = field(default=(), compare=False)
    kind: Kind = Kind.TESTS
    lock: str = ""  # Jobs with the same lock never run at the same time.
    tests: int = 1  # How many tests count as skipped if the job cannot run.
    # Returns the command that repeats the failed tests of a result, or None if they must not be repeated.
    retry: Callable[[Result], str | None] | None = field(default=None, compare=False)

    @property
    def name(self) -> str:
        return f"{self.suite}/{self.part}"


def count(kind: Kind, exit_code: int, output: str) -> Counts:
    """A job also fails if it exits with an error, or if it should have run tests and has not."""
    if kind is not Kind.TESTS:
        return Counts(failed=1) if exit_code else Counts(passed=int(kind is Kind.TEST))
    lines = DOCTEST_LINE.findall(output) or COUNTS_LINE.findall(output)
    counts = Counts(*(int(number or 0) for number in lines[-1])) if lines else Counts()
    if not counts.failed and (exit_code or counts == Counts()):
        return counts + Counts(failed=1)
    return counts


def with_prerequisites(jobs: list[Job]) -> list[Job]:
    """Returns each job once, after those that it needs."""
    return list(dict.fromkeys(each for job in jobs for each in (*with_prerequisites(list(job.needs)), job)))

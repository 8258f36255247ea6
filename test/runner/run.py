"""Runs the jobs of a schedule on a machine, and then repeats a few failed tests. The machine supplies the processes and the clock."""
import dataclasses
from collections.abc import Callable, Iterator
from typing import Protocol

from jobs import Counts, Job, Kind, Result, failed_tests
from schedule import Schedule

MAX_RETRIED_TESTS = 10  # More failures than this in one run are not flakiness.


class Machine(Protocol):
    def now(self) -> float:
        """Returns the seconds since the script started."""

    def load(self) -> tuple[float, float]:
        """Returns the idle cores and the runnable threads."""

    def start(self, job: Job) -> None:
        """Returns at once."""

    def wait(self) -> dict[Job, Result]:
        """Waits for a moment, and returns the jobs that have ended."""

    def stop(self, jobs: list[Job]) -> dict[Job, Result]:
        """Ends running jobs, which is no failure."""


def not_run(job: Job) -> Result:
    return Result(Counts(skipped=0 if job.kind is Kind.STEP else job.tests), is_complete=False)


def execute(schedule: Schedule, machine: Machine, show_progress: Callable[[Schedule], None]) -> Iterator[tuple[Job, Result]]:
    """Yields every job once: when it has ended, or when it can no longer run."""
    while not schedule.is_finished(machine.now()):
        if job := schedule.start_next(machine.now(), *machine.load()):
            machine.start(job)
        show_progress(schedule)
        ended = machine.wait()
        ended |= machine.stop([job for job in schedule.running if job not in ended and schedule.must_stop(job, machine.now())])
        for job, result in ended.items():
            yield job, result
            if result.is_complete and not result.counts.failed:
                schedule.succeed(job, machine.now())
            else:
                yield from ((blocked, not_run(blocked)) for blocked in schedule.fail(job))
    yield from ((job, not_run(job)) for job in schedule.optional)


def after_retry(first: Result, second: Result) -> Result:
    """A failure stands unless the retry has passed."""
    if second.counts.failed or not second.is_complete:
        return first
    counts = Counts(first.counts.passed, 0, first.counts.skipped + second.counts.skipped, second.counts.passed)
    notes = "".join(f"FLAKY: {name}\n" for name in failed_tests(first.output))
    return dataclasses.replace(first, counts=counts, output=first.output + notes)


def run_with_retries(schedule: Schedule, machine: Machine, show_progress: Callable[[Schedule], None]) -> Iterator[tuple[Job, Result]]:
    """Repeats the failed end-to-end tests on the quiet machine, to tell the flaky ones from the broken ones. A flaky job is yielded twice."""
    retried: dict[Job, tuple[Job, Result]] = {}
    for job, result in execute(schedule, machine, show_progress):
        yield job, result
        if result.counts.failed and job.retry and (command := job.retry(result)):
            retried[dataclasses.replace(job, part=job.part + "-retry", command=command, needs=(), tests=result.counts.failed)] = job, result
    if sum(retry.tests for retry in retried) > MAX_RETRIED_TESTS:
        return
    retries = Schedule([], {}, cores=1, optional=list(retried), budget=schedule.budget.for_retries(machine.now()))
    for retry, second in execute(retries, machine, show_progress):
        job, first = retried[retry]
        if not (result := after_retry(first, second)).counts.failed:
            yield job, result

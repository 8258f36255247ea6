"""Decides which job starts next, and which no longer fits. It starts no process and reads no clock.

Most end-to-end tests wait for most of their time, so the number of jobs says little about the load. The schedule adds up the measured
loads of the running jobs instead. More jobs than it takes to fill the cores cost time: each runs for longer, while its daemons and its
polling use the CPU. So a long run queue also holds jobs back.

Required jobs always run. The longest starts first, so that the run does not end with a lone long test, and a build counts together
with the jobs that wait for it. Optional jobs start in the given order once every required job has started, if they would end in time.
"""
import math
from collections.abc import Sequence
from dataclasses import dataclass

from jobs import UNMEASURED, Cost, Job, Kind, with_prerequisites

MIN_JOBS_PER_CORE, MAX_JOBS_PER_CORE = 2, 7
MAX_RUNNABLE_PER_CORE = 3
BUSY_LOAD_PER_CORE = 0.85  # The kernel's own threads take the rest.
OVERRUN_SECONDS = 180
RETRY_SECONDS = 300
PRIOR_SECONDS = 300  # The costs are trusted as if this much work had confirmed them, so that the first few jobs do not decide the speed.


@dataclass(frozen=True)
class Budget:
    """Times are in seconds since the script started."""
    end: float = math.inf  # No optional job starts that would end later.
    stop: float = math.inf  # Optional jobs that still run are stopped.

    @staticmethod
    def of_minutes(minutes: float) -> "Budget":
        return Budget(60 * minutes, 60 * minutes + OVERRUN_SECONDS)

    def for_retries(self, now: float) -> "Budget":
        """Retries get their time even after late required jobs, because a failure stands without one."""
        stop = max(now, self.stop) + RETRY_SECONDS
        return Budget(stop, stop)


class Schedule:
    def __init__(self, required: Sequence[Job], costs: dict[str, Cost], cores: int, optional: Sequence[Job] = (), budget: Budget = Budget()) -> None:
        jobs = with_prerequisites(list(required))
        self.costs, self.cores, self.budget = costs, cores, budget
        total_seconds: dict[Job, float] = {}
        for job in reversed(jobs):
            later = [seconds for other, seconds in total_seconds.items() if job in other.needs]
            total_seconds[job] = self.cost(job).seconds + sum(later)
        self.required = set(jobs)
        self.waiting = sorted(jobs, key=lambda job: -total_seconds[job])
        self.optional = [job for job in optional if job not in self.required]  # Those that have not started.
        self.running: dict[Job, float] = {}  # With the time of each start.
        self.passed: set[Job] = set()
        self.observed_seconds = self.expected_seconds = float(PRIOR_SECONDS)

    def cost(self, job: Job) -> Cost:
        return self.costs.get(job.name, UNMEASURED)

    @property
    def slowdown(self) -> float:
        """How many times longer than their costs the tests have taken on this machine, with its other load."""
        return self.observed_seconds / self.expected_seconds

    def end_of(self, job: Job, now: float) -> float:
        """Returns when the job would end if it started as soon as its prerequisites allow."""
        if job in self.passed:
            return now
        start = self.running[job] if job in self.running else max([now, *(self.end_of(need, now) for need in job.needs)])
        return max(now, start + self.cost(job).seconds * self.slowdown)

    def fits(self, job: Job, now: float) -> bool:
        return self.end_of(job, now) <= self.budget.end

    def is_finished(self, now: float) -> bool:
        return not self.waiting and not self.running and not any(self.fits(job, now) for job in self.optional)

    def must_stop(self, job: Job, now: float) -> bool:
        return job not in self.required and now >= self.budget.stop

    def start_next(self, now: float, idle_cores: float = 0, runnable_threads: float = 0) -> Job | None:
        """Returns the job to start now, if any. Cores that were seen idle overrule the costs, which another machine may have measured."""
        is_busy = sum(self.cost(job).load for job in self.running) >= BUSY_LOAD_PER_CORE * self.cores and idle_cores < 0.2
        if is_busy or len(self.running) >= MAX_JOBS_PER_CORE * self.cores:
            return None
        is_crowded = runnable_threads > MAX_RUNNABLE_PER_CORE * self.cores and len(self.running) >= MIN_JOBS_PER_CORE * self.cores
        locks = {job.lock for job in self.running if job.lock}
        candidates = self.waiting or (each for job in self.optional if self.fits(job, now) for each in with_prerequisites([job]))
        unstarted = (job for job in candidates if job not in self.passed and job not in self.running)
        ready = (job for job in unstarted if self.passed.issuperset(job.needs) and job.lock not in locks)
        job = next((job for job in ready if job.lock or not is_crowded), None)
        if job:
            self.remove({job})
            self.running[job] = now
        return job

    def succeed(self, job: Job, now: float) -> None:
        started = self.running.pop(job)
        self.passed.add(job)
        if job.kind is not Kind.STEP and job.name in self.costs:  # The time of a build or a download depends on its cache.
            self.observed_seconds += now - started
            self.expected_seconds += self.cost(job).seconds

    def fail(self, job: Job) -> list[Job]:
        """Returns the jobs that can no longer run, because this one has failed or was stopped."""
        del self.running[job]
        blocked = [other for other in self.waiting + self.optional if job in with_prerequisites([other])]
        self.remove(set(blocked))
        return blocked

    def remove(self, jobs: set[Job]) -> None:
        self.waiting = [job for job in self.waiting if job not in jobs]
        self.optional = [job for job in self.optional if job not in jobs]

"""Decides which job starts next. It starts no process and reads no clock.

Most end-to-end tests wait for most of their time, so the number of jobs says little about the load. The schedule adds up the measured
loads of the running jobs instead. The longest job starts first, so that the run does not end with a lone long test. A build counts
together with the jobs that wait for it.

More jobs than it takes to fill the cores cost time: each runs for longer, while its daemons and its polling use the CPU. So a long run
queue also holds jobs back.
"""
from jobs import Cost, Job, with_prerequisites

UNMEASURED = Cost(cpu_seconds=20, seconds=60)
MIN_JOBS_PER_CORE, MAX_JOBS_PER_CORE = 2, 7
MAX_RUNNABLE_PER_CORE = 3
BUSY_LOAD_PER_CORE = 0.85  # The kernel's own threads take the rest.


class Schedule:
    def __init__(self, jobs: list[Job], costs: dict[str, Cost], cores: int) -> None:
        jobs = with_prerequisites(jobs)
        self.cores = cores
        self.costs = {job: costs.get(job.name, UNMEASURED) for job in jobs}
        total_seconds: dict[Job, float] = {}
        for job in reversed(jobs):
            later = [seconds for other, seconds in total_seconds.items() if job in other.needs]
            total_seconds[job] = self.costs[job].seconds + sum(later)
        self.waiting = sorted(jobs, key=lambda job: -total_seconds[job])
        self.running: set[Job] = set()
        self.passed: set[Job] = set()

    def start_next(self, idle_cores: float = 0, runnable_threads: float = 0) -> Job | None:
        """Returns the job to start now, if any. Cores that were seen idle overrule the costs, which another machine may have measured."""
        is_busy = sum(self.costs[job].load for job in self.running) >= BUSY_LOAD_PER_CORE * self.cores and idle_cores < 0.2
        if is_busy or len(self.running) >= MAX_JOBS_PER_CORE * self.cores:
            return None
        is_crowded = runnable_threads > MAX_RUNNABLE_PER_CORE * self.cores and len(self.running) >= MIN_JOBS_PER_CORE * self.cores
        locks = {job.lock for job in self.running if job.lock}
        ready = (job for job in self.waiting if self.passed.issuperset(job.needs) and job.lock not in locks)
        job = next((job for job in ready if job.lock or not is_crowded), None)
        if job:
            self.waiting.remove(job)
            self.running.add(job)
        return job

    def succeed(self, job: Job) -> None:
        self.running.remove(job)
        self.passed.add(job)

    def fail(self, job: Job) -> list[Job]:
        """Returns the jobs that can no longer run."""
        self.running.remove(job)
        blocked = [other for other in self.waiting if job in with_prerequisites([other])]
        self.waiting = [other for other in self.waiting if other not in blocked]
        return blocked

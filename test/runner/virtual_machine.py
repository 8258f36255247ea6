"""A machine on a virtual clock, on which self_test.py runs whole schedules. Its jobs share the CPU and need what their costs say."""
from jobs import UNMEASURED, Cost, Counts, Job, Kind, Result, count_stopped

TICK_SECONDS = 2
SETUP_SECONDS = 240  # A new machine first installs the packages.
STOP_SECONDS = 30
BUILDS = ("build/panald", "build/unit", "build/sim")


class VirtualMachine:
    def __init__(self, costs: dict[str, Cost], build_minutes: float, cores: float) -> None:
        """`build_minutes` is the time of BUILDS on two idle cores, and `cores` is what other processes leave of those."""
        self.costs, self.cores = costs, cores
        self.speed = sum(costs[name].cpu_seconds for name in BUILDS) / (2 * 60 * build_minutes)
        self.time = float(SETUP_SECONDS)
        self.progress: dict[Job, float] = {}  # From 0 to 1.
        self.hanging: set[str] = set()  # The names of the jobs that never end.
        self.failing: set[str] = set()  # The names of the jobs in which one test fails.

    def demand(self, job: Job) -> Cost:
        """Returns the job's cost here if it runs alone. A build uses both cores, and a test waits as long as it did when it was measured."""
        cost = self.costs.get(job.name, UNMEASURED)
        cpu_seconds = cost.cpu_seconds / self.speed
        return Cost(cpu_seconds, max(1, cpu_seconds / 2 if job.lock else cost.seconds - cost.cpu_seconds + cpu_seconds))

    def busy_cores(self) -> float:
        return sum(self.demand(job).load for job in self.progress)

    def now(self) -> float:
        return self.time

    def load(self) -> tuple[float, float]:
        return max(0, self.cores - self.busy_cores()), self.busy_cores()

    def start(self, job: Job) -> None:
        self.progress[job] = 0

    def wait(self) -> dict[Job, Result]:
        self.time += TICK_SECONDS
        share = self.cores / max(self.cores, self.busy_cores())
        for job in self.progress:
            self.progress[job] += TICK_SECONDS * share / self.demand(job).seconds
        ended = [job for job, progress in self.progress.items() if progress >= 1 and job.name not in self.hanging]
        return {job: self.finish(job) for job in ended}

    def finish(self, job: Job) -> Result:
        del self.progress[job]
        if job.name in self.failing:
            return Result(Counts(job.tests - 1, 1), output=f"FAIL a.B.test_c\n{job.tests - 1} passed, 1 failed\n")
        return Result(Counts(passed=0 if job.kind is Kind.STEP else job.tests))

    def stop(self, jobs: list[Job]) -> dict[Job, Result]:
        self.time += STOP_SECONDS if jobs else 0
        for job in jobs:
            del self.progress[job]
        return {job: Result(count_stopped(job, ""), is_complete=False) for job in jobs}

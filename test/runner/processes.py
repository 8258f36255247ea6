"""Runs each job in a cgroup that measures its CPU time and holds whatever it leaves running."""
import contextlib
import os
import secrets
import signal
import subprocess
import time
from pathlib import Path

import cpu_usage
from jobs import ROOT, Cost, Job, Result, count, count_stopped

LOGS = ROOT / "build/log"
STOP_SECONDS = 30
IDLE_SAMPLE_SECONDS = 2
SAMPLE_WEIGHT = 0.08  # The average of the run queue covers about three seconds.
# The kernel shares the CPUs equally between the jobs and all their test hosts, which would starve a build that other jobs wait for.
RAISE_PRIORITY = "[ ! -w /proc/self/autogroup ] || echo -5 > /proc/self/autogroup || true"


def log_of(job: Job) -> Path:
    return LOGS / f"{job.name}.log"


class Process:
    def __init__(self, job: Job) -> None:
        self.job = job
        self.cpu_log = log_of(job).with_suffix(".cpu")
        self.cpu_log.parent.mkdir(parents=True, exist_ok=True)
        self.cpu_log.write_text("")
        self.cgroup = cpu_usage.ROOT / f"panal-test-{secrets.token_hex(4)}"
        self.cgroup.mkdir()
        self.started = time.monotonic()
        self.terminated: float | None = None
        script = f"set -eo pipefail; echo $$ > {self.cgroup}/cgroup.procs; . scripts/steps; {job.command}"
        if job.lock:
            script = f"{RAISE_PRIORITY}; {script}"
        with log_of(job).open("w") as log:
            self.shell = subprocess.Popen(["bash", "-c", script, job.part], cwd=ROOT, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                          env={**os.environ, cpu_usage.LOG_VARIABLE: str(self.cpu_log)}, start_new_session=True)

    def pids(self) -> list[int]:
        return [int(pid) for path in self.cgroup.rglob("cgroup.procs") for pid in path.read_text().split()]

    def output(self) -> str:
        return log_of(self.job).read_text(errors="replace")

    def terminate(self) -> float:
        """Returns the time of the signal. A second one would interrupt the job's cleanup."""
        if self.terminated is None:
            self.terminated = time.monotonic()
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.shell.pid, signal.SIGTERM)
        return self.terminated

    def remove_cgroup(self) -> None:
        """Processes get half of the time to remove their test hosts, and are then killed."""
        kill_time = self.terminate() + STOP_SECONDS / 2
        give_up_time = max(time.monotonic(), kill_time) + STOP_SECONDS / 2
        while (pids := self.pids()) and time.monotonic() < give_up_time:
            for pid in pids if time.monotonic() > kill_time else []:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            time.sleep(0.05)
        try:
            for directory, _, _ in os.walk(self.cgroup, topdown=False):
                os.rmdir(directory)
        except OSError as error:
            print(f"Cannot remove the cgroup of {self.job.name}: {error}")

    def close(self) -> Cost:
        cost = Cost(cpu_usage.seconds_of(self.cgroup) + sum(map(float, self.cpu_log.read_text().split())), time.monotonic() - self.started)
        self.remove_cgroup()
        self.shell.poll()
        self.cpu_log.unlink()
        return cost

    def finish(self) -> Result:
        """Ends the job. If it is still running, it has failed."""
        exit_code = self.shell.poll()
        output = self.output()
        if exit_code is None:
            listing = ["ps", "--forest", "-o", "pid,stat,etime,time,args", "--sid", str(self.shell.pid)]
            output += "\nThe job did not finish within SUITE_MINUTES:\n" + subprocess.run(listing, capture_output=True, text=True, check=False).stdout
        return Result(count(self.job.kind, 1 if exit_code is None else exit_code, output), self.close(), output)


class IdleMeter:
    def __init__(self) -> None:
        self.restart()

    def restart(self) -> None:
        self.sampled = time.monotonic()
        with open("/proc/stat", encoding="ascii") as stat:
            self.idle_seconds = sum(map(int, stat.readline().split()[4:6])) / os.sysconf("SC_CLK_TCK")

    def idle_cores(self) -> float:
        """Returns the average since the previous sample, or 0 if that is too recent."""
        sampled, idle_seconds = self.sampled, self.idle_seconds
        if time.monotonic() - sampled < IDLE_SAMPLE_SECONDS:
            return 0
        self.restart()
        return (self.idle_seconds - idle_seconds) / (self.sampled - sampled)


class RunQueueMeter:
    """The kernel's own load average is too slow, and counts threads that wait for a disk."""

    def __init__(self) -> None:
        self.average = 0.0

    def runnable_threads(self) -> float:
        others = int(Path("/proc/loadavg").read_text(encoding="ascii").split()[3].partition("/")[0]) - 1
        self.average += (others - self.average) * SAMPLE_WEIGHT
        return self.average


class LocalMachine:
    """The real clock and processes."""

    def __init__(self, limit_seconds: float, started: float) -> None:
        """A job fails after `limit_seconds`. `started` is the script's start on the monotonic clock."""
        self.limit_seconds, self.started = limit_seconds, started
        self.processes: dict[Job, Process] = {}
        self.idle, self.run_queue = IdleMeter(), RunQueueMeter()

    def now(self) -> float:
        return time.monotonic() - self.started

    def load(self) -> tuple[float, float]:
        return self.idle.idle_cores(), self.run_queue.runnable_threads()

    def start(self, job: Job) -> None:
        self.processes[job] = Process(job)

    def wait(self) -> dict[Job, Result]:
        time.sleep(0.2)
        ended = [job for job, each in self.processes.items() if each.shell.poll() is not None or time.monotonic() - each.started > self.limit_seconds]
        return {job: self.processes.pop(job).finish() for job in ended}

    def stop(self, jobs: list[Job]) -> dict[Job, Result]:
        outputs = {job: self.processes[job].output() for job in jobs}  # What a job prints after the signal is no result.
        for job in jobs:
            self.processes[job].terminate()
        return {job: Result(count_stopped(job, output), self.processes.pop(job).close(), output, is_complete=False) for job, output in outputs.items()}

    def close(self) -> None:
        self.stop(list(self.processes))

#!/usr/bin/python3
"""Installs the dependencies, builds Panal, runs the test suites from one queue and prints their counts. Run it as root.

  scripts/test               the unit tests, short simulations and a part of the other suites, in under 20 minutes on two cores
  scripts/test ci            what CI runs: the end-to-end tests, the sanitizers and short runs of the other suites
  scripts/test release       everything, with the packaged programs. It takes hours, and resumes where it stopped.
  scripts/test unit e2e      only these suites, at the level of CI unless you also name quick or release

Each job's output is kept in build/log. docs/internals/testing.md describes the suites and the environment variables.
"""
import argparse
import contextlib
import dataclasses
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "e2e"))
import records  # noqa: E402
from builds import Builds, Level  # noqa: E402
from end_to_end import FAILED_TEST, EndToEnd  # noqa: E402
from jobs import ROOT, Cost, Counts, Job, Result  # noqa: E402
from processes import LOGS, execute  # noqa: E402
from report import Report, lines_starting, warn_of_full_disk  # noqa: E402
from schedule import Schedule  # noqa: E402
from suites import ALIASES, END_TO_END, LEVELS, Suites  # noqa: E402

MAX_RETRIED_TESTS = 10  # More failures than this in one run are not flakiness.
FLAKY_LOG = Path(os.environ.get("PANAL_TEST_CACHE", "/var/cache/panal-test")) / "flaky.log"


def parse_options() -> argparse.Namespace:
    levels = [level.value for level in Level]
    suites = sorted({*LEVELS[Level.RELEASE], "sanitized"})
    parser = argparse.ArgumentParser(prog="scripts/test", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", metavar="NAME", nargs="*", help=f"a level ({', '.join(levels)}), or suites ({', '.join(suites)})")
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[], help="run only the jobs or end-to-end tests whose name contains a TEXT")
    parser.add_argument("--list", action="store_true", help="print the suites and the first seed, and run nothing")
    parser.add_argument("--resume", action=argparse.BooleanOptionalAction, help="skip the jobs that have passed on these sources (default: for a release)")
    parser.add_argument("--update-costs", action="store_true", help="write the measured costs to test/runner/costs.txt")
    options = parser.parse_intermixed_args()
    if unknown := set(options.names) - {*levels, *suites, *ALIASES}:
        parser.error(f"unknown suite '{min(unknown)}'. Choose from: {' '.join(levels + suites)}")
    named_levels = [Level(name) for name in options.names if name in levels]
    if len(named_levels) > 1:
        parser.error("name only one level")
    named_suites = [suite for name in options.names if name not in levels for suite in ALIASES.get(name, [name])]
    options.level = named_levels[0] if named_levels else Level.CI if named_suites else Level.QUICK
    options.suites = list(dict.fromkeys(named_suites)) or LEVELS[options.level]
    if options.resume is None:
        options.resume = options.level is Level.RELEASE
    return options


def set_default_environment(level: Level) -> None:
    defaults = {"PANAL_E2E_SLOW": "2", "PANAL_E2E_CLIENTS": "fast", "PANAL_E2E_SCALE": "1" if level is Level.RELEASE else "0.06",
                "PANAL_MIGRATION_HOSTS": "2" if level is Level.RELEASE else "1",
                "SUITE_MINUTES": "240" if level is Level.RELEASE else "45",
                "UBSAN_OPTIONS": "print_stacktrace=1", "ASAN_SYMBOLIZER_PATH": "/usr/bin/llvm-symbolizer-19"}
    for name, value in defaults.items():
        os.environ.setdefault(name, value)


def after_retry(first: Result, second: Result) -> Result:
    if second.counts.failed:
        return first
    counts = Counts(first.counts.passed, 0, first.counts.skipped + second.counts.skipped, second.counts.passed)
    notes = "".join(f"FLAKY: {name}\n" for name in sorted(set(FAILED_TEST.findall(first.output))))
    return Result(counts, first.cost, first.output + notes)


class Run:
    """Owns the results of one run."""

    def __init__(self, report: Report, passed: records.PassedJobs, costs: dict[str, Cost]) -> None:
        self.report, self.passed, self.costs = report, passed, costs
        self.results: dict[Job, Result] = {}

    def resume(self, jobs: list[Job]) -> None:
        self.results = {job: result for job in jobs if (result := self.passed.find(job))}
        if self.results:
            print(f"{len(self.results)} of {len(jobs)} jobs have already passed on these sources. To repeat them, add --no-resume.")

    def run_jobs(self, jobs: list[Job], cores: int) -> None:
        schedule = Schedule([job for job in jobs if job not in self.results], self.costs, cores)
        with contextlib.closing(execute(schedule, 60 * float(os.environ["SUITE_MINUTES"]), self.report.progress)) as finished:
            for job, result in finished:
                self.results[job] = result
                self.passed.record(job, result)
                if result.counts.failed:
                    self.report.failure(job, result)

    def retry_failures(self) -> None:
        """Repeats a few failed end-to-end tests on the quiet machine, to tell the flaky ones from the broken ones."""
        retries = {job: dataclasses.replace(job, part=job.part + "-retry", command=command, needs=())
                   for job, result in self.results.items() if result.counts.failed and job.retry and (command := job.retry(result))}
        if sum(self.results[job].counts.failed for job in retries) > MAX_RETRIED_TESTS:
            return
        self.run_jobs(list(retries.values()), cores=1)
        for job, retry in retries.items():
            self.results[job] = after_retry(self.results[job], self.results.pop(retry))
            self.passed.record(job, self.results[job])


def log_flaky_tests(commit: str, results: dict[Job, Result]) -> None:
    FLAKY_LOG.parent.mkdir(parents=True, exist_ok=True)
    with FLAKY_LOG.open("a") as log:
        log.writelines(f"{time.strftime('%F')} {commit} {line}\n" for line in lines_starting("FLAKY: ", results))


def main() -> int:
    options = parse_options()
    commit = records.git("rev-parse", "HEAD")[:7] or "1"
    seed = int(os.environ.get("SIM_SEED", int(commit, 16)))
    report = Report(time.time(), f"SIM_SEED={seed} scripts/test {options.level.value}")
    print(f"Suites: {' '.join(options.suites)}\nSIM_SEED={seed} repeats this run's seeds. The logs are in {LOGS}.", flush=True)
    if options.list:
        return 0
    if os.geteuid() != 0:
        sys.exit("scripts/test: this script must run as root, because it needs network namespaces and containers")
    if subprocess.run([ROOT / "scripts/setup", "demo", "test"], check=False).returncode != 0:
        return 1
    set_default_environment(options.level)
    warn_of_full_disk()

    builds = Builds(options.level)
    end_to_end = EndToEnd(builds, options.suites, options.only)
    omitted = {suite: end_to_end.omitted(suite) for suite in options.suites if suite in END_TO_END}
    jobs = [job for suite in options.suites if suite not in END_TO_END for job in Suites(builds, seed).jobs(suite)
            if not options.only or any(text in job.name for text in options.only)]
    jobs += [job for suite in options.suites if suite in END_TO_END for job in end_to_end.jobs(suite)]

    settings = {"level": options.level.value, **{name: value for name, value in os.environ.items() if name.startswith("PANAL_")}}
    run = Run(report, records.PassedJobs(ROOT / "build/passed", records.tree_hash(), settings), records.read_costs())
    if options.resume:
        run.resume(jobs)
    run.run_jobs(jobs, len(os.sched_getaffinity(0)))
    run.retry_failures()
    log_flaky_tests(commit, run.results)
    if options.update_costs:
        records.write_costs(run.costs | {job.name: result.cost for job, result in run.results.items() if result.cost.seconds and not result.counts.failed})
    total = report.summary(run.results, omitted)
    return 1 if total.failed or total == Counts() else 0


if __name__ == "__main__":
    # With a handler, the jobs do not inherit an ignored SIGINT, which a shell gives to its background commands.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(130))
    sys.exit(main())

#!/usr/bin/python3
"""Installs the dependencies, builds Panal, runs the test suites from one queue and prints their counts. Run it as root.

  scripts/test               the unit tests, short simulations and a part of the other suites, in under 20 minutes on two cores
  scripts/test ci            what CI runs: the required suites, and then as many other tests as end within CI_MINUTES (default 50)
  scripts/test all           every suite, with the sanitizers. It resumes where it stopped, and its success moves the base commit.
  scripts/test release       everything at full size, with the packaged programs. It takes hours, and also resumes.
  scripts/test unit e2e      only these suites, at the level `all` unless you also name another

Each job's output is kept in build/log. docs/internals/testing.md describes the suites and the environment variables.
"""
import argparse
import contextlib
import dataclasses
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "e2e"))
import records  # noqa: E402
from areas import prioritize  # noqa: E402
from builds import Builds, Level  # noqa: E402
from end_to_end import EndToEnd  # noqa: E402
from jobs import ROOT, Cost, Counts, Job, Kind, Result  # noqa: E402
from processes import LOGS, LocalMachine  # noqa: E402
from report import Report, lines_starting, warn_of_full_disk  # noqa: E402
from run import run_with_retries  # noqa: E402
from schedule import Budget, Schedule  # noqa: E402
from suites import ALIASES, END_TO_END, LEVELS, REQUIRED_IN_CI, Suites  # noqa: E402

COMPLETE_LEVELS = (Level.ALL, Level.RELEASE)
# The conformance and browser suites repeat their tests themselves, and say so after the name.
FLAKY_TEST = re.compile(r"^FLAKY: (.*?)(?: passed on the second attempt.*| failed in the parallel run.*)?$", re.M)
FLAKY_LOG = Path(os.environ.get("PANAL_TEST_CACHE", "/var/cache/panal-test")) / "flaky.log"


def parse_options(arguments: list[str]) -> argparse.Namespace:
    levels = [level.value for level in Level]
    suites = sorted({*LEVELS[Level.RELEASE], "sanitized"})
    parser = argparse.ArgumentParser(prog="scripts/test", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", metavar="NAME", nargs="*", help=f"a level ({', '.join(levels)}), or suites ({', '.join(suites)})")
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[], help="run only the jobs or end-to-end tests whose name contains a TEXT")
    parser.add_argument("--list", action="store_true", help="print the suites and the first seed, and run nothing")
    parser.add_argument("--resume", action=argparse.BooleanOptionalAction, help="skip the jobs that have passed on these sources (default: if you name all or release)")
    parser.add_argument("--update-costs", action="store_true", help="write the measured costs to test/runner/costs.txt")
    options = parser.parse_intermixed_args(arguments)
    if unknown := set(options.names) - {*levels, *suites, *ALIASES}:
        parser.error(f"unknown suite '{min(unknown)}'. Choose from: {' '.join(levels + suites)}")
    named_levels = [Level(name) for name in options.names if name in levels]
    if len(named_levels) > 1:
        parser.error("name only one level")
    named_suites = [suite for name in options.names if name not in levels for suite in ALIASES.get(name, [name])]
    options.level = named_levels[0] if named_levels else Level.ALL if named_suites else Level.QUICK
    options.suites = list(dict.fromkeys(named_suites)) or LEVELS[options.level]
    if options.resume is None:
        options.resume = bool(named_levels) and options.level in COMPLETE_LEVELS
    options.moves_base = options.level is Level.ALL and not (named_suites or options.only or "PANAL_BIN" in os.environ)
    return options


def set_default_environment(level: Level) -> None:
    defaults = {"PANAL_E2E_SLOW": "2", "PANAL_E2E_CLIENTS": "fast", "PANAL_E2E_SCALE": "1" if level is Level.RELEASE else "0.06",
                "PANAL_MIGRATION_HOSTS": "2" if level is Level.RELEASE else "1",
                "SUITE_MINUTES": "240" if level is Level.RELEASE else "45", "CI_MINUTES": "50",
                "UBSAN_OPTIONS": "print_stacktrace=1", "ASAN_SYMBOLIZER_PATH": "/usr/bin/llvm-symbolizer-19"}
    for name, value in defaults.items():
        os.environ.setdefault(name, value)


def select_jobs(level: Level, suites: list[str], patterns: list[str], seed: int) -> tuple[list[Job], dict[str, list[str]]]:
    """Returns the jobs, and each suite's tests that only a release runs."""
    builds = Builds(level)
    end_to_end = EndToEnd(builds, patterns)
    jobs = [job for suite in suites if suite not in END_TO_END for job in Suites(builds, seed).jobs(suite)
            if not patterns or any(text in job.name for text in patterns)]
    jobs += [job for suite in suites if suite in END_TO_END for job in end_to_end.jobs(suite)]
    return jobs, {suite: end_to_end.omitted(suite) for suite in suites if suite in END_TO_END}


def ci_schedule(jobs: list[Job], costs: dict[str, Cost], cores: int, changes: set[str], seed: int, minutes: float) -> Schedule:
    required = [job for job in jobs if job.suite in REQUIRED_IN_CI]
    optional = [job for job in jobs if job.suite not in REQUIRED_IN_CI]
    return Schedule(required, costs, cores, prioritize(optional, required, changes, costs, seed), Budget.of_minutes(minutes))


def changes_since_base() -> set[str]:
    base = records.read_base_commit()
    changes = records.changes_since(base)
    if changes is None:
        print(f"The clone lacks the base commit {base[:9]}, so the rotation alone chooses the optional jobs.")
        return set()
    print(f"{len(changes)} files have changed since the base commit {base[:9]}.")
    return changes


def reject_unknown_flaky(result: Result, known: set[str]) -> Result:
    """Counts a job's flaky tests as failed, unless the list names all of them."""
    names = set(FLAKY_TEST.findall(result.output))
    if not result.counts.flaky or (names and names <= known):
        return result
    return dataclasses.replace(result, counts=dataclasses.replace(result.counts, failed=result.counts.failed + result.counts.flaky, flaky=0))


def updated_costs(costs: dict[str, Cost], results: dict[Job, Result]) -> dict[str, Cost]:
    """The cost of a build or a download only grows, because the budget must hold with a cold cache."""
    measured = {job: result.cost for job, result in results.items() if result.is_complete and not result.counts.failed}
    return costs | {job.name: cost for job, cost in measured.items()
                    if job.kind is not Kind.STEP or cost.cpu_seconds > costs.get(job.name, Cost(1, 1)).cpu_seconds}


def move_base(tested_commit: str) -> None:
    if tested_commit and tested_commit == records.committed_sources():
        records.write_base_commit(tested_commit)
        print(f"The base commit is now {tested_commit[:9]}. Commit {records.BASE_COMMIT}.")
    else:
        print("The base commit stays, because the tested sources were not those of one commit. Commit them, and resume the run.")


def log_flaky_tests(commit: str, results: dict[Job, Result]) -> None:
    FLAKY_LOG.parent.mkdir(parents=True, exist_ok=True)
    with FLAKY_LOG.open("a") as log:
        log.writelines(f"{time.strftime('%F')} {commit} {line}\n" for line in lines_starting("FLAKY: ", results))


def run_jobs(options: argparse.Namespace, jobs: list[Job], seed: int, machine: LocalMachine, report: Report) -> dict[Job, Result]:
    settings = {"level": options.level.value, **{name: value for name, value in os.environ.items() if name.startswith("PANAL_")}}
    passed = records.PassedJobs(ROOT / "build/passed", records.tree_hash(), settings)
    results = {job: result for job in jobs if options.resume and (result := passed.find(job))}
    if results:
        print(f"{len(results)} of {len(jobs)} jobs have already passed on these sources. To repeat them, add --no-resume.")
    jobs = [job for job in jobs if job not in results]
    costs, cores = records.read_costs(), len(os.sched_getaffinity(0))
    if options.level is Level.CI:
        schedule = ci_schedule(jobs, costs, cores, changes_since_base(), seed, float(os.environ["CI_MINUTES"]))
    else:
        schedule = Schedule(jobs, costs, cores)
    with contextlib.closing(machine):
        for job, result in run_with_retries(schedule, machine, report.progress):
            results[job] = result
            passed.record(job, result)
            if result.counts.failed:
                report.failure(job, result)
    if options.update_costs:
        records.write_costs(updated_costs(costs, results))
    return results


def main() -> int:
    started = time.monotonic() - int(os.environ.pop("SETUP_SECONDS", 0))
    options = parse_options(sys.argv[1:])
    commit = records.git("rev-parse", "HEAD")[:7] or "1"
    seed = int(os.environ.get("SIM_SEED", int(commit, 16)))
    print(f"Suites: {' '.join(options.suites)}\nSIM_SEED={seed} repeats this run's seeds. The logs are in {LOGS}.", flush=True)
    if options.list:
        return 0
    if os.geteuid() != 0:
        sys.exit("scripts/test: this script must run as root, because it needs network namespaces and containers")
    if subprocess.run([ROOT / "scripts/setup", "demo", "test"], check=False).returncode != 0:
        return 1
    set_default_environment(options.level)
    warn_of_full_disk()

    known_flaky, tested_commit = records.read_known_flaky(), records.committed_sources()
    machine = LocalMachine(60 * float(os.environ["SUITE_MINUTES"]), started)
    report = Report(machine.now, f"SIM_SEED={seed} scripts/test {options.level.value}")
    jobs, omitted = select_jobs(options.level, options.suites, options.only, seed)
    results = run_jobs(options, jobs, seed, machine, report)
    log_flaky_tests(commit, results)
    if options.level in COMPLETE_LEVELS:
        judged = {job: reject_unknown_flaky(result, known_flaky) for job, result in results.items()}
        report.section(f"Failed, because {records.FLAKY} does not name their flaky tests", [job.name for job in results if judged[job] != results[job]])
        results = judged
    total = sum((result.counts for result in results.values()), Counts())
    has_passed = not total.failed and total != Counts()
    if has_passed and options.moves_base:
        move_base(tested_commit)
    report.summary(results, omitted)
    return 0 if has_passed else 1


if __name__ == "__main__":
    # With a handler, the jobs do not inherit an ignored SIGINT, which a shell gives to its background commands.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(130))
    sys.exit(main())

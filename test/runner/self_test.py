#!/usr/bin/python3
"""Tests the test queue: above all, that no failure and no omitted test can pass for a success. Run it as root."""
import functools
import os
import platform
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
import main  # noqa: E402
import records  # noqa: E402
from areas import area_of, covers, prioritize, read_areas  # noqa: E402
from builds import Builds, Level  # noqa: E402
from end_to_end import list_tests, retry_command  # noqa: E402
from jobs import UNMEASURED, Cost, Counts, Job, Kind, Result, count, count_stopped, with_prerequisites  # noqa: E402
from processes import LocalMachine, log_of  # noqa: E402
from run import after_retry, execute, run_with_retries  # noqa: E402
from schedule import Budget, Schedule  # noqa: E402
from suites import END_TO_END, LEVELS, REQUIRED_IN_CI, Suites, runs_ui_tools  # noqa: E402
from virtual_machine import VirtualMachine  # noqa: E402

COSTS, AREAS = records.read_costs(), read_areas()
FILES = set(records.git("ls-files", "-z").split("\0")) - {""}
MINUTE = 60


def started(schedule: Schedule, now: float = 0) -> list[str]:
    return [job.part for job in iter(lambda: schedule.start_next(now), None)]


def results_of(*jobs: Job, limit_seconds: float = 600) -> dict[str, Result]:
    machine = LocalMachine(limit_seconds, time.monotonic())
    return {job.part: result for job, result in execute(Schedule(jobs, {}, 2), machine, lambda _: None)}


@functools.cache
def selection(level: Level) -> tuple[list[Job], dict[str, list[str]]]:
    return main.select_jobs(level, LEVELS[level], [], seed=1)


def ci_jobs(required: bool) -> list[Job]:
    return [job for job in selection(Level.CI)[0] if (job.suite in REQUIRED_IN_CI) == required]


class CountTest(unittest.TestCase):
    def test_the_last_line_with_counts_decides(self) -> None:
        self.assertEqual(count(Kind.TESTS, 0, "1 passed, 1 failed\n7 passed, 0 failed, 2 flaky\n"), Counts(passed=7, flaky=2))
        self.assertEqual(count(Kind.TESTS, 1, "[doctest] test cases: 9 |  8 passed | 1 failed | 4 skipped\n"), Counts(8, 1))

    def test_a_crash_or_a_run_without_tests_fails(self) -> None:
        for exit_code, output in ((139, "3 passed, 0 failed"), (0, ""), (0, "0 passed, 0 failed")):
            self.assertEqual(count(Kind.TESTS, exit_code, output).failed, 1, output)

    def test_a_check_may_have_no_files(self) -> None:
        self.assertEqual(count(Kind.FILES, 0, "0 passed, 0 failed"), Counts())
        self.assertEqual([count(Kind.FILES, *ending).failed for ending in ((0, ""), (1, "0 passed, 0 failed"))], [1, 1])

    def test_a_stopped_job_keeps_the_results_that_it_has(self) -> None:
        self.assertEqual(count_stopped(Job("t", "a", "", tests=9), "ok   a.B.test_c (1 s)\nFAIL a.B.test_d (2 s)\n"), Counts(1, 1, 7))
        self.assertEqual(count_stopped(Job("t", "a", ""), "ok   one\nok   two\n"), Counts(2, 0, 1))


class ScheduleTest(unittest.TestCase):
    def test_tests_that_wait_run_beside_a_build(self) -> None:
        costs = {"t/build": Cost(900, 600), "t/waits": Cost(20, 200), "t/busy": Cost(50, 100), "t/short": Cost(5, 10)}
        schedule = Schedule([Job("t", name, "") for name in ("short", "busy", "waits", "build")], costs, cores=2)
        self.assertEqual(started(schedule), ["build", "waits", "busy"])
        self.assertEqual(schedule.start_next(0, idle_cores=1), Job("t", "short", ""))

    def test_a_long_run_queue_holds_back_all_but_builds(self) -> None:
        jobs = [*(Job("t", f"waits-{number}", "") for number in range(6)), Job("t", "build", "", lock="build")]
        schedule = Schedule(jobs, {job.name: Cost(1, 100) for job in jobs[:-1]}, cores=2)
        self.assertEqual([job.part for job in iter(lambda: schedule.start_next(0, runnable_threads=7), None)][3:], ["waits-3", "build"])
        self.assertEqual(started(schedule), ["waits-4", "waits-5"])

    def test_the_build_that_most_work_waits_for_runs_first_and_alone(self) -> None:
        first, second = Job("t", "first", "", lock="build"), Job("t", "second", "", lock="build")
        schedule = Schedule([second, Job("t", "a", "", (first,)), Job("t", "b", "", (first,))], {}, cores=2)
        self.assertEqual(started(schedule), ["first"])
        schedule.succeed(first, 0)
        self.assertCountEqual(started(schedule), ["second", "a", "b"])

    def test_optional_jobs_wait_until_every_required_one_has_started(self) -> None:
        build = Job("t", "build", "", kind=Kind.STEP)
        schedule = Schedule([Job("t", "required", "", (build,))], {}, 2, [Job("t", "optional", "")])
        self.assertEqual(started(schedule), ["build"])
        schedule.succeed(build, 0)
        self.assertEqual(started(schedule), ["required", "optional"])

    def test_the_observed_speed_of_the_tests_decides_what_fits(self) -> None:
        costs = {"t/first": Cost(1, 300), "t/long": Cost(1, 400), "t/short": Cost(1, 40)}
        for kind, seconds, expected in ((Kind.TESTS, 300, ["long", "short"]), (Kind.TESTS, 900, ["short"]), (Kind.STEP, 900, ["long", "short"])):
            first = Job("t", "first", "", kind=kind)
            schedule = Schedule([first], costs, 2, [Job("t", "long", ""), Job("t", "short", "")], Budget(1500, 1600))
            schedule.start_next(0)
            schedule.succeed(first, seconds)
            self.assertEqual(started(schedule, now=900), expected)

    def test_a_prerequisite_starts_only_for_a_job_that_fits(self) -> None:
        job = Job("t", "test", "", (Job("t", "download", "", kind=Kind.STEP),))
        for end, expected in ((119, []), (120, ["download"])):
            self.assertEqual(started(Schedule([], {}, 2, [job], Budget(end, end))), expected)


class BudgetTest(unittest.TestCase):
    """Runs all of CI on a virtual clock, with the measured costs and a cold cache."""

    def run_ci(self, machine: VirtualMachine, changes: set[str] = FILES, minutes: float = 50) -> dict[Job, Result]:
        jobs = selection(Level.CI)[0]
        results = dict(run_with_retries(main.ci_schedule(jobs, COSTS, 2, changes, 1, minutes), machine, lambda _: None))
        self.assertEqual([job.name for job in ci_jobs(required=True) if not results[job].is_complete], [])
        total = sum((result.counts for result in results.values()), Counts())
        self.assertEqual(total.passed + total.failed + total.skipped + total.flaky, sum(job.tests for job in jobs))
        self.assertLess(machine.now(), (minutes + 10) * MINUTE)
        return results

    def test_fast_and_slow_machines_use_their_time_and_end_within_the_hour(self) -> None:
        for build_minutes, cores in ((5, 2), (8, 1.5), (14, 2), (14, 1.5)):
            for changes in (FILES, set()):
                with self.subTest(build_minutes=build_minutes, cores=cores, changes=len(changes)):
                    machine = VirtualMachine(COSTS, build_minutes, cores)
                    results = self.run_ci(machine, changes)
                    waiting = [job.name for job, result in results.items() if not result.is_complete and COSTS.get(job.name, UNMEASURED).seconds < 30]
                    self.assertTrue(machine.now() > 45 * MINUTE or not waiting, waiting)

    def test_a_change_of_everything_is_tested_in_each_area(self) -> None:
        results = self.run_ci(VirtualMachine(COSTS, build_minutes=8, cores=1.5))
        tested = {area_of(job, AREAS) for job in ci_jobs(required=False) if results[job].is_complete}
        self.assertLessEqual({area.name for area in AREAS if area.tests} - tested, {"installation", "migration"})  # Their roots take too long.

    def test_a_change_of_one_area_runs_all_of_its_jobs(self) -> None:
        results = self.run_ci(VirtualMachine(COSTS, build_minutes=8, cores=1.5), {"src/swarm/http_ingress/haproxy_config.cc"})
        self.assertEqual([job.name for job in results if area_of(job, AREAS) == "ingress" and not results[job].is_complete], [])

    def test_optional_jobs_that_hang_are_stopped_and_the_retries_still_run(self) -> None:
        machine = VirtualMachine(COSTS, build_minutes=14, cores=2)
        machine.hanging = {job.name for job in ci_jobs(required=False)[::5]}
        machine.failing = {"quick-e2e/test_run", "quick-e2e/test_exec", "quick-e2e/test_logs"}
        machine.hanging.add("quick-e2e/test_logs-retry")
        results = self.run_ci(machine)
        self.assertGreater(machine.now(), 53 * MINUTE)
        self.assertEqual({job.part: (result.counts.failed, result.counts.flaky) for job, result in results.items() if job.name in machine.failing},
                         {"test_run": (0, 1), "test_exec": (0, 1), "test_logs": (1, 0)})
        self.assertEqual(sum(result.counts.failed for result in results.values()), 1)

    def test_a_smaller_budget_keeps_the_required_jobs(self) -> None:
        self.run_ci(VirtualMachine(COSTS, build_minutes=5, cores=2), minutes=15)

    def test_the_required_jobs_leave_time_for_others(self) -> None:
        machine = VirtualMachine(COSTS, build_minutes=14, cores=1.5)
        list(execute(Schedule(ci_jobs(required=True), COSTS, 2), machine, lambda _: None))
        self.assertLess(machine.now(), 50 * MINUTE, "make the required suites cheaper, or move tests out of quick.txt")


class AreaTest(unittest.TestCase):
    @staticmethod
    def order(changes: set[str], seed: int = 1) -> list[Job]:
        return prioritize(ci_jobs(required=False), ci_jobs(required=True), changes, COSTS, seed)

    def test_the_map_has_every_file_and_no_unused_pattern(self) -> None:
        self.assertEqual(sorted(path for path in FILES if not any(area.is_affected_by(path) for area in AREAS)), [])
        self.assertEqual([pattern for area in AREAS for pattern in area.tests + area.paths if not any(covers(pattern, path) for path in FILES)], [])

    def test_every_optional_job_has_one_area(self) -> None:
        self.assertEqual([job.source for job in ci_jobs(required=False) if sum(area.has(job) for area in AREAS) != 1], [])

    def test_the_quick_tests_cover_the_main_areas(self) -> None:
        covered = {area_of(job, AREAS) for job in ci_jobs(required=True)}
        self.assertLessEqual({"containers", "swarm", "services", "projects", "git", "backups", "ingress", "volumes", "formats"}, covered)

    def test_changed_tests_precede_the_affected_areas_and_those_the_rotation(self) -> None:
        order = self.order({"test/e2e/test_mesh.py", "src/git/poller.cc"})
        self.assertEqual(order[0].name, "e2e/test_mesh")
        affected = [area_of(job, AREAS) in ("git", "swarm-networks") for job in order]
        self.assertEqual(affected, sorted(affected, reverse=True))
        self.assertCountEqual(order, ci_jobs(required=False))

    def test_the_rotation_reaches_every_job(self) -> None:
        jobs = ci_jobs(required=False)
        self.assertEqual({job for seed in range(60) for job in self.order(set(), seed)[:len(jobs) // 4]}, set(jobs))


class ProcessTest(unittest.TestCase):
    def test_a_failed_build_skips_only_its_tests(self) -> None:
        build = Job("runner", "build", "false; true", kind=Kind.STEP)
        results = results_of(Job("runner", "blocked", "true", (build,), tests=5), Job("runner", "other", "echo 2 passed, 0 failed"))
        self.assertEqual({part: result.counts for part, result in results.items()},
                         {"build": Counts(failed=1), "blocked": Counts(skipped=5), "other": Counts(passed=2)})

    def test_a_job_that_hangs_fails(self) -> None:
        self.assertEqual(results_of(Job("runner", "hangs", "echo 1 passed, 0 failed; sleep 600"), limit_seconds=0)["hangs"].counts.failed, 1)

    def test_an_optional_job_that_overruns_is_stopped_and_skipped(self) -> None:
        job = Job("runner", "overruns", "trap 'echo FAIL a.B.test_d; exit 1' TERM; echo ok a.B.test_c; sleep 600 & wait", tests=3)
        machine = LocalMachine(600, time.monotonic())

        def expire(schedule: Schedule) -> None:
            if log_of(job).read_text():
                schedule.budget = Budget(0, 0)

        ((_, result),) = execute(Schedule([], {}, 2, [job]), machine, expire)
        self.assertEqual((result.counts, result.is_complete), (Counts(passed=1, skipped=2), False))

    def test_the_cost_includes_a_test_host(self) -> None:
        host = "import cluster, cpu_usage\nwith cluster.Switch() as host:\n  cpu_usage.seconds_of = lambda _: 1000"
        result = results_of(Job("runner", "host", f"cd test/e2e; /usr/bin/python3 -B -c '{host}'", kind=Kind.TEST))["host"]
        self.assertGreater(result.cost.cpu_seconds, 1000, result.output)


class RetryTest(unittest.TestCase):
    OUTPUT = "FAIL a.b.C.test_d (n=1)\nFAIL a.b.C.test_d (n=2)\nFAIL setUpClass (a.b.E)\n3 passed, 2 failed\n"

    def test_only_failures_of_named_tests_are_retried(self) -> None:
        self.assertEqual(retry_command("run", Result(Counts(3, 2), output=self.OUTPUT)), "run a.b.C.test_d a.b.E")
        self.assertIsNone(retry_command("run", Result(Counts(3, 3), output="FAIL a sanitizer has reported:\n" + self.OUTPUT)))
        self.assertIsNone(retry_command("run", Result(Counts(0, 1), output="FAIL a.b.C.test_d\nNo progress for 480 s\n")))

    def test_a_test_that_passes_later_is_flaky(self) -> None:
        first = Result(Counts(3, 2), output=self.OUTPUT)
        self.assertEqual(after_retry(first, Result(Counts(2))).counts, Counts(passed=3, flaky=2))
        self.assertEqual(after_retry(first, Result(Counts(1, 1))), first)
        self.assertEqual(after_retry(first, Result(Counts(1, 0, 1), is_complete=False)), first)

    def test_a_flaky_test_fails_unless_the_list_names_it(self) -> None:
        notes = "FLAKY: a.B.test_c\nFLAKY: engine.run passed on the second attempt, after:\n  x\nFLAKY: a title failed in the parallel run and passed alone\n"
        result, names = Result(Counts(passed=5, flaky=3), output=notes), {"a.B.test_c", "engine.run", "a title"}
        self.assertEqual(main.reject_unknown_flaky(result, names), result)
        for name in names:
            self.assertEqual(main.reject_unknown_flaky(result, names - {name}).counts, Counts(passed=5, failed=3))
        self.assertEqual(main.reject_unknown_flaky(Result(Counts(flaky=1)), names).counts, Counts(failed=1))


class ResumeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_only_a_pass_of_the_same_job_on_the_same_sources_is_kept(self) -> None:
        job, result = Job("t", "a", "run 1"), Result(Counts(2), Cost(1, 2), "output")
        passed = records.PassedJobs(self.directory, "tree", {})
        passed.record(job, result)
        self.assertEqual(passed.find(job), result)
        self.assertIsNone(passed.find(Job("t", "a", "run 2")))
        self.assertIsNone(records.PassedJobs(self.directory, "other", {}).find(job))
        self.assertIsNone(records.PassedJobs(self.directory, "tree", {"PANAL_E2E_SCALE": "1"}).find(job))
        for counts in (Counts(1, 1), Counts(skipped=2)):
            passed.record(job, Result(counts))
            self.assertIsNone(passed.find(job))

    def test_uncommitted_and_untracked_files_change_the_tree(self) -> None:
        (self.directory / "a").write_text("1")
        records.git("init", root=self.directory)
        records.git("add", "a", root=self.directory)
        hashes = {"", records.tree_hash(self.directory)}
        for name in ("a", "b"):
            (self.directory / name).write_text("22")
            hashes.add(records.tree_hash(self.directory))
        self.assertEqual(len(hashes), 4)


class RecordTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / records.FLAKY).parent.mkdir(parents=True)
        for name in ("changed", "deleted", "same", *records.RECORDS):
            (self.root / name).write_text("1")
        for command in ("init", "add .", "-c user.name=test -c user.email=test@example.org commit -m first"):
            records.git(*command.split(), root=self.root)
        self.commit = records.git("rev-parse", "HEAD", root=self.root)

    def test_changes_are_unknown_without_the_base(self) -> None:
        (self.root / "deleted").unlink()
        for name in ("changed", "new"):
            (self.root / name).write_text("22")
        self.assertEqual(records.changes_since(self.commit, self.root), {"changed", "deleted", "new"})
        self.assertIsNone(records.changes_since("1" * 40, self.root))
        self.assertEqual(records.committed_sources(self.root), "")

    def test_the_records_are_no_sources(self) -> None:
        tree = records.tree_hash(self.root)
        records.write_base_commit(self.commit, self.root)
        self.assertEqual((records.tree_hash(self.root), records.committed_sources(self.root), records.read_base_commit(self.root)), (tree, self.commit, self.commit))

    def test_only_the_complete_run_moves_the_base(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, clear=True))
        commands = ["", "ci", "all", "all lint", "all --only x", "lint", "all --no-resume"]
        self.assertEqual([command for command in commands if main.parse_options(command.split()).moves_base], ["all", "all --no-resume"])
        os.environ["PANAL_BIN"] = "/usr/bin"
        self.assertFalse(main.parse_options(["all"]).moves_base)

    def test_a_warm_cache_or_a_stop_lowers_no_cost(self) -> None:
        build, stopped, test = Job("t", "build", "", kind=Kind.STEP), Job("t", "stopped", ""), Job("t", "test", "")
        results = {job: Result(Counts(), Cost(2, 2), is_complete=job is not stopped) for job in (build, stopped, test)}
        costs = {job.name: Cost(9, 9) for job in results}
        self.assertEqual(main.updated_costs(costs, results), costs | {"t/test": Cost(2, 2)})

    def test_a_known_flaky_test_needs_a_reason(self) -> None:
        (self.root / records.FLAKY).write_text("# comment\n\na title # a reason\n")
        self.assertEqual(records.read_known_flaky(self.root), {"a title"})
        (self.root / records.FLAKY).write_text("a.B.test_c\n")
        self.assertRaises(SystemExit, records.read_known_flaky, self.root)


class SelectionTest(unittest.TestCase):
    def test_the_browser_tests_need_a_current_node(self):
        versions = ["/bin/sh: 1: node: not found", "v18.20.4", "v20.9.0", "v20.19.2", "v22.11.0", "v22.12.0", "v24.0.0"]
        self.assertEqual(list(filter(runs_ui_tools, versions)), ["v20.19.2", "v22.12.0", "v24.0.0"])

    def test_each_end_to_end_test_is_selected_and_few_are_left_to_a_release(self) -> None:
        for level, first in ((Level.CI, "quick-e2e"), (Level.ALL, "sanitized-e2e"), (Level.RELEASE, "quick-e2e")):
            jobs, omitted = selection(level)
            selected = [name for job in jobs if job.suite in (first, "e2e", "long") for name in job.command.partition("--exact")[2].split()]
            left = [name for names in omitted.values() for name in names]
            self.assertEqual(set(selected + left), set(list_tests()))
            self.assertLessEqual(len(left), 0 if level is Level.RELEASE else 0.02 * len(list_tests()))

    def test_ci_has_one_build_directory_and_no_sanitizers(self) -> None:
        self.assertEqual([job.name for job in with_prerequisites(selection(Level.CI)[0]) if "build-asan" in job.command], [])

    def test_every_suite_has_jobs_with_distinct_names(self) -> None:
        for level, suites in LEVELS.items():
            jobs = [job for suite in suites if suite not in END_TO_END for job in Suites(Builds(level), 1).jobs(suite)]
            self.assertEqual({job.suite for job in jobs}, set(suites) - set(END_TO_END))
            self.assertEqual(len({job.name for job in jobs}), len(jobs))


class StepsTest(unittest.TestCase):
    def test_other_suites_come_from_the_archive_of_debian(self) -> None:
        codename = platform.freedesktop_os_release()["VERSION_CODENAME"]
        apt = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (apt / "parts").mkdir()
        for name, suite, component in (("backports", codename + "-backports", "main"), ("containers", codename, "stable"),
                                       ("database", codename, "main"), ("debian", codename, "main")):
            (apt / f"parts/{name}.sources").write_text(f"Types: deb\nURIs: file:/{name}\nSuites: {suite}\nComponents: {component}\n")
        (apt / "config").write_text(f'Dir::Etc::SourceList "/dev/null"; Dir::Etc::SourceParts "{apt}/parts"; Dir::Cache "{apt}";')
        job = Job("self", "suite", f"APT_CONFIG={apt}/config other_suite sid {apt}/sid; cat {apt}/sid.list", kind=Kind.TEST)
        self.assertIn("] file:/debian/ sid main\n", results_of(job)["suite"].output)


if __name__ == "__main__":
    outcome = unittest.main(exit=False).result
    failed = len(outcome.failures) + len(outcome.errors)
    print(f"{outcome.testsRun - failed} passed, {failed} failed")
    sys.exit(1 if failed else 0)

#!/usr/bin/python3
"""Tests the test queue: above all, that no failure and no omitted test can pass for a success. Run it as root."""
import platform
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
import main  # noqa: E402
import records  # noqa: E402
from builds import Builds, Level  # noqa: E402
from end_to_end import EndToEnd, list_tests, retry_command  # noqa: E402
from jobs import Cost, Counts, Job, Kind, Result, count  # noqa: E402
from processes import execute  # noqa: E402
from schedule import Schedule  # noqa: E402
from suites import DISJOINT_END_TO_END, END_TO_END, LEVELS, Suites, runs_ui_tools  # noqa: E402


def started(schedule: Schedule) -> list[str]:
    return [job.part for job in iter(schedule.start_next, None)]


def results_of(*jobs: Job, limit_seconds: float = 600) -> dict[str, Result]:
    return {job.part: result for job, result in execute(Schedule(list(jobs), {}, 2), limit_seconds, lambda _: None)}


class CountTest(unittest.TestCase):
    def test_the_last_line_with_counts_decides(self) -> None:
        self.assertEqual(count(Kind.TESTS, 0, "1 passed, 1 failed\n7 passed, 0 failed, 2 flaky\n"), Counts(passed=7, flaky=2))
        self.assertEqual(count(Kind.TESTS, 1, "[doctest] test cases: 9 |  8 passed | 1 failed | 4 skipped\n"), Counts(8, 1))

    def test_a_crash_or_a_run_without_tests_fails(self) -> None:
        for exit_code, output in ((139, "3 passed, 0 failed"), (0, ""), (0, "0 passed, 0 failed")):
            self.assertEqual(count(Kind.TESTS, exit_code, output).failed, 1, output)


class ScheduleTest(unittest.TestCase):
    def test_tests_that_wait_run_beside_a_build(self) -> None:
        costs = {"t/build": Cost(900, 600), "t/waits": Cost(20, 200), "t/busy": Cost(50, 100), "t/short": Cost(5, 10)}
        schedule = Schedule([Job("t", name, "") for name in ("short", "busy", "waits", "build")], costs, cores=2)
        self.assertEqual(started(schedule), ["build", "waits", "busy"])
        self.assertEqual(schedule.start_next(idle_cores=1), Job("t", "short", ""))

    def test_a_long_run_queue_holds_back_all_but_builds(self) -> None:
        jobs = [*(Job("t", f"waits-{number}", "") for number in range(6)), Job("t", "build", "", lock="build")]
        schedule = Schedule(jobs, {job.name: Cost(1, 100) for job in jobs[:-1]}, cores=2)
        self.assertEqual([job.part for job in iter(lambda: schedule.start_next(runnable_threads=7), None)][3:], ["waits-3", "build"])
        self.assertEqual(started(schedule), ["waits-4", "waits-5"])

    def test_the_build_that_most_work_waits_for_runs_first_and_alone(self) -> None:
        first, second = Job("t", "first", "", lock="build"), Job("t", "second", "", lock="build")
        schedule = Schedule([second, Job("t", "a", "", (first,)), Job("t", "b", "", (first,))], {}, cores=2)
        self.assertEqual(started(schedule), ["first"])
        schedule.succeed(first)
        self.assertCountEqual(started(schedule), ["second", "a", "b"])


class ProcessTest(unittest.TestCase):
    def test_a_failed_build_skips_only_its_tests(self) -> None:
        build = Job("runner", "build", "false; true", kind=Kind.STEP)
        results = results_of(Job("runner", "blocked", "true", (build,), tests=5), Job("runner", "other", "echo 2 passed, 0 failed"))
        self.assertEqual({part: result.counts for part, result in results.items()},
                         {"build": Counts(failed=1), "blocked": Counts(skipped=5), "other": Counts(passed=2)})

    def test_a_job_that_hangs_fails(self) -> None:
        self.assertEqual(results_of(Job("runner", "hangs", "echo 1 passed, 0 failed; sleep 600"), limit_seconds=0)["hangs"].counts.failed, 1)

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
        self.assertEqual(main.after_retry(first, Result(Counts(2))).counts, Counts(passed=3, flaky=2))
        self.assertEqual(main.after_retry(first, Result(Counts(1, 1))), first)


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


class SelectionTest(unittest.TestCase):
    def test_the_browser_tests_need_a_current_node(self):
        versions = ["/bin/sh: 1: node: not found", "v18.20.4", "v20.9.0", "v20.19.2", "v22.11.0", "v22.12.0", "v24.0.0"]
        self.assertEqual(list(filter(runs_ui_tools, versions)), ["v20.19.2", "v22.12.0", "v24.0.0"])

    def test_ci_runs_each_end_to_end_test_once_and_omits_few(self) -> None:
        selection = EndToEnd(Builds(Level.CI), LEVELS[Level.CI], [])
        selected = [name for suite in DISJOINT_END_TO_END for job in selection.jobs(suite) for name in job.command.partition("--exact")[2].split()]
        omitted = [name for suite in DISJOINT_END_TO_END for name in selection.omitted(suite)]
        self.assertCountEqual(selected + omitted, list_tests())
        self.assertLessEqual(len(omitted), 0.02 * len(list_tests()))

    def test_a_release_runs_each_end_to_end_test_without_sanitizers(self) -> None:
        selection = EndToEnd(Builds(Level.RELEASE), LEVELS[Level.RELEASE], [])
        self.assertEqual(sum(job.tests for suite in ("e2e", "long") for job in selection.jobs(suite)), len(list_tests()))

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

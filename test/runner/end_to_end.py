"""Divides the end-to-end tests into suites and jobs. A class stays whole, because its tests may share state."""
import functools
import re
import shlex
import subprocess
import sys

from builds import CLIENTS, FIREWALLS, PROGRAMS, RELEASE_ROOTS, ROOTS, SANITIZED_PROGRAMS, Builds, Level
from jobs import ROOT, Job, Result, failed_tests
from records import lines_of


@functools.cache
def list_tests(*flags: str) -> list[str]:
    return subprocess.check_output([ROOT / "test/e2e/run", "-l", *flags], text=True).split()


@functools.cache
def tests_named_in(file_name: str) -> set[str]:
    """Each line of the list names a directory, a module, a class or a test."""
    tests: set[str] = set()
    for name in lines_of(ROOT / "test/e2e" / file_name):
        found = [test for test in list_tests() if f"{test}.".startswith(f"{name}.")]
        if not found:
            sys.exit(f"test/e2e/{file_name}: there is no test named {name}")
        tests.update(found)
    return tests


def retry_command(runner: str, result: Result) -> str | None:
    """A failure that no test accounts for, such as a sanitizer's report or a hang, is final."""
    names = failed_tests(result.output)
    has_ended = not result.is_complete or re.search(r"^\d+ passed, \d+ failed", result.output, re.M)
    return f"{runner} {shlex.join(names)}" if has_ended and len(names) == result.counts.failed else None


class EndToEnd:
    def __init__(self, builds: Builds, patterns: list[str]) -> None:
        self.builds, self.patterns = builds, patterns

    def tests_of(self, suite: str) -> list[str]:
        quick = tests_named_in("quick.txt")
        long = set(list_tests("--long"))
        chosen = {"quick-e2e": quick, "e2e": set(list_tests()) - long - quick, "long": long - quick,
                  "sanitized-e2e": quick | tests_named_in("sanitized.txt"), "debian-13": tests_named_in("debian_13.txt")}[suite]
        return [test for test in list_tests() if test in chosen and (not self.patterns or any(part in test for part in self.patterns))]

    def omitted(self, suite: str) -> list[str]:
        """The tests that this level leaves to a release. They count as skipped."""
        return [] if self.builds.level is Level.RELEASE else sorted(tests_named_in("release_only.txt").intersection(self.tests_of(suite)))

    def jobs(self, suite: str) -> list[Job]:
        """A job is a long class, or the other classes of a module, which can share a swarm."""
        omitted = self.omitted(suite)
        parts: dict[str, list[str]] = {}
        for test in self.tests_of(suite):
            if test not in omitted:
                parts.setdefault(test.rsplit(".", 1 if suite == "long" else 2)[0], []).append(test)
        return [self.job(suite, part, tests) for part, tests in parts.items()]

    def job(self, suite: str, part: str, tests: list[str]) -> Job:
        needs = [CLIENTS, self.builds.programs]
        runner = f"PANAL_BIN={self.builds.bin} test/e2e/run -v --strict --exact"
        if suite == "sanitized-e2e":
            needs.append(self.builds.sanitized_programs())
            runner = f'PANAL_BIN="$PWD/{SANITIZED_PROGRAMS}" test/e2e/run -v --strict --exact'
        if suite == "debian-13":
            runner = "PANAL_E2E_PROGRAMS=debian-13 " + runner
        if suite == "debian-13" or part.startswith(("ingress.test_dns_providers", "swarm_networking.test_floating_address")):
            needs.append(PROGRAMS)
        if part.startswith(("install.", "migration.")):
            needs += [ROOTS, self.builds.archive()]
            if self.builds.level is Level.RELEASE:
                needs.append(RELEASE_ROOTS)
        if part.startswith(("networking.test_firewall_programs", "login.test_listener", "swarm.test_private_swarm", "cli.test_startup")):
            needs.append(FIREWALLS)
        source = f"test/e2e/{'/'.join(tests[0].split('.')[:-2])}.py"
        return Job(suite, part, f"{runner} {shlex.join(tests)}", tuple(needs), tests=len(tests), source=source,
                   retry=functools.partial(retry_command, runner))

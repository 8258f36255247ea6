"""The suites, and their jobs at each level."""
import os
import re
import subprocess
from collections.abc import Callable

from builds import CLIENTS, ROOTS, TRAEFIK, Builds, Level
from jobs import ROOT, Job, Kind
from records import git, lines_of, read_base_commit

END_TO_END = ["quick-e2e", "e2e", "long", "sanitized-e2e", "debian-13"]  # Each test is in exactly one of the first three.
SANITIZED = ["sanitized-unit", "sanitized-sim", "fuzz", "sanitized-e2e"]
REQUIRED_IN_CI = ["lint", "tidy", "unit", "sim", "fuzz", "quick-e2e"]
OPTIONAL_IN_CI = ["e2e", "long", "debian-13", "conformance", "soak", "ui", "trial", "traefik", "demo"]
ALL = ["lint", "tidy", *SANITIZED, *OPTIONAL_IN_CI]  # The sanitized suites have the tests of unit, sim and quick-e2e.
LEVELS = {Level.QUICK: [*REQUIRED_IN_CI, "conformance", "soak", "ui", "trial"], Level.CI: [*REQUIRED_IN_CI, *OPTIONAL_IN_CI], Level.ALL: ALL,
          Level.RELEASE: [*ALL, "unit", "sim", "quick-e2e", "ecosystem", "upgrade"]}
ALIASES = {"sanitized": SANITIZED, "e2e": ["quick-e2e", "e2e"], "rest": ALL, "house": ["lint"], "page": ["ui"], "job": ["demo"]}
PROPERTY_TESTS = "'*incremental*,random clusters*'"  # They take half of the time of the unit tests.
QUICK_FUZZERS = ("http", "dns", "compose", "route_labels")
SOURCES = {"conformance": "test/conformance", "soak": "test/soak", "ui": "test/browser", "trial": "test/trial", "traefik": "test/traefik",
           "demo": "scripts/demo", "ecosystem": "test/ecosystem", "upgrade": "test/soak"}
UI_CHECKS = Job("lint", "ui", "ui/build --check", kind=Kind.TEST)  # It also installs the packages for the browser tests.


def seed_ranges(first: int, total: int, size: int) -> list[tuple[str, str]]:
    """Returns a suffix for the name and the options of each job. Small jobs let an interrupted run resume."""
    return [(f"-{offset}" if offset else "", f"--seed {first + offset} --seeds {min(size, total - offset)}") for offset in range(0, total, size)]


def runs_ui_tools(node_version: str) -> bool:
    """Takes the output of `node --version`. The limits are those of oxlint in ui/package-lock.json."""
    found = re.match(r"v(\d+)\.(\d+)", node_version)
    version = (int(found[1]), int(found[2])) if found else (0, 0)
    return (20, 19) <= version < (21, 0) or version >= (22, 12)


def ui_job(job: Job) -> Job:
    if runs_ui_tools(subprocess.getoutput("node --version")):
        return job
    reason = f"{job.name} needs Node.js 20.19, or 22.12 or later, which Debian 12 does not have"
    return Job(job.suite, job.part, f'echo "skipped: {reason}"; echo "0 passed, 0 failed, 1 skipped"', source=job.source)


class Suites:
    def __init__(self, builds: Builds, seed: int) -> None:
        self.builds, self.level, self.seed = builds, builds.level, seed

    def jobs(self, suite: str) -> list[Job]:
        method: Callable[[], list[Job]] = getattr(self, suite.replace("-", "_"))
        return method()

    def on_hosts(self, suite: str, part: str, command: str, *needs: Job, kind: Kind = Kind.TESTS) -> Job:
        return Job(suite, part, f"export PANAL_BIN={self.builds.bin}; {command}", (CLIENTS, self.builds.programs, *needs), kind, source=SOURCES[suite])

    def lint(self) -> list[Job]:
        return [Job("lint", "sources", "test/lint/class_sizes_test.py; test/lint/run"), Job("lint", "runner", "test/runner/self_test.py"),
                ui_job(UI_CHECKS)]

    def tidy(self) -> list[Job]:
        command = 'env "$huge_pages" test/lint/tidy build'
        headers = (self.builds.plain("pch", "panal_wire"),)
        if self.level is Level.QUICK:
            return [Job("tidy", "base", f"{command} src/base/*.cc", headers)]
        since = f"--since {read_base_commit()}"
        part, selection = {Level.CI: ("changes", f"{since} --includers 20 --limit 150"), Level.ALL: ("sources", f"{since} --includers 200"),
                           Level.RELEASE: ("all", "--all")}[self.level]
        return [Job("tidy", "self", "test/lint/tidy_test.py", kind=Kind.TEST), Job("tidy", part, f"{command} {selection}", headers, Kind.FILES)]

    @staticmethod
    def unit_tests(suite: str, program: str, build: Job, property_settings: str = "") -> list[Job]:
        return [Job(suite, "properties", f"{property_settings} {program} -tc={PROPERTY_TESTS}", (build,)),
                Job(suite, "others", f"{program} -tce={PROPERTY_TESTS}", (build,)),
                Job(suite, "tunnel", f"test/tunnel-device {program}", (build,))]

    def unit(self) -> list[Job]:
        return self.unit_tests("unit", "build/bin/unit", self.builds.plain("unit"))

    def sanitized_unit(self) -> list[Job]:
        return self.unit_tests("sanitized-unit", "build-asan/bin/unit", self.builds.sanitized("unit"), "PANAL_SEEDS=30")

    @staticmethod
    def simulators(suite: str, command: str, build: Job, first: int,
                   cluster: int, deployments: int, volumes: int, backups: int, others: int) -> list[Job]:
        totals = {"cluster": cluster, "deployments": deployments, "projects": deployments, "volumes": volumes,
                  "engine": others, "git": others, "lifetimes": others, "membership": others, "paths": others,
                  "upgrades": others, "backups": backups}
        return [Job(suite, name + suffix, f"{command} {'' if name == 'cluster' else '--' + name} {seeds}", (build,))
                for name, total in totals.items() for suffix, seeds in seed_ranges(first, max(1, total), 500)]

    def sim(self) -> list[Job]:
        seeds = int(os.environ.get("SIM_SEEDS", 10_000 if self.level is Level.RELEASE else 24))
        half = seeds // 2
        totals = (seeds // 5, half, seeds, seeds, seeds) if self.level is Level.RELEASE else (seeds // 6, half, half, half, seeds)
        build = self.builds.plain("sim")
        commands = [f"xargs -n 1 build/bin/sim --{name} --seed < test/sim/{name}/regression_seeds.txt" for name in ("lifetimes", "upgrades")]
        regressions = Job("sim", "regressions", " && ".join(commands), (build,), Kind.TEST)
        return [*self.simulators("sim", "build/bin/sim --keep-going", build, self.seed, *totals), regressions]

    def sanitized_sim(self) -> list[Job]:
        seeds = 24 if self.level is Level.RELEASE else int(os.environ.get("SIM_SEEDS", 8))
        totals = (seeds // 4, seeds // 2, seeds // 2, 3 * seeds, seeds)
        return self.simulators("sanitized-sim", "build-asan/bin/sim", self.builds.sanitized("sim"), self.seed, *totals)

    def fuzz(self) -> list[Job]:
        if self.level in (Level.QUICK, Level.CI):
            build = self.builds.plain(*(f"fuzz-{name}" for name in QUICK_FUZZERS))
            return [Job("fuzz", "corpus", f"test/fuzz/run 0 {' '.join(QUICK_FUZZERS)} --build build", (build,))]
        seconds = int(os.environ.get("FUZZ_SECONDS", 60 if self.level is Level.RELEASE else 1))
        names = [line.split()[0] for line in lines_of(ROOT / "test/fuzz/targets.txt")]
        return [Job("fuzz", name, f"test/fuzz/run {seconds} {name} --seed {self.seed}", (self.builds.sanitized("fuzzers"),)) for name in names]

    def conformance(self) -> list[Job]:
        command = "test/conformance/run --retry"
        quick = "engine.seed client.seed stack-files.seed"
        parts = {"quick": f"env -u PANAL_E2E_CLIENTS {command} {quick}"}
        if self.level is not Level.QUICK:
            parts["others"] = f"env -u PANAL_E2E_CLIENTS {command} --invert {quick}"
        if self.level is Level.RELEASE:
            parts |= {f"seeds{suffix}": f"{command} {seeds}" for suffix, seeds in seed_ranges(self.seed, 500, 25)}
        return [self.on_hosts("conformance", part, line) for part, line in parts.items()]

    def soak(self) -> list[Job]:
        return [self.on_hosts("soak", "kill9", f"test/soak/kill9 --kills {int(os.environ.get('SOAK_KILLS', 8))} --seconds 120")]

    def ui(self) -> list[Job]:
        part, files = ("quick", "test/browser/{stacks,mock_service,mock_unit}_test.ts") if self.level is Level.QUICK else ("all", "")
        return [ui_job(self.on_hosts("ui", part, f"test/browser/run --ci {files}", UI_CHECKS))]

    def trial(self) -> list[Job]:
        jobs = [self.on_hosts("trial", "self", "test/trial/self_test.py")]
        if self.level in (Level.CI, Level.ALL):
            jobs.append(self.on_hosts("trial", "last-copy", "test/trial/run --no-alerts restore-old-disk damage-primary redeploy-before-restore"))
            jobs.append(self.on_hosts("trial", "aging", "test/trial/run --no-alerts pass-days"))
        if self.level is Level.RELEASE:
            jobs += [self.on_hosts("trial", f"seed-{n}", f"test/trial/run --seed {self.seed + n} --steps 50", kind=Kind.TEST) for n in range(10)]
        return jobs

    def traefik(self) -> list[Job]:
        parts = {"switch": f"--seed {self.seed} --seeds 3"}
        if self.level is Level.RELEASE:
            parts |= {f"seeds{suffix}": f"--no-switch {seeds}" for suffix, seeds in seed_ranges(self.seed + 3, 300, 50)}
        return [self.on_hosts("traefik", part, f"test/traefik/run {options}", TRAEFIK) for part, options in parts.items()]

    def demo(self) -> list[Job]:
        command = """trap '"$PANAL_BIN/panal" lab down' EXIT; PANAL_DEMO_COUNT=${PANAL_DEMO_COUNT:-10} scripts/demo"""
        return [self.on_hosts("demo", "pipeline", command, kind=Kind.TEST)]

    def ecosystem(self) -> list[Job]:
        return [self.on_hosts("ecosystem", "tools", "test/ecosystem/run", TRAEFIK)]

    def upgrade(self) -> list[Job]:
        """Builds the last commit that had another version number, and upgrades a swarm from it."""
        commit = git("rev-parse", "--short", git("rev-list", "-1", "HEAD", "--", "VERSION") + "^")
        tree = f"build-previous/{commit}"
        # Releases before 0.16.0 expect Boost and libraft in the system's directories.
        command = "export CMAKE_PREFIX_PATH=$debian_13_libraries/usr C{,PLUS}_INCLUDE_PATH=$debian_13_libraries/usr/include; "
        command += f"mkdir -p {tree}; git archive {commit} | tar -x -C {tree}; cd {tree}; compile build 'panald panal panal-unpack'"
        command += '; packaging/archive "$(dpkg --print-architecture)" build/bin build/bin/panal build'
        build = Job("build", "previous", command, kind=Kind.STEP, lock="build")
        return [self.on_hosts("upgrade", "previous", f"test/soak/upgrade {tree}/build/bin", build, kind=Kind.TEST),
                self.on_hosts("upgrade", "archive", f"test/soak/archive-upgrade {tree}/build/panal-*.tar.gz", build, ROOTS, kind=Kind.TEST)]

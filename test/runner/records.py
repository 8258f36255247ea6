"""What outlasts a run: the measured costs, the known flaky tests, the base commit, and the jobs that have passed on a source tree."""
import dataclasses
import hashlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from jobs import ROOT, Cost, Counts, Job, Kind, Result

COSTS, FLAKY, BASE_COMMIT = "test/runner/costs.txt", "test/runner/flaky.txt", "test/runner/base_commit.txt"
RECORDS = (COSTS, FLAKY, BASE_COMMIT)  # They are no sources: a job that has passed stays passed when they change.
COSTS_HEADER = "# Each job's CPU seconds, including its test hosts, and its elapsed seconds. `scripts/test --update-costs` measures them.\n"
BASE_COMMIT_HEADER = "# CI and clang-tidy look for the changes since this commit. `scripts/test all` writes it when it has passed.\n"


def lines_of(path: Path) -> list[str]:
    """Returns the lines of a list, without comments and empty lines."""
    return [entry for line in path.read_text().splitlines() if (entry := line.partition("#")[0].strip())]


def read_costs() -> dict[str, Cost]:
    return {name: Cost(float(cpu), float(seconds)) for name, cpu, seconds in map(str.split, lines_of(ROOT / COSTS))}


def write_costs(costs: dict[str, Cost]) -> None:
    (ROOT / COSTS).write_text(COSTS_HEADER + "".join(f"{name} {cost.cpu_seconds:.0f} {cost.seconds:.0f}\n" for name, cost in sorted(costs.items())))


def read_known_flaky(root: Path = ROOT) -> set[str]:
    lines = [line for line in (root / FLAKY).read_text().splitlines() if line.strip() and not line.startswith("#")]
    for line in lines:
        if not line.partition(" # ")[2].strip():
            sys.exit(f"{FLAKY}: the line '{line}' has no reason. Write NAME # REASON.")
    return {line.partition(" # ")[0].strip() for line in lines}


def git(*arguments: str, root: Path = ROOT, **environment: str) -> str:
    """Returns the output, or nothing if the command fails, as it does outside a clone."""
    done = subprocess.run(["git", "-C", root, *arguments], env={**os.environ, **environment}, capture_output=True, text=True, check=False)
    return "" if done.returncode else done.stdout.strip()


def tree_hash(root: Path = ROOT) -> str:
    """Identifies the sources, including uncommitted and untracked files. Outside a clone, it is empty."""
    index = root / git("rev-parse", "--git-path", "index", root=root)
    if not index.is_file():
        return ""
    with tempfile.TemporaryDirectory() as directory:
        copy = shutil.copy2(index, directory)
        git("add", "--all", root=root, GIT_INDEX_FILE=copy)
        git("rm", "--cached", "--force", "--ignore-unmatch", *RECORDS, root=root, GIT_INDEX_FILE=copy)
        return git("write-tree", root=root, GIT_INDEX_FILE=copy)


def changes_since(commit: str, root: Path = ROOT) -> set[str] | None:
    """Returns the sources that differ from a commit, including untracked and deleted ones, or None if the clone lacks that commit."""
    if not git("rev-parse", "--quiet", "--verify", commit + "^{commit}", root=root):
        return None
    listings = (("diff", "-z", "--name-only", "--no-renames", commit, "--"), ("ls-files", "-z", "--others", "--exclude-standard"))
    return {path for listing in listings for path in git(*listing, root=root).split("\0")} - {"", *RECORDS}


def committed_sources(root: Path = ROOT) -> str:
    """Returns the commit that has exactly the current sources, or nothing."""
    return git("rev-parse", "HEAD", root=root) if changes_since("HEAD", root) == set() else ""


def read_base_commit(root: Path = ROOT) -> str:
    return lines_of(root / BASE_COMMIT)[0]


def write_base_commit(commit: str, root: Path = ROOT) -> None:
    (root / BASE_COMMIT).write_text(f"{BASE_COMMIT_HEADER}{commit}\n")


class PassedJobs:
    """The results that a resumed run may keep. Builds and downloads always run, because their files may be gone."""

    def __init__(self, directory: Path, tree: str, settings: dict[str, str]) -> None:
        self.directory = directory / tree if tree else None
        self.settings = sorted(settings.items())

    def path_of(self, job: Job) -> Path | None:
        if not self.directory or job.kind is Kind.STEP:
            return None
        return self.directory / hashlib.sha256(repr((job.name, job.command, self.settings)).encode()).hexdigest()

    def record(self, job: Job, result: Result) -> None:
        if not (path := self.path_of(job)):
            return
        if result.counts.failed or not result.is_complete or not result.counts.passed + result.counts.flaky:
            path.unlink(missing_ok=True)
            return
        path.parent.mkdir(parents=True, exist_ok=True)
        partial = path.with_suffix(".partial")
        partial.write_text(json.dumps({"job": job.name, **dataclasses.asdict(result)}))
        partial.replace(path)

    def find(self, job: Job) -> Result | None:
        path = self.path_of(job)
        if not path or not path.exists():
            return None
        stored = json.loads(path.read_text())
        return Result(Counts(**stored["counts"]), Cost(**stored["cost"]), stored["output"])

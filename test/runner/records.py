"""What outlasts a run: the measured costs, and the jobs that have passed on a source tree."""
import dataclasses
import hashlib
import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from jobs import ROOT, Cost, Counts, Job, Kind, Result

COSTS = Path(__file__).with_name("costs.txt")
COSTS_HEADER = "# Each job's CPU seconds, including its test hosts, and its elapsed seconds. `scripts/test ci --update-costs` measures them.\n"


def lines_of(path: Path) -> list[str]:
    """Returns the lines of a list, without comments and empty lines."""
    return [entry for line in path.read_text().splitlines() if (entry := line.partition("#")[0].strip())]


def read_costs() -> dict[str, Cost]:
    return {name: Cost(float(cpu), float(seconds)) for name, cpu, seconds in map(str.split, lines_of(COSTS))}


def write_costs(costs: dict[str, Cost]) -> None:
    COSTS.write_text(COSTS_HEADER + "".join(f"{name} {cost.cpu_seconds:.0f} {cost.seconds:.0f}\n" for name, cost in sorted(costs.items())))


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
        return git("write-tree", root=root, GIT_INDEX_FILE=copy)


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
        if result.counts.failed or not result.counts.passed + result.counts.flaky:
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

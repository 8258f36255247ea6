"""Orders the optional jobs of CI by how likely they are to find a regression. It reads only areas.toml."""
import hashlib
import tomllib
from collections.abc import Collection
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

from jobs import UNMEASURED, Cost, Job, with_prerequisites


def covers(pattern: str, path: str) -> bool:
    return fnmatchcase(path, pattern) or fnmatchcase(path, pattern + "/*")


@dataclass(frozen=True)
class Area:
    name: str
    tests: list[str]
    paths: list[str]

    def has(self, job: Job) -> bool:
        return any(covers(pattern, job.source) for pattern in self.tests)

    def is_affected_by(self, path: str) -> bool:
        return any(covers(pattern, path) for pattern in self.tests + self.paths)


def read_areas() -> list[Area]:
    tables = tomllib.loads(Path(__file__).with_name("areas.toml").read_text())
    return [Area(name, table["tests"], table["paths"]) for name, table in tables.items()]


def area_of(job: Job, areas: list[Area]) -> str:
    return next((area.name for area in areas if area.has(job)), job.suite)


def spread(jobs: list[Job], areas: list[Area], costs: dict[str, Cost], paid: Collection[Job]) -> list[Job]:
    """Gives all areas CPU time at the same rate, each for its cheapest jobs first. A prerequisite counts once in each area, unless it is paid."""
    def cpu_seconds(some: Collection[Job]) -> float:
        return sum(costs.get(job.name, UNMEASURED).cpu_seconds for job in some if job not in paid)

    chosen: dict[str, set[Job]] = {}
    spent: dict[Job, float] = {}
    for job in sorted(jobs, key=lambda job: cpu_seconds(with_prerequisites([job]))):
        own = chosen.setdefault(area_of(job, areas), set())
        own.update(with_prerequisites([job]))
        spent[job] = cpu_seconds(own)
    return sorted(spent, key=lambda job: spent[job])


def rotate(jobs: list[Job], seed: int) -> list[Job]:
    """Each commit has another seed, so every job gets its turn without a record of earlier runs."""
    return sorted(jobs, key=lambda job: hashlib.sha256(f"{seed} {job.name}".encode()).digest())


def prioritize(optional: list[Job], required: list[Job], changes: Collection[str], costs: dict[str, Cost], seed: int) -> list[Job]:
    """First the jobs whose test file has changed, then those of the affected areas, and then the others."""
    areas = read_areas()
    paid = set(with_prerequisites(required))
    affected_areas = {area.name for area in areas if any(map(area.is_affected_by, changes))}
    jobs = rotate(optional, seed)
    changed = [job for job in jobs if job.source in changes]
    affected = [job for job in jobs if job.source not in changes and area_of(job, areas) in affected_areas]
    return list(dict.fromkeys(spread(changed, areas, costs, paid) + spread(affected, areas, costs, paid) + jobs))

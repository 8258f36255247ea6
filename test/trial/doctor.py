"""Reads the problems that `panal doctor` reports, and applies their fixes as an operator would."""

import dataclasses
import json
import re
import time
from typing import Any

from household import Household
from machines import MANAGER, number_of

# The operator acts only on a problem that lasts, and thinks longer about one that has no complete fix.
FIX_DELAY_SECONDS, MANUAL_DELAY_SECONDS = 2, 8
RETRY_SECONDS = 30
# The test hosts share the real machine's files, so the trial runs no other programs.
CLIENT_COMMAND = re.compile(r"(panal|docker) ")
PLACEHOLDER = re.compile(r"(?<![\w-])[A-Z]{3,}\b")


@dataclasses.dataclass(frozen=True)
class Problem:
    identity: str
    message: str
    remedy: str  # It is empty in releases before 0.9.0.
    node: str
    run_on: int
    commands: tuple[str, ...]

    @classmethod
    def parse(cls, fields: dict[str, Any]) -> "Problem":
        identity = f"{fields['Kind']} {fields['Object']}" if "Kind" in fields else f"{fields['Check']} {fields['Node']} {fields['Commands']}"
        run_on = fields.get("RunOn", fields["Node"])
        return cls(identity, fields["Message"], fields.get("Remedy", ""), fields["Node"], number_of(run_on) if re.fullmatch(r"node\d", run_on) else MANAGER,
                   tuple(fields["Commands"] or ()))


class Doctor:
    """An instance follows the problems of one incident."""

    def __init__(self, household: Household) -> None:
        self.household, self.machines = household, household.machines
        self._waiting_since: dict[str, float] = {}

    def problems(self) -> list[Problem]:
        """Asks the manager, and the nodes that are locked, because those report only to their own clients."""
        problems: list[Problem] = []
        for node in self.machines.running():
            if node == MANAGER or self.machines.is_locked(node):
                result = self.machines.shell(node, "panal doctor --format json")
                found = json.loads(result.out or "{}").get("Problems") or []
                result.check(1 if found else 0)
                problems += map(Problem.parse, found)
        now = time.monotonic()
        self._waiting_since = {problem.identity: self._waiting_since.get(problem.identity, now) for problem in problems}
        return problems

    def fix(self, problems: list[Problem]) -> None:
        """Applies the complete fixes first, because they may also end the other problems."""
        complete = [problem for problem in problems if problem.remedy in ("run", "start-node", "unlock")]
        for problem in complete or [problem for problem in problems if problem.remedy != "wait"]:
            if time.monotonic() - self._waiting_since[problem.identity] < (FIX_DELAY_SECONDS if complete else MANUAL_DELAY_SECONDS):
                continue
            print(f"    doctor: {problem.message}", flush=True)
            if problem.remedy == "start-node":
                self._start([number_of(problem.node)] if problem.node else list(self.machines.numbers))
            elif problem.remedy == "unlock":
                self.household.unlock(problem.run_on, "\n".join(problem.commands))
            elif problem.remedy == "run":
                self._run(problem)
            elif self._do_chores(problem):
                self._waiting_since = dict.fromkeys(self._waiting_since, time.monotonic())
                return
            elif not any(map(PLACEHOLDER.search, problem.commands)):
                self._run(problem)
            self._waiting_since[problem.identity] = time.monotonic() + RETRY_SECONDS

    def _start(self, nodes: list[int]) -> bool:
        stopped = [node for node in nodes if not self.machines.is_on(node)]
        for node in stopped:
            print(f"    switching node{node} on", flush=True)
            self.machines.power_on(node)
        return bool(stopped)

    def _do_chores(self, problem: Problem) -> bool:
        """Repairs what the operator knows to be broken. Returns false if there is nothing."""
        if not problem.remedy:
            locked = [node for node in self.machines.running() if self.machines.is_locked(node)]
            for node in locked:
                self.household.unlock(node)
            if self._start(list(self.machines.numbers)) or locked:
                return True
        if not self.household.chores:
            return False
        chore = self.household.chores.pop()
        print(f"    repairing by hand: {chore.fault}", flush=True)
        chore.repair()
        return True

    def _run(self, problem: Problem) -> None:
        """A command may fail because its problem has just ended. If the problem remains, the step fails later."""
        if not problem.commands or not all(map(CLIENT_COMMAND.match, problem.commands)) or not self.machines.is_on(problem.run_on):
            return
        print(f"    node{problem.run_on}$ {'; '.join(problem.commands)}", flush=True)
        result = self.machines.shell(problem.run_on, "\n".join(problem.commands))
        if result.code != 0:
            print(f"    exit code {result.code}: {result.err.strip()}", flush=True)

"""The five rules that the trial checks after each step."""

import time

from data import Data
from doctor import Doctor, Problem
from household import Household
from ledger import Ledger
from machines import MANAGER
from outside import ALERT_DELAY_SECONDS
from probes import PasswordWatch, find_faults, has_slow_crash_loop
from talk import SLOW, until

# For this long, the doctor and the probes may disagree, because they notice a change at different times.
GRACE_SECONDS = 45 * SLOW
# Three power cuts in a row are a crash loop. The doctor reports it until a task has run for a minute, or for five if each
# of the failed ones has lasted a minute.
CRASH_LOOP_SECONDS, SLOW_CRASH_LOOP_SECONDS = 75, 315
RECOVERY_SECONDS = 180 * SLOW


class Violation(Exception):
    pass


class Trial:
    """What the steps work with."""

    def __init__(self, household: Household, watch: PasswordWatch, checks_alerts: bool) -> None:
        self.household, self.machines, self.watch = household, household.machines, watch
        self.ledger = Ledger(self.machines.calendar.now)
        self.data = Data(household, self.ledger)
        self.outside = household.outside
        self._checks_alerts = checks_alerts
        self._alert_count = 0  # before this step

    def check(self, is_routine: bool) -> None:
        has_lasted = self._checks_alerts and self.wait_for_alert()
        self.settle()
        if self._checks_alerts:
            self.check_alerts(1 if has_lasted else 0 if is_routine else None)
        saved_count, lost = self.ledger.audit(self.data.live_writes())
        if lost:
            raise Violation(f"{len(lost)} of {len(self.ledger.acknowledged_at)} acknowledged writes are lost: {', '.join(map(str, lost[:10]))}")
        if saved_count:
            print(f"    {saved_count} writes were only in a copy that the status named", flush=True)
        self.household.wait(lambda: self.watch.refused_count, "the site asks for its password")

    def has_lasting_fault(self) -> bool:
        """A manager that is locked cannot send anything."""
        return not self.machines.is_locked(MANAGER) and bool(self.household.open_chores() or len(self.machines.running()) < len(self.machines.numbers))

    def wait_for_alert(self) -> bool:
        """The operator leaves a fault alone until an alert arrives. Returns false if there is no fault, or if it ends by itself."""
        deadline = time.monotonic() + ALERT_DELAY_SECONDS + RECOVERY_SECONDS
        while self.has_lasting_fault():
            if self.outside.titles(since=self._alert_count):
                time.sleep(ALERT_DELAY_SECONDS / 2)  # Its consequences must not follow as further alerts.
                return True
            if time.monotonic() > deadline:
                raise Violation("a lasting fault has raised no alert")
            time.sleep(1)
        return False

    def check_alerts(self, expected_count: int | None) -> None:
        """A step that the operator repairs by itself may take long enough for alerts, so it has no expected count."""
        def are_resolved() -> bool:
            time.sleep(0.5)
            return self.outside.message_counts("firing").keys() == self.outside.message_counts("resolved").keys()
        until(are_resolved, "every alert is resolved", (ALERT_DELAY_SECONDS + RECOVERY_SECONDS) / SLOW)
        titles = self.outside.titles(since=self._alert_count)
        self._alert_count += len(titles)
        for title in titles:
            print(f"    alert: {title}", flush=True)
        if expected_count is not None and len(titles) != expected_count:
            raise Violation(f"expected {expected_count} alerts, but got {len(titles)}")
        if any(count > 1 for status in ("firing", "resolved") for count in self.outside.message_counts(status).values()):
            raise Violation("a message was sent twice")

    def wait_until_working(self) -> None:
        """Ignores the doctor, for a fault that Panal may or may not have noticed yet."""
        began_at = self.machines.calendar.now()
        self.household.wait(lambda: not find_faults(self.household, self.data, began_at), "all probes succeed")

    def crash_loop_seconds(self, problems: list[Problem]) -> int:
        """Returns how long these problems may outlast their cause."""
        if not all("its tasks keep failing" in problem.message for problem in problems):
            return 0
        is_slow = any(has_slow_crash_loop(self.machines, problem.identity.partition("service/")[2]) for problem in problems)
        return SLOW_CRASH_LOOP_SECONDS if is_slow else CRASH_LOOP_SECONDS

    def settle(self) -> None:
        """Follows the doctor's fixes until it and the probes find nothing. Nothing is repaired unless the doctor reports a problem."""
        doctor = Doctor(self.household)
        start = changed_at = time.monotonic()
        began_at, previous = self.machines.calendar.now(), None
        while True:
            problems, faults = doctor.problems(), find_faults(self.household, self.data, began_at)
            self.data.record_named_copies()
            if self.watch.served:
                raise Violation(f"the protected path was served without a password: {', '.join(sorted(set(self.watch.served)))}")
            if not problems and not faults:
                return
            now = time.monotonic()
            if previous != (bool(problems), bool(faults)):
                previous, changed_at = (bool(problems), bool(faults)), now
            details = "".join(f"\n  doctor: {problem.message}" for problem in problems) + "".join(f"\n  probe: {fault}" for fault in faults)
            if not problems and now - changed_at > GRACE_SECONDS:
                raise Violation("the doctor finds no problem, but the probes fail:" + details)
            recovery_seconds = 0 if faults else self.crash_loop_seconds(problems)
            if not faults and now - changed_at > max(GRACE_SECONDS, recovery_seconds):
                raise Violation("the doctor reports a problem, but all probes succeed:" + details)
            if now - start > RECOVERY_SECONDS + recovery_seconds:
                raise Violation("the doctor's fixes do not end the problems:" + details)
            if faults:
                doctor.fix(problems)
            time.sleep(1)

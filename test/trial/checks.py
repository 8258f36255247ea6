"""The four rules that the trial checks after each step."""

import time

from data import Data
from doctor import Doctor
from household import Household
from ledger import Ledger
from probes import PasswordWatch, find_faults
from talk import SLOW

# For this long, the doctor and the probes may disagree, because they notice a change at different times.
GRACE_SECONDS = 45 * SLOW
RECOVERY_SECONDS = 180 * SLOW


class Violation(Exception):
    pass


class Trial:
    """What the steps work with."""

    def __init__(self, household: Household, watch: PasswordWatch) -> None:
        self.household, self.machines, self.watch = household, household.machines, watch
        self.ledger = Ledger()
        self.data = Data(household, self.ledger)

    def check(self) -> None:
        self.settle()
        saved_count, lost = self.ledger.audit(self.data.live_writes())
        if lost:
            raise Violation(f"{len(lost)} of {len(self.ledger.acknowledged_at)} acknowledged writes are lost: {', '.join(map(str, lost[:10]))}")
        if saved_count:
            print(f"    {saved_count} writes were only in a copy that the status named", flush=True)
        self.household.wait(lambda: self.watch.refused_count, "the site asks for its password")

    def wait_until_working(self) -> None:
        """Ignores the doctor, for a fault that Panal may or may not have noticed yet."""
        began_at = time.time()
        self.household.wait(lambda: not find_faults(self.household, self.data, began_at), "all probes succeed")

    def settle(self) -> None:
        """Follows the doctor's fixes until it and the probes find nothing. Nothing is repaired unless the doctor reports a problem."""
        doctor = Doctor(self.household)
        start = changed_at = time.monotonic()
        began_at, previous = time.time(), None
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
            if not faults and now - changed_at > GRACE_SECONDS:
                raise Violation("the doctor reports a problem, but all probes succeed:" + details)
            if now - start > RECOVERY_SECONDS:
                raise Violation("the doctor's fixes do not end the problems:" + details)
            if faults:
                doctor.fix(problems)
            time.sleep(1)

"""Ends a test process that hangs where a test's deadline does not apply: in the set-up of a class, in a cleanup or at exit."""

import faulthandler
import os
import sys
import threading

from talk import SLOW

GRACE_SECONDS = 150


class Watchdog:
    def __init__(self) -> None:
        self._timer: threading.Timer | None = None

    def restart(self, what: str, deadline: float = 0) -> None:
        """The process must call this again, or exit, before `deadline` seconds and a grace period have passed."""
        if self._timer:
            self._timer.cancel()
        seconds = (deadline + GRACE_SECONDS) * SLOW
        self._timer = threading.Timer(seconds, self._exit, [what, seconds])
        self._timer.daemon = True
        self._timer.start()

    @staticmethod
    def _exit(what: str, seconds: float) -> None:
        print(f"No progress for {seconds:g} s {what}. These threads are running:", flush=True)
        faulthandler.dump_traceback(sys.stdout)
        os._exit(1)  # The next sweep removes the test hosts.


watchdog = Watchdog()

"""Documents that have people type commands: each line in a shell, with what it must say.

A line is `[WHERE ]COMMAND => EXPECTED` or `… ~> EXPECTED`; EXPECTED is a regular expression.
  =>   the command is waited for
  ~>   it is watched until it has said this, and then left with Ctrl-C
"""

import contextlib
import os
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass

from talk import SLOW, Stream

STOCK_ONLY = bool(os.environ.get("PANAL_E2E_STOCK"))  # The stock clients run every command, and `panal` runs none.


class Typed(Stream):
    """A command in a shell."""

    def watch(self, pattern: re.Pattern[str]) -> str:
        """What it has said by the time that it fits, or that it ended or had its time."""
        def said() -> str:
            return self.buffers["out"].decode(errors="replace")
        end = time.monotonic() + 30 * SLOW
        while self.files and time.monotonic() < end and not pattern.search(said()):
            self._fill(0.5)
        os.killpg(self.process.pid, signal.SIGINT)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(5 * SLOW)  # it may have to put something away
        self.stop()
        return said()

    def answer(self, line: "Line") -> str:
        return self.watch(line.expected) if line.is_watched else self.finish(30).out.strip()


@dataclass
class Line:
    command: str
    expected: re.Pattern[str]
    is_watched: bool


def lines_of(document: str) -> Iterator[Line]:
    for text in re.sub(r"\\\n\s+", "", document).strip().splitlines():
        if text:
            arrow = " ~> " if " ~> " in text else " => "
            command, _, expected = text.partition(arrow)
            yield Line(command, re.compile(expected, re.M | re.S), arrow == " ~> ")

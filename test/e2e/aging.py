"""Lets days pass on all test hosts between two commands.

Every program that starts within a Calendar gets that_day.c through its environment, so the daemons, the clients and the tools agree on the
date and on the age of each file. These keep the machine's clock: the test process, which uses `Calendar.now`; containers; programs written
in Go, such as restic and the docker CLI; and programs that start with an empty environment. Monotonic timers do not advance.
"""

import contextlib
import os
import struct
import subprocess
import tempfile
import time
import unittest
from unittest import mock

import lab

JUMPS_BYTES = 4096
COUNT, JUMP = struct.Struct("q"), struct.Struct("qq")  # See `struct jumps` in that_day.c.


class Calendar(contextlib.ExitStack):
    def __init__(self) -> None:
        super().__init__()
        self.added_seconds = self.jump_count = 0
        self.jumps_path = ""

    def __enter__(self) -> "Calendar":
        os.makedirs(lab.BASE, mode=0o711, exist_ok=True)
        directory = self.enter_context(tempfile.TemporaryDirectory(prefix="calendar-", dir=lab.BASE))  # Every host sees lab.BASE.
        os.chmod(directory, 0o755)
        library, self.jumps_path = directory + "/that_day.so", directory + "/jumps"
        subprocess.run(["clang-19", "-shared", "-fPIC", "-O1", "-o", library, os.path.join(lab.HERE, "that_day.c")], check=True)
        with open(self.jumps_path, "wb") as jumps:
            jumps.write(bytes(JUMPS_BYTES))
        self.enter_context(mock.patch.dict(os.environ, LD_PRELOAD=library, THAT_DAY_JUMPS=self.jumps_path))
        return self

    def advance(self, days: int) -> None:
        assert days > 0 and COUNT.size + (self.jump_count + 1) * JUMP.size <= JUMPS_BYTES
        self.added_seconds += days * 86400
        with open(self.jumps_path, "r+b") as jumps:
            os.pwrite(jumps.fileno(), JUMP.pack(time.time_ns(), self.added_seconds), COUNT.size + self.jump_count * JUMP.size)
            self.jump_count += 1
            os.pwrite(jumps.fileno(), COUNT.pack(self.jump_count), 0)
        time.sleep(0.02)  # The kernel takes a file's time from a clock that lags by up to one tick.

    def now(self) -> float:
        """Returns the hosts' time, as time.time() does."""
        return time.time() + self.added_seconds


class Aging(unittest.TestCase):
    """The first base of a class whose tests each start their own hosts."""

    def setUp(self) -> None:
        self.calendar = self.enterContext(Calendar())
        super().setUp()

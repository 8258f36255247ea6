"""Containers stop in order when the host shuts down, and run again afterwards."""

import signal
import unittest

import lab
from case import OwnHostCase
from lab import until


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own signal")
class HostShutdownTest(OwnHostCase):
    def test_containers_end_in_order_and_run_again(self):
        script = "trap 'echo told; exit' TERM; echo up; while :; do sleep 0.05; done"
        self.docker("run", "-d", "--name", "box", "--restart", "unless-stopped", "alpine", "sh", "-c", script).check()
        self.host.wait_logs("box", "up")
        self.host._signal_engine(signal.SIGPWR)
        self.assertEqual(self.host.run_in("pgrep", "-f", "trap").out, "")
        self.host.start()
        self.host.wait_running("box")
        until(lambda: self.docker("logs", "box").out == "up\ntold\nup\n", "the container was told to end, and runs again")

"""The libraries that `panal` loads for a short command."""

import os
import subprocess

import lab
from case import _Case

PANAL = os.path.join(lab.BIN, "panal")


class StartupTest(_Case):
    def test_a_short_command_loads_no_cryptography(self):
        """Loading it takes longer than all that `panal ps` does."""
        needed = subprocess.run(["readelf", "-d", PANAL], stdout=subprocess.PIPE, text=True, check=True).stdout
        self.assertIn("libc.so.6", needed)
        self.assertNotRegex(needed, "libssl|libcrypto")

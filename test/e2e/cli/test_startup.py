"""The libraries that `panal` loads for a short command, and their end."""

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

    def test_no_library_is_shut_down_under_a_running_thread(self):
        """OpenSSL's exit handler would free the state of a TLS connection that is still relayed."""
        done = subprocess.run([PANAL, "--version"], env={"LD_DEBUG": "libs"}, capture_output=True, text=True, check=True)
        self.assertIn("version", done.stdout)
        self.assertIn("calling init", done.stderr)
        self.assertNotIn("calling fini", done.stderr)

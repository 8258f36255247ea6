"""`panal lab` rejects invalid lab names."""

import os
import subprocess
import unittest

import lab


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own playground")
class LabNameTest(unittest.TestCase):
    def test_what_is_no_name_is_refused(self):
        """Asked with `ls`, which changes nothing whatever it takes for a name."""
        for name in ("", ".", "..", "../lab", "a/b", "/", "-x", "a b"):
            with self.subTest(name):
                said = subprocess.run([os.path.join(lab.BIN, "panal"), "lab", "--name", name, "ls"], capture_output=True, text=True)
                self.assertNotEqual(said.returncode, 0)
                self.assertIn("is not a valid lab name", said.stdout + said.stderr)

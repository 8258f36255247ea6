"""The daemon's code for WireGuard devices, against the kernel module if there is one and otherwise against wireguard-go."""

import os
import unittest

import cluster
import lab
from case import _Case

UNIT = os.path.join(lab.BIN, "unit")


@unittest.skipUnless(os.path.exists(UNIT), "the unit tests are not built")
class TunnelDeviceTest(_Case):
    def test_the_cases_in_linux_tunnel_test_pass_and_leave_nothing(self):
        with cluster.Switch() as host:
            result = host.run_in(UNIT, "--no-skip", "--test-suite=tunnel device", timeout=40)
            self.assertCode(result, 0)
            self.assertRegex(result.out, r"test cases: +7 \| +7 passed")
            self.assertNotIn("wireguard-go", host.run_in("ps", "-eo", "args").out.replace("[wireguard-go] <defunct>", ""))
            self.assertNotIn("panal-w", host.run_in("ip", "link").out)

"""An overlay address that moves to a container on another node."""

import net
from case import SwarmCase
from lab import until


class AddressReuseTest(SwarmCase):
    managers, workers = 1, 1
    images = ("hostname",)

    def test_a_silent_container_is_reachable_at_an_address_that_another_node_had(self):
        first, second = self.cluster.hosts
        second.load("hostname")
        self.docker("network", "create", "--driver", "overlay", "--attachable", "--subnet", "10.9.0.0/24", "front").check()
        self.docker("run", "-d", "--name", "client", "--network", "front", "hostname").check()
        namespace = f"/proc/{first.inspect('client')['State']['Pid']}/ns/net"

        for host in (second, first):
            # The address is free once the leader has learned that its container is gone.
            command = ("run", "-d", "--rm", "--name", "server", "--network", "front", "--ip", "10.9.0.50", "hostname")
            until(lambda: host.docker(*command).code == 0, "the server starts")
            until(lambda: not net.is_refused(first, "10.9.0.50", 3000, netns=namespace), f"the server on {host.name} responds", 10)
            host.docker("rm", "-f", "server").check()

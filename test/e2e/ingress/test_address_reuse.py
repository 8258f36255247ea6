"""A container never answers the requests for another one whose address it gets."""

import contextlib
import subprocess
from collections.abc import Iterator

import lab
from case import OwnClusterCase
from lab import until
from panal_cli import PANAL
from proxy_client import Client, proxy_pid, worker_pids


@contextlib.contextmanager
def frozen_proxy(host: lab.Host) -> Iterator[None]:
    """The proxy learns of no change, as during a long reload."""
    master = str(proxy_pid(host))
    host.run_in("kill", "-STOP", master).check()  # It can then reap no retired worker.
    processes = [master, *map(str, worker_pids(host))]
    host.run_in("kill", "-STOP", *processes).check()
    try:
        yield
    finally:
        host.run_in("kill", "-CONT", *processes).check()


class ProxiedAddressTest(OwnClusterCase):
    managers, workers = 1, 0
    images = ("echo", "alpine")

    def setUp(self):
        super().setUp()
        self.host = self.cluster.host(1)
        self.client = Client.of_node(self.cluster, 1)

    def serve(self, name, network):
        self.docker("run", "-d", "--name", name, "--hostname", name, "--network", network, "-l", f"panal.ingress={name}.test tls=off", "echo").check()
        self.client.wait(f"{name}.test")
        return self.address_of(name, network)

    def address_of(self, name, network):
        return self.host.inspect(name)["NetworkSettings"]["Networks"][network]["IPAddress"]

    def check_start_waits(self, network, address):
        """The network lists a member as soon as it has an address."""
        def addresses():
            members = self.host.inspect(network, "network")["Containers"].values()
            return [member["IPv4Address"].split("/")[0] for member in members if member["Name"] == "private"]
        with frozen_proxy(self.host):
            self.docker("kill", "shop").check()
            if network != "bridge":
                until(lambda: address not in self.docker("network", "inspect", "-v", network).out, "the address is free")
            start = self.enterContext(subprocess.Popen([PANAL, "start", "private"], env=self.host.environment(), stdout=subprocess.DEVNULL))
            self.assertEqual(until(addresses, "the container has an address"), [address])
            self.assertRaises(subprocess.TimeoutExpired, start.wait, 2)
        self.assertEqual(start.wait(), 0)
        self.assertEqual(self.client.get("shop.test").status, 503)

    def test_a_new_container_gets_another_address(self):
        address = self.serve("shop", "bridge")
        with frozen_proxy(self.host):
            self.docker("stop", "shop").check()
            self.docker("run", "-d", "--name", "private", "echo").check()
        self.assertNotEqual(self.address_of("private", "bridge"), address)
        self.docker("start", "shop").check()
        self.assertEqual((self.address_of("shop", "bridge"), self.client.wait("shop.test").container), (address, "shop"))

    def test_a_container_waits_for_its_previous_address(self):
        self.serve("other", "bridge")
        self.docker("run", "-d", "--name", "private", "echo").check()
        self.docker("kill", "private").check()
        self.check_start_waits("bridge", self.serve("shop", "bridge"))

    def test_a_container_waits_for_an_address_from_the_leader(self):
        self.docker("network", "create", "-d", "overlay", "--attachable", "front").check()
        self.serve("other", "front")
        self.docker("create", "--name", "private", "--network", "front", "echo").check()
        self.check_start_waits("front", self.serve("shop", "front"))

    def test_a_route_follows_the_container_whose_network_it_shares(self):
        self.docker("run", "-d", "--name", "private", "echo").check()
        self.docker("kill", "private").check()
        self.docker("run", "-d", "--name", "vpn", "alpine", "sleep", "900").check()
        self.docker("run", "-d", "--network", "container:vpn", "-l", "panal.ingress=shop.test tls=off", "echo").check()
        self.client.wait("shop.test")
        with frozen_proxy(self.host):
            self.docker("restart", "-t0", "vpn").check()
        self.docker("kill", "vpn").check()
        self.docker("start", "private").check()
        self.assertEqual(self.client.get("shop.test").status, 503)
        self.assertNotIn("has not released", self.host.engine_log(1000))

    def test_a_static_address_is_handed_over_at_once(self):
        self.docker("network", "create", "--subnet", "172.30.0.0/24", "front").check()
        run = ("run", "-d", "--name", "shop", "--network", "front", "--ip", "172.30.0.9", "-l", "panal.ingress=shop.test tls=off", "echo")
        self.serve("other", "front")
        self.docker(*run).check()
        self.client.wait("shop.test")
        with frozen_proxy(self.host):
            self.docker("rm", "-f", "shop").check()
            self.docker(*run).check()
        self.client.wait("shop.test")
        self.assertNotIn("has not released", self.host.engine_log(1000))

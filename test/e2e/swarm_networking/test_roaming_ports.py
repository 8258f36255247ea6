"""A roaming node offers the swarm's published ports and routes only to itself and its containers."""

import net
from case import OwnClusterCase
from lab import until
from proxy_client import Client, panal


class RoamingPortsTest(OwnClusterCase):
    managers, workers, images = 1, 1, ("hostname",)

    def setUp(self) -> None:
        super().setUp()
        self.laptop = self.cluster.host(2)
        self.create("web", "-p", "8080:3000", "--label", "panal.ingress=web.test port=3000", "--constraint", "node.hostname==node2")
        self.wait_open()

    def wait_open(self) -> None:
        self.cluster.get_when_up(2, 8080)
        Client.of_node(self.cluster, 2).wait("web.test")

    def is_closed(self) -> bool:
        return all(self.cluster.is_refused(2, port) for port in (8080, 80))

    def wait_local(self, netns: str, address: str) -> None:
        net.get_when_up(self.laptop, address, 8080, netns=netns)
        Client(self.laptop, address, netns).wait("web.test")

    def test_the_label_closes_the_ports_to_other_machines(self) -> None:
        self.docker("node", "update", "--label-add", "panal.roaming=yes", "node2").check()
        until(self.is_closed, "node2 refuses other machines")
        self.wait_local("host", "127.0.0.1")
        self.wait_local("host", self.cluster.address(2))
        task = self.laptop.inspect(self.cluster.containers("web")[0][1])
        self.wait_local(f"/proc/{task['State']['Pid']}/ns/net", self.cluster.address(2))
        self.cluster.get_when_up(1, 8080)
        Client.of_node(self.cluster, 1).wait("web.test")

        self.cluster.host(1).stop()
        self.laptop.restart()
        self.wait_local("host", "127.0.0.1")
        self.assertTrue(self.is_closed(), "after a restart without a manager")
        self.laptop.run_in("nft", "flush", "ruleset").check()
        self.wait_local("host", "127.0.0.1")
        until(self.is_closed, "node2 restores its filters")

        self.cluster.host(1).start()
        self.cluster.wait_manager(1)
        self.docker("node", "update", "--label-add", "panal.publish=yes", "node2").check()
        self.wait_open()

    def test_a_battery_closes_them_only_with_wireguard(self) -> None:
        self.laptop.run_in("sh", "-ec", "cd /sys/class; mount -t tmpfs supplies power_supply; mkdir power_supply/BAT0; echo Battery > power_supply/BAT0/type").check()
        self.laptop.restart()
        until(lambda: self.inspect("node2", "node")["Description"].get("HasBattery"), "node2 reports its battery")
        self.wait_open()
        panal(self.cluster.host(1), "swarm", "update", "--transport", "wireguard")
        until(self.is_closed, "node2 refuses other machines")
        self.wait_local("host", "127.0.0.1")

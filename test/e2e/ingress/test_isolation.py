"""Only the proxies reach a task over the network panal-ingress."""

import itertools

import net
from case import OwnClusterCase
from lab import until
from proxy_client import Client, panal

NETWORK, PORT = "panal-ingress", 3000


class IsolationTest(OwnClusterCase):
    managers, workers, images = 1, 1, ("hostname",)

    def deploy(self, name: str, fields: str = "") -> list[tuple[int, str]]:
        self.create(name, "--mode", "global", "--hostname", name + "-{{.Node.Hostname}}", "--label", f"panal.ingress={name}.test port={PORT} {fields}")
        self.cluster.wait_tasks(name, 2)
        containers: list[tuple[int, str]] = self.cluster.containers(name)
        return containers

    def assertRouted(self, name: str) -> None:
        """Each node's proxy reaches the tasks on both nodes."""
        for proxy, task in itertools.product((1, 2), (1, 2)):
            client = Client.of_node(self.cluster, proxy)
            until(lambda: f"{name}-node{task}" in client.try_get(name + ".test").text, f"the proxy of node{proxy} reaches the task on node{task}", 40)

    def assertIsolated(self, source: tuple[int, str], targets: list[tuple[int, str]]) -> None:
        host = self.cluster.host(source[0])
        netns = f"/proc/{host.inspect(source[1])['State']['Pid']}/ns/net"
        for number, container in targets:
            address = self.cluster.host(number).inspect(container)["NetworkSettings"]["Networks"][NETWORK]["IPAddress"]
            self.assertTrue(net.is_refused(host, address, PORT, netns=netns), f"from node{source[0]} to node{number}")

    def test_tasks_cannot_bypass_the_proxy_on_either_transport(self) -> None:
        shop, blog = self.deploy("shop", "allow=0.0.0.0/0"), self.deploy("blog")
        self.assertRouted("shop")
        self.assertIsolated(blog[0], shop)

        self.cluster.host(2).restart()
        panal(self.cluster.host(1), "swarm", "update", "--transport", "wireguard")
        self.assertRouted("shop")
        self.assertIsolated(blog[1], shop)

    def test_a_standalone_container_on_the_network_is_no_proxy(self) -> None:
        self.docker("network", "create", "--driver", "overlay", "--attachable", NETWORK).check()
        shop = self.deploy("shop")
        self.docker("run", "-d", "--name", "solo", "--network", NETWORK, "--label", f"panal.ingress=solo.test port={PORT}", "hostname").check()
        Client.of_node(self.cluster, 1).wait("solo.test")
        self.assertRouted("shop")
        self.assertIsolated((1, "solo"), shop)
        self.assertIsolated(shop[1], [(1, "solo")])

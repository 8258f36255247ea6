"""Tasks cannot reach each other over the networks panal-ingress and ingress, which unrelated services share."""

import itertools

import net
from case import OwnClusterCase
from lab import until
from proxy_client import Client, panal

NETWORK, PORT = "panal-ingress", 3000
MESH_PREFIX = "fd70:616e:616c::"  # The IPv4 address follows.


class IsolationTest(OwnClusterCase):
    managers, workers, images = 1, 1, ("hostname",)

    def deploy(self, name: str, fields: str = "", *options: str) -> list[tuple[int, str]]:
        self.create(name, "--mode", "global", "--hostname", name + "-{{.Node.Hostname}}", "--label", f"panal.ingress={name}.test port={PORT} {fields}", *options)
        self.cluster.wait_tasks(name, 2)
        containers: list[tuple[int, str]] = self.cluster.containers(name)
        return containers

    def assertRouted(self, name: str) -> None:
        """Each node's proxy reaches the tasks on both nodes."""
        for proxy, task in itertools.product((1, 2), (1, 2)):
            client = Client.of_node(self.cluster, proxy)
            until(lambda: f"{name}-node{task}" in client.try_get(name + ".test").text, f"the proxy of node{proxy} reaches the task on node{task}", 40)

    def namespace(self, task: tuple[int, str]) -> str:
        return f"/proc/{self.cluster.host(task[0]).inspect(task[1])['State']['Pid']}/ns/net"

    def assertIsolated(self, source: tuple[int, str], targets: list[tuple[int, str]], network: str = NETWORK) -> None:
        for target in targets:
            addresses = [self.cluster.host(target[0]).inspect(target[1])["NetworkSettings"]["Networks"][network]["IPAddress"]]
            if network == "ingress":
                addresses.append(MESH_PREFIX + addresses[0])
            for address in addresses:
                self.assertIn("Saludos", net.get(self.cluster.host(target[0]), address, PORT, netns=self.namespace(target)))
                self.assertTrue(net.is_refused(self.cluster.host(source[0]), address, PORT, netns=self.namespace(source)),
                                f"from node{source[0]} to {address} on node{target[0]}")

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

    def test_tasks_in_the_routing_mesh_reach_only_published_ports(self) -> None:
        shop, blog = self.deploy("shop", "allow=0.0.0.0/0", "-p", f"8081:{PORT}/udp"), self.deploy("blog", "", "-p", f"8082:{PORT}")
        self.assertRouted("shop")
        for entry, task in itertools.product((1, 2), (1, 2)):
            until(lambda: f"blog-node{task}" in self.cluster.get_when_up(entry, 8082), f"node{entry} forwards to node{task}", 40)
        self.assertIsolated(blog[0], shop, "ingress")
        for entry in (1, 2):
            self.assertIn("blog-node", net.get(self.cluster.host(shop[0][0]), self.cluster.address(entry), 8082, netns=self.namespace(shop[0])))

        # A node of an older release does not filter what its tasks send.
        old, netns = self.cluster.host(2), self.namespace((2, dict(blog)[2]))
        address = self.cluster.host(1).inspect(dict(shop)[1])["NetworkSettings"]["Networks"]["ingress"]["IPAddress"]
        old.kill9()
        old.run_in("nsenter", f"--net={old.exec_root}/netns/ingress", "nft", "flush", "chain", "inet", "mesh", "between_tasks").check()
        for target in (address, MESH_PREFIX + address):
            with self.assertRaises(ConnectionRefusedError):
                net.get(old, target, PORT, netns=netns)
        old.start()

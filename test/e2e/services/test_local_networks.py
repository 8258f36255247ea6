"""Services on networks that end at each node: the node's own, its default bridge, and those that share an interface of it."""


import net
from case import SwarmCase
from lab import until
from networking.test_macvlan_ipvlan import need

FOREVER = ("sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait")

STACK = """
services:
  exporter:
    image: hostname
    deploy: {mode: global}
    networks: [outside]
networks:
  outside: {external: true, name: host}
"""


class ServiceNetworkTest(SwarmCase):
    managers, workers = 1, 1

    def setUp(self):
        super().setUp()
        self.host = self.cluster.host(1)

    def modes(self, service):
        return {self.cluster.host(number).inspect(box)["HostConfig"]["NetworkMode"] for number, box in self.cluster.containers(service)}

    def test_host(self):
        """As node exporters and proxies run: the program's port is the node's."""
        self.create("exporter", "--mode", "global", "--network", "host")
        self.cluster.wait_tasks("exporter", 2)
        for number in (1, 2):
            self.assertEqual(self.cluster.get_when_up(number, 3000, "/client").split()[0], "10.77.0.100")
        self.assertEqual(self.modes("exporter"), {"host"})
        self.assertIn("Networks: host", self.docker("service", "inspect", "--pretty", "exporter").check().out)
        self.docker("network", "create", "-d", "overlay", "inside").check()
        self.docker("service", "update", "--update-monitor", "1s", "--network-rm", "host", "--network-add", "inside", "exporter").check()
        self.assertNotIn("host", self.modes("exporter"))
        self.assertTrue(self.cluster.is_refused(2, 3000))

    def test_host_in_a_stack(self):
        self.docker("stack", "deploy", "-c", "-", "s", input=STACK).check()
        self.cluster.wait_tasks("s_exporter", 2)
        self.cluster.get_when_up(2, 3000)
        self.docker("stack", "rm", "s").check()

    def test_bridge_and_none(self):
        self.create("web", "--network", "bridge", "-p", "mode=host,target=3000,published=8090", "--constraint", "node.hostname==node2")
        self.create("alone", "--network", "none", image="alpine", command=FOREVER)
        self.cluster.get_when_up(2, 8090)
        self.assertEqual(self.modes("web"), {"bridge"})
        self.cluster.wait_tasks("alone", 1)
        self.assertEqual(self.cluster.exec("alone", "ls", "/sys/class/net").check().out, "lo\n")

    def test_options_of_an_endpoint(self):
        """The name of its interface and its kernel settings, as `docker run` has them."""
        self.docker("network", "create", "-d", "overlay", "inside").check()
        option = "driver-opt=com.docker.network.endpoint."
        self.create("box", "--network", f"name=inside,{option}ifname=front,{option}sysctls=net.ipv4.conf.IFNAME.log_martians=1", image="alpine", command=FOREVER)
        self.cluster.wait_tasks("box", 1)
        self.assertIn("front", self.cluster.exec("box", "ls", "/sys/class/net").check().out.split())
        self.assertEqual(self.cluster.exec("box", "cat", "/proc/sys/net/ipv4/conf/front/log_martians").check().line, "1")
        self.assertFails(self.docker("service", "create", "--network", "name=inside,driver-opt=com.docker.network.odd=1", "hostname"), "endpoint option com.docker.network.odd is not supported")

    def test_macvlan(self):
        """Each node gives addresses of its own range, by a configuration network of the same name."""
        need(self, "macvlan")
        self.make_ranges(128, 160)
        network = self.docker("network", "create", "-d", "macvlan", "--scope", "swarm", "--config-from", "wire", "--attachable", "lan").check().line
        shown = self.host.inspect("lan", "network")
        self.assertEqual((shown["Id"], shown["Driver"], shown["Scope"], shown["ConfigFrom"]), (network, "macvlan", "swarm", {"Network": "wire"}))
        self.create("web", "--mode", "global", "--network", "lan")
        self.cluster.wait_tasks("web", 2)
        for address in ("10.77.0.128", "10.77.0.160"):
            until(lambda: "Saludos" in self.ask(address), f"{address} answers on the wire")
        self.docker("run", "-d", "--name", "box", "--network", "lan", "hostname", node=2).check()
        until(lambda: "Saludos" in self.ask("10.77.0.161"), "a plain container is on it, too")
        self.assertEqual([line for line in self.docker("network", "ls", "--format", "{{.Name}} {{.Scope}}").lines if line.startswith("lan")], ["lan swarm"])
        self.docker("service", "rm", "web").check()
        self.docker("rm", "-f", "box", node=2).check()
        until(lambda: self.docker("network", "rm", "lan").code == 0, "nobody is on it")

    def test_ipvlan(self):
        need(self, "ipvlan")
        self.check_on_the_wire("ipvlan", 176, 208)

    def make_ranges(self, *firsts):
        """Which 16 addresses of the wire each node gives."""
        for number, first in enumerate(firsts, 1):
            self.docker("network", "create", "--config-only", "--subnet", "10.77.0.0/24", "--ip-range", f"10.77.0.{first}/28", "--gateway", "10.77.0.100",
                        "-o", "parent=eth0", "wire", node=number).check()

    def check_on_the_wire(self, driver, *firsts):
        """Other machines reach each task at an address of its own."""
        self.make_ranges(*firsts)
        self.docker("network", "create", "-d", driver, "--scope", "swarm", "--config-from", "wire", "lan").check()
        self.create("web", "--mode", "global", "--network", "lan")
        self.cluster.wait_tasks("web", 2)
        for first in firsts:
            until(lambda: "Saludos" in self.ask(f"10.77.0.{first}"), f"10.77.0.{first} answers on the wire")

    def ask(self, address):
        try:
            return net.get(self.cluster.switch, address, 3000, netns="host")
        except OSError:
            return ""


class EngineOptionsTest(SwarmCase):
    """What engines were started with bears on the services there: no default bridge, and labels that say where a machine stands."""
    managers, workers = 1, 2
    engine_flags = ("--bridge", "none")

    @classmethod
    def make_cluster(cls):
        made = super().make_cluster()
        for host, rack in zip(made.hosts, "aab", strict=True):
            host.engine_flags += ["--label", "rack=" + rack]
        return made

    def test_without_a_default_bridge(self):
        self.assertEqual(self.docker("network", "ls", "--filter", "driver=bridge", "--filter", "name=^bridge$", "-q").check().out, "")
        self.docker("network", "create", "-d", "overlay", "inside").check()
        self.create("web", "--mode", "global", "--network", "inside", "-p", "8080:3000", "-p", "mode=host,target=3000,published=8081")
        self.create("box", "--network", "inside", image="alpine", command=FOREVER)
        self.cluster.wait_tasks("web", 3)
        self.cluster.wait_tasks("box", 1)
        for number in self.cluster.numbers:
            for port in (8080, 8081):
                self.assertEqual(self.cluster.get_when_up(number, port, "/client").split()[0], "10.77.0.100")
        until(lambda: "Saludos" in self.cluster.exec("box", "timeout", "5", "wget", "-q", "-O", "-", "http://web:3000/").out, "it is found by its name")
        self.cluster.exec("box", "ping", "-c", "1", "-W", "5", "10.77.0.100").check()

    def test_spread_over_their_labels(self):
        self.create("web", "--replicas", "8", "--placement-pref", "spread=engine.labels.rack")
        nodes = [row["Node"] for row in self.cluster.wait_tasks("web", 8)]
        self.assertEqual([nodes.count(f"node{number}") for number in self.cluster.numbers], [2, 2, 4])

"""The floating address. bench/address measures how fast it moves."""

import os
import signal

import lab
from case import OwnClusterCase
from cluster import CLIENT, PATIENCE
from floating import ADDRESS, KEEPALIVED, MESH_PORT, FloatingSwarm
from ingress.test_proxy import run_routed
from lab import until
from proxy_client import HTTP1, Client, panal

PROGRAM = "/usr/sbin/keepalived"
CLOSED_FIREWALL = """add table ip filter; add chain ip filter INPUT { type filter hook input priority 0; policy drop; }
insert rule ip filter INPUT ct state established accept"""


class FloatingAddressCase(OwnClusterCase):
    managers, workers = 1, 1
    images = ("echo",)
    long = True

    def setUp(self):
        super().setUp()
        self.swarm = FloatingSwarm(self.cluster)
        self.manager, self.worker = self.cluster.hosts

    def set_address(self, address, host=None):
        return panal(host or self.manager, "swarm", "floating-address", address)

    def refusal(self, address, host=None):
        return (host or self.manager).api("POST", "/panal/floating-address", {"Address": address}).json["message"]

    def wait_holders(self, *numbers):
        until(lambda: self.swarm.holders() == list(numbers), f"the holders are {numbers}", PATIENCE)

    def wait_response(self, port):
        until(lambda: not self.swarm.request(port, 2).error, f"port {port} responds at the address", PATIENCE)

    def wait_problem(self, text, among="Problems"):
        until(lambda: any(text in problem["Message"] for problem in self.manager.api("GET", "/panal/problems").json[among]), text, PATIENCE)

    def wait_nothing_left(self, host):
        until(lambda: not os.path.exists(host.exec_root + "/address"), "keepalived's files are gone", PATIENCE)
        self.assertEqual(host.api("GET", f"/containers/{KEEPALIVED}/json").status, 404)
        self.assertNotIn(ADDRESS, host.run_in("ip", "address").out + host.run_in("nft", "list", "ruleset").out)

    def keepalived_pid(self, host):
        return str(host.inspect(KEEPALIVED)["State"]["Pid"])


class NewKeepalivedTest(FloatingAddressCase):
    @classmethod
    def make_cluster(cls):
        cluster = super().make_cluster()
        for host in cluster.hosts:
            host.has_debian_13_programs = True
        return cluster

    def test_the_address_follows_the_priorities_and_a_wrong_one_is_reported(self):
        self.docker("node", "update", "--label-add", "panal.floating-address=no", "node2").check()
        self.set_address(ADDRESS)
        self.assertEqual(self.swarm.wait_settled(standby=0), 1)
        without_capabilities = ("setpriv", "--bounding-set=-all", "sh", "-c")
        for change in ("echo > priority", "ln -s /etc/passwd next", "chmod 777 ."):
            refused = self.manager.run_in(*without_capabilities, f"cd {self.manager.exec_root}/address/config && {change}")
            self.assertRegex(refused.err, "Permission denied|not permitted")
            self.assertNotIn("cd", refused.err)

        self.manager.run_in("sh", "-c", f"echo 0 > {self.manager.exec_root}/address/config/priority").check()
        self.wait_problem("keepalived advertises the priority 1 instead of 234")
        self.manager.run_in("sh", "-c", f"echo 233 > {self.manager.exec_root}/address/config/priority").check()
        until(lambda: self.manager.api("GET", "/panal/floating-address").json["State"] == "working", "the fault ends", PATIENCE)

        self.docker("node", "update", "--label-rm", "panal.floating-address", "node2").check()
        self.worker.load("echo")
        run_routed(self.worker, "solo", "solo.test")
        self.wait_holders(2)
        Client(self.cluster.switch, ADDRESS, "host").wait("solo.test", tls=HTTP1)


class FloatingAddressTest(FloatingAddressCase):
    def test_the_address_survives_its_holder(self):
        self.swarm.deploy()
        for host in self.cluster.hosts:
            host.run_in("nft", CLOSED_FIREWALL).check()
        self.docker("node", "update", "--label-add", "panal.roaming=yes", "node1").check()
        self.assertIn("is on node2; no other node", self.set_address(ADDRESS))
        self.wait_nothing_left(self.manager)
        self.docker("node", "update", "--label-rm", "panal.roaming", "node1").check()
        self.docker("swarm", "update", "--task-history-limit", "3").check()
        self.assertEqual(self.swarm.wait_settled(standby=1), 2)
        rows = self.manager.api("GET", "/panal/status").json["Protection"]
        self.assertIn({"Name": "Floating address", "State": "working", "Message": ADDRESS + " is on node2; standby: node1"}, rows)

        pid = self.keepalived_pid(self.worker)
        self.worker.restart()
        self.assertEqual((self.swarm.wait_settled(standby=1), self.keepalived_pid(self.worker)), (2, pid))

        # The successor becomes a candidate only just before the drain.
        self.docker("node", "update", "--label-add", "panal.floating-address=no", "node1").check()
        self.wait_nothing_left(self.manager)
        self.swarm.wait_serving()
        with self.swarm.load(timeout=20, pause=0.05) as requests:
            self.docker("node", "update", "--label-rm", "panal.floating-address", "node1").check()
            self.docker("node", "update", "--availability", "drain", "node2").check()
            self.wait_holders(1)
            self.wait_nothing_left(self.worker)
        self.assertEqual({request.error for request in requests}, {""})
        self.docker("node", "update", "--availability", "active", "node2").check()
        self.swarm.wait_serving()
        self.assertEqual(self.swarm.wait_settled(standby=1), 1)

        self.docker("node", "update", "--label-add", "panal.ingress=no", "node1").check()
        self.wait_holders(2)
        self.assertIn("handing over the floating address", self.manager.engine_log())
        self.swarm.wait_settled(standby=1)
        self.assertIn("standby: node1 (no sites)", self.set_address(ADDRESS))
        self.docker("node", "update", "--label-rm", "panal.ingress", "node1").check()
        run_routed(self.manager, "solo", "solo.test")
        self.wait_holders(1)
        Client(self.cluster.switch, ADDRESS, "host").wait("solo.test", tls=HTTP1)
        self.assertIn("while their node holds it: solo on node1", self.set_address(ADDRESS))

        self.cluster.power_off(1)
        self.wait_response(443)
        self.wait_response(MESH_PORT)
        self.cluster.power_off(2)
        self.cluster.power_on(2)
        self.wait_holders(2)

        self.worker._signal_engine(signal.SIGPWR)
        self.assertEqual(self.swarm.holders(), [])
        self.assertIn("handing over the floating address", self.worker.engine_log())

    def test_refusals_problems_and_cleanup(self):
        self.assertIn("in use by the device", self.refusal(CLIENT))
        self.assertIn("in use by the node node2", self.refusal("10.77.0.2"))
        self.assertIn("no node is on its subnet", self.refusal("10.78.0.240"))
        self.worker.run_in("mount", "--bind", "/dev/null", PROGRAM).check()
        self.assertIn("keepalived is not installed on node2", self.refusal(ADDRESS))
        self.worker.run_in("umount", PROGRAM).check()
        self.set_address(ADDRESS + "/24")
        self.assertIn("floating address", self.manager.api("POST", "/swarm/addresses", {"AdvertiseAddr": ADDRESS}).json["message"])

        self.docker("network", "create", "-d", "macvlan", "-o", "parent=eth0", "--subnet", "10.77.0.0/24", "--ip-range", ADDRESS + "/30", "lan").check()
        self.docker("create", "--name", "neighbor", "--network", "lan", "--ip", ADDRESS, "echo").check()
        self.assertFails(self.docker("start", "neighbor"), "Address already in use")
        self.cluster.switch.run_in("ip", "address", "add", ADDRESS + "/32", "dev", "lan0").check()
        self.wait_problem("is also used by the device")
        self.cluster.switch.run_in("ip", "address", "delete", ADDRESS + "/32", "dev", "lan0").check()

        self.cluster.switch.run_in("nft", "add table bridge t; add chain bridge t c { type filter hook forward priority 0; }; add rule bridge t c ip protocol 112 drop").check()
        self.wait_problem("is on several nodes")
        self.cluster.switch.run_in("nft", "delete table bridge t").check()
        holder = self.swarm.wait_settled(standby=1)

        host = self.cluster.host(holder)
        self.worker.load("echo")
        host.docker("run", "-d", "--name", "other-proxy", "-p", "80:3000", "-p", ADDRESS + ":9000:3000", "echo").check()
        self.wait_response(9000)
        run_routed(host, "solo", "solo.test")
        until(lambda: host.run_in("cat", host.exec_root + "/address/config/priority").line == "235", "another proxy keeps the address on its node", PATIENCE)
        other = self.cluster.host(3 - holder)
        self.assertFails(other.docker("run", "-d", "-p", ADDRESS + ":9000:3000", "echo"), "only its holder can bind", code=125)
        run_routed(other, "away", "away.test")
        self.wait_problem(f"standalone containers: away on {other.name}.", among="Hints")
        self.assertIn("it does not serve away on", self.set_address(ADDRESS))
        other.docker("run", "-d", "--name", "plex", "-p", "32400:3000", "echo").check()
        other.docker("run", "-d", "--name", "vpn", "-p", "51820:51820/udp", "echo").check()
        self.wait_problem(f"plex (publishes its 3000/tcp) on {other.name}, vpn (publishes its UDP or SCTP ports) on {other.name}.", among="Hints")
        other.docker("rm", "-f", "away", "plex", "vpn").check()
        host.docker("rm", "-f", "other-proxy").check()

        host.docker("run", "-d", "--name", "port-user", "-p", "2001:3000", "echo").check()
        panal(self.manager, "ingress", "traefik", "on", "--set", "entrypoints.extra.address=:2001", "--set", "listen:extra=:2001")
        labels = ("enable=true", "http.routers.extra.rule=Host(`extra.test`)", "http.routers.extra.entrypoints=extra")
        host.docker("run", "-d", "--name", "extra", *(f"--label=traefik.{label}" for label in labels), "echo").check()
        until(lambda: any(site["State"] == "failing" and "cannot listen on port 2001" in site["Message"]
                          for site in self.manager.api("GET", "/panal/status").json.get("Sites", [])), "the status has the further port", PATIENCE)
        until(lambda: host.run_in("cat", host.exec_root + "/address/config/priority").line == "237", "its node still serves two sites", PATIENCE)
        host.docker("rm", "-f", "solo", "extra", "port-user").check()

        holder = self.swarm.wait_settled(standby=1)
        host = self.cluster.host(holder)
        host.run_in("kill", "-KILL", self.keepalived_pid(host)).check()
        self.wait_holders(3 - holder)
        self.swarm.wait_settled(standby=1)

        # The holder loses its own address, and then gets another one.
        self.docker("node", "update", "--availability", "drain", "node1").check()
        self.wait_holders(2)
        self.worker.run_in("ip", "address", "delete", "10.77.0.2/24", "dev", "eth0").check()
        self.wait_holders()
        self.worker.run_in("ip", "address", "add", "10.77.0.22/24", "dev", "eth0").check()
        self.assertEqual(self.swarm.wait_settled(standby=0), 2)
        self.assertEqual(self.inspect("node2", "node")["Status"]["Addr"], "10.77.0.22")

        self.docker("node", "rm", "--force", "node2").check()
        self.wait_nothing_left(self.worker)
        self.wait_problem("has no holder: node1 is drained")
        self.docker("node", "update", "--availability", "active", "node1").check()
        self.wait_holders(1)

        # A second swarm on the same LAN.
        self.worker.docker("swarm", "leave", "--force").check()
        self.worker.docker("swarm", "init", "--advertise-addr", "10.77.0.22").check()
        self.cluster.wait_nodes(1, node=2)
        self.assertIn("in use by the device", self.refusal(ADDRESS, self.worker))
        self.assertIn("is on node2", self.set_address("10.77.0.241", self.worker))
        self.assertEqual(self.swarm.holders(), [1])
        self.set_address("off")
        self.wait_nothing_left(self.manager)
        self.set_address(ADDRESS, self.worker)
        self.assertNotIn("10.77.0.241", self.worker.run_in("ip", "address").out)
        self.worker.docker("swarm", "leave", "--force").check()
        self.assertEqual(self.swarm.holders(), [])

        # These are the steps of an uninstallation whose daemon does not start.
        self.set_address(ADDRESS)
        pid = self.keepalived_pid(self.manager)
        self.manager.stop()
        self.manager.run_in("kill", "-KILL", pid).check()
        self.assertEqual(self.swarm.holders(), [1])
        self.manager.run_in(lab.ENGINE, "--exec-root", self.manager.exec_root, "--remove-firewall-rules").check()
        self.assertEqual(self.swarm.holders(), [])

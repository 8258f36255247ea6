"""All views show one list of problems, and it is true of a WireGuard swarm behind NAT."""

import json
import unittest

import cluster
import lab
import net
import sites
from case import OwnClusterCase
from diagnostics.test_doctor import PANAL, DoctorAssertions
from diagnostics.test_metrics import METRICS_FLAGS, Scrape
from lab import until
from web_ui.client import Page


class ProblemCase(DoctorAssertions, OwnClusterCase):
    images = ()

    def panal(self, number, *arguments):
        host = self.cluster.host(number)
        return host.run_in("env", "DOCKER_CONFIG=" + host.scratch, PANAL, "-H", "unix://" + host.socket, *arguments)

    def warnings(self, number):
        return "\n".join(self.cluster.host(number).api("GET", "/info").expect().json["Warnings"] or [])

    def wait_problem(self, number, text):
        def find():
            return next((problem for problem in self.problems(self.cluster.host(number)) if text in problem["Message"]), None)
        return until(find, f"doctor on node{number} says: {text}", 60)

    def apply_fix(self, problem, manager=1):
        self.assertEqual(problem["Remedy"], "run", problem)
        self.run_fix(self.cluster.host(int(problem["RunOn"].removeprefix("node") or manager)), problem)


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own commands")
class OneListTest(ProblemCase):
    managers, workers = 1, 1
    images = ("alpine",)
    engine_flags = METRICS_FLAGS

    def setUp(self):
        super().setUp()
        self.enterContext(net.name_server(self.cluster.switch, {}, "host", cluster.CLIENT))
        self.manager = self.cluster.host(1)
        until(lambda: all(self.admitted_nodes(host) == 2 for host in self.cluster.hosts), "each node accepts the other's VXLAN packets")

    @staticmethod
    def admitted_nodes(host):
        """A node is ready shortly before the others have its address in their filters. Until then, doctor's probes are dropped."""
        objects = json.loads(host.run_in("nft", "--json", "list", "ruleset").check().out)["nftables"]
        return sum(len(entry["set"].get("elem", [])) for entry in objects if entry.get("set", {}).get("name") == "nodes4")

    def test_every_view_shows_a_failed_job_and_a_problem_of_another_host(self):
        self.create("nightly", "--mode", "replicated-job", "--restart-condition", "none", "--label", "panal.schedule=0 3 1 1 *",
                    "--constraint", "node.hostname==node1", image="alpine", command=("false",))
        self.assertHealthy(self.manager)
        self.docker("service", "update", "-d", "--force", "nightly").check()
        self.break_host(self.cluster.host(2), "sysctl -w net.ipv4.ip_forward=0")
        job = self.wait_problem(1, "The job nightly has failed: task: non-zero exit (1).")
        host, again = self.problems(self.manager)
        self.assertEqual(again, job)
        self.assertEqual((host["Object"], host["RunOn"]), ("node/" + self.inspect("node2", "node")["ID"], "node2"))
        identities = {"job": "service/nightly", "forwarding": host["Object"]}

        self.assertIn("WARNING: " + job["Message"], self.warnings(1))
        top = self.panal(1, "top").check().out
        self.assertRegex(top, r"(?m)^forwarding +node2 .* IP forwarding is disabled")
        self.assertIn(job["Message"], top)
        scrape = Scrape(self.manager)
        self.assertEqual({labels["kind"]: labels["object"] for name, labels, _ in scrape.samples if name == "panal_problem"}, identities)
        changes = Page(self.manager, "--no-browser").enter().changes()
        rows = next(line["problems"] for line in iter(changes.next, None) if "problems" in line)
        self.assertEqual({row["kind"]: row["object"] for row in rows}, identities)

        self.apply_fix(host)
        self.docker("service", "rm", "nightly").check()
        self.assertHealthy(self.manager)
        self.assertEqual(Scrape(self.manager).value("panal_problems"), 0)

    def test_the_old_entry_of_a_reinstalled_node_blocks_a_ca_rotation_until_its_fix_is_run(self):
        self.docker("swarm", "leave", node=2).check()
        self.cluster.join(2, "worker")
        self.docker("swarm", "ca", "--rotate", "--detach").check()
        replaced = self.wait_problem(1, "a newer node has its name")
        self.assertEqual(self.wait_problem(1, "It waits for node2.")["Remedy"], "wait")
        self.assertIn("the old CA stays trusted", self.warnings(1))

        self.apply_fix(replaced)
        until(lambda: not self.manager.api("GET", "/swarm").expect().json["RootRotationInProgress"], "the rotation ends", 60)
        until(lambda: not self.problems(self.manager), "doctor is clean")


@unittest.skipIf(lab.IS_DOCKERD, "Docker has no WireGuard transport")
class WireGuardProblemTest(ProblemCase):
    formed = False

    @classmethod
    def make_cluster(cls):
        places = {"home": sites.Site(), "cafe": sites.Site(prefix="192.168.7"), "office": sites.Site(prefix="192.168.8", udp=False)}
        return sites.SiteCluster(1, 1, sites=places, places={1: "home", 2: "cafe"})

    def test_a_manager_behind_nat_is_healthy_and_a_lost_laptop_gets_the_real_cause(self):
        self.enterContext(net.name_server(self.cluster.switch, {}, "host", sites.CLIENT))
        manager, laptop = self.cluster.hosts
        router = self.cluster.public_address(1)
        self.cluster.forward_port(1, 2377, "tcp")
        self.cluster.forward_port(1, 7946, "udp")
        self.panal(1, "swarm", "init", "--transport", "wireguard", "--dispatcher-heartbeat", "2s").check()
        self.docker("swarm", "join", "--token", self.cluster.token("worker"), router + ":2377", node=2).check()
        self.cluster.wait_nodes(2)
        with self.subTest("the manager advertises its private address"):
            self.assertHealthy(laptop)
            until(lambda: not self.problems(manager), "the manager has the laptop's report of the new path")

        with self.subTest("the laptop is on a network without UDP"):
            self.cluster.move(2, "office")
            self.assertNotIn("240.", self.wait_problem(2, "no response from any manager on 7946/udp")["Message"])
        with self.subTest("the manager knows the remedy for NAT"):
            down = self.wait_problem(1, "is down")
            self.assertIn("forward 7946/udp", down["Message"])
            self.assertEqual((down["Remedy"], down["Node"]), ("start-node", "node2"))

        with self.subTest("the manager advertises the router's address"):
            self.panal(1, "swarm", "update", "--advertise-addr", router).check()
            self.assertEqual([problem["Check"] for problem in self.problems(manager)], ["node-down"])

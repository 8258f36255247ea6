"""Nodes get new IP addresses on the plain transport. The swarm must recover by itself and must not restart any task."""

import itertools
import os

import lab
import net
from case import OwnClusterCase
from cluster import CLIENT, Cluster
from lab import until
from load import Load

RECOVERY_SECONDS = 15
PORT = 8080
NO_MULTICAST = "table bridge lan { chain input { type filter hook prerouting priority 0; udp dport { 2377, 7946 } drop; }; }"


class LeaseCluster(Cluster):
    """A cluster whose hosts can get new leases. With `ipv6`, they have no IPv4 address."""

    def __init__(self, *arguments, ipv6=False):
        super().__init__(*arguments)
        self.ipv6 = ipv6
        self.leases = {number: number for number in self.numbers}
        self.unused_leases = itertools.count(20)

    def address(self, number):
        return f"fd77::{self.leases[number]}" if self.ipv6 else f"10.77.0.{self.leases[number]}"

    def endpoint(self, number):
        return f"[{self.address(number)}]:2377" if self.ipv6 else f"{self.address(number)}:2377"

    def _plug_in(self, number):
        ipv6, self.ipv6 = self.ipv6, False  # The base class configures both versions.
        super()._plug_in(number)
        self.ipv6 = ipv6

    def move(self, number, lease=None):
        self.leases[number] = lease or next(self.unused_leases)
        if self.is_on(number):
            address = self.address(number) + ("/64 nodad" if self.ipv6 else "/24")
            self.host(number).run_in("ip", "-batch", "-", input=f"addr flush dev eth0 scope global\naddr add {address} dev eth0\n").check()

    def block_multicast(self):
        self.switch.run_in("nft", "-f", "-", input=NO_MULTICAST).check()


class _AddressCase(OwnClusterCase):
    formed = False
    images = ("hostname", "alpine")
    ipv6 = False

    @classmethod
    def make_cluster(cls):
        return LeaseCluster(cls.managers, cls.workers, cls.images)

    def form(self, *init_options, remote=None, join_options=()):
        cluster = self.cluster
        if self.ipv6:
            cluster.ipv6 = True
            for number in cluster.numbers:
                cluster.move(number, number)
        self.docker("swarm", "init", *init_options).check()
        for number in cluster.numbers[1:]:
            token = cluster.token("manager" if number <= self.managers else "worker")
            self.docker("swarm", "join", "--token", token, *join_options, remote or cluster.endpoint(1), node=number).check()
        cluster.wait_nodes(len(cluster.hosts))

    def deploy(self):
        """Runs a task on each node, behind a published port and on an overlay network with a client."""
        self.docker("network", "create", "-d", "overlay", "--attachable", "back").check()
        self.create("web", "--mode", "global", "--network", "back", "-p", f"{PORT}:3000")
        self.cluster.wait_tasks("web", len(self.cluster.hosts))
        self.docker("run", "-d", "--name", "client", "--network", "back", "alpine", "sleep", "600").check()
        self.task_addresses = [self.cluster.host(number).inspect(name)["NetworkSettings"]["Networks"]["back"]["IPAddress"]
                               for number, name in self.cluster.containers("web")]
        self.wait_recovered()
        self.tasks = self.running_tasks()

    def running_tasks(self):
        containers = self.cluster.containers("web", all=True)
        return sorted((number, name, self.cluster.host(number).inspect(name)["State"]["StartedAt"]) for number, name in containers)

    def stored_nodes(self):
        response = self.cluster._ask(1, "/nodes")
        return {int(node["Description"]["Hostname"].removeprefix("node")): node for node in response.json} if response and response.status == 200 else {}

    def has_current_addresses(self):
        nodes = self.stored_nodes()
        for number in self.cluster.numbers:
            node = nodes.get(number, {})
            if node.get("Status") != {"State": "ready", "Addr": self.cluster.address(number)}:
                return False
            manager = node.get("ManagerStatus")
            if manager and (manager["Addr"], manager["Reachability"]) != (self.cluster.endpoint(number), "reachable"):
                return False
        return True

    def wait_recovered(self):
        """Waits until the store has all addresses, and the overlay and each node's published port lead to every task."""
        count = len(self.cluster.hosts)
        seen = {source: set() for source in ("overlay", *self.cluster.numbers)}
        script = f"for ip in {' '.join(self.task_addresses)}; do timeout 1 wget -qO- http://$ip:3000/ >/dev/null && echo $ip; done"

        def reaches_all_tasks():
            if len(seen["overlay"]) < count:
                seen["overlay"].update(self.cluster.host(1).exec("client", "sh", "-c", script).out.split())
            for number in self.cluster.numbers:
                for _ in range(2 * count if len(seen[number]) < count else 0):
                    try:
                        seen[number].add(self.cluster.get(number, PORT))
                    except OSError:
                        break
            return all(len(tasks) == count for tasks in seen.values())

        try:
            until(lambda: self.has_current_addresses() and reaches_all_tasks(), "the swarm has recovered", RECOVERY_SECONDS)
        except AssertionError as error:
            statuses = {number: (node["Status"], node.get("ManagerStatus")) for number, node in self.stored_nodes().items()}
            logs = "\n".join(host.engine_log(12) for host in self.cluster.hosts)
            raise AssertionError(f"{error}\n{statuses}\n{seen}\n{logs}") from None

    def move(self, *numbers, restart=False, leases=None):
        """Moves the nodes under load, optionally while their daemons are stopped, and checks the recovery."""
        with Load(self.cluster, PORT, [number for number in self.cluster.numbers if number not in numbers] or None, slow_every=0):
            for number in numbers if restart else ():
                self.cluster.host(number).stop()
            for number, lease in zip(numbers, leases or itertools.repeat(None)):
                self.cluster.move(number, lease)
            for host in (self.cluster.switch, *self.cluster.hosts) if leases else ():
                host.run_in("ip", "neighbour", "flush", "all").check()  # A DHCP client announces its new address with ARP.
            for number in numbers if restart else ():
                self.cluster.host(number).start()
            self.wait_recovered()
        self.assertEqual(self.running_tasks(), self.tasks)

    def panal(self, number, *arguments):
        host = self.cluster.host(number)
        return host.run_in("env", "DOCKER_HOST=unix://" + host.socket, "DOCKER_CONFIG=" + host.scratch, os.path.join(lab.BIN, "panal"), *arguments)

    def wait_down_with_remedy(self, number, old):
        status = until(lambda: (found := self.stored_nodes()[number]["Status"])["State"] == "down" and found, f"node{number} is down", RECOVERY_SECONDS)
        self.assertIn(f"{old},", status["Message"])
        self.assertIn(f"panal swarm update --advertise-addr {self.cluster.address(number)}", status["Message"])
        self.assertIn(status["Message"], "".join(self.cluster.host(number).api("GET", "/info").expect().json["Warnings"]))


class ThreeManagersTest(_AddressCase):
    managers, workers = 3, 1

    def test_nodes_move_while_they_run(self):
        self.form()
        self.deploy()
        self.move(4)
        self.move(self.cluster.leader())
        self.move(1, 2, 3, 4)
        self.move(1, 2, 3, 4, leases=[self.cluster.leases[number] for number in (2, 3, 4, 1)])

        self.cluster.host(3).stop()  # The other two managers still have a quorum.
        until(lambda: self.docker("node", "update", "--label-add", "moved=yes", "node4").code == 0, "a write succeeds")


class OnlyManagerTest(_AddressCase):
    managers, workers = 1, 1

    def test_the_manager_moves_without_multicast(self):
        self.cluster.block_multicast()
        self.form()
        self.deploy()
        self.move(1)
        self.assertIn(self.cluster.endpoint(1), self.docker("swarm", "join-token", "worker").check().out)
        self.move(1, restart=True)

        old = self.cluster.address(2)
        self.assertFails(self.panal(2, "swarm", "update", "--advertise-addr", "0.0.0.0"), "advertise address must be")
        self.panal(2, "swarm", "update", "--advertise-addr", old).check()
        with Load(self.cluster, PORT, [1], slow_every=0):
            self.cluster.move(2)
            self.wait_down_with_remedy(2, old)
            self.panal(2, "swarm", "update", "--advertise-addr", "eth0").check()
            self.wait_recovered()


class ThreeManagersLongTest(_AddressCase):
    long = True
    managers, workers = 3, 1

    def test_nodes_move_while_their_daemons_are_stopped(self):
        self.form("--listen-addr", "eth0:2377", join_options=("--data-path-addr", "eth0"))
        self.deploy()
        self.move(4, restart=True)
        self.move(2, restart=True)
        self.move(1, 2, 3, 4, restart=True)

    def test_all_managers_meet_at_a_worker_without_multicast(self):
        self.cluster.block_multicast()
        self.form()
        self.deploy()
        self.move(1, 2, 3)

    def test_all_machines_move_while_they_are_off(self):
        self.form()
        for number in self.cluster.numbers:
            self.cluster.power_off(number)
            self.cluster.move(number)
        for number in self.cluster.numbers:
            self.cluster.power_on(number)
        until(self.has_current_addresses, "the swarm has recovered", RECOVERY_SECONDS)


class ReplacedManagersTest(_AddressCase):
    long = True
    managers, workers = 3, 2
    images = ()

    def test_a_manager_moves_while_all_its_peers_are_replaced(self):
        self.form()
        self.cluster.host(1).stop()
        for new, old in ((4, 2), (5, 3)):
            until(lambda: self.docker("node", "promote", f"node{new}", node=3).code == 0, "the promotion is accepted")
            until(lambda: self.docker("node", "demote", f"node{old}", node=new).code == 0, "the demotion is accepted")
            until(lambda: "not a swarm manager" in self.docker("node", "ls", node=old).err, f"node{old} is a worker")
        for number in self.cluster.numbers:
            self.cluster.move(number)
        # The new managers must have ended their own search, or they would find the old one.
        expected = [self.cluster.endpoint(4), self.cluster.endpoint(5)]
        until(lambda: self.docker("node", "inspect", "-f", "{{.ManagerStatus.Addr}}", "node4", "node5", node=4).lines == expected, "the new managers have met")
        self.cluster.host(1).start()
        until(self.has_current_addresses, "the manager has caught up")


class OnlyManagerLongTest(_AddressCase):
    long = True
    managers, workers = 1, 1

    def test_host_names_lead_to_the_new_addresses(self):
        names = {"manager.test": self.cluster.address(1), "worker.test": self.cluster.address(2)}
        self.enterContext(net.name_server(self.cluster.switch, names, "host", CLIENT))
        self.cluster.block_multicast()
        self.form(remote="manager.test:2377", join_options=("--advertise-addr", "worker.test"))
        self.deploy()
        names.update({"manager.test": "10.77.0.51", "worker.test": "10.77.0.52"})
        self.move(1, 2, leases=[51, 52])

    def test_force_new_cluster_takes_the_new_address(self):
        old = self.cluster.address(1)
        self.form("--advertise-addr", old, "--listen-addr", old)
        self.deploy()
        self.cluster.host(1).stop()
        self.cluster.move(1)
        self.cluster.host(1).start()
        self.wait_down_with_remedy(1, old)
        self.docker("swarm", "init", "--force-new-cluster", "--advertise-addr", self.cluster.address(1)).check()
        self.wait_recovered()
        self.assertEqual(self.running_tasks()[1:], self.tasks[1:], "the worker's task")

    def test_a_locked_manager_moves(self):
        self.form("--autolock")
        key = self.docker("swarm", "unlock-key", "-q").check().line
        self.deploy()
        self.cluster.host(1).stop()
        self.cluster.move(1)
        self.cluster.host(1).start()
        self.docker("swarm", "unlock", input=key + "\n").check()
        self.wait_recovered()
        self.assertEqual(self.running_tasks(), self.tasks)

    def test_a_manager_without_a_network_starts_tasks(self):
        self.docker("swarm", "init").check()
        self.cluster.host(1).run_in("ip", "addr", "flush", "dev", "eth0").check()
        self.cluster.host(1).restart()
        self.create("web")
        self.cluster.wait_tasks("web", 1)


class Ipv6Test(_AddressCase):
    long = True
    managers, workers = 1, 1
    ipv6 = True

    def test_nodes_move(self):
        self.form()
        self.deploy()
        self.move(2)
        self.move(1, 2)

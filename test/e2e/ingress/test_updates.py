"""The ingress proxies of a swarm: no request fails while the swarm changes, and failures stay local."""

import os

import net
from case import OwnClusterCase
from cluster import PATIENCE
from diagnostics.test_metrics import METRICS_FLAGS, Scrape
from ingress.test_proxy import run_routed
from lab import SLOW, until
from proxy_client import HTTP1, Client, PostLoad, WebSocket, ingress_warnings, make_certificate, panal, proxy_pid


class _IngressCase(OwnClusterCase):
    images = ("echo",)
    engine_flags = METRICS_FLAGS

    def setUp(self):
        super().setUp()
        self.clients = [Client.of_node(self.cluster, number) for number in self.cluster.numbers]

    def create_routed(self, name, label, *options):
        self.create(name, "--label", "panal.ingress=" + label, *options, image="echo")

    def server_count(self, number, service):
        return Scrape(self.cluster.host(number)).value("panal_ingress_servers", service=service)

    def wait_servers(self, service, count, numbers=None):
        for number in numbers or self.cluster.numbers:
            until(lambda: self.server_count(number, service) == count, f"the proxy of node{number} has {count} tasks of {service}", PATIENCE)

    def check_idle_connection(self, client, after_reload=lambda: None):
        """An idle connection to an old worker must keep the tasks of the service `shop` running."""
        idle = client.connection("shop.test", HTTP1)
        self.addCleanup(idle.close)
        idle.request("POST", "/", b"first")
        idle.getresponse().read()
        self.docker("service", "update", "-d", "--label-add", "panal.ingress.extra=new.test allow=0.0.0.0/0", "shop").check()
        client.wait("new.test")
        after_reload()
        self.docker("service", "scale", "-d", "shop=0").check()
        self.wait_servers("shop", 0)

        # This is longer than the leader's usual timeout of five seconds, and shorter than the keep-alive timeout.
        self.assertRaises(AssertionError, until, lambda: not self.cluster.containers("shop"), "the tasks have stopped", 7 / SLOW)
        idle.request("POST", "/", b"second")
        self.assertEqual(idle.getresponse().status, 200)
        until(lambda: not self.cluster.containers("shop"), "the tasks have stopped", PATIENCE)


class _LoadCase(_IngressCase):
    managers, workers = 3, 0
    pause = 0.03  # seconds between two requests on a connection

    def setUp(self):
        super().setUp()
        self.round = 0
        self.label_key, self.network = "panal.ingress", "front"
        self.docker("network", "create", "--driver", "overlay", "front").check()
        self.create_routed("shop", self.new_certificate()[0], "--network", "front", "--replicas", "2", "--update-monitor", "100ms")
        self.create_routed("chat", "chat.test", "--constraint", "node.hostname==node1")
        self.wait_servers("shop", 2)
        self.wait_servers("chat", 1)
        for client in self.clients:
            client.wait("shop.test", tls=HTTP1)
            client.wait("chat.test", tls=HTTP1)
        self.websocket = WebSocket(self.clients[1], "chat.test")
        self.addCleanup(self.websocket.sock.close)

    def new_certificate(self):
        """Returns the label that selects a new certificate, and the certificate."""
        path, certificate = make_certificate(self.cluster.switch.scratch, "shop.test")
        secret = os.path.basename(path)
        self.docker("secret", "create", secret, path).check()
        self.label = f"shop.test tls=secret:{secret}"
        return self.label, certificate

    def update(self, *options):
        """Replaces all tasks of the service."""
        old = {task["ID"] for task in self.cluster.tasks("shop")}
        self.docker("service", "update", "-d", "--force", *options, "shop").check()
        self.cluster.wait_tasks("shop", len(old), where=lambda task: task["ID"] not in old, timeout=2 * PATIENCE)
        self.wait_stopped(len(old))

    def wait_stopped(self, remaining):
        until(lambda: len(self.cluster.containers("shop")) == remaining, "the old tasks have stopped", PATIENCE)
        self.wait_servers("shop", remaining)

    def update_stop_first(self):
        self.update("--update-order", "stop-first")

    def update_start_first(self):
        self.update("--update-order", "start-first")

    def wait_route(self, host):
        for client in self.clients:
            client.wait(host, tls=HTTP1)

    def update_with_a_reload(self):
        self.round += 1
        self.update("--label-add", f"panal.ingress.extra=round{self.round}.test allow=0.0.0.0/0,192.0.2.{self.round}")
        self.wait_route(f"round{self.round}.test")

    def rename_route(self):
        """Also adds a host, which shows when the proxies have the change."""
        self.round += 1
        old_key, self.label_key = self.label_key, f"panal.ingress.round{self.round}"
        self.docker("service", "update", "-d", "--label-rm", old_key, "--label-add", f"{self.label_key}=round{self.round}.test,{self.label}", "shop").check()
        self.wait_route(f"round{self.round}.test")

    def move_to_another_network(self):
        self.round += 1
        old, self.network = self.network, f"front{self.round}"
        self.docker("network", "create", "--driver", "overlay", self.network).check()
        self.update("--network-rm", old, "--network-add", self.network)

    def scale(self):
        for replicas in (4, 2):
            self.docker("service", "scale", "-d", f"shop={replicas}").check()
            self.wait_stopped(replicas)

    def drain(self):
        node = next(task["Node"] for task in self.cluster.tasks("shop") if task["Node"] != "node1")
        self.docker("node", "update", "--availability", "drain", node).check()
        self.cluster.wait_tasks("shop", 2, where=lambda task: task["Node"] != node)
        self.wait_stopped(2)
        self.docker("node", "update", "--availability", "active", node).check()

    def renew(self):
        label, certificate = self.new_certificate()
        self.docker("service", "update", "-d", "--label-add", f"{self.label_key}={label}", "shop").check()
        for client in self.clients:
            until(lambda: client.certificate("shop.test") == certificate, f"{client.address} serves the new certificate")

    def change_leader(self):
        leader = self.cluster.leader()
        others = [number for number in self.cluster.numbers if number != leader]
        self.cluster.host(leader).kill9()
        until(lambda: self.cluster.leader(others) != leader, "another manager leads", PATIENCE)
        self.cluster.host(leader).start()
        self.cluster.wait_manager(leader)

    def restart_daemons(self):
        for number in self.cluster.numbers:
            self.cluster.host(number).restart()
            self.cluster.wait_manager(number)

    def run_steps(self, load, *steps):
        for step in steps:
            load.step = step.__name__
            step()
            load.wait_for_more(10)
            self.assertEqual(load.failures, [])
            self.assertTrue(self.websocket.is_open(), f"the WebSocket was closed during {load.step}")


class IngressLoadTest(_LoadCase):
    def test_no_request_fails_while_the_swarm_changes(self):
        proxies = [proxy_pid(host) for host in self.cluster.hosts]
        with PostLoad(self.clients, "shop.test", self.pause) as load:
            # The WebSocket keeps an old worker alive after a reload, which delays the next update by 17 seconds.
            self.run_steps(load, self.scale, self.drain, self.renew, self.change_leader, self.rename_route, self.move_to_another_network,
                           self.update_with_a_reload)
        self.assertEqual(load.failures, [])
        self.assertEqual([proxy_pid(host) for host in self.cluster.hosts], proxies)


class IngressLongLoadTest(_LoadCase):
    """PANAL_E2E_SCALE, such as 0.1, reduces the requests. Every step still runs at least once."""
    long = True
    deadline = 1200
    pause = 0.002

    def test_none_of_100000_requests_fails(self):
        with PostLoad(self.clients, "shop.test", self.pause) as load:
            while True:
                self.run_steps(load, self.scale, self.drain, self.update_stop_first, self.renew, self.restart_daemons, self.update_start_first,
                               self.change_leader, self.rename_route, self.move_to_another_network, self.update_with_a_reload)
                if len(load.containers) >= 100_000 * float(os.environ.get("PANAL_E2E_SCALE", "1")):
                    break
        self.assertEqual(load.failures, [])
        print(f"{len(load.containers)} requests to {len(set(load.containers))} tasks", flush=True)

    def test_an_idle_connection_to_an_old_worker_delays_the_stop_of_its_tasks(self):
        self.check_idle_connection(self.clients[2])


class IngressFailureTest(_IngressCase):
    managers, workers = 1, 2

    def test_a_node_or_the_manager_fails(self):
        manager, worker = self.clients[:2]
        listener = net.make_socket(self.cluster.host(3), netns="host")
        self.addCleanup(listener.close)
        listener.bind(("0.0.0.0", 80))
        listener.listen()
        self.docker("network", "create", "--driver", "overlay", "front").check()
        self.create_routed("shop", "shop.test", "--network", "front", "--mode", "global")
        self.create_routed("idle", "idle.test", "--replicas", "0")
        self.wait_servers("shop", 3, (1, 2))

        with self.subTest("a port is in use"):
            self.assertIn("on node node3: port 80 is in use", until(lambda: ingress_warnings(self.cluster.host(1)), "a warning on the manager"))
            self.assertRegex(panal(self.cluster.host(1), "ingress", "ls"), "node3.*port 80 is in use: stop the program")
            listener.close()
            self.clients[2].wait("shop.test", tls=HTTP1)
            until(lambda: not ingress_warnings(self.cluster.host(1)), "the warning is gone")
        with self.subTest("a service has no tasks"):
            self.assertNotIn("idle", worker.wait("idle.test", 503).text)
        with self.subTest("IPv6 clients keep their address"):
            self.assertEqual(Client(self.cluster.switch, "fd77::2", "host").wait("shop.test", tls=HTTP1).seen("X-Forwarded-For"), ["fd77::100"])

        with self.subTest("no manager and no daemon is running"):
            self.cluster.host(1).stop()
            self.cluster.host(2).stop()
            self.assertEqual([client.get("shop.test", tls=HTTP1).status for client in self.clients], [200] * 3)
            self.cluster.host(2).start()
            self.assertEqual(len({worker.get("shop.test", tls=HTTP1).container for _ in range(6)}), 3)
        with self.subTest("a restarted daemon follows its standalone containers without a manager"):
            run_routed(self.cluster.host(2), "local", "local.test")
            self.assertEqual(worker.wait("local.test", tls=HTTP1).container, "local")
            self.cluster.host(2).stop()
            self.cluster.host(2).start()
            self.docker("rm", "-f", "local", node=2).check()
            self.docker("run", "-d", "echo", node=2).check()  # It takes the address of the removed container.
            worker.wait("local.test", 404)
            self.assertEqual(len({worker.get("shop.test", tls=HTTP1).container for _ in range(6)}), 3)
        with self.subTest("a node fails while no manager can replace its task"):
            self.cluster.power_off(2)
            self.wait_servers("shop", 2, (3,))
            self.assertEqual([self.clients[2].get("shop.test").status for _ in range(6)], [200] * 6)
        with self.subTest("after a reboot, the routes wait for a manager"):
            self.cluster.power_on(2)
            self.assertEqual(worker.try_get("shop.test", tls=HTTP1).status, 0)
            self.cluster.host(1).start()
            worker.wait("shop.test", tls=HTTP1)

        with self.subTest("a proxy on a failed node does not keep a network in use"):
            self.cluster.power_off(3)
            self.docker("service", "rm", "shop").check()
            self.docker("network", "rm", "front").check()
            manager.wait("shop.test", 404)
        with self.subTest("a node that leaves, or opts out, removes its proxy"):
            self.docker("swarm", "leave", node=2).check()
            self.docker("node", "update", "--label-add", "panal.ingress=no", "node1").check()
            until(lambda: not any(proxy_pid(self.cluster.host(number)) for number in (1, 2)), "the proxies are removed")


class IngressRecoveryTest(_IngressCase):
    long = True
    managers, workers = 1, 0

    def test_a_forced_new_cluster_keeps_the_proxy(self):
        self.create_routed("shop", "shop.test")
        self.clients[0].wait("shop.test", tls=HTTP1)
        pid = proxy_pid(self.cluster.host(1))
        self.docker("swarm", "init", "--force-new-cluster", "--advertise-addr", self.cluster.address(1)).check()
        self.create_routed("blog", "blog.test")
        self.clients[0].wait("blog.test", tls=HTTP1)
        self.assertEqual(proxy_pid(self.cluster.host(1)), pid)

    def test_a_restarted_daemon_delays_the_stop_of_the_tasks_of_an_old_worker(self):
        self.create_routed("shop", "shop.test")
        self.clients[0].wait("shop.test", tls=HTTP1)

        def restart():
            self.cluster.host(1).restart()
            self.cluster.wait_manager(1)
        self.check_idle_connection(self.clients[0], after_reload=restart)

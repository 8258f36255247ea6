"""How the ingress proxy follows changes: routes without a reload, other networks and protocols, secret files and failing tasks."""

import base64
import os

import lab
from case import EngineCase, OwnClusterCase, OwnHostCase
from cluster import PATIENCE
from diagnostics.test_metrics import METRICS_FLAGS, Scrape
from ingress.test_proxy import PASSWORDS, run_routed
from lab import until
from proxy_client import HTTP1, PROXY, Client, GrpcStream, PostLoad, WebSocket, make_certificate, worker_pids
from test_userns import give_etc, remap

MAX_OLD_WORKERS = 20


def replica_options(service):
    """The labels that make containers the replicas of a Compose service."""
    return [f"--label=com.docker.compose.{label}" for label in ("project=test", f"service={service}", "oneoff=False")]


class RouteChangeTest(EngineCase):
    images = ("echo",)
    engine_flags = METRICS_FLAGS

    def setUp(self):
        super().setUp()
        self.client = Client(self.host)

    def test_routes_without_middlewares_come_and_go_without_a_reload(self):
        run_routed(self.host, "shop", "shop.test/shop")
        self.client.wait("shop.test", path="/shop", tls=HTTP1)
        workers = worker_pids(self.host)
        run_routed(self.host, "blog", "blog.test,shop.test/blog")
        self.assertEqual(self.client.wait("blog.test", tls=HTTP1).container, "blog")

        self.host.kill9()
        self.host.start()
        self.docker("restart", "blog").check()
        self.assertEqual(self.client.wait("shop.test", path="/blog/today").container, "blog")
        self.assertGreaterEqual(Scrape(self.host).value("panal_ingress_requests_total", service="blog"), 2)
        self.docker("rm", "-f", "blog").check()
        self.client.wait("blog.test", 404)
        self.client.wait("shop.test", 404, "/blog")
        self.assertEqual(self.client.get("shop.test", "/shop").container, "shop")
        self.assertLessEqual(worker_pids(self.host), workers)

    def test_a_route_with_the_middlewares_of_another_needs_no_reload(self):
        passwords = os.path.join(self.host.scratch, "shared-passwords")
        with open(passwords, "w") as file:
            file.write(PASSWORDS)
        kinds = {"closed": ("allow=198.51.100.1", 403), "private": ("auth=passwords", 401)}

        def add_routes(suffix):
            for name, (field, status) in kinds.items():
                run_routed(self.host, name + suffix, f"{name}{suffix}.test tls=off {field}", f"--volume={passwords}:/run/secrets/passwords")
                self.client.wait(f"{name}{suffix}.test", status)
        add_routes("1")
        workers = worker_pids(self.host)
        add_routes("2")
        login = {"Authorization": "Basic " + base64.b64encode(b"ann:secret").decode()}
        until(lambda: self.client.get("private2.test", headers=login).status == 200, "the password opens the new route")
        self.assertLessEqual(worker_pids(self.host), workers)

    def test_a_refused_connection_is_retried_and_a_sent_request_is_not(self):
        def run_replica(name, *command):
            self.docker("run", "-d", "--name", name, "--label", "panal.ingress=api.test tls=off", *replica_options("api"), "echo", *command).check()
            return self.host.inspect(name)["State"]["Pid"]

        def wait_servers(count):
            until(lambda: Scrape(self.host).by("panal_ingress_servers", "service").get("test/api") == count, f"the route has {count} servers")

        def send_post():
            connection = self.client.connection("api.test")
            self.addCleanup(connection.close)
            connection.request("POST", "/", b"order=1")
            return connection
        run_replica("good")
        pid = run_replica("bad")
        wait_servers(2)
        self.client.wait("api.test")

        def in_bad_replica(*command):
            return self.host.run_in("nsenter", f"--net=/proc/{pid}/ns/net", *command).check().out
        with self.subTest("a refused connection"):
            in_bad_replica("nft", "table ip test { chain input { type filter hook input priority 0; tcp flags syn counter reject with tcp reset; }; }")
            self.assertEqual([send_post().getresponse().status for _ in range(4)], [200] * 4)
            self.assertNotIn("packets 0", in_bad_replica("nft", "list table ip test"))
            in_bad_replica("nft", "delete table ip test")
        with self.subTest("a replica dies before it responds"):
            self.host.run_in("kill", "-STOP", str(pid)).check()
            connections = [send_post(), send_post()]
            until(lambda: any(int(line.split()[0]) > 0 for line in in_bad_replica("ss", "-Htn", "state", "established").splitlines()), "a request has arrived")
            self.docker("kill", "bad").check()
            self.assertEqual(sorted(connection.getresponse().status for connection in connections), [200, 502])


class SlowRouteChangeTest(OwnHostCase):
    long = True
    images = ("echo",)
    deadline = 180

    def test_changed_secret_files_are_read_again(self):
        client = Client(self.host)
        certificate, first = make_certificate(self.host.scratch, "shop.test")
        passwords = os.path.join(self.host.scratch, "passwords")
        with open(passwords, "w") as file:
            file.write(PASSWORDS)
        run_routed(self.host, "shop", "shop.test tls=secret:certificate auth=passwords",
                   f"--volume={certificate}:/run/secrets/certificate", f"--volume={passwords}:/run/secrets/passwords")

        def status_for(user):
            return client.get("shop.test", tls=HTTP1, headers={"Authorization": "Basic " + base64.b64encode(user + b":secret").decode()}).status
        client.wait("shop.test", 401, tls=HTTP1)
        until(lambda: client.certificate("shop.test") == first, "the first certificate is served")

        renewed, second = make_certificate(self.host.scratch, "shop.test")
        os.rename(renewed, certificate)
        with open(passwords, "w") as file:
            file.write(PASSWORDS.replace("ann:", "bob:"))
        until(lambda: client.certificate("shop.test") == second and status_for(b"bob") == 200, "both files are read again", 30)
        self.assertEqual(status_for(b"ann"), 401)

    def test_only_the_oldest_workers_are_stopped_and_only_if_there_are_too_many(self):
        client = Client(self.host)
        run_routed(self.host, "chat", "chat.test")
        client.wait("chat.test", tls=HTTP1)
        websockets = []

        def reload_with_a_websocket():
            websockets.append(WebSocket(client, "chat.test"))
            self.addCleanup(websockets[-1].sock.close)
            name = f"site{len(websockets)}"
            run_routed(self.host, name, f"{name}.test tls=off allow=198.51.100.{len(websockets)}")
            client.wait(f"{name}.test", 403)
        for _ in range(MAX_OLD_WORKERS):
            reload_with_a_websocket()
        self.assertEqual([websocket.is_open() for websocket in websockets], [True] * MAX_OLD_WORKERS)
        for _ in range(2):
            reload_with_a_websocket()
        until(lambda: len(worker_pids(self.host)) == MAX_OLD_WORKERS + 1, "the oldest workers have stopped")
        self.assertEqual([websocket.is_open() for websocket in websockets], [False] * 2 + [True] * MAX_OLD_WORKERS)

    def test_the_proxy_serves_containers_with_remapped_users(self):
        give_etc(self.host)
        remap(self.host, "--userns-remap", "mapped")
        client = Client(self.host)
        run_routed(self.host, "shop", "shop.test")
        self.assertEqual(client.wait("shop.test", tls=HTTP1).seen("X-Real-IP"), [lab.CLIENT_ADDRESS])
        self.host.restart()
        run_routed(self.host, "blog", "blog.test allow=0.0.0.0/0")
        self.assertEqual(client.wait("blog.test", tls=HTTP1).container, "blog")


class NetworkChangeTest(OwnClusterCase):
    long = True
    managers, workers = 1, 1
    images = ("echo",)

    def setUp(self):
        super().setUp()
        self.clients = [Client.of_node(self.cluster, number) for number in self.cluster.numbers]
        for network in ("front", "back"):
            self.docker("network", "create", "--driver", "overlay", network).check()

    def create_shop(self, *options):
        self.create("shop", "--label", "panal.ingress=shop.test", "--update-order", "start-first", "--update-monitor", "100ms", *options, image="echo")
        for client in self.clients:
            client.wait("shop.test", tls=HTTP1)

    def wait_proxy_networks(self, *names):
        for host in self.cluster.hosts:
            until(lambda: set(host.inspect(PROXY)["NetworkSettings"]["Networks"]) == {"panal_ingress", *names}, f"the proxy is on {names}", PATIENCE)

    def test_a_service_with_one_task_gets_its_first_network_moves_and_loses_it(self):
        self.create_shop()
        with PostLoad(self.clients, "shop.test", pause=0.01) as load:
            for options, network in ((["--network-add", "front"], "front"), (["--network-rm", "front", "--network-add", "back"], "back"),
                                     (["--network-rm", "back"], "panal-ingress")):
                load.step = " ".join(options)
                self.docker("service", "update", "-d", *options, "shop").check()
                self.wait_proxy_networks(network)
                load.wait_for_more(10)
        self.assertEqual(load.failures, [])
        self.assertEqual(len(set(load.containers)), 4)
        self.docker("network", "rm", "front", "back").check()

    def test_the_old_tasks_serve_while_their_replacements_fail_and_the_daemon_restarts(self):
        self.create_shop("--network", "front")
        with PostLoad(self.clients, "shop.test", pause=0.01) as load:
            self.docker("service", "update", "-d", "--network-rm", "front", "--network-add", "back", "--entrypoint", "/missing", "shop").check()
            until(lambda: self.inspect("shop").get("UpdateStatus", {}).get("State") == "paused", "the update has failed", PATIENCE)
            self.wait_proxy_networks("front", "back")
            self.cluster.host(2).restart()
            load.wait_for_more(200)
        self.assertEqual(load.failures, [])

    def test_a_label_selects_another_network_and_protocol_for_the_same_tasks(self):
        self.create_shop("--network", "front", "--network", "back", "--label", "panal.ingress=shop.test network=front")
        websocket = WebSocket(self.clients[1], "shop.test")
        self.addCleanup(websocket.sock.close)
        number, container = self.cluster.containers("shop")[0]
        task = self.cluster.host(number).inspect(container)

        def count_connections(network):
            address = task["NetworkSettings"]["Networks"][network]["IPAddress"]
            return len(self.cluster.host(number).run_in("nsenter", f"--net=/proc/{task['State']['Pid']}/ns/net", "ss", "-Htn", "src", address).check().lines)
        with PostLoad(self.clients, "shop.test", pause=0.01) as load:
            self.docker("service", "update", "-d", "--label-add", "panal.ingress=shop.test network=back", "shop").check()
            until(lambda: count_connections("front") == 1 and count_connections("back") > 0, "only the WebSocket uses the previous network", PATIENCE)
        self.assertEqual((load.failures, websocket.is_open()), ([], True))

        self.docker("service", "update", "-d", "--label-add", "panal.ingress=shop.test,grpc.test network=back protocol=h2c", "shop").check()
        self.clients[1].wait("grpc.test", tls=HTTP1)
        stream = GrpcStream(self.clients[1], "shop.test")
        self.addCleanup(stream.sock.close)
        self.assertEqual([stream.echo(b"one"), stream.echo(b"two")], [b"one", b"two"])


class WireGuardNetworkChangeTest(NetworkChangeTest):
    engine_flags = ("--swarm-transport", "wireguard")

    def setUp(self):
        super().setUp()
        self.assertEqual(self.cluster.host(2).api("GET", "/info").expect().json["Swarm"]["Transport"], "wireguard")

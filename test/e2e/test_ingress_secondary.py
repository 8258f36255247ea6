"""With many certificates, a secondary proxy serves new rules until the primary one reloads."""

import base64
import os

from cluster import PATIENCE
from lab import until
from proxy_client import HTTP1, SECONDARY_PROXY, GrpcStream, PostLoad, WebSocket, ingress_warnings, proxy_pid, worker_pids
from test_ingress_proxy import PASSWORDS
from test_ingress_updates import _IngressCase
from test_metrics import Scrape

HOST_COUNT = 100


class SecondaryProxyTest(_IngressCase):
    managers, workers = 1, 0
    long = True

    def setUp(self):
        super().setUp()
        self.client, self.node = self.clients[0], self.cluster.host(1)
        self.docker("network", "create", "--driver", "overlay", "front").check()
        labels = [f"--label=panal.ingress.r{number}=site{number}.test" for number in range(HOST_COUNT)]
        self.create("sites", "--network", "front", *labels, image="echo")
        self.create("shop", "--network", "front", "--replicas", "2", "--update-monitor", "100ms", image="echo")
        self.cluster.wait_tasks("shop", 2)
        for number in range(HOST_COUNT):
            self.client.wait(f"site{number}.test", tls=HTTP1)
        self.assertEqual(self.secondary_pid(), 0)

    def secondary_pid(self):
        return proxy_pid(self.node, SECONDARY_PROXY)

    def request_count(self):
        return sum(Scrape(self.node).by("panal_ingress_requests_total", "route", service="shop").values())

    def set_routes(self, **routes):
        self.docker("service", "update", "-d", *(f"--label-add=panal.ingress.{name}={route}" for name, route in routes.items()), "shop").check()

    def test_new_rules_apply_without_a_reload_and_with_one_if_the_secondary_proxy_dies(self):
        path = os.path.join(self.cluster.switch.scratch, "passwords")
        with open(path, "w") as file:
            file.write(PASSWORDS)
        self.docker("secret", "create", "admins", path).check()
        workers = worker_pids(self.node)
        self.set_routes(admin="site0.test/admin auth=admins strip=yes", office="office.test allow=198.51.100.1", teams="*.teams.test",
                        rpc="grpc.test protocol=h2c allow=0.0.0.0/0")
        self.client.wait("site0.test", 401, "/admin", tls=HTTP1)
        for host, status in (("office.test", 403), ("red.teams.test", 200)):
            self.client.wait(host, status, tls=HTTP1)
        until(lambda: self.client.try_get("grpc.test", tls=HTTP1).status != 0, "the last certificate is served")

        def check_rules():
            forged = {"X-Panal-Client": "198.51.100.1", "X-Forwarded-For": "198.51.100.1"}
            self.assertEqual([self.client.get("office.test", tls=tls, headers=forged).status for tls in (HTTP1, None)], [403, 403])
            reply = self.client.get("site0.test", "/admin/users", HTTP1, {"Authorization": "Basic " + base64.b64encode(b"ann:secret").decode()})
            direct = self.client.get("site1.test", tls=HTTP1)
            self.assertEqual((reply.status, reply.seen("X-Forwarded-Prefix")), (200, ["/admin"]))
            for name in ("X-Forwarded-For", "X-Real-IP", "X-Forwarded-Proto", "X-Panal-Client", "X-Panal-Scheme"):
                self.assertEqual(reply.seen(name), direct.seen(name), name)
            self.assertEqual([self.client.get("site0.test", path, HTTP1).status for path in ("/", "/admin", "/ADMIN")], [200, 401, 400])
            self.assertEqual(self.client.get("other.test").status, 404)
            many_headers = {f"X-{number}": "x" * 115 for number in range(92)}
            self.assertEqual([self.client.get(host, tls=HTTP1, headers=many_headers).status for host in ("site0.test", "site1.test")], [200, 200])
            stream = GrpcStream(self.client, "grpc.test")
            with stream.sock:
                self.assertEqual([stream.echo(b"one"), stream.echo(b"two")], [b"one", b"two"])
                self.assertIn(b"grpc-status\x010", stream.finish())

        check_rules()
        counted = self.request_count()
        self.assertLessEqual(worker_pids(self.node), workers, "the primary proxy has reloaded")
        pid = self.secondary_pid()
        self.assertIn("haproxy.cfg", self.node.run_in("grep", "-rl", "userlist", f"/proc/{pid}/root/ingress/").out)
        self.assertEqual(self.node.run_in("grep", "-rl", "PRIVATE KEY", f"/proc/{pid}/root/ingress/").out, "")
        self.assertNotIn("ingress", self.docker("ps", "-a", "--format", "{{.Names}}").out)

        self.node.run_in("kill", "-KILL", str(pid)).check()
        until(lambda: worker_pids(self.node) - workers, "the primary proxy reloads")
        self.client.wait("site0.test", 401, "/admin", tls=HTTP1)
        self.assertGreaterEqual(self.request_count(), counted)
        check_rules()
        self.assertEqual((self.secondary_pid(), ingress_warnings(self.node)), (0, ""))

        self.set_routes(office="office.test allow=0.0.0.0/0,198.51.100.2")
        self.client.wait("office.test", tls=HTTP1)
        self.assertNotEqual(self.secondary_pid(), 0)
        self.docker("service", "rm", "shop", "sites").check()
        until(lambda: not self.node.run_in("pgrep", "haproxy").out, "both proxies are removed", PATIENCE)

    def test_no_request_fails_until_the_primary_proxy_has_taken_over(self):
        workers = worker_pids(self.node)
        self.set_routes(shop="shop.test allow=0.0.0.0/0")
        self.client.wait("shop.test", tls=HTTP1)
        pid, websocket = self.secondary_pid(), WebSocket(self.client, "site0.test")
        self.addCleanup(websocket.sock.close)
        self.assertNotEqual(pid, 0)

        with PostLoad([self.client], "shop.test", pause=0.05) as load:
            load.step = "an update with another allowlist"
            old = {task["ID"] for task in self.cluster.tasks("shop")}
            self.docker("service", "update", "-d", "--force", "--label-add=panal.ingress.shop=shop.test,www.shop.test allow=0.0.0.0/0,::/0", "shop").check()
            self.cluster.wait_tasks("shop", 2, where=lambda task: task["ID"] not in old, timeout=2 * PATIENCE)
            until(lambda: len(self.cluster.containers("shop")) == 2, "the old tasks have stopped", PATIENCE)
            self.client.wait("www.shop.test", tls=HTTP1)
            diverted = WebSocket(self.client, "shop.test")
            self.addCleanup(diverted.sock.close)

            load.step = "a restart of the daemon"
            self.node.restart()
            self.cluster.wait_manager(1)
            counted_from = len(load.containers)
            load.step = "the reload"
            until(lambda: worker_pids(self.node) - workers, "the primary proxy reloads", 2 * PATIENCE)
            load.wait_for_more(20)
            self.assertEqual((websocket.is_open(), diverted.is_open(), self.secondary_pid()), (True, True, pid))

            load.step = "the removal of the secondary proxy"
            websocket.sock.close()
            diverted.sock.close()
            until(lambda: not self.secondary_pid(), "the secondary proxy is removed", PATIENCE)
            load.wait_for_more(10)
        self.assertEqual(load.failures, [])
        self.assertGreaterEqual(self.request_count(), len(load.containers) - counted_from)

    def test_a_secondary_proxy_that_accepts_no_commands_serves_until_the_primary_one_has_taken_over(self):
        workers = worker_pids(self.node)
        self.set_routes(shop="shop.test allow=0.0.0.0/0")
        self.client.wait("shop.test", tls=HTTP1)
        with PostLoad([self.client], "shop.test", pause=0.02) as load:
            self.node.run_in("rm", f"/proc/{self.secondary_pid()}/root/run/ingress/master.sock").check()
            self.docker("service", "scale", "-d", "shop=3").check()
            until(lambda: worker_pids(self.node) - workers, "the primary proxy reloads", PATIENCE)
            until(lambda: not self.secondary_pid(), "the secondary proxy is removed", PATIENCE)
            load.wait_for_more(10)
        self.assertEqual(load.failures, [])

"""The ingress proxy on a machine without a swarm: its container, its networks and the routes of standalone containers."""

import base64
import os
import shutil
import socket
import ssl

import lab
import net
from case import EngineCase, OwnHostCase
from diagnostics.test_metrics import METRICS_FLAGS, Scrape
from ingress import entry_points, servers
from lab import until
from proxy_client import HTTP1, PROXY, Client, GrpcStream, PostLoad, WebSocket, ingress_warnings, make_certificate, panal, proxy_pid, worker_pids

PASSWORDS = "ann:$6$salt$egUxKNxDs8kPfh8iPMNcosMhb2eWah6d3R44JDm5Rj/j/XWR5E33QPd0YmHXoDHOIDR6kL5D3JcQcz0O8FHE00\n"  # the password is "secret"


def run_routed(host, name, label, *options):
    host.docker("run", "-d", "--name", name, "--hostname", name, "--label", "panal.ingress=" + label, *options, "echo").check()


def network_names(host):
    return {network["Name"] for network in host.api("GET", "/networks").json}


class StandaloneIngressTest(EngineCase):
    images = ("echo",)
    engine_flags = METRICS_FLAGS

    def setUp(self):
        self.addCleanup(lambda: until(lambda: "panal_ingress" not in network_names(self.host), "the proxy is removed"))
        super().setUp()
        self.client = Client(self.host)

    def test_the_proxy_runs_unprivileged_and_hidden_from_the_first_route_to_the_last(self):
        self.docker("run", "-d", "--name", "plain", "echo").check()
        self.assertEqual(proxy_pid(self.host), 0)
        run_routed(self.host, "shop", "shop.test")
        self.assertEqual(self.client.wait("shop.test", tls=HTTP1).container, "shop")

        pid = proxy_pid(self.host)
        status = dict(line.split(":\t", 1) for line in self.host.run_in("cat", f"/proc/{pid}/status").lines if ":\t" in line)
        self.assertEqual((status["Uid"].split()[0], int(status["CapBnd"], 16), status["NoNewPrivs"], status["Seccomp"]), ("60880", 0, "1", "2"))
        self.assertEqual(self.host.run_in("grep", "-rl", "PRIVATE KEY", self.host.data_root + "/containers").out, "")
        self.assertEqual(sorted(self.docker("ps", "-a", "--format", "{{.Names}}").lines), ["plain", "shop"])
        self.assertEqual(self.host.api("GET", "/info").json["Containers"], 2)
        self.docker("rm", "-f", "plain").check()
        self.docker("system", "prune", "-f", "--volumes").check()
        self.assertEqual((self.client.get("shop.test").status, proxy_pid(self.host)), (200, pid))

        self.docker("rm", "-f", *self.docker("ps", "-aq").lines).check()
        until(lambda: "panal_ingress" not in network_names(self.host), "the proxy is removed")
        self.assertEqual(self.host.run_in("pgrep", "haproxy").out, "")
        self.assertTrue(net.is_refused(self.host, lab.HOST_ADDRESS, 80))

    def test_requests_reach_the_right_container_with_the_clients_address(self):
        run_routed(self.host, "shop", "shop.test")
        run_routed(self.host, "grpc", "grpc.test protocol=h2c")
        self.client.wait("grpc.test", tls=HTTP1)
        self.client.wait("shop.test", tls=HTTP1)
        forged = {"X-Forwarded-For": "198.51.100.1", "X-Real-IP": "198.51.100.1", "X-Forwarded-Proto": "http", "Forwarded": "for=198.51.100.1"}
        reply = self.client.get("shop.test", tls=HTTP1, headers=forged)
        self.assertEqual([reply.seen(name) for name in forged], [[lab.CLIENT_ADDRESS], [lab.CLIENT_ADDRESS], ["https"], []])

        with self.subTest("HTTP/2 to a container that speaks HTTP/1.1"):
            result = self.host.run_in("curl", "-sk", "--noproxy", "*", "--http2", "-w", "\n%{http_version}", "--resolve", f"shop.test:443:{lab.HOST_ADDRESS}",
                                      "https://shop.test/", netns="client").check()
            self.assertEqual((result.lines[0], result.lines[-1]), ("shop", "2"))
        with self.subTest("gRPC"):
            stream = GrpcStream(self.client, "grpc.test")
            self.addCleanup(stream.sock.close)
            self.assertEqual([stream.echo(b"one"), stream.echo(b"two")], [b"one", b"two"])
            self.assertIn(b"grpc-status\x010", stream.finish())
        with self.subTest("an unknown host"):
            self.assertEqual(self.client.get("other.test").status, 404)
            self.assertRaises(ssl.SSLError, self.client.get, "other.test", tls=HTTP1)
        with self.subTest("a stopped container"):
            self.docker("stop", "shop").check()
            self.assertNotIn("shop", self.client.wait("shop.test", 503).text)
            self.docker("start", "shop").check()
            self.client.wait("shop.test")

    def test_the_proxy_reaches_only_the_routed_ports(self):
        self.docker("network", "create", "back").check()
        self.docker("run", "-d", "--name", "db", "--network", "back", "echo").check()
        run_routed(self.host, "shop", "shop.test tls=off", "--network", "back")
        self.client.wait("shop.test")
        shop, db = (self.host.inspect(name)["NetworkSettings"]["Networks"]["back"] for name in ("shop", "db"))
        listener = net.make_socket(self.host, netns="host")
        self.addCleanup(listener.close)
        listener.bind((shop["Gateway"], 3000))
        listener.listen()

        def is_refused(address, port, container):
            return net.is_refused(self.host, address, port, netns=f"/proc/{self.host.inspect(container)['State']['Pid']}/ns/net")
        targets = [(shop["IPAddress"], 3000), (shop["IPAddress"], 3001), (db["IPAddress"], 3000)]
        self.assertEqual([is_refused(*target, "db") for target in targets], [False, False, False])
        self.assertEqual([is_refused(*target, PROXY) for target in targets], [False, True, True])
        self.assertRaises(ConnectionRefusedError, net.connect, self.host, shop["Gateway"], 3000, f"/proc/{proxy_pid(self.host)}/ns/net")
        with net.make_socket(self.host, socket.SOCK_DGRAM, f"/proc/{proxy_pid(self.host)}/ns/net") as udp:
            self.assertRaises(PermissionError, udp.sendto, b"?", (db["IPAddress"], 53))

    def test_labels_are_checked_at_creation_and_not_inherited_from_images(self):
        run_routed(self.host, "shop", "shop.test tls=off")
        self.assertFails(self.docker("create", "--label", "panal.ingress=new.test port=none", "echo"), "port")
        self.assertFails(self.docker("create", "--label", "panal.ingress=shop.test", "echo"), "shop.test")

        self.docker("commit", "shop", "labeled").check()
        self.addCleanup(self.docker, "rmi", "-f", "labeled")
        self.docker("stop", "shop").check()
        self.docker("run", "-d", "--name", "copy", "labeled").check()
        self.assertNotIn("panal.ingress", self.host.inspect("copy")["Config"]["Labels"])
        run_routed(self.host, "successor", "shop.test tls=off")
        self.assertEqual(self.client.wait("shop.test").container, "successor")

    def test_a_compose_project_is_served_and_removed_completely(self):
        certificate, expected = make_certificate(self.host.scratch, "shop.test")
        path = os.path.join(self.host.scratch, "compose.yaml")
        with open(os.path.join(self.host.scratch, "passwords"), "w") as file:
            file.write(PASSWORDS)
        with open(path, "w") as file:
            file.write(f"""services:
  web:
    image: echo
    scale: 2
    secrets: [certificate, passwords]
    labels:
      panal.ingress: shop.test tls=secret:certificate
      panal.ingress.admin: shop.test/admin tls=secret:certificate auth=passwords
secrets:
  certificate: {{file: {certificate}}}
  passwords: {{file: passwords}}
""")
        run_routed(self.host, "other", "other.test tls=off")
        self.docker("compose", "-f", path, "-p", "shop", "up", "-d").check()
        self.client.wait("shop.test", tls=HTTP1)
        until(lambda: len({self.client.get("shop.test", tls=HTTP1).container for _ in range(4)}) == 2, "both replicas respond")
        self.assertEqual(self.client.certificate("shop.test"), expected)
        self.assertEqual(self.client.get("shop.test", "/admin", HTTP1).status, 401)
        self.assertEqual(self.client.get("shop.test", "/admin", HTTP1, {"Authorization": "Basic " + base64.b64encode(b"ann:secret").decode()}).status, 200)

        self.docker("compose", "-f", path, "-p", "shop", "down").check()
        self.assertNotIn("shop_default", network_names(self.host))
        self.client.wait("shop.test", 404)
        self.assertEqual(self.client.get("other.test").status, 200)

    def test_a_port_in_use_is_reported_until_it_is_free(self):
        self.docker("run", "-d", "--name", "first", "-p", "443:3000", "echo").check()
        run_routed(self.host, "shop", "shop.test tls=off")
        self.assertRegex(until(lambda: ingress_warnings(self.host), "a warning"), r"on node \S+: port 443 is in use: stop the program.*the container first")
        self.assertNotRegex(panal(self.host, "ingress", "ls"), "no container is ready|node update")
        self.assertTrue(net.is_refused(self.host, lab.HOST_ADDRESS, 80))
        self.docker("rm", "-f", "first").check()
        self.client.wait("shop.test")
        self.assertEqual(ingress_warnings(self.host), "")

    def test_metrics_count_the_requests_of_each_route_across_reloads(self):
        run_routed(self.host, "shop", "shop.test")
        self.client.wait("shop.test", tls=HTTP1)

        def counts():
            scrape = Scrape(self.host)
            return [scrape.by(f"panal_ingress_{name}", "service", **labels).get("shop", 0) for name, labels in (("requests_total", {}), ("errors_total", {"code": "5xx"}))]
        requests, errors = until(lambda: (found := counts())[0] and found, "the first request is counted")
        for _ in range(3):
            self.client.get("shop.test", "/slow")
        scrape = Scrape(self.host)
        self.assertGreater(scrape.value("panal_ingress_response_time_seconds", service="shop"), 0.01)
        self.assertEqual(scrape.value("panal_ingress_servers", service="shop"), 1)
        self.assertEqual(list(scrape.by("panal_ingress_certificate_expiry_timestamp_seconds", "host", source="internal")), ["shop.test"])

        run_routed(self.host, "blog", "blog.test tls=off allow=0.0.0.0/0")  # A middleware needs a reload.
        self.client.wait("blog.test")
        self.docker("stop", "shop").check()
        until(lambda: Scrape(self.host).value("panal_ingress_servers", service="shop") == 0, "the route has no servers")
        self.assertEqual(self.client.get("shop.test").status, 503)
        until(lambda: counts() == [requests + 4, errors + 1], "all requests are counted")


class ProxyRecoveryTest(OwnHostCase):
    images = ("echo",)

    def hide_haproxy(self):
        """Restarts the daemon so that it finds only what install_haproxy() provides."""
        self.host.stop()
        self.host.run_in("mount", "--bind", "/dev/null", shutil.which("haproxy")).check()
        self.host.engine_environment["PATH"] = self.host.scratch + ":" + os.environ["PATH"]
        os.chmod(self.host.scratch, 0o755)
        self.host.start()

    def install_haproxy(self, edit=lambda program: program):
        """Replaces the program as dpkg does."""
        path = os.path.join(self.host.scratch, "haproxy")
        with open(shutil.which("haproxy"), "rb") as source, open(path + ".dpkg-new", "wb") as copy:
            copy.write(edit(source.read()))
        os.chmod(path + ".dpkg-new", 0o755)
        os.rename(path + ".dpkg-new", path)

    def test_the_proxy_outlives_the_daemon_and_returns_after_a_crash_and_a_reboot(self):
        client = Client(self.host)
        run_routed(self.host, "shop", "shop.test", "--restart", "always")
        client.wait("shop.test", tls=HTTP1)
        certificate, workers = client.certificate("shop.test"), worker_pids(self.host)
        with PostLoad([client], "shop.test", pause=0.02) as load:
            self.host.kill9()
            load.wait_for_more(5)
            self.host.start()
            load.wait_for_more(20)
        self.assertEqual(load.failures, [])
        self.assertLessEqual(worker_pids(self.host), workers, "the restart caused a reload")
        self.docker("restart", "shop").check()
        client.wait("shop.test")

        pid = proxy_pid(self.host)
        self.host.run_in("kill", "-KILL", *map(str, worker_pids(self.host))).check()
        until(lambda: proxy_pid(self.host) not in (0, pid), "a new proxy runs")
        client.wait("shop.test", tls=HTTP1)

        pid = proxy_pid(self.host)
        self.docker("network", "disconnect", "panal_ingress", PROXY).check()
        until(lambda: proxy_pid(self.host) not in (0, pid), "the disconnected proxy is replaced")
        client.wait("shop.test", tls=HTTP1)

        self.host.power_off()
        self.host.power_on()
        self.host.start()
        client.wait("shop.test", tls=HTTP1)
        self.assertEqual(client.certificate("shop.test"), certificate)

    def test_haproxy_is_picked_up_when_it_is_installed_and_when_it_is_upgraded(self):
        self.hide_haproxy()
        client = Client(self.host)
        run_routed(self.host, "shop", "shop.test")
        self.assertRegex(until(lambda: ingress_warnings(self.host), "a warning"), r'on node \S+: haproxy is not installed: run "apt install haproxy"')
        self.assertIn("apt install haproxy", panal(self.host, "ingress", "ls"))
        self.install_haproxy()
        client.wait("shop.test", tls=HTTP1)
        self.assertEqual(ingress_warnings(self.host), "")

        websocket, workers = WebSocket(client, "shop.test"), worker_pids(self.host)
        self.addCleanup(websocket.sock.close)
        with PostLoad([client], "shop.test", pause=0.05) as load:
            self.install_haproxy()
            new_worker = until(lambda: worker_pids(self.host) - workers, "the new program runs").pop()
            load.wait_for_more(10)
        self.assertEqual(self.host.run_in("readlink", f"/proc/{new_worker}/exe").line, "/usr/sbin/haproxy")
        self.assertEqual((load.failures, websocket.is_open()), ([], True))

    def test_a_route_that_haproxy_rejects_is_reported_and_excluded(self):
        self.hide_haproxy()
        self.install_haproxy(lambda program: program.replace(b"replace-path\0", b"replace-none\0"))  # It no longer supports strip=yes.
        client = Client(self.host)
        run_routed(self.host, "shop", "shop.test tls=off")
        client.wait("shop.test")
        run_routed(self.host, "api", "shop.test/api tls=off strip=yes", "--label", "panal.ingress.blog=blog.test tls=off")

        def is_reported():
            self.assertEqual(client.get("shop.test").container, "shop")
            return ingress_warnings(self.host)
        self.assertRegex(until(is_reported, "a warning"), r"^[^\n]*route shop.test/api: haproxy rejected the route: [^\n]*$")
        self.assertEqual([client.get("shop.test", "/api/users").status, client.wait("blog.test").container], [503, "api"])
        self.docker("rm", "-f", "api").check()
        until(lambda: not ingress_warnings(self.host), "the warning is gone")

    def test_the_proxy_has_the_addresses_and_ports_of_traefik(self):
        self.enterContext(servers.serve_nas(self.host))
        entry_points.run_containers(self.host)
        self.docker("tag", "echo", "traefik:v3.1").check()
        self.docker("create", "--entrypoint", "traefik", *entry_points.traefik_arguments(self.host, "traefik:v3.1")).check()
        late = "192.0.2.3"
        panal(self.host, "ingress", "traefik", "on", "--set", f"listen:tls={lab.HOST_ADDRESS}:443,{late}:443", "--set", "listen:hidden=unpublished:82",
              "--set", f"listen:nas={lab.HOST_ADDRESS}:2223,{late}:2223", "--set", f"entrypoints.nas.address={late}:2223")
        entry_points.check_responses(self.host)
        self.assertRegex(panal(self.host, "ingress", "ls"), r"\*:2222/tcp +outer +1 ")
        with net.connect(self.host, lab.HOST_ADDRESS, 2223) as sock, sock.makefile("rb") as response:
            sock.settimeout(20 * lab.SLOW)
            sock.sendall(b"GET / HTTP/1.0\r\n\r\n")
            sock.shutdown(socket.SHUT_WR)
            self.assertIn(b"nas", response.read())

        # Only the default bridge is a network of Traefik's.
        for network, is_served in (("bridge", True), ("panal_ingress", False)):
            proxy = Client(self.host, self.host.inspect(PROXY)["NetworkSettings"]["Networks"][network]["IPAddress"], "host")
            proxy.wait("all.test")
            reply = self.host.run_in("curl", "-s", "--noproxy", "*", "-H", "Host: all.test", f"http://{proxy.address}:82/")
            self.assertEqual("inner" in reply.out, is_served, network)
        for source, is_served in (((), True), (("--interface", entry_points.SECOND_ADDRESS), False)):
            reply = self.host.run_in("curl", "-s", "--noproxy", "*", *source, "-H", "Host: all.test", f"http://{proxy.address}:83/")
            self.assertEqual("inner" in reply.out, is_served, source)
        self.assertIn("port 637 belongs to", panal(self.host, "ingress", "ls"))

        until(lambda: "waits for the address " + late in ingress_warnings(self.host), "the missing address is reported")
        until(lambda: "cannot listen on port 2223" in panal(self.host, "ingress", "ls"), "its route has an error")
        self.host.run_in("ip", "address", "add", late + "/32", "dev", "lo").check()
        self.docker("rm", "-f", "outer").check()
        Client(self.host, late).wait("in.test", tls=HTTP1)
        until(lambda: not entry_points.is_closed(self.host, late, 2223), "the proxy has all ports")
        # Without its TCP router, the port has the router that is on all entry points.
        until(lambda: "inner" in servers.fetch(self.host, (2222, 2222), "http://all.test/", {}), "the TCP router is gone")

        pid = proxy_pid(self.host)
        self.host.restart()
        self.docker("rm", "-f", "inner").check()
        until(lambda: entry_points.is_closed(self.host, lab.HOST_ADDRESS, 2222), "a port without routes is closed")
        self.assertEqual(proxy_pid(self.host), pid)

        self.docker("swarm", "init", "--advertise-addr", lab.HOST_ADDRESS).check()
        until(lambda: self.host.api("GET", "/panal/ingress/settings").json.get("TraefikOptions"), "the swarm has the settings")
        until(lambda: [route["ServingNodes"] for route in self.host.api("GET", "/panal/ingress").json["Routes"] if route.get("Port") == 2223] == [1],
              "the node serves the stored router")
        refused = self.host.run_in(os.path.join(lab.BIN, "panal"), "--host", "unix://" + self.host.socket, "swarm", "floating-address", "192.0.2.240")
        self.assertFails(refused, "the entry point local is only on 127.0.0.1")

        # This is what any other node sees.
        (listener,) = [line for line in panal(self.host, "ingress", "traefik", "--show").splitlines() if line.startswith("container:listener=")]
        self.docker("rm", "traefik").check()
        panal(self.host, "ingress", "traefik", "on", "--set", "container:listener=other")
        until(lambda: not proxy_pid(self.host), "the node serves none of the entry points")
        self.assertIn(listener, panal(self.host, "ingress", "ls"))

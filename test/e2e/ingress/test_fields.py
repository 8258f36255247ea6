"""The fields of panal.ingress that real sites need, and the proxy's defaults for real applications."""

import http.client
import os
import select

import lab
import net
from case import EngineCase, SwarmCase
from ingress import servers
from ingress.test_proxy import run_routed
from ingress.test_routes import login, traefik
from lab import until
from proxy_client import HTTP1, PROXY, Client, WebSocket, panal
from sso import LOGIN, SESSION, sso_mount

APR1_HASH = "$apr1$abcdefgh$h9FWgUz3n9YxylKLlR5SQ/"  # of "secret"
SLOW_HASH = "$2y$12$abcdefghijklmnopqrstuuT1Iwu6o8Wx7BoOyIMHfgVJq6JO/IJhW"  # of "secret", with the highest cost


def request(client, host, path="/", headers=None, method="GET", tls=None):
    connection = client.connection(host, tls)
    try:
        connection.request(method, path, headers=headers or {})
        response = connection.getresponse()
        response.body = response.read().decode()
        return response
    finally:
        connection.close()


class FieldsTest(EngineCase):
    images = ("echo", "nginx", "alpine")

    def setUp(self):
        super().setUp()
        self.client = Client(self.host)

    def test_sign_on_headers_paths_and_limits(self):
        self.docker("run", "-d", "--name", "sso", "--label", "panal.ingress=secure.test port=8443 protocol=https", "-v", sso_mount(self.host.scratch), "nginx").check()
        run_routed(self.host, "wiki", "wiki.test forward-auth=http://sso:9091/verify auth-headers=Remote-User hsts=365d",
                   "--label=panal.ingress.api=api.test/v1 strip=yes prefix=/api cors=https://app.test header.X-Note=a%20b request-header.X-Drop=",
                   "--label=panal.ingress.slow=limited.test rate=3/h")
        self.client.wait("wiki.test", 302, tls=HTTP1)

        with self.subTest("forward authentication"):
            refused = request(self.client, "wiki.test", "/a?b", {"X-Forwarded-Host": "open.test", "X-Panal-Backend": "unrouted"}, tls=HTTP1)
            self.assertEqual([refused.getheader(name) for name in ("Location", "Strict-Transport-Security")], [LOGIN + "?rd=wiki.test/a?b", "max-age=31536000"])
            self.assertEqual(self.client.get("wiki.test", "/api"), (401, "sign in first"))
            reply = self.client.get("wiki.test", headers={**SESSION, "Remote-User": "forged", "Remote_User": "forged"})
            self.assertEqual((reply.seen("Remote-User"), reply.seen("Remote_User")), (["valid"], []))

        with self.subTest("paths, headers and CORS"):
            response = request(self.client, "api.test", "/v1/x", {"Origin": "https://app.test", "X-Drop": "1"})
            self.assertEqual([response.getheader(name) for name in ("X-Note", "Access-Control-Allow-Origin")], ["a b", "https://app.test"])
            self.assertRegex(response.body, r"GET /api/x HTTP")
            self.assertNotIn("x-drop", response.body.lower())
            for origin, allowed in (("https://app.test", "https://app.test"), ("https://app.test.evil", None)):
                response = request(self.client, "api.test", "/v1", {"Origin": origin, "Access-Control-Request-Method": "PUT"}, "OPTIONS")
                self.assertEqual([response.getheader("Access-Control-Allow-" + name) for name in ("Origin", "Methods")], [allowed, "PUT"])
            self.assertEqual(self.client.get("api.test:8080", "/v1").seen("X-Forwarded-Port"), ["8080"])

        with self.subTest("a rate limit"):
            self.assertEqual([self.client.get("limited.test").status for _ in range(4)], [200, 200, 200, 429])

        with self.subTest("an HTTPS backend, and 32 KiB of headers in both directions"):
            large = "x" * 32768
            response = request(self.client, "secure.test", headers={"X-Large": large})
            self.assertEqual((response.body, response.getheader("X-Copy")), ("secure\nGET / HTTP/1.1", large))
            result = self.host.run_in("curl", "-ski", "--noproxy", "*", "--http2", "-H", "X-Large: " + large, "--resolve", f"secure.test:443:{lab.HOST_ADDRESS}",
                                      "https://secure.test/", netns="client").check()
            self.assertEqual((result.lines[0].strip(), large in result.out), ("HTTP/2 200", True))

        with self.subTest("a proxy that shuts down reports no internal error"), self.client.connect("wiki.test") as connection:
            connection.sendall(b"GET / HTTP/1.1\r\n")
            self.client.wait("wiki.test", 302)  # The proxy accepts connections in order.
            self.host.run_in("kill", "-USR1", str(self.host.inspect(PROXY)["State"]["Pid"])).check()
            self.client.wait("wiki.test", 0)
            connection.sendall(b"Host: wiki.test\r\n\r\n")
            self.assertEqual(connection.recv(12), b"HTTP/1.1 503")
        self.client.wait("wiki.test", 302)

        with self.subTest("the site stays closed without its authentication service"):
            self.docker("kill", "sso").check()
            self.assertIn(self.client.get("wiki.test", headers=SESSION).status, (500, 503))
            until(lambda: "forward authentication is not ready" in panal(self.host, "ingress", "ls"), "the route names the cause")
            self.docker("rm", "sso").check()
            until(lambda: 'no service with routing labels has the name "sso"' in panal(self.host, "ingress", "ls"), "the route has an error")
            self.assertIn(self.client.get("wiki.test", headers=SESSION).status, (500, 503))

    def test_traefiks_routes_to_the_host_and_the_lan(self):
        self.enterContext(servers.serve_nas(self.host))
        settings = {"TraefikLabels": True, "TraefikOptions": {**servers.STATIC, **servers.DYNAMIC, "container:networks": "front"},
                    "TrustedRanges": [lab.CLIENT_ADDRESS]}
        self.addCleanup(self.host.api, "POST", "/panal/ingress/settings", {"TraefikLabels": False, "TraefikOptions": {}, "TrustedRanges": []})
        errors = {route["Host"]: route["Error"] for route in self.host.api("POST", "/panal/ingress/preview", settings).expect().json["Routes"]}
        self.assertEqual({host for host, error in errors.items() if error}, {"h1.test", "h2.test", "login.test"})
        self.assertIn("lookup backend", errors["h1.test"])
        self.host.api("POST", "/panal/ingress/settings", settings).expect()
        self.client.wait("nas.test")
        self.docker("network", "create", "front").check()
        servers.run_containers(self.host)
        servers.check_responses(self.host, (80, 443))

        with self.subTest("a container that has never started routes to one on the host's network"):
            self.docker("create", "--label", "panal.ingress=held.test server=home port=3000", "echo").check()
            self.assertEqual(self.client.wait("held.test").container, "home")

        with self.subTest("a stopped container routes nowhere"):
            self.docker("kill", "home").check()
            self.client.wait("url.test", 503)

        with self.subTest("neither do the labels of an image"):
            self.docker("commit", *(f"--change=LABEL {key}={value}" for key, value in servers.HOME_LABELS.items()), "backend", "labeled").check()
            self.docker("rm", "home").check()
            self.docker("run", "-d", "--network", "host", "--label", "panal.ingress=chosen.test port=9091", "--volumes-from", "backend", "labeled").check()
            self.client.wait("chosen.test", 302)
            self.assertEqual([self.client.get(name).status for name in ("home.test", "url.test")], [503, 503])
            until(lambda: {route["Host"] for route in self.host.api("GET", "/panal/ingress").json["Routes"] if "from the image" in route["Error"]}
                  == {"home.test", "url.test"}, "both routes name the cause")

    def test_a_label_names_a_server(self):
        self.enterContext(servers.serve_nas(self.host))
        self.enterContext(net.name_server(self.host, {"nas.lan": lab.CLIENT_ADDRESS}))
        routes = {"nas": f"server=nas.lan port={servers.NAS_PORT}", "down": f"server={lab.CLIENT_ADDRESS} port=5001",
                  "loop": "server=host.docker.internal port=80", "socket": "port=3000 protocol=h2c", "fixed": "server=172.26.0.50 port=3000"}
        run_routed(self.host, "routes", "shop.test", *(f"--label=panal.ingress.{name}={name}.test {fields}" for name, fields in routes.items()))
        self.client.wait("shop.test", tls=HTTP1)
        until(lambda: self.try_handshake("socket.test"), "the proxy has the route")
        until(lambda: self.client.get("socket.test").status != 503, "the route has its server")
        websocket = WebSocket(self.client, "socket.test")
        with websocket.sock:
            self.assertTrue(websocket.is_open())
        self.docker("network", "create", "--subnet", "172.26.0.0/24", "apart").check()
        self.docker("run", "-d", "--network", "apart", "--ip", "172.26.0.50", "echo").check()
        self.client.wait("fixed.test")
        self.docker("kill", "routes").check()
        self.host.restart()
        self.assertEqual(self.client.wait("nas.test").container, "nas")
        self.assertEqual([self.client.get(name).status for name in ("loop.test", "down.test")], [503, 503])
        until(lambda: "cannot connect to the server" in panal(self.host, "ingress", "ls"), "the route names the cause", 40)
        self.assertRegex(panal(self.host, "ingress", "ls"), "loop.test.*its server is the proxy itself")
        self.assertEqual(self.client.get("nas.test").container, "nas")
        self.assertIn("bridge", self.host.inspect(PROXY)["NetworkSettings"]["Networks"])
        for fields, message in (("server=nas", "needs port="), ("server=localhost port=81", "use host.docker.internal")):
            self.assertIn(message, self.docker("create", "--label", "panal.ingress=bad.test " + fields, "echo").err)

    def test_wrong_passwords_are_limited_before_they_are_hashed(self):
        path = os.path.join(self.host.scratch, "users")
        with open(path, "w") as file:
            file.write(f"ana:{SLOW_HASH}\nbo:{APR1_HASH}\n")
        run_routed(self.host, "shop", "shop.test auth=users", f"--volume={path}:/run/secrets/users")
        self.client.wait("shop.test", 401)

        def status(user, password):
            return self.client.get("shop.test", headers=login(user, password)).status
        until(lambda: status("bo", "secret") != 503, "the route has its server")
        self.assertEqual([status("ana", "secret"), status("bo", "secret")], [200, 200])
        self.assertEqual({status("bo", "repeated") for _ in range(10)}, {401})
        self.assertIn(429, [status("ana", f"guess{number}") for number in range(10)])
        self.assertEqual([status("ana", "secret"), status("bo", "secret")], [200, 200])

    def test_an_application_learns_that_its_client_has_left(self):
        for name, response in (("poll", ""), ("stream", r"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n")):
            with self.subTest(name):
                self.docker("run", "-d", "--name", name, "--label", f"panal.ingress={name}.test port=3000", "alpine", "nc", "-lp", "3000", "-e",
                            "sh", "-c", f"read -r line; touch /got; printf '{response}'; cat > /dev/null").check()
                until(lambda: self.try_handshake(name + ".test"), "the proxy has the route")
                with until(lambda: self.try_open_request(name), "a request has arrived") as sock:
                    if response:
                        sock.recv(4096)
                self.host.wait_exited(name)

    def try_open_request(self, name):
        """Returns None if the proxy responds itself, because the route has no server yet or the application does not listen yet."""
        def has_arrived():
            return self.host.exec(name, "ls", "/got").code == 0
        sock = self.client.connect("")
        sock.sendall(f"GET / HTTP/1.1\r\nHost: {name}.test\r\n\r\n".encode())
        until(lambda: select.select([sock], [], [], 0)[0] or has_arrived(), "the request has arrived or has a response")
        if has_arrived():
            return sock
        sock.close()
        return None

    def try_handshake(self, host):
        try:
            return self.client.certificate(host)
        except OSError:
            return None

    def test_a_balancer_names_the_client_and_the_access_log_shows_it(self):
        self.addCleanup(panal, self.host, "ingress", "trust", "--proxy-protocol", "none")
        self.addCleanup(panal, self.host, "ingress", "log", "off")
        panal(self.host, "ingress", "trust", "--proxy-protocol", lab.CLIENT_ADDRESS)
        self.assertEqual(panal(self.host, "ingress", "log", "on"), "on\n")
        run_routed(self.host, "shop", "shop.test allow=198.51.100.0/24")

        def status(source, port=80):
            try:
                with net.connect(self.host, lab.HOST_ADDRESS, port) as plain:
                    plain.settimeout(20 * lab.SLOW)
                    plain.sendall(f"PROXY TCP4 {source} 192.0.2.1 5555 {port}\r\n".encode())
                    with HTTP1.wrap_socket(plain, server_hostname="shop.test") if port == 443 else plain as sock:
                        sock.sendall(b'GET /a"b HTTP/1.1\r\nHost: shop.test\r\n\r\n')
                        response = http.client.HTTPResponse(sock)
                        response.begin()
                        return response.status
            except OSError:
                return 0
        until(lambda: status("198.51.100.7") == 200, "the client is admitted")
        self.assertEqual((status("203.0.113.7"), self.client.try_get("shop.test").status), (403, 0))
        until(lambda: "203.0.113.7" in self.docker("logs", PROXY).out, "the request is logged")
        self.assertRegex(self.docker("logs", PROXY).out, r'(?m)^198\.51\.100\.7 - - \[.*\] "GET /a#22b HTTP/1.1" 200 \d+ "shop.test" ')

        panal(self.host, "ingress", "trust", "--proxy-protocol", "192.0.2.99")
        until(lambda: status("198.51.100.7") == 400, "only a trusted balancer may name the client")

        panal(self.host, "ingress", "trust", "--proxy-protocol", "192.0.2.0/24")
        until(lambda: [status("198.51.100.7", port) for port in (80, 443)] == [200, 200], "a balancer in the subnet names the client")
        self.assertEqual([self.client.get("shop.test", tls=tls).status for tls in (None, HTTP1)], [403, 403])
        panal(self.host, "ingress", "trust", "--proxy-protocol", "192.0.2.0/28")
        until(lambda: status("198.51.100.7") == 400, "a peer outside the subnet cannot name the client")


class BalancingTest(SwarmCase):
    long = True
    managers, workers = 1, 1
    images = ("echo",)

    def test_every_node_reaches_a_service_on_the_host_network(self):
        manager, clients = self.cluster.host(1), [Client.of_node(self.cluster, number) for number in self.cluster.numbers]
        self.create("home", "--hostname", "home", "--network", "host", "--constraint", "node.role==worker", image="echo")
        with self.subTest("a router in a file, while no service has routes"):
            self.addCleanup(manager.api, "POST", "/panal/ingress/settings", {"TraefikLabels": False, "TraefikOptions": {}})
            options = {**servers.STATIC, "http.routers.r.rule": "Host(`file.test`)", "http.routers.r.service": "s",
                       "http.services.s.loadbalancer.servers[0].url": f"http://{self.cluster.address(2)}:3000"}
            manager.api("POST", "/panal/ingress/settings", {"TraefikLabels": True, "TraefikOptions": options}).expect()
            self.assertEqual([client.wait("file.test", tls=HTTP1).container for client in clients], ["home", "home"])
            self.assertEqual(*(client.certificate("file.test") for client in clients))

        self.docker("service", "update", "-d", "--label-add", "panal.ingress=home.test port=3000", "home").check()
        self.assertEqual([client.wait("home.test").container for client in clients], ["home", "home"])
        until(lambda: [(route["Tasks"], route["ServingNodes"], route["Error"]) for route in manager.api("GET", "/panal/ingress").json["Routes"]]
              == [(1, 2, "")] * 2, "both routes are healthy")

        worker = self.docker("node", "ls", "-q", "--filter", "role=worker").check().lines[0]
        self.addCleanup(self.docker, "node", "update", "--label-rm", "panal.ingress", worker)
        self.docker("node", "update", "--label-add", "panal.ingress=no", worker).check()
        until(lambda: self.cluster.host(2).api("GET", f"/containers/{PROXY}/json").status == 404, "the worker has no proxy")
        self.assertEqual(clients[0].get("home.test").container, "home")

    def test_a_session_stays_on_its_task_on_every_node_and_two_services_share_a_router(self):
        manager, clients = self.cluster.host(1), [Client.of_node(self.cluster, number) for number in self.cluster.numbers]
        self.addCleanup(panal, manager, "ingress", "traefik", "off")
        panal(manager, "ingress", "traefik", "on")
        for name in ("blue", "green"):
            self.create(name, "--hostname", name, *traefik({"routers.shop.rule": "Host(`shop.test`)", "services.s.loadbalancer.sticky.cookie": "true"}), image="echo")
        for client in clients:
            until(lambda: {client.try_get("shop.test").container for _ in range(4)} == {"blue", "green"}, "both services receive requests")

        first = request(clients[0], "shop.test")
        name, cookie = first.body.splitlines()[0], {"Cookie": first.getheader("Set-Cookie").partition(";")[0]}
        responses = [request(client, "shop.test", headers=cookie) for client in clients * 4]
        self.assertEqual({(response.body.splitlines()[0], response.getheader("Set-Cookie")) for response in responses}, {(name, None)})
        self.docker("service", "rm", name).check()
        until(lambda: clients[1].try_get("shop.test", headers=cookie).container == ({"blue", "green"} - {name}).pop(), "the other service takes over")
        clients[1].wait("shop.test", tls=HTTP1)

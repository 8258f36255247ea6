"""What the routes of the HTTP ingress do with requests: Panal's labels, Traefik's labels, and what users see of them."""

import base64
import gzip
import http.client
import json
import os

import lab
from case import SwarmCase
from lab import until
from proxy_client import HTTP1, Client, make_certificate, proxy_pid

PANAL = os.path.join(lab.BIN, "panal")
HASH = "$2y$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW"  # of "secret", as htpasswd -B writes it
ELSEWHERE = "198.51.100.0/24"  # no test client has such an address


def login(user="ana", password="secret"):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def labels(pairs, prefix=""):
    return [word for key, value in pairs.items() for word in ("--label", f"{prefix}{key}={value}")]


def traefik(pairs):
    """The keys follow "traefik.http."."""
    return ["--label", "traefik.enable=true", *labels({"services.s.loadbalancer.server.port": 3000, **pairs}, "traefik.http.")]


class RoutesCase(SwarmCase):
    managers, workers = 1, 1
    images = ("echo", "alpine", "hostname")

    def setUp(self):
        super().setUp()
        self.client = Client.of_node(self.cluster, 2)

    def panal(self, *arguments, node=1):
        host = self.cluster.host(node)
        return host.run_in(PANAL, "-H", "unix://" + host.socket, *arguments)

    def setting(self, name, value, default):
        self.addCleanup(lambda: self.panal("ingress", name, default).check())
        self.panal("ingress", name, value).check()

    def routes(self):
        return {row["Route"]: row for row in map(json.loads, self.panal("ingress", "ls", "--format", "json").check().lines)}

    def echo(self, name, *options):
        """Creates a service that responds with its name and the request."""
        return self.docker("service", "create", "-d", "--name", name, "--hostname", name, *options, "echo")

    def send(self, host, path="/", headers=None, method="GET", sni=None):
        """Sends the host and the path exactly as they are given."""
        with self.client.connect(sni or "", HTTP1 if sni else None) as sock:
            lines = [f"{method} {path} HTTP/1.1", f"Host: {host}", *(f"{name}: {value}" for name, value in (headers or {}).items())]
            sock.sendall(("\r\n".join(lines) + "\r\n\r\n").encode())
            response = http.client.HTTPResponse(sock)
            response.begin()
            response.body = response.read()
            return response

    def assertReaches(self, host, path, service, forwarded_path=None, headers=None):
        response = self.send(host, path, headers)
        self.assertEqual((response.status, *response.body.decode().splitlines()[:2]), (200, service, f"GET {forwarded_path or path} HTTP/1.1"), host + path)

    def assertRedirects(self, host, path, status, location, **options):
        response = self.send(host, path, **options)
        self.assertEqual((response.status, response.getheader("Location")), (status, location))


class LabelTest(RoutesCase):
    def test_the_dry_run_names_a_server_that_only_one_node_has(self):
        def result(host, *options):
            options += ("entrypoints.web.address=:80", "http.routers.a.rule=Host(`a.test`)", "http.routers.a.service=a",
                        f"http.services.a.loadbalancer.servers[0].url=http://{host}:3000")
            return self.panal("ingress", "traefik", "--dry-run", "--format", "{{.Result}}:{{.Reason}}", *("--set=" + option for option in options)).check().line

        self.docker("create", "--name", "storage", "echo").check()
        self.addCleanup(self.docker, "rm", "storage")
        gateway = self.cluster.host(1).inspect("bridge", "network")["IPAM"]["Config"][0]["Gateway"]
        for host in ("host.docker.internal", "storage", gateway):
            self.assertIn("differs:each node sends its requests to its own " + host, result(host))
            self.assertEqual(result(host, f"host:{host}={self.cluster.address(1)}"), "same:")

    def test_hosts_paths_passwords_and_allowlists(self):
        self.docker("secret", "create", "admins", "-", input=f"# staff\nana:{HASH}\n").check()
        self.echo("shop", *labels({
            "": "shop.test,*.shop.test port=3000",
            ".admin": "shop.test/admin port=3000 auth=admins",
            ".docs": "shop.test/admin/docs port=3000",
            ".ops": f"shop.test/ops,ops.shop.test port=3000 allow={ELSEWHERE}",
            ".lan": "lan.test port=3000 allow=0.0.0.0/0",
            ".www": "www.shop.test redirect=shop.test"}, "panal.ingress")).check()
        self.echo("api", "--label", "panal.ingress=shop.test/api port=3000 strip=yes").check()
        until(lambda: self.client.try_get("shop.test", "/api").container == "api", "the route of api is live")
        self.client.wait("shop.test")

        with self.subTest("routing"):
            for host, path in (("shop.test", "/apis"), ("SHOP.test.:80", "/"), ("a.shop.test", "/api"), ("lan.test", "/"), ("shop.test", "/a//B%2fc;d?e=/../")):
                self.assertReaches(host, path, "shop")
            self.assertReaches("shop.test", "/api/users?id=1", "api", "/users?id=1")
            self.assertReaches("shop.test", "/api?id=1", "api", "/?id=1")
            self.assertEqual(self.client.get("shop.test", "/api/x").seen("X-Forwarded-Prefix"), ["/api"])
            self.assertRedirects("www.shop.test", "/a?b", 308, "http://shop.test/a?b")
            self.assertEqual([self.send(host).status for host in ("other.test", "a.b.shop.test")], [404, 404])

        with self.subTest("passwords"):
            for _ in range(2):  # The second round is answered from the proxy's cache.
                self.assertReaches("shop.test", "/admin/users", "shop", headers=login())
                for headers in ({}, login(password="wrong"), login(user="bo"), {"Authorization": ""}):
                    self.assertEqual(self.send("shop.test", "/admin", headers).status, 401)
            self.assertReaches("shop.test", "/admin/docs/a", "shop")

        with self.subTest("no other spelling reaches a protected path or host"):
            for path in ("/admin/", "/admin?x", "//admin", "/./admin", "/x/../admin", "/x/%2e%2E/admin", "/x/..%2fadmin", "/x/%252e%252e/admin", "/x/..;/admin",
                         "/x\\..\\admin", "/%61dmin", "/%2561dmin", "/ADMIN", "/admin;x", "/;x/admin", "/;x%2fy/admin", "/%2fadmin", "/admin%2fx", "/admin%00",
                         "/admin%20", "/admin%3f", "/admin#x", "/admin%", "/\\admin", "/admin/docs/../users", "/%61dmin/DOCS", "admin", "x/admin",
                         "http://shop.test/admin", "/ops", "/OPS/x"):
                self.assertIn(self.send("shop.test", path, {"X-Forwarded-For": "198.51.100.1"}).status, (400, 401, 403), path)
            for host in ("ops.shop.test", "OPS.shop.test.", "ops.shop.test:80", "ops:1@x.shop.test", "ops.shop.test, x.shop.test", "x.shop.test/"):
                self.assertIn(self.send(host).status, (400, 403), host)
            self.assertNotEqual(self.send("x.shop.test", "http://ops.shop.test/").status, 200)

        with self.subTest("the name in the TLS handshake selects only the certificate"):
            self.client.wait("lan.test", tls=HTTP1)
            self.assertEqual([self.send(host, path, sni="lan.test").status for host, path in (("ops.shop.test", "/"), ("shop.test", "/admin"))], [403, 401])

        with self.subTest("forwarding headers"):
            forged = {"X-Forwarded-For": "192.0.2.77, 198.51.100.1", "X_Forwarded_For": "198.51.100.1", "X-Forwarded-Proto": "https", "X-Forwarded-Port": "1"}
            reply = self.client.get("shop.test", headers=forged)
            [address] = reply.seen("X-Real-IP")
            self.assertEqual([reply.seen(name) for name in forged], [[address], [], ["http"], ["80"]])
            self.setting("trust", address, "none")
            until(lambda: self.send("ops.shop.test", headers=forged).status == 200, "the allowlist applies to the forwarded address")
            reply = self.client.get("shop.test", headers=forged)
            self.assertEqual([reply.seen(name) for name in ("X-Forwarded-For", "X-Real-IP", "X-Forwarded-Proto")],
                             [[f"192.0.2.77, 198.51.100.1, {address}"], ["198.51.100.1"], ["https"]])
            self.assertEqual(self.send("ops.shop.test", headers={"X-Forwarded-For": "198.51.100.1, 192.0.2.77"}).status, 403)

        with self.subTest("invalid and conflicting labels"):
            for label, text in (("shop.test/api/ port=80", "already routed to api"), ("new.test prot=80", "did you mean port"),
                                ("new.test port=80 auth=nobody", "not found"), ("new.test port=80\n  server x 192.0.2.1", "FIELD=VALUE")):
                self.assertFails(self.echo("new", "--label", "panal.ingress=" + label), text)
            self.assertFails(self.docker("service", "update", "-d", "--label-add", "panal.ingress=lan.test port=80", "api"), "already routed to shop")
            self.assertFails(self.echo("new", "--container-label", "panal.ingress=new.test"), "deploy.labels")
            self.assertFails(self.docker("service", "create", "-d", "--label", "panal.ingress=new.test", "alpine"), "needs port=PORT")
            self.assertFails(self.docker("secret", "rm", "admins"), "in use")

    def test_a_running_service_gets_a_route_with_its_defaults_and_a_node_opts_out(self):
        self.echo("web").check()
        self.cluster.wait_tasks("web", 1)
        self.docker("service", "update", "-d", "--label-add", "panal.ingress=web.test", "web").check()
        self.client.wait("web.test", tls=HTTP1)
        self.assertEqual(self.inspect("web")["Spec"]["TaskTemplate"].keys() & {"Networks", "HTTPNetwork"}, set())
        until(lambda: self.routes()["web.test"]["Nodes"] == "2/2", "both nodes serve")
        row = self.routes()["web.test"]
        self.assertEqual([row[name] for name in ("Service", "Tasks", "Certificate", "Error")], ["web", "1", "internal", ""])
        self.assertRegex(row["Expires"], r"^\d{4}-\d\d-\d\d$")
        self.assertTable(self.panal("ingress", "ls"), "ROUTE", "SERVICE", "TASKS", "NODES", "CERTIFICATE", "EXPIRES", "ERROR")
        self.assertIn("on a manager", self.panal("ingress", "ls", node=2).check().err)

        self.docker("service", "scale", "-d", "web=0").check()
        self.assertNotIn("web", self.client.wait("web.test", 503).text)
        self.assertEqual(self.routes()["web.test"]["Error"], "no task is ready")
        self.assertIn("[ingress] The route web.test of web fails: no task is ready.", self.panal("doctor").out)

        self.assertFails(self.docker("node", "update", "--label-add", "panal.ingress=off", "node2"), "must be yes or no")
        self.addCleanup(self.docker, "node", "update", "--label-rm", "panal.ingress", "node2")
        self.docker("node", "update", "--label-add", "panal.ingress=no", "node2").check()
        until(lambda: proxy_pid(self.cluster.host(2)) == 0, "node2 has no proxy")
        self.assertEqual(self.routes()["web.test"]["Nodes"], "1/1")

    def test_traefik_labels(self):
        self.docker("network", "create", "--driver", "overlay", "traefik-public").check()
        self.echo("webapp", "--network", "traefik-public", "--replicas", "2", *traefik({"routers.webapp.rule": "Host(`webapp.local`)"})).check()
        self.assertEqual(self.routes(), {})
        self.setting("traefik", "on", "off")
        self.assertEqual(self.client.wait("webapp.local").container, "webapp")

        created = self.echo("app", *traefik({
            "routers.site.rule": "Host(`app.test`)",
            "routers.site.middlewares": "old,headers@docker",
            "routers.sso.rule": "Host(`app.test`) && PathPrefix(`/sso`)",
            "routers.sso.middlewares": "sso",
            "routers.api.rule": "Host(`app.test`) && (PathPrefix(`/api`) || Path(`/health`))",
            "routers.api.middlewares": "users,strip,add",
            "routers.lan.rule": "Host(`lan.test`)",
            "routers.lan.middlewares": "lan",
            "routers.plain.rule": "Host(`secure.test`)",
            "routers.plain.entrypoints": "web",
            "routers.plain.middlewares": "https",
            "routers.secure.rule": "Host(`secure.test`) || Host(`only.test`)",
            "routers.secure.priority": "1",
            "routers.secure.tls": "true",
            "middlewares.old.redirectregex.regex": r"^http://app\.test/old/(.*)",
            "middlewares.old.redirectregex.replacement": "http://app.test/new%20/${1}",
            "middlewares.headers.headers.customrequestheaders.X-In": "it's 100% \"${PATH}\" %[src] #1",
            "middlewares.headers.headers.customrequestheaders.X-Drop": "",
            "middlewares.headers.headers.customresponseheaders.X-Out": "a b",
            "middlewares.gzip.compress": "true",
            "middlewares.sso.forwardauth.address": "http://sso",
            "middlewares.users.basicauth.users": "ana:" + HASH,
            "middlewares.strip.stripprefix.prefixes": "/api",
            "middlewares.add.addprefix.prefix": "/v1",
            "middlewares.lan.ipallowlist.sourcerange": ELSEWHERE + ", ::1",
            "middlewares.https.redirectscheme.scheme": "https"})).check()
        self.assertRegex(created.err + created.out, "app.test/sso returns 503: .*forwardauth")
        self.client.wait("app.test")
        self.assertEqual([self.send("app.test", path).status for path in ("/sso/x", "/SSO", "/api", "/health", "/health/x")], [503, 400, 401, 401, 200])
        self.assertIn("forwardauth", self.routes()["app.test/sso"]["Error"])
        self.assertReaches("app.test", "/api/x?y", "app", "/v1/x?y", login())
        self.assertEqual(self.send("app.test", "/api/../x", login()).status, 400)
        self.assertEqual(self.send("lan.test").status, 403)
        reply = self.client.get("app.test", headers={"X-Drop": "1"})
        self.assertEqual([reply.seen(name) for name in ("X-In", "X-Drop", "X-Panal-URL")], [["it's 100% \"${PATH}\" %[src] #1"], [], []])
        self.assertEqual(self.send("app.test").getheader("X-Out"), "a b")
        self.assertRedirects("app.test", "/old/a?b", 302, "http://app.test/new%20/a?b")
        self.assertRedirects("secure.test", "/a?b", 307, "https://secure.test/a?b", method="POST")
        self.assertRedirects("only.test", "/", 308, "https://only.test/")
        self.assertEqual(self.client.wait("secure.test", tls=HTTP1).container, "app")

        self.create("text", *traefik({"routers.text.rule": "Host(`text.test`)", "routers.text.middlewares": "gzip@swarm"}))  # app defines it
        plain = self.client.wait("text.test").text
        self.assertEqual(gzip.decompress(self.send("text.test", headers={"Accept-Encoding": "gzip"}).body).decode(), plain)


class SecretTest(RoutesCase):
    long = True

    def test_a_route_follows_its_certificate_and_its_passwords(self):
        path, certificate = make_certificate(self.cluster.host(1).scratch, "shop.test")
        self.docker("secret", "create", "site", path).check()
        self.docker("secret", "create", "admins", "-", input="ana:" + HASH).check()
        self.echo("shop", "--label", "panal.ingress=shop.test port=3000 tls=secret:site auth=admins").check()
        self.client.wait("shop.test", 401, tls=HTTP1)
        until(lambda: self.client.certificate("shop.test") == certificate, "the secret's certificate is served")
        self.assertRedirects("shop.test", "/a?b", 308, "https://shop.test/a?b")
        until(lambda: self.send("shop.test", headers=login(), sni="shop.test").status == 200, "ana is let in")
        self.assertEqual(self.routes()["shop.test"]["Certificate"], "secret")
        self.docker("run", "-d", "--name", "blog", "--label", "panal.ingress=shop.test/blog", "echo").check()
        until(lambda: self.routes().get("shop.test/blog", {}).get("Certificate") == "swarm", "a container's route shows the swarm's certificate")
        self.docker("rm", "-f", "blog").check()

        host = self.cluster.host(1)
        host.run_in(PANAL, "-H", "unix://" + host.socket, "secret", "update", "admins", "-", input="bo:" + HASH).check()
        until(lambda: self.send("shop.test", headers=login(), sni="shop.test").status == 401, "ana's password is revoked")
        self.assertEqual(self.send("shop.test", headers=login("bo"), sni="shop.test").status, 200)

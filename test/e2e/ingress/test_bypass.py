"""No router and no forwarding header opens what a password or an allowlist protects."""

import http.client

from ingress.test_routes import HASH, RoutesCase, login, traefik
from lab import until
from proxy_client import HTTP1


class BypassTest(RoutesCase):
    def test_a_router_for_http_does_not_open_what_https_protects(self):
        def pair(name, rule, middlewares, secure_rule=None):
            return {f"routers.{name}.rule": rule, f"routers.{name}.entrypoints": "web", f"routers.{name}.priority": "100",
                    f"routers.{name}-tls.rule": secure_rule or rule, f"routers.{name}-tls.entrypoints": "websecure",
                    f"routers.{name}-tls.middlewares": middlewares}

        self.setting("traefik", "on", "off")
        self.echo("other", *traefik({"routers.other.rule": "Host(`x.wild.test`)", "routers.other.entrypoints": "web"})).check()
        self.echo("app", *traefik({
            **pair("password", "Host(`password.test`)", "users"),
            **pair("sso", "Host(`sso.test`)", "sso"),
            **pair("open", "Host(`open.test`)", ""),
            **pair("paths", "Host(`paths.test`)", "users", "Host(`paths.test`) && PathPrefix(`/admin`)"),
            **pair("wild", "Host(`y.wild.test`)", "users", "Host(`*.wild.test`)"),
            "middlewares.sso.forwardauth.address": "http://sso",
            "middlewares.users.basicauth.users": "ana:" + HASH})).check()
        self.client.wait("open.test")
        self.client.wait("password.test", 401, tls=HTTP1)

        for host, path in (("password.test", "/a?b"), ("sso.test", "/"), ("paths.test", "/admin/x"), ("x.wild.test", "/"), ("y.wild.test", "/")):
            with self.subTest(host):
                self.assertRedirects(host, path, 308, f"https://{host}{path}")
        self.assertEqual(self.send("password.test", headers=login(), sni="password.test").status, 200)
        self.assertReaches("paths.test", "/", "app")
        self.assertEqual([self.send("paths.test", path).status for path in ("/ADMIN", "//admin", "/x/../admin")], [400] * 3)

    def test_a_rule_with_conditions_does_not_open_a_protected_path(self):
        open_rules = {"pattern": r"HostRegexp(`^pattern\.test$`)", "method": "Host(`method.test`) && Method(`GET`)",
                      "path": "Host(`path.test`) && PathRegexp(`^/.*`)"}
        labels = {"middlewares.users.basicauth.users": "ana:" + HASH}
        for name, rule in open_rules.items():
            labels |= {f"routers.{name}.rule": rule, f"routers.{name}.priority": "1", f"routers.{name}.entrypoints": "web",
                       f"routers.{name}-admin.rule": f"Host(`{name}.test`) && PathPrefix(`/admin`)", f"routers.{name}-admin.entrypoints": "web",
                       f"routers.{name}-admin.middlewares": "users"}
        self.setting("traefik", "on", "off")
        self.echo("app", *traefik(labels)).check()

        for host in (name + ".test" for name in open_rules):
            with self.subTest(host):
                self.client.wait(host)
                statuses = {"/admin": 401, "//admin": 400, "/%61dmin": 400, "/ADMIN": 400, "/;x/admin": 400, "//other": 200, "/OTHER": 200}
                self.assertEqual({path: self.send(host, path).status for path in statuses}, statuses)
                self.assertEqual(self.send(host, "/admin", headers=login()).status, 200)

    def forwarded(self, host, *lines):
        """Sends these header lines, and returns the status and the body."""
        with self.client.connect("") as sock:
            sock.sendall("".join(line + "\r\n" for line in ("GET / HTTP/1.1", f"Host: {host}", *lines, "")).encode())
            response = http.client.HTTPResponse(sock)
            response.begin()
            return response.status, response.read().decode()

    def test_an_allowlist_never_takes_a_trusted_proxy_for_its_client(self):
        self.echo("app", "--label", "panal.ingress=open.test port=3000").check()
        [proxy] = self.client.wait("open.test").seen("X-Real-IP")
        self.setting("trust", proxy, "none")
        self.docker("service", "update", "-d", "--label-add", f"panal.ingress.lan=lan.test port=3000 allow={proxy},192.0.2.0/24,2001:db8:1::/48", "app").check()
        until(lambda: self.client.try_get("lan.test", headers={"X-Forwarded-For": "203.0.113.9"}).status == 403, "the proxy is trusted")
        self.client.wait("lan.test")

        allowed = [["192.0.2.1"], ["192.0.2.1:5555"], ["2001:db8:1::9"], ["[2001:DB8:1::9]:5555"], ["unknown, 192.0.2.1"], ["203.0.113.9", "192.0.2.1"],
                   ["192.0.2.1", proxy], [f"192.0.2.1, {proxy}, {proxy}, {proxy}"]]
        denied = [["[2001:db8::9]:5555"], ["203.0.113.9:5555"], ["unknown"], ["_hidden"], [""], ["192.0.2.1,"], ["192.0.2.1", ""], ["192.0.2.1", "unknown"],
                  ["192.0.2.1", "203.0.113.9"], ['192.0.2.1, ", 203.0.113.9'], ["192.0.2.1.example.org"], ["192.0.2.1 203.0.113.9"], ["192.0.2.01"],
                  ["192.0.2.256"], ["fe80::1%eth0"], [f"unknown, {proxy}"], [f"203.0.113.9, {proxy}, {proxy}, {proxy}, {proxy}"]]
        for status, cases in ((200, allowed), (403, denied)):
            for values in cases:
                with self.subTest(values):
                    self.assertEqual(self.forwarded("lan.test", *(f"X-Forwarded-For: {value}" for value in values))[0], status)
        for line in ("Forwarded: for=203.0.113.9", "X-Real-IP: 203.0.113.9"):
            with self.subTest(line):
                self.assertEqual(self.forwarded("lan.test", line)[0], 403)

        with self.subTest("what the application sees"):
            self.assertEqual(self.client.get("open.test", headers={"X-Forwarded-For": "unknown"}).seen("X-Real-IP"), [])
            self.assertEqual(self.client.get("open.test").seen("X-Forwarded-For"), [proxy])
            _, text = self.forwarded("open.test", "X-Forwarded-For: 203.0.113.9", f"X-Forwarded-For: {proxy}")
            self.assertIn(f"x-forwarded-for: 203.0.113.9, {proxy}, {proxy}", text.lower())

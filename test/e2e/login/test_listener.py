"""What the web UI's port permits: without a login, with each role, and at its limits."""

import gzip
import os
import unittest

from access.test_routes import ROLES, concrete_path
from case import _Case
from cluster import OTHER_CLIENT
from lab import until
from login.browser import PORT, Browser
from login.test_login import LoginCase
from networking import firewalls
from panal_cli import panal
from users import User


# These routes get a registry on the test host's loopback, where nothing listens, and this service a name that is not random.
REGISTRY = "127.0.0.1:9"
PATHS = {"/distribution/{*}/json": f"/distribution/{REGISTRY}/shop/json", "/images/search": f"/images/search?term={REGISTRY}/shop"}
BODIES = {"/auth": {"username": "u", "password": "p", "serveraddress": REGISTRY}, "/services/create": {"Name": "shop_missing"}}


def read_errors(response):
    return response.read() if response.status >= 400 else b""


class ListenerTest(LoginCase):
    images = ()

    def browser(self):
        browser = Browser(self.cluster)
        browser.keeps_alive = True
        self.addCleanup(browser.close)
        return browser

    def test_every_route_without_a_login_and_with_each_role(self):
        admin, stranger = self.enable(), self.browser()
        table = self.cluster.host(1).api("GET", "/panal/routes").expect().json
        routes = [(route["Method"], PATHS.get(route["Path"], concrete_path(route["Path"]))) for route in table]
        self.assertGreater(len(routes), 190)

        account = [("GET", "/session"), ("DELETE", "/session"), ("DELETE", "/session/logins/x"), ("POST", "/session/password"), ("POST", "/session/totp"),
                   ("POST", "/session/totp/remove")]
        for stranger.token in ("", "admin." + "0" * 64):
            protected = [*account, *((method, "/engine" + path) for method, path in routes)]
            self.assertEqual([route for route in protected if stranger.request(*route).status != 401], [])
        # Without the prefix, not even a login reaches the API.
        for stranger.token in ("", admin.token):
            self.assertEqual([route for route in routes if route[1] != "/session" and stranger.request(*route).status != 404], [])

        different = []
        for role, flags in {**ROLES, "root": ("--role", "admin")}.items():
            user = self.enterContext(User(self.cluster, role, *flags).keep_alive())
            browser = self.browser().invited(role)
            for method, path in routes:
                # An admin's writes would end the swarm, and nothing is denied to that role.
                if role == "root" and method != "GET":
                    continue
                responses = user.api(method, path, BODIES.get(path), read=read_errors), browser.request(method, "/engine" + path, BODIES.get(path), read=read_errors)
                expected, actual = ((403 if response.status == 401 else response.status, response.body) for response in responses)
                if expected != actual:
                    different.append((role, method, path, expected, actual))
        self.assertEqual(different, [])
        self.assertEqual(self.browser().invited("reader").request("GET", "/engine/swarm").json, User(self.cluster, "other", "--role", "read").api("GET", "/swarm").json)

    def test_files_headers_and_limits(self):
        admin, stranger = self.enable(), Browser(self.cluster, source=OTHER_CLIENT)
        page = stranger.request("GET", "/").expect()
        self.assertIn(b'<meta name="server" content="daemon">', page.body)
        self.assertIn("default-src 'none'", page.headers["Content-Security-Policy"])
        script = stranger.request("GET", "/app.js", headers={"Accept-Encoding": "gzip"}).expect()
        self.assertEqual(gzip.decompress(script.body), stranger.request("GET", "/app.js").body)
        stranger.request("GET", "/app.js", headers={"If-None-Match": script.headers["ETag"]}).expect(304)
        self.assertEqual(admin.request("GET", "/engine/info").expect().headers["Cache-Control"], "no-store")

        # An application on another port of the same host is another website.
        host = self.cluster.address(1)
        admin.request("GET", "/engine/info", headers={"Origin": f"https://{host}:{PORT}"}).expect(200)
        admin.request("GET", "/engine/info", headers={"Origin": f"https://{host}"}).expect(403)
        stranger.request("POST", "/session", "{}", headers={"Content-Type": "text/plain"}).expect(400)
        stranger.request("POST", "/session", {"Password": "x" * 5000}).expect(413)
        with stranger.connect() as upload, self.assertRaises(OSError):
            upload.sendall(b"POST /engine/images/load HTTP/1.1\r\nHost: x\r\nContent-Length: 67108864\r\n\r\n" + bytes(64 << 20))
        for body in ("", "[", '{"User": 1}'):
            stranger.request("POST", "/session", body).expect(400)

        streams = [self.opened(admin.socket("/engine/events")) for _ in range(64)]
        self.assertEqual(self.opened(admin.socket("/engine/events")).close_code(), 4429)
        streams.pop().sock.close()
        until(lambda: self.opened(admin.socket("/engine/info")).close_code() == 1000, "a stream is permitted again")

        idle = [self.enterContext(stranger.connect()) for _ in range(40)]
        for connection in idle[:8]:
            connection.settimeout(20)  # shorter than the deadline that would also close it
            self.assertEqual(connection.recv(1), b"")
        self.assertTrue(stranger.is_served())
        self.docker("volume", "create", "still-open").check()
        streams[0].read_until(b"still-open")


class FirewallTest(_Case):
    @unittest.skipUnless(os.path.isdir(firewalls.PACKAGES), firewalls.NO_PACKAGES)
    def test_the_port_is_open_only_while_the_web_ui_is_on(self):
        host = firewalls.FirewallHost(images=())
        host.at_boot = ("enable_ufw",)
        self.enterContext(host)

        def is_open():
            return f"--dport {PORT}" in host.run_in("iptables", "-S", "PANAL-INPUT").out

        self.assertFalse(is_open())
        panal(host, "ui", "enable").check()
        until(is_open, "the port is open")
        panal(host, "ui", "disable").check()
        until(lambda: not is_open(), "the port is closed")

"""The web UI that the daemon serves: its switch, invitations, passwords, TOTP and logins."""

import base64
import hashlib
import json
import os
import subprocess
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import net
from case import OwnClusterCase
from cluster import CLIENT, OTHER_CLIENT
from lab import until
from login.browser import PASSWORD, PORT, Browser, invitation_in, totp_code
from panal_cli import panal
from talk import LONGEST_WAIT, SLOW


class LoginCase(OwnClusterCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def panal(self, *words, node=1):
        return panal(self.cluster.host(node), *words)

    def enable(self):
        return Browser(self.cluster).accept(self.panal("ui", "enable").check().out)

    def assertReason(self, response, status, reason):
        self.assertEqual((response.status, response.json.get("reason")), (status, reason), response.body)

    def opened(self, socket):
        self.addCleanup(socket.sock.close)
        return socket


class SingleServerTest(LoginCase):
    formed = False

    def test_from_the_first_link_to_switching_it_off(self):
        host, browser = self.cluster.host(1), Browser(self.cluster)
        self.assertFalse(browser.is_served())
        self.assertEqual(self.panal("ui", "status").check().out, "The web UI is off.\n")

        printed = self.panal("ui", "enable").check().out
        self.assertIn(f"https://{self.cluster.address(1)}:{PORT}/#/invite/", printed)
        with browser.connect() as connection:
            fingerprint = hashlib.sha256(connection.getpeercert(binary_form=True)).digest().hex(":").upper()
        self.assertIn(fingerprint, printed)
        self.assertReason(browser.log_in("admin", ""), 403, "wrong-password")

        replaced, invitation = invitation_in(printed), invitation_in(self.panal("ui", "enable").check().out)
        for wrong in (replaced, ""):
            self.assertReason(browser.post("/session/accept", Invitation=wrong, Password=PASSWORD), 410, "invalid-invitation")
        self.assertEqual(browser.post("/session/invitation", Invitation=invitation).expect().json["User"], "admin")
        self.assertReason(browser.post("/session/accept", Invitation=invitation, Password="short"), 400, "weak-password")
        with ThreadPoolExecutor(3) as pool:
            uses = pool.map(lambda _: browser.post("/session/accept", Invitation=invitation, Password=PASSWORD).status, range(3))
        self.assertEqual(sorted(uses), [200, 410, 410])
        self.assertEqual(browser.whoami(), "admin")
        self.assertNotIn("invite", self.panal("ui", "enable").check().out)

        host.restart()
        self.assertEqual(browser.whoami(), "admin")
        self.cluster.form_swarm()
        until(lambda: self.panal("user", "ls", "-q").lines == ["admin"] and browser.is_served(), "the swarm has the users")
        self.assertEqual(browser.whoami(), "admin")
        self.assertIn(fingerprint, self.panal("ui", "status").check().out)

        backup = self.panal("swarm", "backup", "-").check().out
        self.docker("swarm", "leave", "--force").check()
        until(lambda: not browser.is_served(), "the web UI has gone with the swarm")
        panal(host, "swarm", "restore", "--advertise-addr", self.cluster.address(1), "-", input=backup.encode()).check()
        until(browser.is_served, "the web UI is restored")
        browser.log_in("admin").expect()

        self.assertFails(self.panal("ui", "enable", "--port", "2377"), "nothing was changed", "--port")
        host.restart()
        until(browser.is_served, "the earlier port is open")
        with browser.connect() as connection:
            connection.sendall(b"POST /session HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n"
                               b"2\r\n{}\r\n0\r\n\xffA: b\r\n\r\n")
            self.assertIn(b" 400 ", connection.recv(100))
        self.panal("ui", "enable", "--port", "8443").check()
        self.assertFalse(browser.is_served())
        browser.port = 8443
        stream, feed = self.opened(browser.socket("/engine/events")), self.opened(browser.socket("/engine/panal/changes"))
        feed.read_until(b'"all":true')

        self.panal("ui", "disable").check()
        self.assertEqual((stream.close_code(), feed.close_code()), (1006, 1006))
        self.assertFalse(browser.is_served())
        self.assertFails(self.panal("user", "invite", "admin"), "panal ui enable")
        self.panal("ui", "enable").check()
        self.assertIsNone(browser.whoami())
        browser.log_in("admin").expect()

    def test_a_browser_keeps_its_connections_while_it_creates_the_swarm(self):
        browser = self.enable()
        events = self.opened(browser.socket("/engine/events"))
        options = {"ListenAddr": "0.0.0.0", "AdvertiseAddr": self.cluster.address(1)}

        # An external CA that does not respond holds the creation, while the daemon checks its users every two seconds.
        ca = self.enterContext(net.make_socket(self.cluster.switch, netns="host"))
        ca.settimeout(LONGEST_WAIT * SLOW)
        ca.bind((CLIENT, 0))
        ca.listen()
        root = subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "/dev/null", "-days", "3650",
                               "-subj", "/CN=root"], capture_output=True, text=True, check=True).stdout
        config = {"SigningCACert": root, "ExternalCAs": [{"Protocol": "cfssl", "URL": f"https://{CLIENT}:{ca.getsockname()[1]}", "CACert": root}]}
        with ThreadPoolExecutor() as pool:
            held = pool.submit(browser.request, "POST", "/engine/swarm/init", {**options, "Spec": {"CAConfig": config}})
            with ca.accept()[0]:
                time.sleep(2.5)
                self.assertTrue(Browser(self.cluster).is_served())
            self.assertGreaterEqual(held.result().status, 400)

        browser.request("POST", "/engine/swarm/init", options).expect()
        browser.request("POST", "/engine/volumes/create", {"Name": "still-open"}).expect(201)
        events.read_until(b"still-open")
        self.assertNotIn("stopped serving the web UI", self.cluster.host(1).engine_log(500))

    def test_what_ends_a_login_closes_its_terminal(self):
        self.docker("run", "-d", "--name", "box", "--stop-signal", "KILL", "alpine", "sleep", "999").check()
        bystander = self.opened(self.enable().terminal("box"))
        self.panal("user", "create", "ana", "--role", "admin").check()

        def current_login(browser):
            return next(login["ID"] for login in browser.request("GET", "/session").expect().json["Logins"] if login["Current"])

        def change_password(_):
            other = Browser(self.cluster)
            other.log_in("ana").expect()
            self.assertReason(other.post("/session/password", Password="wrong", NewPassword="x" * 12), 403, "wrong-password")
            other.post("/session/password", Password=PASSWORD, NewPassword="x" * 12).expect()
            self.assertEqual(other.whoami(), "ana")
            self.assertReason(other.log_in("ana"), 403, "wrong-password")

        endings = {"sign out": lambda browser: browser.request("DELETE", "/session").expect(204),
                   "revoke": lambda browser: self.panal("user", "logout", "ana", current_login(browser)).check(),
                   "revoke all": lambda _: self.panal("user", "logout", "ana").check(),
                   "password": change_password,
                   "invitation": lambda _: Browser(self.cluster).invited("ana"),
                   "removal": lambda _: self.panal("user", "rm", "ana").check()}
        for name, end in endings.items():
            with self.subTest(name):
                browser = Browser(self.cluster).invited("ana")
                self.assertEqual(self.panal("user", "logins", "ana", "--format", "{{.ID}} {{.Address}}").check().lines, [f"{current_login(browser)} {CLIENT}"])
                terminal, stream = self.opened(browser.terminal("box")), self.opened(browser.socket("/engine/events"))
                end(browser)
                self.assertEqual((terminal.close_code(), stream.close_code()), (1006, 1006))
                self.assertIsNone(browser.whoami())
                self.assertEqual(self.opened(browser.socket("/engine/events")).close_code(), 4401)

        self.panal("user", "create", "ana", "--role", "admin").check()
        self.assertReason(browser.log_in("ana"), 403, "wrong-password")
        bystander.send(b"echo $((6 * 8))-open\n")
        bystander.read_until(b"48-open")

    def test_totp_and_what_responses_reveal(self):
        browser, other = self.enable(), Browser(self.cluster)
        other.log_in("admin").expect()
        secret, step = base64.b32encode(os.urandom(20)).decode(), int(time.time()) // 30
        self.assertReason(browser.post("/session/totp", Password=PASSWORD, Secret=secret, Code=totp_code(secret, 1)), 403, "wrong-code")
        browser.post("/session/totp", Password=PASSWORD, Secret=secret, Code=totp_code(secret, step)).expect(204)
        self.assertIsNone(other.whoami())

        self.assertReason(other.log_in("admin"), 403, "code-required")
        self.assertReason(other.log_in("admin", "wrong", totp_code(secret, step + 1)), 403, "wrong-password")
        other.log_in("admin", code=totp_code(secret, step + 1)).expect()
        self.assertReason(other.log_in("admin", code=totp_code(secret, step + 1)), 403, "wrong-code")
        self.assertReason(browser.post("/session/totp/remove", Password=PASSWORD), 403, "code-required")
        self.assertReason(other.log_in(PASSWORD), 403, "wrong-password")

        user = browser.request("GET", "/engine/panal/users/admin").expect().json
        self.assertEqual((user["Password"], user["TOTP"]), (True, True))
        paths = ("/session", "/engine/panal/users", "/engine/panal/logins", "/engine/panal/web", "/engine/panal/audit")
        shown = "".join(browser.request("GET", path).expect().body.decode() for path in paths) + self.cluster.host(1).engine_log(1000)
        for private in (secret, PASSWORD, browser.token, hashlib.sha256(browser.token.encode()).hexdigest(), "Scrypt", "PRIVATE KEY"):
            self.assertNotIn(private, shown)
        browser.request("POST", "/engine/panal/documents/account.admin/export").expect(404)
        audit = [(row["User"], row["Action"], row["Result"]) for row in map(json.loads, self.panal("audit", "--format", "json").check().lines)]
        self.assertLessEqual({("admin", "login", "ok"), ("admin", "login", "denied"), ("", "login", "denied"), ("admin", "totp add", "ok")}, set(audit))

        self.assertFalse(Browser(self.cluster).invited("admin").request("GET", "/session").json["TOTP"])

    def test_wrong_passwords_hold_up_only_their_sender(self):
        owner = self.enable()
        stranger = Browser(self.cluster, source=OTHER_CLIENT)
        with ThreadPoolExecutor(12) as pool:
            guesses = [pool.submit(stranger.log_in, "admin", f"guess number {number}") for number in range(60)]
            for _ in range(20):
                self.assertEqual(owner.whoami(), "admin")
                self.cluster.host(1).api("GET", "/_ping").expect()
        statuses = Counter(guess.result().status for guess in guesses)
        # A slow machine may earn another attempt meanwhile.
        self.assertEqual(set(statuses), {403, 429})
        self.assertIn(statuses[403], (10, 11))
        self.assertGreater(next(guess.result() for guess in guesses if guess.result().status == 429).json["retryAfter"], 0)

        Browser(self.cluster).log_in("admin").expect()
        owner.source = OTHER_CLIENT
        owner.log_in("admin").expect()


class JoinTest(LoginCase):
    managers, workers = 1, 1
    formed = False
    images = ()

    def test_a_node_that_leaves_a_swarm_does_not_get_its_old_logins_back(self):
        browser = Browser(self.cluster, node=2).accept(self.panal("ui", "enable", node=2).check().out)
        self.cluster.form_swarm()
        until(lambda: "switched off this node's own web UI" in self.cluster.host(2).engine_log(200), "the join has ended the logins")
        self.docker("swarm", "leave", node=2).check()
        self.assertEqual(self.panal("ui", "status", node=2).check().out, "The web UI is off.\n")
        self.panal("ui", "enable", node=2).check()
        self.assertIsNone(browser.whoami())


class SwarmTest(LoginCase):
    managers, workers = 2, 1

    def test_a_login_works_on_every_manager_and_reaches_a_worker(self):
        self.create("web", "--constraint", "node.role==worker", "--stop-signal", "KILL", image="alpine", command=("sh", "-c", "echo started; exec sleep 999"))
        first, second = self.enable(), Browser(self.cluster, node=2)
        until(second.is_served, "the second manager listens")
        second.token = first.token
        self.assertEqual(second.whoami(), "admin")
        self.assertFalse(Browser(self.cluster, node=3).is_served())
        self.assertFails(self.panal("ui", "enable", node=3), "manager")

        self.cluster.wait_tasks("web", 1)
        self.assertEqual(second.request("GET", "/engine/v1.44/containers/web.1/json").expect().json["Path"], "sh")
        second.request("HEAD", "/engine/containers/web.1/archive?path=/etc").expect(200)
        self.assertIn("missing", second.request("GET", "/engine/containers/web.1/archive?path=/missing").expect(404).message)
        self.assertEqual(self.opened(second.socket("/engine/containers/web.1/archive?path=/missing")).close_code(), 4404)
        archive = second.request("GET", "/engine/containers/web.1/archive?path=/bin/busybox").expect().body
        for body in (archive, iter([archive[:1000], archive[1000:]])):
            second.request("PUT", "/engine/containers/web.1/archive?path=/tmp", body).expect(200)
            self.cluster.exec("web", "sh", "-c", "cmp /bin/busybox /tmp/busybox && rm /tmp/busybox").check()
        self.assertEqual(self.opened(second.socket("/engine/containers/web.1/logs?stdout=1")).close_code(), 1000)

        logs = self.opened(second.socket("/engine/containers/web.1/logs?stdout=1&follow=1"))
        logs.read_until(b"started")
        terminal = self.opened(second.terminal("web.1"))
        on_worker = "/engine/panal/nodes/node3/engine"
        container = second.request("GET", on_worker + "/containers/json").expect().json[0]["Id"]
        self.opened(second.socket(f"{on_worker}/containers/{container}/logs?stdout=1&follow=1")).read_until(b"started")
        node_terminal = self.opened(second.terminal(container, on_worker))
        first.request("DELETE", "/session").expect(204)
        self.assertIsNone(second.whoami())
        self.assertEqual((terminal.close_code(), node_terminal.close_code(), logs.close_code()), (1006, 1006, 1006))
        until(lambda: "sh" not in self.cluster.exec("web", "ps", "-o", "comm").lines, "the terminal's shell has ended")

        second.log_in("admin").expect()
        self.docker("node", "demote", "node2").check()
        until(lambda: not second.is_served(), "the former manager closes the port")

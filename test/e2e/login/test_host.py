"""The web UI's host name: its certificate from pebble, and its separation from the routes."""

import ssl

from cluster import OTHER_CLIENT
from lab import until
from login.browser import PORT, Browser
from login.test_login import LoginCase
from pebble import DNS_JOB, Pebble, served_certificate

HOST = "panal.example.org"


class HostCase(LoginCase):
    def setUp(self):
        super().setUp()
        self.ca = Pebble(self.cluster.switch).start(rejected_nonces_percent=0)

    def trusted_certificate(self, node=1):
        """Returns None unless a browser would accept the certificate."""
        browser = Browser(self.cluster, node=node, server_name=HOST)
        browser.tls = ssl.create_default_context(cafile=self.ca.root)
        browser.tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        try:
            with browser.connect() as connection:
                return connection.getpeercert(binary_form=True)
        except OSError:
            return None

    def redirect(self, node):
        url = f"http://{self.cluster.address(node)}/"
        return self.cluster.switch.run_in("curl", "-s", "--noproxy", "*", "--max-time", "10", "-o", "/dev/null", "-w", "%{redirect_url}", "-H", f"Host: {HOST}", url).out


class SingleServerHostTest(HostCase):
    formed = False

    def run_routed(self, host):
        return self.docker("run", "-d", "--name", "site", "--stop-signal", "KILL", "-l", f"panal.ingress={host} port=80 tls=off", "alpine", "sleep", "999")

    def test_the_name_gets_a_certificate_and_no_route(self):
        self.assertFails(self.panal("ui", "enable", "--host", HOST), "panal ingress acme")
        self.panal("ingress", "acme", *self.ca.flags).check()
        for wrong in ("*.example.org", "10.77.0.1", "a b"):
            self.assertFails(self.panal("ui", "enable", "--host", wrong), "one DNS name")
        self.run_routed("*.example.org").check()
        until(lambda: "*.example.org" in self.panal("ingress", "ls").out, "the route exists")
        self.assertFails(self.panal("ui", "enable", "--host", HOST), "a route of site covers")
        self.assertFalse(Browser(self.cluster).is_served())
        self.docker("rm", "-f", "site").check()
        until(lambda: "*.example.org" not in self.panal("ingress", "ls").out, "the route is gone")

        self.ca.point(HOST, OTHER_CLIENT)
        self.assertFails(self.panal("ui", "enable", "--host", HOST), "could not validate the host")
        self.assertIn("The certificate of the web UI cannot be ordered", self.panal("doctor").out)
        self.ca.point(HOST, self.cluster.address(1))
        printed = self.panal("ui", "enable").check().out
        self.assertIn(f"https://{HOST}:{PORT}/#/invite/", printed)
        certificate = self.trusted_certificate()
        self.assertIsNotNone(certificate)
        self.assertEqual(Browser(self.cluster).accept(printed).whoami(), "admin")
        self.assertEqual(self.redirect(1), f"https://{HOST}:{PORT}/")
        self.assertNotIn("web", self.panal("doctor").out)
        self.assertFails(self.run_routed(HOST + "/app"), "is the name of the web UI", code=125)

        self.cluster.host(1).restart()
        self.assertEqual(self.trusted_certificate(), certificate)
        self.cluster.form_swarm()
        until(lambda: self.trusted_certificate() == certificate and self.redirect(1), "the swarm has taken over the name")
        self.assertEqual(self.ca.count("/order-plz"), 2)

        self.panal("ui", "enable", "--host", "").check()
        self.assertIsNone(self.trusted_certificate())
        until(lambda: not self.redirect(1), "the name is free")
        self.run_routed(HOST).check()


class SwarmHostTest(HostCase):
    managers, workers = 2, 1

    def route(self, label):
        spec = {"Name": "site", "Labels": {"panal.ingress": f"{label} port=80"}, "Mode": {"Replicated": {"Replicas": 0}}, "TaskTemplate": {"ContainerSpec": {"Image": "alpine"}}}
        return self.cluster.host(1).api("POST", "/services/create", spec)

    def test_a_worker_answers_the_challenge_but_only_managers_get_the_key(self):
        self.panal("ingress", "acme", *self.ca.flags).check()
        self.ca.point(HOST, self.cluster.address(3))
        self.panal("ui", "enable", "--host", HOST, node=2).check()
        certificate = self.trusted_certificate(2)
        self.assertIsNotNone(certificate)
        until(lambda: self.trusted_certificate(1) == certificate, "both managers have the certificate")
        self.assertEqual(self.redirect(3), f"https://{HOST}:{PORT}/")
        self.assertIsNone(served_certificate(self.cluster, 3, HOST, self.ca.root))
        self.assertNotIn("web", self.panal("doctor").out)

        for label in (HOST + "/app", "*.example.org"):
            self.assertIn("is the name of the web UI", self.route(label).expect(409).message)
        self.assertFails(self.docker("create", "-l", f"panal.ingress={HOST} port=80", "--pull", "never", "alpine"), "is the name of the web UI")
        self.route("shop.example.org tls=off").expect()

    def test_the_dns_challenge_needs_no_proxy(self):
        self.docker("service", "create", "-d", "--no-resolve-image", "--name", "dns", "--replicas", "0", "alpine", *DNS_JOB).check()
        self.panal("ingress", "acme", *self.ca.flags, "--dns-job", "dns").check()
        self.panal("ui", "enable", "--host", HOST).check()
        self.assertIsNotNone(self.trusted_certificate())
        self.assertTrue(self.cluster.is_refused(1, 80))
        self.route(HOST).expect(409)

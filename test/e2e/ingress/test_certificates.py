"""The settings and certificates of the HTTP ingress: the internal CA, secrets, and ACME against pebble."""

import json
import os
import subprocess
import time
import urllib.parse

import cluster
import lab
from case import OwnClusterCase, _Case
from external_ca import make_authority, openssl, sign
from pebble import DNS_JOB, Pebble, served_certificate
from talk import Result, until

PORT = 3000  # of the hostname image


class CertificateSteps:
    """What the tests of this file do with `self.cluster` and `self.ca`."""

    def panal(self, *arguments, node=1, input=None):
        command = [os.path.join(lab.BIN, "panal"), *arguments]
        done = subprocess.run(command, input=input or b"", capture_output=True, env=self.cluster.host(node).environment(), timeout=60)
        return Result(command, done.returncode, done.stdout.decode(), done.stderr.decode())

    def route(self, name, label, node=1):
        """A service without tasks is enough for a certificate."""
        spec = {"Name": name, "Labels": {"panal.ingress": f"{label} port={PORT}"}, "Mode": {"Replicated": {"Replicas": 0}},
                "TaskTemplate": {"ContainerSpec": {"Image": "hostname"}}}
        self.cluster.host(node).api("POST", "/services/create", spec).expect()

    def internal_root(self, node=1):
        path = os.path.join(self.cluster.host(node).scratch, "internal.crt")
        with open(path, "w", encoding="ascii") as file:
            file.write(self.panal("ingress", "ca", node=node).check().out)
        return path

    def wait_certificate(self, number, host, root, other_than=None):
        def look():
            found = served_certificate(self.cluster, number, host, root)
            if found in (None, other_than):
                time.sleep(0.3)  # Each look starts a process.
                return None
            return found
        return until(look, f"node{number} serves a certificate for {host}", cluster.PATIENCE)

    def events(self, host, action, node=1):
        filters = urllib.parse.quote(json.dumps({"type": ["certificate"], "event": [action]}))
        body = self.cluster.host(node).api("GET", f"/events?since=1&until={time.time():.3f}&filters={filters}").expect().body
        return [event["Actor"]["Attributes"] for event in map(json.loads, body.splitlines()) if event["Actor"]["ID"] == host]

    def wait_failure(self, host, node=1):
        return until(lambda: self.events(host, "fail", node), f"{host} reports a failure", cluster.PATIENCE)[-1]["error"]


class SwarmCertificatesTest(CertificateSteps, _Case):
    """A manager and a worker, with ACME on."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cluster.Cluster(managers=1, workers=1, images=("alpine",))
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.form_swarm()
        cls.ca = Pebble(cls.cluster.switch).start(rejected_nonces_percent=30)

    def setUp(self):
        self.panal("ingress", "acme", *self.ca.flags, "--email", "me@example.org", "--dns-job", "").check()

    def test_a_host_is_validated_on_the_worker_served_by_all_nodes_and_renewed(self):
        self.ca.point("shop.example.org", self.cluster.address(2))
        self.route("shop", "shop.example.org")
        first = self.wait_certificate(1, "shop.example.org", self.ca.root)
        self.assertEqual(self.wait_certificate(2, "shop.example.org", self.ca.root), first)
        self.assertIn("ordering", self.panal("ingress", "renew", "Shop.example.org").check().out)
        self.wait_certificate(2, "shop.example.org", self.ca.root, other_than=first)
        self.assertEqual(self.events("shop.example.org", "fail"), [])

        for path in ("/swarm", "/info", "/secrets", "/configs", "/services", "/panal/ingress/settings", "/events?since=1&until=" + str(int(time.time()))):
            self.assertNotIn(b"PRIVATE KEY", self.cluster.host(1).api("GET", path).expect().body, path)
        with open(os.path.join(self.cluster.host(2).data_root, "swarm", "tables.json"), encoding="utf-8") as file:
            self.assertNotIn("PRIVATE KEY", file.read())

    def test_a_host_that_points_elsewhere_shows_the_error_and_has_an_internal_certificate(self):
        self.ca.point("elsewhere.example.org", cluster.OTHER_CLIENT)
        self.route("elsewhere", "elsewhere.example.org")
        self.assertRegex(self.wait_failure("elsewhere.example.org"), "could not validate the host: .*connection refused")
        self.wait_certificate(2, "elsewhere.example.org", self.internal_root())
        self.assertIn("could not validate", self.panal("ingress", "ls").out)

    def test_a_wildcard_is_validated_through_the_dns_job_once_the_record_is_visible(self):
        self.assertFails(self.panal("ingress", "acme", "--dns-job", "dns"), "no service named dns")
        self.cluster.docker("service", "create", "-d", "--no-resolve-image", "--name", "dns", "--replicas", "0", "alpine", *DNS_JOB).check()
        self.assertIn("DNS-01 with the job dns", self.panal("ingress", "acme", "--dns-job", "dns").check().out)
        self.route("wildcard", "*.apps.example.org")
        self.wait_certificate(2, "any.apps.example.org", self.ca.root)
        self.assertEqual(self.events("*.apps.example.org", "fail"), [])
        steps = [[step, "_acme-challenge.apps.example.org"] for step in ("present", "cleanup")]
        until(lambda: [line for line in self.ca.log("dns") if ".apps." in line[1]] == steps, "the job has removed the record")
        self.cluster.host(1).api("DELETE", "/services/elsewhere")
        until(lambda: self.cluster.host(1).api("GET", "/services/panal-acme-dns").status == 404, "the job's copy is removed")

    def test_a_secret_is_served_as_windows_saves_it_and_a_bad_update_changes_nothing(self):
        folder = self.cluster.host(1).scratch
        root, _ = make_authority(folder)
        request = openssl("req", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=bought", "-keyout", folder + "/bought.key")
        certificate = sign(folder, "authority", request, "/CN=bought", ["DNS:bought.example.org"])
        with open(root, encoding="ascii") as chain:
            bundle = openssl("rsa", "-traditional", "-in", folder + "/bought.key") + chain.read() + certificate
        self.panal("secret", "create", "bought", "-", input=bundle.replace("\n", "\r\n").encode("utf-8-sig")).check()
        self.route("bought", "bought.example.org tls=secret:bought")
        served = self.wait_certificate(2, "bought.example.org", root)

        self.panal("secret", "update", "bought", "-", input=certificate.encode()).check()
        self.assertIn("secret bought is unusable: it contains no private key", self.wait_failure("bought.example.org"))
        self.assertEqual(served_certificate(self.cluster, 2, "bought.example.org", root), served)
        renewed = sign(folder, "authority", request, "/CN=bought", ["DNS:*.example.org"])
        with open(folder + "/bought.key", encoding="ascii") as key:
            self.panal("secret", "update", "bought", "-", input=(renewed + key.read()).encode()).check()
        self.wait_certificate(2, "bought.example.org", root, other_than=served)

    def test_the_settings_reach_the_worker_and_survive_a_swarm_update(self):
        self.assertEqual(self.panal("ingress", "trust", "192.0.2.7/24,FD00::1").check().lines, ["192.0.2.0/24", "fd00::1/128"])
        self.assertEqual(self.panal("ingress", "traefik", "on").check().out, "on\n")
        self.cluster.docker("swarm", "update", "--task-history-limit", "3").check()
        self.assertIn(self.ca.directory, self.panal("ingress", "acme").check().out)
        until(lambda: self.panal("ingress", "traefik", node=2).check().out == "on\n", "the worker has the settings")
        self.assertFails(self.panal("ingress", "traefik", "off", node=2), "not a swarm manager")
        self.assertFails(self.panal("ingress", "ca", node=2), "not a swarm manager")

        self.assertFails(self.panal("ingress", "trust", "example.org"), "invalid range")
        self.assertFails(self.panal("ingress", "acme", "--directory", self.ca.directory + "2"), "--accept-terms")
        self.assertFails(self.panal("ingress", "acme", "--ca-file", __file__), "invalid CA file")
        self.assertFails(self.panal("ingress", "renew", "unknown.example.org"), "no route serves unknown.example.org")
        self.assertEqual(self.panal("ingress", "trust", "none").check().out, "none\n")
        self.assertEqual(self.panal("ingress", "traefik", "off").check().out, "off\n")


class StandaloneCertificatesTest(CertificateSteps, OwnClusterCase):
    managers, workers, formed = 1, 0, False

    def run_site(self, name, label):
        self.docker("run", "-d", "--name", name, "--label", f"panal.ingress={label} port={PORT}", "hostname").check()

    def test_a_container_gets_certificates_that_a_new_swarm_inherits(self):
        self.ca = Pebble(self.cluster.switch).start()
        self.ca.point("shop.example.org", self.cluster.address(1))
        self.run_site("shop", "shop.example.org")
        root = self.internal_root()
        internal = self.wait_certificate(1, "shop.example.org", root)
        self.assertIn("renewed", self.panal("ingress", "renew", "shop.example.org").check().out)
        self.wait_certificate(1, "shop.example.org", root, other_than=internal)

        self.panal("ingress", "acme", *self.ca.flags).check()
        public = self.wait_certificate(1, "shop.example.org", self.ca.root)
        self.cluster.host(1).restart()
        self.cluster.form_swarm()
        until(lambda: self.ca.directory in self.panal("ingress", "acme").check().out, "the swarm has the node's settings")
        self.assertEqual(served_certificate(self.cluster, 1, "shop.example.org", self.ca.root), public)

        self.docker("rm", "-f", "shop").check()
        self.route("shop", "shop.example.org")
        self.route("admin", "admin.example.org tls=internal")
        self.wait_certificate(1, "admin.example.org", root)
        self.assertEqual(self.wait_certificate(1, "shop.example.org", self.ca.root), public)
        self.assertEqual(self.ca.count("/order-plz"), 1)

        self.docker("swarm", "leave", "--force").check()
        self.assertIn(self.ca.directory, self.panal("ingress", "acme").check().out)
        self.assertEqual(self.panal("ingress", "acme", "--off").check().out, "ACME is off\n")

    def test_an_account_is_bound_with_a_key_that_the_api_does_not_return(self):
        key = "c2VjcmV0LWtleS1vZi10aGlydHktdHdvLWJ5dGVzISE"
        self.ca = Pebble(self.cluster.switch, eab_keys={"customer": key}).start()
        self.ca.point("shop.example.org", self.cluster.address(1))
        self.cluster.form_swarm()
        binding = ("--eab-key-id", "customer", "--eab-hmac-key-file", "-")
        self.assertIn("customer", self.panal("ingress", "acme", *self.ca.flags, *binding, input=f"{key}\n".encode()).check().out)
        self.route("shop", "shop.example.org")
        self.wait_certificate(1, "shop.example.org", self.ca.root)
        for path in ("/swarm", "/info", "/panal/ingress/settings"):
            self.assertNotIn(key.encode(), self.cluster.host(1).api("GET", path).expect().body, path)


class CertificateFaultsTest(CertificateSteps, OwnClusterCase):
    long = True
    managers, workers, formed = 1, 0, False

    def test_a_container_is_the_dns_job_without_a_swarm_and_keeps_its_logs_after_a_failure(self):
        self.ca = Pebble(self.cluster.switch).start()
        self.docker("create", "--name", "broken", "alpine", "sh", "-c", "echo wrong token; exit 3").check()
        self.docker("create", "--name", "dns", "--restart", "always", "alpine", *DNS_JOB).check()
        self.panal("ingress", "acme", *self.ca.flags, "--dns-job", "broken").check()
        self.docker("run", "-d", "--label", f"panal.ingress=*.example.org port={PORT}", "hostname").check()
        self.assertIn("exit code 3: see docker logs panal-acme-dns", self.wait_failure("*.example.org"))
        self.assertEqual(self.docker("logs", "panal-acme-dns").check().out, "wrong token\n")
        self.panal("ingress", "acme", "--dns-job", "dns").check()
        self.wait_certificate(1, "any.example.org", self.ca.root)

    def test_a_certificate_is_renewed_unasked_and_stays_while_the_ca_is_unreachable(self):
        self.cluster.form_swarm()
        self.ca = Pebble(self.cluster.switch, lifetime_seconds=60).start()
        self.ca.point("shop.example.org", self.cluster.address(1))
        self.panal("ingress", "acme", *self.ca.flags).check()
        self.route("shop", "shop.example.org")
        first = self.wait_certificate(1, "shop.example.org", self.ca.root)
        time.sleep(30)  # Two thirds of the lifetime must pass.
        second = self.wait_certificate(1, "shop.example.org", self.ca.root, other_than=first)

        self.ca.set_down(True)
        self.panal("ingress", "renew", "shop.example.org").check()
        self.assertIn("cannot reach the CA", self.wait_failure("shop.example.org"))
        self.assertIn("cannot reach the CA", self.panal("ingress", "ls").out)
        self.assertEqual(served_certificate(self.cluster, 1, "shop.example.org", self.ca.root), second)
        self.ca.set_down(False)
        self.panal("ingress", "renew", "shop.example.org").check()
        self.wait_certificate(1, "shop.example.org", self.ca.root, other_than=second)

    def test_a_restored_backup_has_the_certificates_the_ca_and_the_account(self):
        self.cluster.form_swarm()
        self.ca = Pebble(self.cluster.switch).start()
        self.ca.point("shop.example.org", self.cluster.address(1))
        self.panal("ingress", "acme", *self.ca.flags).check()
        self.route("shop", "shop.example.org")
        before = self.wait_certificate(1, "shop.example.org", self.ca.root)
        root = self.panal("ingress", "ca").check().out
        backup = os.path.join(self.cluster.host(1).scratch, "backup")
        self.panal("swarm", "backup", backup).check()

        self.docker("swarm", "leave", "--force").check()
        until(lambda: not served_certificate(self.cluster, 1, "shop.example.org", self.ca.root), "the proxy is gone")
        self.panal("ingress", "acme", "--off").check()
        self.panal("swarm", "restore", "--advertise-addr", self.cluster.address(1), backup).check()
        self.assertEqual(self.wait_certificate(1, "shop.example.org", self.ca.root), before)
        self.assertEqual(self.panal("ingress", "ca").check().out, root)
        self.panal("ingress", "renew", "shop.example.org").check()
        self.wait_certificate(1, "shop.example.org", self.ca.root, other_than=before)
        self.assertEqual((self.ca.count("/sign-me-up"), self.ca.count("/order-plz")), (1, 2))


class LeaderKilledTest(CertificateSteps, OwnClusterCase):
    long = True
    managers, workers, images = 3, 0, ()
    STEPS = ("/sign-me-up", "/order-plz", "/my-order/", "/authZ/", "/chalZ/", "/finalize-order/", "/certZ/")

    def test_the_next_leader_completes_an_order_from_each_of_its_steps(self):
        self.ca = Pebble(self.cluster.switch).start()
        self.panal("ingress", "acme", *self.ca.flags).check()
        for number, step in enumerate(self.STEPS):
            host, leader = f"h{number}.example.org", self.cluster.leader()
            survivor = leader % 3 + 1
            self.ca.point(host, self.cluster.address(survivor))
            self.ca.withhold(step)
            self.route(f"h{number}", host, node=survivor)
            until(lambda: [step] in self.ca.log("held"), f"the order has reached {step}", cluster.PATIENCE)
            self.cluster.host(leader).kill9()
            self.wait_certificate(survivor, host, self.ca.root)
            self.assertEqual(self.events(host, "fail", node=survivor), [], step)
            self.cluster.host(leader).start()
            self.cluster.wait_manager(leader)
            self.wait_certificate(leader, host, self.ca.root)

        # Only the order whose URL was lost is repeated. Each host is validated and certified once.
        count = len(self.STEPS)
        self.assertEqual([self.ca.count(path) for path in ("/order-plz", "/chalZ/", "/finalize-order/")], [count + 1, count, count])
        self.assertEqual(self.ca.count("/sign-me-up", status=201), 1)
        self.assertGreater(self.ca.count("/", status=400), 0, "rejected nonces")

"""The swarm's certificate authority is its users': their own, or one outside of the swarm that signs for the nodes."""

import json
import threading

import external_ca
from case import OwnClusterCase
from lab import until


class CustomCaTest(OwnClusterCase):
    formed = False
    managers, workers = 1, 2
    images = ("hostname",)

    def setUp(self):
        super().setUp()
        self.docker("swarm", "init", "--dispatcher-heartbeat", "2s").check()
        self.folder = self.cluster.switch.scratch

    def info(self, node=1):
        return json.loads(self.docker("info", "--format", "{{json .Swarm}}", node=node).check().out)

    def rotate(self, *options):
        return self.docker("swarm", "ca", "--rotate", "--quiet", *options)

    def issuer(self, node):
        """Who signed the node's certificate."""
        return external_ca.openssl("x509", "-noout", "-issuer", "-in", self.cluster.host(node).data_root + "/swarm/certificate.pem")

    def join(self, node):
        return self.docker("swarm", "join", "--token", self.cluster.token("worker"), "10.77.0.1:2377", node=node)

    def test_external(self):
        """It signs for all nodes. While it does not answer, a node waits to join and the swarm goes on; then it joins by itself."""
        ca = external_ca.ExternalCa(self.cluster.switch, self.folder)
        nobody = ("--ca-cert", ca.certificate, "--external-ca", ca.flag)
        self.assertFails(self.rotate(*nobody), "there must be at least one valid, reachable external CA corresponding to the desired CA certificate", ca.url)
        ca.start(trusted=self.docker("swarm", "ca").check().out)
        self.join(2).check()
        self.rotate(*nobody).check()
        with open(ca.certificate, encoding="ascii") as file:
            self.assertEqual(self.docker("swarm", "ca").check().out.strip(), file.read().strip())
        until(lambda: f"   External CAs:\n     cfssl: {ca.url}\n" in self.docker("info").check().out, "it is told")  # once the node is back with its new certificate
        for node in (1, 2):
            self.assertIn("authority", self.issuer(node))
        ca.becomes("refuses")
        self.assertFails(self.join(3), f"the external CA {ca.url}: no such profile")
        ca.becomes("stranger")
        self.assertFails(self.join(3), "with a CA that is not the swarm's root CA")
        ca.becomes("silent")
        waiting = threading.Thread(target=self.join, args=(3,))
        waiting.start()
        until(lambda: self.info(3)["LocalNodeState"] == "pending", "node3 waits")
        self.create("web", "--mode", "global")
        self.cluster.wait_tasks("web", 2)
        self.docker("swarm", "update", "--task-history-limit", "3").check()
        ca.becomes("works")
        waiting.join()  # it answers after 20 seconds at the latest, and the node goes on by itself
        self.cluster.wait_tasks("web", 3)
        self.assertIn(self.info(3)["NodeID"], ca.signed())
        # Away for good, it can still be left.
        ca.becomes("silent")
        self.rotate().check()
        self.assertNotIn("authority", self.issuer(3))

    def test_named_before_it_signs(self):
        """By `swarm init` or `swarm update`, with its certificate: the swarm signs until that is its own, then the external one does."""
        ca = external_ca.ExternalCa(self.cluster.switch, self.folder)
        named = f"{ca.flag},cacert={ca.certificate}"
        with open(ca.certificate, encoding="ascii") as file:
            wanted = [{"Protocol": "cfssl", "URL": ca.url, "CACert": file.read()}]
        listed = lambda: self.info()["Cluster"]["Spec"]["CAConfig"]["ExternalCAs"]  # noqa: E731
        self.docker("swarm", "update", "--external-ca", named).check()
        self.assertEqual(listed(), wanted)
        self.docker("swarm", "leave", "--force").check()
        self.docker("swarm", "init", "--external-ca", named).check()
        self.assertEqual(listed(), wanted)
        ca.start(trusted=self.docker("swarm", "ca").check().out)
        self.join(2).check()
        self.assertNotIn("authority", self.issuer(2))
        swarm = self.cluster.host(1).api("GET", "/swarm").expect().json
        swarm["Spec"]["CAConfig"]["SigningCACert"] = wanted[0]["CACert"]
        self.cluster.host(1).api("POST", f"/swarm/update?version={swarm['Version']['Index']}", swarm["Spec"]).expect()
        until(lambda: all("authority" in self.issuer(node) for node in (1, 2)), "it has signed for both", 60)
        until(lambda: not self.info()["Cluster"]["RootRotationInProgress"], "the rotation has ended", 60)
        # It moves: whoever joins from now on is signed for at the new place.
        self.assertFails(self.docker("swarm", "update", "--external-ca", "protocol=cfssl,url=https://10.77.0.100:9/sign"),
                         "there must be at least one valid, reachable external CA corresponding to the current CA certificate")
        self.docker("swarm", "update", "--external-ca", ca.flag + "/moved").check()
        self.join(3).check()
        self.assertIn(self.info(3)["NodeID"], ca.signed())
        with open(self.folder + "/server.log", encoding="utf-8") as file:
            self.assertIn('"POST /api/v1/cfssl/sign/moved ', file.read())

    def test_own(self):
        """With certificate and key, as Windows writes them; what does not fit is refused with its cause, and changes nothing."""
        certificate, key = external_ca.make_authority(self.folder)
        _, other = external_ca.make_authority(self.folder, "other")
        brief, brief_key = external_ca.make_authority(self.folder, "brief", days=300)
        before = self.docker("swarm", "ca").check().out
        for options, why in (((certificate, other), "certificate key mismatch"), ((brief, brief_key), "CA certificate expires too soon")):
            self.assertFails(self.rotate("--ca-cert", options[0], "--ca-key", options[1]), why)
        self.assertEqual(self.docker("swarm", "ca").check().out, before)
        self.assertFails(self.docker("swarm", "update", "--external-ca", "protocol=cfssl,url=http://10.77.0.100/sign"), "must begin with https://")
        for path in (certificate, key):
            with open(path, "rb") as file:
                text = file.read()
            with open(path + ".txt", "wb") as file:
                file.write(text.replace(b"\n", b"\r\n"))
        self.join(2).check()
        self.rotate("--ca-cert", certificate + ".txt", "--ca-key", key + ".txt", "--cert-expiry", "48h").check()
        with open(certificate, encoding="ascii") as file:
            self.assertEqual(self.docker("swarm", "ca").check().out.strip(), file.read().strip())
        self.assertIn("authority", self.issuer(2))
        self.assertIn("   Expiry Duration: 2 days\n", self.docker("info").check().out)
        self.join(3).check()
        self.cluster.host(1).restart()
        self.cluster.wait_manager(1)
        self.cluster.wait_nodes(3)

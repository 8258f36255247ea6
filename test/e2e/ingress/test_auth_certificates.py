"""The proxy verifies the certificate of an authentication server."""

import os

from case import OwnHostCase
from ingress.test_proxy import run_routed
from lab import until
from proxy_client import Client, ingress_warnings, make_certificate, panal
from sso import sso_mount


class AuthCertificateTest(OwnHostCase):
    images = ("echo", "nginx")

    def trust(self, path: str) -> None:
        with open(path) as source, open(self.cas, "w") as target:
            target.write(source.read().partition("-----BEGIN PRIVATE")[0])

    def wait_for_cause(self, site: str, cause: str) -> None:
        until(lambda: any(site in line and cause in line for line in ingress_warnings(self.host).splitlines()), f"{site} reports: {cause}", 60)

    def test_only_a_trusted_certificate_for_the_name_is_accepted(self) -> None:
        self.cas = os.path.join(self.host.scratch, "cas.pem")
        self.host.engine_environment.update(SSL_CERT_FILE=self.cas, SSL_CERT_DIR="/nonexistent")
        self.host.restart()
        client = Client(self.host)
        # The server admits every request. Its self-signed certificate has the name "backend".
        self.docker("network", "create", "site").check()
        self.docker("run", "-d", "--name", "sso", "--network", "site", "--network-alias", "backend",
                    "--label", "panal.ingress=sso.test port=8443 protocol=https", "-v", sso_mount(self.host.scratch), "nginx").check()
        run_routed(self.host, "wiki", "verified.test forward-auth=https://backend:8443", "--network=site",
                   "--label=panal.ingress.misnamed=misnamed.test forward-auth=https://sso:8443",
                   "--label=panal.ingress.skipped=skipped.test forward-auth=https+insecure://sso:8443")
        client.wait("skipped.test")
        self.assertEqual(client.get("verified.test").status, 503)
        self.assertIn("no CA certificates", ingress_warnings(self.host))

        self.trust(make_certificate(self.host.scratch, "backend")[0])
        self.wait_for_cause("verified.test", "certificate signed by unknown authority")
        client.wait("skipped.test")
        self.assertEqual(client.get("verified.test").status, 503)

        self.trust(os.path.join(self.host.scratch, "sso", "site.pem"))
        client.wait("verified.test")
        self.assertEqual(client.get("misnamed.test").status, 503)
        self.wait_for_cause("misnamed.test", "certificate is not valid for sso")
        until(lambda: "verified.test" not in ingress_warnings(self.host), "the working route has no problem", 60)
        self.assertIn("certificate is not valid for sso", panal(self.host, "ingress", "ls"))

        # Another container takes the address, so the running proxy gets a new server.
        self.docker("stop", "-t", "0", "sso").check()
        self.docker("run", "-d", "--name", "other", "--network", "site", "echo").check()
        self.docker("start", "sso").check()
        client.wait("verified.test")

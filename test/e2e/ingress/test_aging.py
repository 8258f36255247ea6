"""Certificates are renewed as the days pass."""

from aging import Aging
from case import OwnClusterCase
from ingress.test_certificates import CertificateSteps


class OldCertificateTest(Aging, CertificateSteps, OwnClusterCase):
    managers, workers = 1, 1
    images = ()

    def test_routes_and_nodes_outlive_their_first_certificates(self):
        self.route("shop", "shop.example.org tls=internal")
        root = self.internal_root()
        first = self.wait_certificate(2, "shop.example.org", root)
        for host in self.cluster.hosts:
            host.stop()  # A running daemon notices the jump only within an hour.
        self.calendar.advance(days=100)  # Both kinds last 90 days.
        for host in self.cluster.hosts:
            host.start()
        self.wait_certificate(2, "shop.example.org", root, other_than=first)

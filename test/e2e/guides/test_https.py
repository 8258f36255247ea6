"""The steps of docs/guides/https.md that test_manual.py cannot run: a certificate from ACME, and replacing Traefik."""

import os
import shlex

from case import OwnClusterCase
from guides.test_manual import BLOCK, GUIDES, Shell, commands_of, normalized
from lab import until
from pebble import Pebble, served_certificate
from proxy_client import Client


class HttpsGuideTest(OwnClusterCase):
    long = True
    managers, workers = 1, 1
    images = ("echo", "nginx", "redis")

    def setUp(self):
        super().setUp()
        self.shell = Shell(self.cluster.host(1))
        self.addCleanup(self.shell.close)

    def listed(self):
        return normalized(self.shell.run("panal ingress ls\n").check().out)

    @staticmethod
    def commands(page):
        with open(os.path.join(GUIDES, page), encoding="utf-8") as file:
            return [list(commands_of(block["script"])) for block in BLOCK.finditer(file.read())]

    def test_a_project_gets_a_public_certificate(self):
        route, (acme, *change), _ = self.commands("https.md")
        ca = Pebble(self.cluster.switch).start()
        ca.point("shop.example.org", self.cluster.address(1))
        project, deployment = self.commands("one-server.md")[:2]
        for command in (*project, *deployment, *route, f"{acme.strip()} {shlex.join(ca.flags)}\n", *change):
            self.shell.run(command).check()
        until(lambda: served_certificate(self.cluster, 1, "shop.example.org", ca.root), "node1 serves the certificate")
        self.assertRegex(self.listed()[1], r"^shop\.example\.org .* acme 20")
        self.assertEqual(Client.of_node(self.cluster, 1).get("shop.example.org").status, 308)

    def test_three_commands_lead_from_a_running_service_to_https(self):
        _, (acme, *_, show), (label,) = self.commands("https.md")
        ca = Pebble(self.cluster.switch).start()
        ca.point("shop.example.org", self.cluster.address(2))
        self.create("shop", "--replicas", "2", image="echo")
        self.cluster.wait_tasks("shop", 2)

        for command in (f"{acme.strip()} {shlex.join(ca.flags)}\n", label, show):
            self.shell.run(command).check()
        until(lambda: self.listed()[1].startswith("shop.example.org shop 2 2/2 acme 20"), "the route has a certificate from ACME")
        for number in self.cluster.numbers:
            until(lambda: served_certificate(self.cluster, number, "shop.example.org", ca.root), f"node{number} serves it")
            self.assertEqual(Client.of_node(self.cluster, number).get("shop.example.org").status, 308)

    def test_the_routes_take_over_when_the_service_on_port_80_is_removed(self):
        self.create("traefik", "--hostname", "traefik", "--publish", "80:3000", image="echo")
        self.create("webapp", "--hostname", "webapp", "--label", "traefik.enable=true", "--label", "traefik.http.routers.webapp.rule=Host(`webapp.local`)",
                    "--network", self.docker("network", "create", "--driver", "overlay", "traefik-public").check().line, image="echo")
        client = Client.of_node(self.cluster, 2)
        client.wait("webapp.local")
        self.shell.run("panal ingress traefik on\n").check()
        until(lambda: self.shell.run("panal ingress ls\n").out.count("WARNING") == 2, "both nodes report the port")
        self.assertEqual(client.get("webapp.local").container, "traefik")

        self.docker("service", "rm", "traefik").check()
        until(lambda: client.try_get("webapp.local").container == "webapp", "the proxy has port 80")

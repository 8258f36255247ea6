"""The routing labels as users write them, with the stock client and with `panal`, and where a broken route shows up."""

import os
import shlex
import time

from case import OwnClusterCase
from diagnostics.test_metrics import METRICS_FLAGS, Scrape
from ingress.test_certificates import CertificateSteps
from ingress.test_routes import HASH, RoutesCase, labels, login, traefik
from lab import until
from pebble import Pebble
from proxy_client import HTTP1

STACK = """services:
  list:
    image: echo
    hostname: list
    deploy:
      labels:
        - panal.ingress=List.Test. port=3000
        - "panal.ingress.admin=list.test/admin   auth=admins"
    secrets: [admins]
  map:
    image: echo
    hostname: map
    labels: &routes
      panal.ingress: >
        map.test, xn--and-6ma2c.test
        port=3000
    deploy:
      labels: *routes
secrets:
  admins: {file: admins}
"""

# The usual way to put a service behind Traefik.
WEBAPP = """service create --name webapp --network traefik-public --replicas 3 --label "traefik.enable=true"
--label "traefik.http.routers.webapp.rule=Host(`webapp.local`)" --label "traefik.http.services.webapp.loadbalancer.server.port=80" nginx:latest"""


class WrittenLabelsTest(RoutesCase):
    long = True
    images = ("echo", "nginx")
    engine_flags = METRICS_FLAGS

    def clients(self):
        return {"docker": self.docker, "panal": self.panal}.items()

    def write(self, name, text):
        path = os.path.join(self.cluster.host(1).scratch, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def test_a_mistake_is_rejected_with_its_remedy(self):
        mistakes = {
            "panal.ingress=ñandú.test": "Punycode",
            "panal.ingress=a.test:8080": "omit the scheme and the port",
            "panal.ingress=https://a.test/": "omit the scheme and the port",
            "panal.ingress=a.test..": "not a DNS name",
            "panal.ingress='a.test port=3000'": "starts with a quote",
            "panal.ingress=a.test Port=3000": "did you mean port",
            "panal.ingress=a.test port = 3000": "FIELD=VALUE",
            "panal.ingress=a.test,port=3000": "separate the fields with spaces",
            "panal.ingress=a.test, port=3000": "separate the fields with spaces",
            "panal.ingress=a.test,192.0.2.1": "a label of its own",
            "panal.ingress": "must start with a host",
            "panal.ingress.auth=site.htpasswd": "in the same label",
            "panal.Ingress.admin=a.test/admin allow=::1": "unknown label",
            "panal.ingres.admin=a.test/admin allow=::1": "unknown label",
            "panal.ingress:a.test": "unknown label"}
        for name, client in self.clients():
            for label, remedy in mistakes.items():
                with self.subTest(client=name, label=label):
                    self.assertFails(client("service", "create", "-d", "--label", label, "echo"), remedy)
                    self.assertFails(client("create", "--label", label, "echo"), remedy)

    def test_a_stack_in_list_and_map_form_is_deployed_twice_and_loses_a_route(self):
        self.write("admins", f"ana:{HASH}\r\n")
        path = self.write("stack.yaml", STACK)
        for name, client in self.clients():
            with self.subTest(name):
                client("stack", "deploy", "-d", "-c", path, name).check()
                for host, service in (("list.test", "list"), ("map.test", "map"), ("xn--and-6ma2c.test", "map")):
                    self.assertEqual(self.client.wait(host, tls=HTTP1).container, service)
                self.assertEqual([self.send("LIST.test.", "/admin", headers).status for headers in ({}, login())], [401, 200])
                tasks = self.cluster.containers(name + "_map")
                client("stack", "deploy", "-d", "-c", path, name).check()
                self.assertFails(client("stack", "deploy", "-d", "-c", path, name + "2"), "is already routed to " + name)

                for _ in range(2):
                    removed = client("service", "update", "-d", "--label-rm", "panal.ingress", name + "_map").check()
                    self.assertIn("container label panal.ingress has no effect", removed.err)
                self.client.wait("map.test", 404)
                client("stack", "deploy", "-d", "-c", path, name).check()
                self.client.wait("map.test")
                self.assertEqual(self.cluster.containers(name + "_map"), tasks)
                client("stack", "rm", name, name + "2").check()
                until(lambda: self.routes() == {}, "the routes are gone")

    def test_a_service_for_traefik_runs_without_it_and_a_guard_blocks_its_path(self):
        self.setting("traefik", "on", "off")
        self.docker("network", "create", "--driver", "overlay", "traefik-public").check()
        self.docker(*shlex.split(WEBAPP)).check()
        self.assertIn("Welcome to nginx!", self.client.wait("webapp.local").text)

        self.echo("sso", *traefik({"routers.sso.rule": "PathPrefix(`/private/`)", "routers.sso.middlewares": "sso",
                                   "middlewares.sso.forwardauth.address": "http://missing"})).check()
        self.client.wait("webapp.local", 503, "/private/")
        self.assertEqual(self.send("webapp.local").status, 200)
        self.assertIn("forwardauth", self.routes()["*/private/"]["Error"])

        # In double quotes, a shell runs the text between the backticks and leaves nothing.
        self.assertIn("single quotes", self.echo("typo", *traefik({"routers.typo.rule": "Host()"})).check().err)
        self.assertIn("single quotes", self.routes()["traefik.http.routers.typo"]["Error"])

    def test_each_view_shows_the_routes_and_their_problems(self):
        self.setting("traefik", "on", "off")
        self.echo("shop", *labels({"": "shop.test", ".ip": f"{self.cluster.address(2)} port=3000"}, "panal.ingress")).check()
        self.echo("wiki", "--label", "traefik.constraint-label=internal", *traefik({"routers.wiki.rule": "Host(`wiki.test`)"})).check()
        self.client.wait("shop.test", tls=HTTP1)
        self.client.wait(self.cluster.address(2))
        self.client.wait("wiki.test", 503)

        problem = "may select a private Traefik instance"
        until(lambda: self.routes()["shop.test"]["Nodes"] == "2/2", "both nodes serve")
        self.assertEqual({route: (row["Certificate"], problem in row["Error"]) for route, row in self.routes().items()},
                         {self.cluster.address(2): ("off", False), "shop.test": ("internal", False), "wiki.test": ("off", True)})
        report = self.cluster.host(1).api("GET", "/panal/ingress").expect().json  # The web UI shows this.
        self.assertEqual([(route["Service"], route["Tasks"], problem in route["Error"]) for route in report["Routes"]],
                         [("shop", 1, False), ("shop", 1, False), ("wiki", 0, True)])
        doctor = self.panal("doctor")
        self.assertRegex(doctor.out, "The route wiki.test of wiki fails: .*" + problem)
        self.assertIn("The route shop.test leads to shop on 2 of 2 nodes", doctor.err)
        until(lambda: Scrape(self.cluster.host(2)).by("panal_ingress_errors_total", "route", code="5xx").get("wiki.test"), "the 503 is counted")
        self.assertGreater(Scrape(self.cluster.host(2)).value("panal_ingress_requests_total", route="shop.test"), 0)
        self.assertEqual(list(Scrape(self.cluster.host(1)).by("panal_ingress_certificate_expiry_timestamp_seconds", "host")), ["shop.test"])


class SlowProxyTest(CertificateSteps, OwnClusterCase):
    long = True
    managers, workers, images = 1, 1, ()

    def test_the_first_order_waits_for_a_node_whose_proxy_starts_late(self):
        self.cluster.docker("swarm", "update", "--dispatcher-heartbeat", "30s").check()
        self.ca = Pebble(self.cluster.switch).start()
        self.ca.point("shop.example.org", self.cluster.address(2))
        self.panal("ingress", "acme", *self.ca.flags).check()
        self.cluster.host(2).kill9()
        self.route("shop", "shop.example.org")
        self.wait_certificate(1, "shop.example.org", self.internal_root())
        until(lambda: self.ca.count("/authZ/"), "the order has reached its challenge")
        time.sleep(5)  # An order that does not wait is validated in this time.
        self.cluster.host(2).start()
        self.wait_certificate(2, "shop.example.org", self.ca.root)
        self.assertEqual(self.events("shop.example.org", "fail"), [])

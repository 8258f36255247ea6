"""The ways in which requests reach Traefik: through tunnels, from the host's own networks, and through its firewall."""

import json
import os
import pathlib

import lab
from case import OwnHostCase
from ingress import handshakes
from ingress.test_routes import traefik
from lab import until
from networking.firewalls import NO_PEER, PEER, iptables
from proxy_client import PROXY, Client, make_certificate, panal

FLAGS = ("--providers.docker.exposedByDefault=false", "--entrypoints.web.address=:80")


class TraefikClientsTest(OwnHostCase):
    images = ("echo",)

    def setUp(self):
        super().setUp()
        self.docker("tag", "echo", "traefik:v3.1").check()

    def create_traefik(self, *options, flags=FLAGS):
        self.docker("create", "--name", "proxy", *options, "--entrypoint", "traefik", "traefik:v3.1", *flags).check()

    def dry_run(self, *prefix):
        """Returns the status and the result by site, and the checklist."""
        result = self.host.run_in(*prefix, os.path.join(lab.BIN, "panal"), "--host", "unix://" + self.host.socket,
                                  "ingress", "traefik", "on", "--dry-run", "--format", "json").check()
        return {row["Site"]: (row["Status"], row["Result"]) for row in map(json.loads, result.lines)}, result.err.partition("Check the rest of the setup:")[2]

    def test_a_tunnel_needs_no_name_in_its_handshake(self):
        config = pathlib.Path(self.host.scratch, "config")
        config.mkdir()
        os.rename(make_certificate(str(config), "plain.test")[0], config / "site.pem")
        self.create_traefik("-v", f"{config}:/config", flags=handshakes.FLAGS)
        self.docker("run", "-d", "--name", "app", *handshakes.labels(), "echo").check()
        for is_strict in (True, False):
            (config / "dynamic.yml").write_text(handshakes.dynamic_file(is_strict))
            self.assertEqual("send a site's name" in panal(self.host, "ingress", "traefik", "on", "--from", "proxy"), is_strict)
            handshakes.check_responses(self.host, 443, is_strict)
        client = Client(self.host)
        with self.subTest("the default certificate names no site, and is renewed in place"):
            before = client.certificate("localhost")
            self.assertIn(PROXY.encode(), before)
            panal(self.host, "ingress", "renew", PROXY)
            until(lambda: client.certificate("localhost") != before, "the proxy has the new certificate")
            handshakes.check_responses(self.host, 443, is_strict=False)
        with self.subTest("a swarm's services"):
            self.docker("rm", "-f", "app").check()
            self.docker("swarm", "init", "--advertise-addr", lab.HOST_ADDRESS).check()
            self.docker("network", "create", "--driver", "overlay", "front").check()
            panal(self.host, "ingress", "traefik", "on", "--set", "providers.swarm=true")
            panal(self.host, "service", "create", "--no-resolve-image", "-d", "--name", "app", "--network", "front", *handshakes.labels(), "echo")
            handshakes.check_responses(self.host, 443, is_strict=False)

    def test_an_allowlist_of_traefiks_network_differs(self):
        self.docker("network", "create", "--subnet", "172.29.0.0/24", "front").check()
        self.create_traefik("--network", "front")
        for name, ranges in (("own", "172.29.0.0/24"), ("all", "172.16.0.0/12,fc00::/7")):
            labels = {f"routers.{name}.rule": f"Host(`{name}.test`)", f"routers.{name}.middlewares": name, f"middlewares.{name}.ipallowlist.sourcerange": ranges}
            self.docker("run", "-d", "--network", "front", *traefik(labels), "echo").check()
        self.docker("create", "--name", "db", "--network", "front", "echo").check()
        sites, checklist = self.dry_run()
        self.assertEqual(sites, {"own.test": ("differs", "differs"), "all.test": ("served", "differs")})
        self.assertRegex(checklist, "(?s)127.0.0.1 instead of localhost.*check db")
        panal(self.host, "ingress", "traefik", "on")
        local = Client(self.host, "127.0.0.1", "host")
        self.assertIn(f"will come from {local.wait('all.test').seen('X-Real-IP')[0]},", checklist)
        self.assertEqual((local.get("own.test").status, self.dry_run()[0]), (403, sites))
        self.assertEqual(Client(self.host, "::1", "host").get("all.test").status, 200)

    def test_a_firewall_rule_for_traefik_is_named(self):
        if not os.path.exists(PEER):
            self.skipTest(NO_PEER)
        network = self.docker("network", "create", "--subnet", "172.29.0.0/24", "front").check().line
        self.docker("run", "-d", "--name", "shop", "--network", "front", *traefik({"routers.shop.rule": "Host(`shop.test`)"}), "echo").check()
        static = pathlib.Path(self.host.scratch, "traefik.yml")
        static.write_text("{entryPoints: {web: {address: ':80'}}, providers: {docker: {exposedByDefault: false}}}")
        self.docker("run", "-d", "--name", "proxy", "--network", "front", "-p", "80:80", "-v", f"{static}:/etc/traefik/traefik.yml", "traefik:v3.1").check()
        iptables(self.host, "-N", "GUARD").check()
        iptables(self.host, "-A", "GUARD", "-d", "172.16.0.0/12", "-j", "DROP").check()
        sites, checklist = self.dry_run()
        self.assertEqual(sites, {"shop.test": ("served", "same")})
        self.assertIn("no rule on this host names", checklist)

        address = self.host.inspect("proxy")["NetworkSettings"]["Networks"]["front"]["IPAddress"]
        iptables(self.host, "-I", "GUARD", "-d", address, "-p", "tcp", "--dport", "80", "-j", "ACCEPT").check()
        self.host.run_in("nft", f"add table inet guard; add chain inet guard web; add rule inet guard web oifname br-{network[:12]} drop").check()
        sites, checklist = self.dry_run()
        self.assertEqual(sites, {"shop.test": ("served", "differs")})
        self.assertRegex(checklist, f"adapt these rules.*{address}.*br-{network[:12]}")
        self.assertIn("were not read, because this command does not run on Traefik's host", self.dry_run("unshare", "--net")[1])

    def test_the_dashboard_is_closed_and_no_problem(self):
        own = {"routers.dashboard.rule": "Host(`traefik.test`)", "routers.dashboard.service": "api@internal",
               "services.api@internal.loadbalancer.server.port": "9999",
               "routers.up.rule": "Host(`old.test`)", "routers.up.service": "noop@internal", "routers.up.middlewares": "up", "middlewares.up.redirectscheme.scheme": "https"}
        self.create_traefik(*traefik(own))
        self.docker("run", "-d", "--name", "shop", *traefik({"routers.shop.rule": "Host(`shop.test`)"}), "echo").check()
        self.assertEqual({site: status for site, (status, _) in self.dry_run()[0].items()}, {"traefik.test": "closed", "old.test": "served", "shop.test": "served"})
        panal(self.host, "ingress", "traefik", "on")
        self.docker("rm", "proxy").check()
        Client(self.host).wait("old.test", 302)

        def status():
            report = self.host.api("GET", "/panal/status").expect().json
            return {site["Route"]: site["State"] for site in report["Sites"]}, [problem for problem in report["Problems"] if problem["Check"] == "ingress"]
        until(lambda: status() == ({"traefik.test": "stopped", "old.test": "working", "shop.test": "working"}, []), "only the dashboard is stopped")
        self.assertEqual(Client(self.host).get("traefik.test").status, 503)

"""Mistakes with `panal ingress traefik`, and the proxies after a restore. test/traefik compares the import with the real Traefik."""

import json
import os
import pathlib
import time

import lab
import net
from case import OwnClusterCase, OwnHostCase
from ingress.dns_servers import TOKEN, DnsServers
from ingress.test_certificates import CertificateSteps
from ingress.test_routes import ELSEWHERE, traefik
from lab import until
from pebble import Pebble
from proxy_client import PROXY, Client, make_certificate, panal

FLAGS = ("--providers.docker.exposedByDefault=false", "--entrypoints.web.address=:80", "--entrypoints.web.http.middlewares=lan@file",
         "--providers.file.filename=/dynamic.toml")


class ImportTest(OwnHostCase):
    images = ("echo",)

    def run_traefik_command(self, *arguments):
        return self.host.run_in(os.path.join(lab.BIN, "panal"), "--host", "unix://" + self.host.socket, "ingress", "traefik", *arguments)

    def write(self, name, text):
        path = os.path.join(self.host.scratch, name)
        with open(path, "w", encoding="utf-16", newline="\r\n") as file:
            file.write(text)
        return path

    def test_no_mistake_silently_removes_a_protection(self):
        dynamic = self.write("dynamic.toml", f'[http.middlewares.lan.ipAllowList]\nsourceRange = ["{ELSEWHERE}"]\n')
        self.docker("tag", "echo", "traefik:v3.1").check()
        self.docker("create", "--name", "proxy", "-p", "80:80", "-v", dynamic + ":/dynamic.toml", "--entrypoint", "traefik", "traefik:v3.1", *FLAGS).check()
        self.docker("run", "-d", "--name", "shop", *traefik({"routers.shop.rule": "Host(`shop.test`)"}), "echo").check()
        site = json.loads(self.run_traefik_command("on", "--dry-run", "--format", "json").check().out)
        self.assertEqual((site["Site"], site["Result"], self.run_traefik_command().out), ("shop.test", "same", "off\n"))
        self.assertEqual(self.run_traefik_command("on").check().out, "on\n")
        self.docker("rm", "proxy").check()
        client = Client(self.host)
        client.wait("shop.test", 403)

        stored = self.run_traefik_command("--show").check().out
        for arguments, text in ((("--from", "shop"), "nothing has changed"), (("--from", ""), "is empty"), (("--set", "entrypoints.web.http.middlewares="), "--unset"),
                                (("--set", "entrypoints.wbe.http.middlewares=lan@file"), "needs entrypoints.wbe.address"), (("--unset", "http.middleware"), "--show"),
                                (("--set", "providers.docker.exposedbydefault=flase"), "true or false"), (("--file", self.write("empty.yml", "")), "it has no"),
                                (("--file", self.write("typo.yml", "http: {middleware: {a: {compress: {}}}}")), "unknown section")):
            with self.subTest(arguments):
                result = self.run_traefik_command(*arguments)
                self.assertNotEqual(result.code, 0)
                self.assertIn(text, result.err)
        self.host.restart()
        self.assertEqual((self.run_traefik_command("--show").check().out, client.get("shop.test").status), (stored, 403))
        self.assertIn("removes a password, an allowlist", self.run_traefik_command("--unset", "entrypoints.web.http.middlewares").check().err)
        client.wait("shop.test")

    def test_a_second_switch_keeps_what_traefik_protects_by_then(self):
        dynamic = self.write("dynamic.toml", f'[http.middlewares.lan.ipAllowList]\nsourceRange = ["{ELSEWHERE}"]\n')
        self.docker("tag", "echo", "traefik:v3.1").check()
        self.docker("run", "-d", "--name", "shop", *traefik({"routers.shop.rule": "Host(`shop.test`)"}), "echo").check()
        self.run_traefik_command("on", "--set", "entrypoints.web.address=:80", "--set", "providers.docker=true").check()
        self.run_traefik_command("off").check()
        self.docker("create", "--name", "proxy", "-p", "80:80", "-v", dynamic + ":/dynamic.toml", "--entrypoint", "traefik", "traefik:v3.1", *FLAGS).check()
        self.assertIn("removes a password, an allowlist", self.run_traefik_command("on", "--dry-run").check().out)
        self.assertFails(self.run_traefik_command("on"), "would open", "--from")
        self.assertEqual(self.run_traefik_command().out, "off\n")
        self.run_traefik_command("on", "--from", "proxy").check()
        Client(self.host).wait("shop.test", 403)
        self.run_traefik_command("off").check()
        self.docker("run", "-d", "-p", "80:80", "-p", "443:443", "echo").check()

    def test_a_second_switch_finds_a_traefik_whose_image_has_another_name(self):
        dynamic = self.write("dynamic.toml", f'[http.middlewares.lan.ipAllowList]\nsourceRange = ["{ELSEWHERE}"]\n')
        static = self.write("static.yml", "{entryPoints: {web: {address: ':80', http: {middlewares: [lan@file]}}}, providers: {docker: {}, file: {filename: /dynamic.toml}}}")
        self.docker("run", "-d", "--name", "shop", *traefik({"routers.shop.rule": "Host(`shop.test`)"}), "echo").check()
        self.docker("create", "--name", "auth", "--entrypoint", "traefik-forward-auth", "echo", "--providers.oidc.client-id=a").check()
        self.run_traefik_command("--set", "entrypoints.web.address=:80", "--set", "providers.docker=true").check()
        self.assertEqual(self.dry_run()[0], {"shop.test": "same"})
        for arguments in (("create", "--entrypoint", "/proxy", "echo", *FLAGS), ("run", "-d", "-p", "80:80", "-v", static + ":/etc/traefik/traefik.yml", "echo")):
            with self.subTest(arguments[0]):
                self.docker(arguments[0], "--name", "proxy", "-v", dynamic + ":/dynamic.toml", *arguments[1:]).check()
                switch = self.run_traefik_command("on")
                self.run_traefik_command("off").check()
                self.docker("rm", "-f", "proxy").check()
                self.assertFails(switch, "would open", "--from")
        self.docker("run", "-d", "--name", "unknown", "-p", "80:80", "echo").check()
        self.assertIn("unchecked", self.run_traefik_command("on", "--dry-run").check().out)
        self.assertIn("--from unknown", self.run_traefik_command("on").check().err)

    def test_a_port_on_one_address_does_not_open_on_all(self):
        def result(*flags):
            return json.loads(self.run_traefik_command("on", "--dry-run", "--format", "json", *flags).check().out)["Result"]

        def create(*options, flags=("--providers.docker.exposedByDefault=false", "--entrypoints.web.address=:80")):
            self.docker("rm", "-f", "proxy")
            self.docker("create", "--name", "proxy", *options, "--entrypoint", "traefik", "traefik:v3.1", *flags).check()

        self.docker("tag", "echo", "traefik:v3.1").check()
        self.docker("run", "-d", "--name", "shop", *traefik({"routers.shop.rule": "Host(`shop.test`)"}), "echo").check()
        self.docker("network", "create", "-o", "com.docker.network.bridge.host_binding_ipv4=127.0.0.1", "private").check()
        self.docker("run", "-d", "--name", "owner", "--network", "private", "-p", "80:80", "echo").check()
        static = self.write("static.yml", "entryPoints: {web: {address: ':80'}}")
        for address, *options in ((lab.HOST_ADDRESS,), ("[::1]",), ("127.0.0.1", "--network", "container:owner"), ("127.0.0.1",)):
            create(*options or ("-p", address + ":80:80"))
            for flags in (("proxy",), ("proxy", "--file", static), ("none", "--file", static)):
                with self.subTest((address, options, flags)):
                    self.run_traefik_command("--from", *flags).check()
                    self.assertLessEqual({f"entrypoints.web.address={address}:80", f"listen:web={address}:80"}, set(self.run_traefik_command("--show").lines))
        self.run_traefik_command("--from", "none").check()
        self.assertEqual((result(), result("--unset", "listen:web")), ("same", "closed"))
        with self.subTest("another route needs all addresses, and the user opens the port"):
            self.docker("create", "--name", "blog", "--label", "panal.ingress=blog.test", "echo").check()
            self.assertEqual(result(), "closed")
            self.assertFails(self.run_traefik_command("--set", "listen:web=127.0.0.1:80"), "cannot be set")
            self.assertIn("--set entrypoints.web.address=:80", self.dry_run()[1])
            self.assertEqual(result("--set", "entrypoints.web.address=:80"), "unchecked")
        self.docker("rm", "-f", "owner", "blog").check()
        with self.subTest("one IP version"):
            for addresses, stored in ((("0.0.0.0", "[::]"), ":80"), (("[::]",), "ipv6:80"), (("0.0.0.0",), "ipv4:80")):
                self.create_traefik(*(f"-p{address}:80:80" for address in addresses), "-p", "0.0.0.0:81:81", flags=("--entrypoints.lan.address=:81",))
                self.run_traefik_command("--from", "proxy").check()
                self.assertLessEqual({"entrypoints.web.address=" + stored, "listen:lan=0.0.0.0:81"}, set(self.run_traefik_command("--show").lines))
            self.run_traefik_command("on").check()
            Client(self.host).wait("shop.test")
            self.assertTrue(net.is_refused(self.host, "::1", 80, netns="host"))
            self.run_traefik_command("--set", "entrypoints.web.address=:80").check()
            until(lambda: not net.is_refused(self.host, "::1", 80, netns="host"), "the port is open for IPv6")
            self.run_traefik_command("--from", "none", "--set", "entrypoints.web.address=:80").check()  # as release 0.15.0 stores it
            self.docker("create", "--name", "blog", "--label", "panal.ingress=blog.test", "echo").check()
            self.assertIn("stays on both IP versions", self.run_traefik_command("--from", "proxy").check().err)
            self.assertIn("entrypoints.web.address=:80", self.run_traefik_command("--show").lines)
            self.docker("rm", "blog").check()
            self.run_traefik_command("off").check()
            self.run_traefik_command("--from", "none").check()
        with self.subTest("the entry point has the address"):
            create(flags=("--providers.docker.exposedByDefault=false", "--entrypoints.web.address=100.64.0.1:80"))
            self.assertEqual(result(), "closed")
        with self.subTest("the entry points are unknown"):
            create("-p", "127.0.0.1:80:80", flags=("-c", "start"))
            switch = self.run_traefik_command("on")
            self.run_traefik_command("off").check()
            self.assertFails(switch, "nothing has changed", "127.0.0.1:80")

        self.run_traefik_command("--from", "none", "--set", "entrypoints.web.address=:80", "--set", "providers.docker=true").check()
        create("-p", "127.0.0.1:80:80")
        self.assertFails(self.run_traefik_command("on"), "would open")
        self.docker("rm", "proxy").check()
        self.docker("swarm", "init", "--advertise-addr", lab.HOST_ADDRESS).check()
        panal(self.host, "service", "create", "-d", "--no-resolve-image", "--name", "proxy", "--replicas", "0", "-p", "127.0.0.1:80:80", "traefik:v3.1", *FLAGS[:2])
        self.run_traefik_command("--from", "none").check()
        self.run_traefik_command("on").check()
        self.assertIn("entrypoints.web.address=127.0.0.1:80\n", self.run_traefik_command("--show").out)

    def test_a_second_switch_fails_if_traefik_cannot_be_read(self):
        self.docker("tag", "echo", "traefik:v3.1").check()
        self.docker("run", "-d", "--name", "shop", *traefik({"routers.shop.rule": "Host(`shop.test`)"}), "echo").check()
        self.run_traefik_command("--set", "entrypoints.web.address=:80", "--set", "providers.docker=true").check()
        dynamic = self.write("dynamic.toml", '[http.middlewares.lan.ipAllowList]\nsourceRange = [{{ range $ranges }}]\n')
        for arguments, cause in ((FLAGS, "/dynamic.toml"), (("-c", "start-traefik"), "has no flags")):
            with self.subTest(cause):
                self.docker("create", "--name", "proxy", "-v", dynamic + ":/dynamic.toml", "--entrypoint", "traefik", "traefik:v3.1", *arguments).check()
                preview = self.run_traefik_command("on", "--dry-run").check()
                switch = self.run_traefik_command("on")
                self.docker("rm", "proxy").check()
                self.assertFails(switch, "nothing has changed", cause)
                self.assertEqual(self.run_traefik_command().out, "off\n")
                self.assertIn("unchecked", preview.out)
        self.assertEqual(self.run_traefik_command("on").check().out, "on\n")

    def dry_run(self):
        """Returns the results by site, and the notes."""
        result = self.run_traefik_command("on", "--dry-run", "--format", "json").check()
        return {row["Site"]: row["Result"] for row in map(json.loads, result.lines)}, result.err

    def create_traefik(self, *options, flags=()):
        self.docker("rm", "-f", "proxy")
        self.docker("create", "--name", "proxy", *options, "--entrypoint", "traefik", "traefik:v3.1", *FLAGS[:2], *flags).check()

    def test_the_dry_run_names_what_is_lost(self):
        def assert_reports(results, *texts):
            actual, notes = self.dry_run()
            self.assertEqual(actual, results, notes)
            for text in texts:
                self.assertIn(text, notes)

        self.docker("tag", "echo", "traefik:v3.1").check()
        with self.subTest("routers only in files"):
            routers = {"nas": {"rule": "Host(`nas.test`)", "service": "nas"}, "vpn": {"rule": "Host(`vpn.test`)", "service": "nas", "entryPoints": ["vpn"]}}
            services = {"nas": {"loadBalancer": {"servers": [{"url": "http://storage:8188"}]}}}
            routers["lan"] = {**routers["vpn"], "entryPoints": ["lan"]}
            tcp = {"routers": {name: {"rule": "HostSNI(`*`)", "service": "ssh", "entryPoints": [name]} for name in ("git", "lan", "mqtt")},
                   "services": {"ssh": {"loadBalancer": {"servers": [{"address": "storage:22"}]}}}}
            dynamic = self.write("dynamic.yml", json.dumps({"http": {"routers": routers, "services": services}, "tcp": tcp}))
            self.create_traefik("-v", dynamic + ":/dynamic.yml", "--add-host", "storage:" + lab.CLIENT_ADDRESS, "-p", "80:80", "-p", "81:81", "-p", "2222:22",
                                flags=("--providers.file.filename=/dynamic.yml", "--entrypoints.vpn.address=:81", "--entrypoints.lan.address=127.0.0.1:82",
                                       "--entrypoints.mqtt.address=:1883", "--entrypoints.metrics.address=:8082", "--entrypoints.git.address=:22"))
            assert_reports({"nas.test": "same", "nas.test:81": "same", "vpn.test:81": "same", "*:2222/tcp": "same", "*:1883/tcp": "differs",
                            "traefik.http.routers.file-lan": "closed"}, "Lost: the entry point metrics",
                           "Lost: the entry point lan on unpublished:82", "Lost: tcp.routers.lan:")
        with self.subTest("a server on the host sees another subnet"):
            for address in ("host-gateway", lab.HOST_ADDRESS):
                self.assertRegex(self.run_traefik_command("on", "--dry-run", "--set", "host:storage=" + address).check().out, "nas.test .* differs .*panal_ingress")
            self.docker("network", "create", "--ipv6", "--subnet", "172.30.0.0/24", "panal_ingress").check()

        self.docker("network", "create", "--subnet", "172.29.0.0/24", "front").check()
        self.docker("run", "-d", "--name", "shop", "--network", "front", *traefik({"routers.shop.rule": "Host(`shop.test`)"}), "echo").check()
        with self.subTest("a container that Traefik cannot reach"):
            self.create_traefik()
            assert_reports({"shop.test": "differs"})
        with self.subTest("a fixed address"):
            self.create_traefik("--network", "front", "--ip", "172.29.0.250")
            assert_reports({"shop.test": "differs"}, "Lost: the address 172.29.0.250", "must trust 172.29.0.0/24")
        with self.subTest("an option"):
            self.create_traefik("--network", "front", flags=("--entrypoints.web.http.maxHeaderBytes=100",))
            assert_reports({"shop.test": "differs"}, "Lost: entrypoints.web.http.maxheaderbytes")
        with self.subTest("a file's servers, and a TCP router on a web port"):
            self.docker("create", "--name", "storage", "--network", "front", "echo").check()
            tcp = {"routers": {"pve": {"rule": "HostSNI(`pve.test`) && ClientIP(`10.0.0.1`)"}, "ssh": {"rule": "HostSNI(`*`)", "entryPoints": ["ssh"]}}}
            self.write("dynamic.yml", json.dumps({"http": {"services": services}, "tcp": tcp}))
            self.create_traefik("--network", "front", "--dns", lab.CLIENT_ADDRESS, "-v", dynamic + ":/dynamic.yml", flags=("--providers.file.filename=/dynamic.yml",))
            assert_reports({"shop.test": "same", "pve.test": "closed"}, "Lost: the DNS settings " + lab.CLIENT_ADDRESS)
            self.docker("rm", "storage").check()
            assert_reports({"shop.test": "unchecked", "pve.test": "closed"}, "check the addresses of storage")
        with self.subTest("a tunnel"):
            self.create_traefik("--network", "front", "--network-alias", "edge", flags=("--entrypoints.web.forwardedHeaders.trustedIPs=" + ELSEWHERE,))
            assert_reports({"shop.test": "same"}, "Lost: the names edge, proxy on the network front")
            self.host.load("alpine")
            self.docker("run", "-d", "--name", "tunnel", "--network", "front", "alpine", "sleep", "600").check()
            assert_reports({"shop.test": "unchecked"}, f"must use the name {PROXY}; check tunnel")
            self.assertIn("check tunnel", self.run_traefik_command("on").check().err)
            self.assertIn("container:networks=front", self.run_traefik_command("--show").lines)
            Client(self.host).wait("shop.test")
            self.docker("exec", "tunnel", "wget", "-qO-", "--header", "Host: shop.test", f"http://{PROXY}/").check()
            self.assertIn("src 172.30.0.", self.host.run_in("nsenter", "-n", "-t", str(self.host.inspect(PROXY)["State"]["Pid"]), "ip", "route", "get", lab.HOST_ADDRESS).check().out)
        with self.subTest("a stored option does not restore trust that the user has withdrawn"):
            self.host.api("POST", "/panal/ingress/settings", {"TrustedRanges": []}).expect()
            self.run_traefik_command("on").check()
            self.assertNotIn(ELSEWHERE, panal(self.host, "ingress", "trust"))

    def test_a_default_rule_applies_only_to_the_engine_of_the_import(self):
        self.docker("tag", "echo", "traefik:v3.1").check()
        self.create_traefik(flags=("--providers.docker.defaultRule=Host(`{{ .Name }}.test`)",))
        self.run_traefik_command("on").check()
        self.docker("rm", "proxy").check()
        self.host.restart()
        self.docker("run", "-d", "--name", "shop", "--label", "traefik.enable=true", "echo").check()
        Client(self.host).wait("shop.test")
        with lab.Host(()) as other:
            engine = other.api("GET", "/networks/none").expect().json["Id"]
        sites = self.run_traefik_command("--dry-run", "--set", "container:engine=" + engine).check().out
        self.assertRegex(sites, "closed .* --set container:engine=")
        self.assertNotIn("shop.test", sites)

    def test_only_a_new_import_closes_a_container_that_traefik_drops(self):
        self.docker("tag", "echo", "traefik:v3.1").check()
        self.create_traefik()
        self.docker("create", "--name", "blog", *traefik({"routers.blog.rule": "Host(`blog.test`)"}), "echo").check()
        self.docker("run", "-d", "--name", "shop", *traefik({"routers.shop.rule": "Host(`shop.test`)", "middlewares.a.basicauth.user": "x"}), "echo").check()
        self.assertEqual(self.dry_run()[0], {"blog.test": "same", "shop.test": "closed"})
        # These are the options that release 0.15.0 stores.
        self.assertIn("basicauth.user", self.run_traefik_command("on", "--unset", "import:version").check().err)
        Client(self.host).wait("shop.test")
        self.assertEqual(self.dry_run()[0], {"blog.test": "same", "shop.test": "differs"})
        self.run_traefik_command("--set", "import:version=2").check()
        Client(self.host).wait("shop.test", 503)

    def test_a_local_file_imports_its_certificates(self):
        pem = make_certificate(self.host.scratch, "shop.test")[0]
        self.run_traefik_command("on").check()
        self.docker("run", "-d", "--name", "shop", *traefik({"routers.shop.rule": "Host(`shop.test`)", "routers.shop.tls": "true"}), "echo").check()
        files = [self.write(f"{name}.yml", f"tls: {{certificates: [{{certFile: {path}, keyFile: {path}}}]}}") for name, path in (("lost", "/none"), ("new", pem))]
        self.assertIn("a certificate was not imported", self.run_traefik_command("--file", files[0]).check().err)
        self.run_traefik_command("--file", files[1]).check()
        until(lambda: "imported" in panal(self.host, "ingress", "ls"), "the route has the certificate")

    def test_an_excluded_path_and_a_trusted_proxy_behave_as_in_traefik(self):
        self.run_traefik_command("on", "--set", "entrypoints.web.address=:80", "--set", "providers.docker=true").check()
        panal(self.host, "ingress", "trust", lab.CLIENT_ADDRESS)
        self.docker("run", "-d", "--name", "shop", *traefik({"routers.shop.rule": "Host(`shop.test`) && !PathPrefix(`/admin`)"}), "echo").check()
        client = Client(self.host)
        client.wait("shop.test")
        self.assertEqual([client.get("shop.test", path).status for path in ("/admin", "/%61dmin", "//admin", "/a%20b")], [404, 400, 400, 200])
        forwarded = {"X-Forwarded-For": "198.51.100.7"}
        self.assertEqual(client.get("shop.test", headers=forwarded).seen("X-Real-IP"), [lab.CLIENT_ADDRESS])
        self.assertEqual(client.get("shop.test", headers={**forwarded, "X-Real-IP": "198.51.100.8"}).seen("X-Real-IP"), ["198.51.100.8"])


class DnsProviderImportTest(CertificateSteps, OwnClusterCase):
    managers, workers = 1, 0
    images = ("echo",)

    def test_the_switch_takes_over_the_provider_and_its_secret(self):
        host = self.cluster.host(1)
        DnsServers(self.cluster.switch).start().trust_on(host)
        ca = Pebble(self.cluster.switch).start(rejected_nonces_percent=0, name_server=False)
        self.cluster.wait_manager(1)
        resolver = {"caServer": ca.directory, "caCertificates": [pathlib.Path(ca.server_root).read_text()], "dnsChallenge": {"provider": "cloudflare"}}
        static = pathlib.Path(host.scratch, "traefik.yml")
        static.write_text(json.dumps({"entryPoints": {"websecure": {"address": ":443"}}, "providers": {"swarm": {}},
                                      "certificatesResolvers": {"dns": {"acme": resolver}, "a-spare": {"acme": {**resolver, "dnsChallenge": {"provider": "exec"}}}}}))
        mount = f"--mount=type=bind,src={static},dst=/traefik.yml"

        def switch(name, *flags):
            return self.panal("ingress", "traefik", "on", "--from", name, *flags)

        self.docker("create", "--name", "revoked", mount, "-e", "CF_DNS_API_TOKEN=revoked", "echo").check()
        self.assertIn("has a domain to test it with", switch("revoked", "--dry-run").check().err)
        router = {"rule": "Host(`shop.example.org`)", "tls.certresolver": "dns", "tls.domains[0].main": "*.example.org"}
        self.docker("network", "create", "--driver", "overlay", "front").check()
        self.create("shop", "--network", "front", *traefik({"routers.shop." + key: value for key, value in router.items()}), image="echo")
        self.docker("create", "--name", "missing", mount, "-e", "CF_DNS_API_TOKEN_FILE=/none", "echo").check()
        self.assertRegex(switch("missing", "--dry-run").check().err, "(?s)Lost: the DNS provider cloudflare.*--from.*--dns-credentials.*/none of CF_DNS_API_TOKEN_FILE")
        self.assertFails(switch("revoked"), "rejected the credentials", "--unset certificatesresolvers")
        self.assertEqual(panal(host, "ingress", "traefik"), "off\n")
        self.assertNotIn("DNS provider", switch("revoked", "--dry-run", "--unset", "certificatesresolvers").check().err)

        self.docker("secret", "create", "token", "-", input=TOKEN + "\n").check()
        self.create("proxy", mount, "--network", "front", "--secret", "token", "-e", "CF_DNS_API_TOKEN_FILE=/run/secrets/token", image="echo")
        self.cluster.wait_tasks("proxy", 1)
        notes = switch("proxy").check().err
        self.assertIn("takes over the DNS provider cloudflare with CF_DNS_API_TOKEN", notes)
        self.assertIn("Lost: the name proxy on the network front: a client such as a tunnel must use", notes)
        self.assertNotIn("of the resolver", notes)
        self.assertNotIn(TOKEN, notes + panal(host, "ingress", "traefik", "--show"))
        until(lambda: " acme " in panal(host, "ingress", "ls"), "the CA has issued the wildcard", 60)


class RestoredSwarmTest(OwnClusterCase):
    long = True
    managers, workers = 1, 1
    images = ("echo",)

    def test_a_proxy_gives_up_an_address_that_the_restored_swarm_does_not_know(self):
        manager, worker, client = self.cluster.host(1), self.cluster.host(2), Client.of_node(self.cluster, 2)
        self.docker("network", "create", "--driver", "overlay", "front").check()
        self.create("shop", "--network", "front", *traefik({"routers.shop.rule": "Host(`shop.test`)"}), "--label", "panal.ingress=www.test redirect=shop.test", image="echo")
        self.cluster.wait_tasks("shop", 1)
        backup = os.path.join(manager.scratch, "backup")
        panal(manager, "swarm", "backup", backup)
        panal(manager, "ingress", "traefik", "on")
        client.wait("shop.test")
        time.sleep(10)  # The proxy trusts a new attachment for this long.

        def endpoint():
            return worker.inspect(PROXY)["NetworkSettings"]["Networks"].get("front", {}).get("EndpointID")
        lost = endpoint()
        self.docker("swarm", "leave", "--force").check()
        panal(manager, "swarm", "restore", backup)
        until(lambda: endpoint() != lost, "the proxy has left the network")
        panal(manager, "ingress", "traefik", "on")
        client.wait("shop.test")

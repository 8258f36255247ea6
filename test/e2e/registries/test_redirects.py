"""Redirects, and the CAs, credentials, proxy and name resolution that apply to each host."""

import base64
import json
import os
import subprocess
import unittest

import lab
from mock_registry import PASSWORD, WRITER, MockRegistry, OpenRegistry, basic_credentials
from mock_web import PRIVATE_PORT, PROXY_PORT, TLS_PROXY_PORT, MockWebCase, Reply, json_reply, redirect
from registry import tar_of

LAYERS = [tar_of({"file": b"content"})]
NAMES = ["registry.test", "auth.test", "store.test", "vanity.test", "plain.test", "files.test", "proxy.test", "a.inside.test"]


class RedirectTest(MockWebCase):
    names = NAMES
    engine_flags = ("--insecure-registry", "plain.test:80", "--max-download-attempts", "1")

    def login(self, server):
        self.addCleanup(self.docker, "logout", server)
        return self.docker("login", "-u", WRITER, "--password-stdin", server, input=PASSWORD)

    def registry(self, kind=OpenRegistry, blob_store=""):
        registry = kind(self.web)
        registry.blob_store = blob_store
        registry.add_image("public/app", "1", LAYERS)
        self.web.sites["store.test"] = self.web.sites["plain.test"] = registry.serve
        return registry

    def test_blobs_may_move_between_http_and_https(self):
        for host, store in ("plain.test:80", "https://store.test"), ("registry.test", "http://store.test"):
            with self.subTest(store):
                self.registry(blob_store=store)
                self.docker("pull", f"{host}/public/app:1").check()
                self.assertEqual(self.web.requests_to("store.test")[-1].origin, store)
                self.host.remove_images()

    def test_downloads_follow_a_redirect_to_https(self):
        files = {"/a b": b"text", "/context.tar": tar_of({"Dockerfile": b"FROM scratch\nADD http://files.test/a%20b /file\nCMD [\"x\"]\n"}), "/root.tar": LAYERS[0]}

        def serve(request):
            path = request.path.replace("%20", " ")
            return Reply(200, files[path]) if request.scheme == "https" else redirect("https://files.test" + path, 301)
        self.web.sites["files.test"] = serve
        self.host.api("POST", "/build?t=built&remote=http://files.test/context.tar").expect()
        self.assertIn(b"text", self.host.api("GET", f"/containers/{self.docker('create', 'built').check().line}/archive?path=/file").body)
        self.docker("import", "http://files.test/root.tar", "imported").check()

    def test_a_vanity_domain(self):
        registry = self.registry(MockRegistry, "https://store.test")
        registry.add_image("private/app", "1", LAYERS, {"Cmd": ["private"]})
        self.web.sites["vanity.test"] = lambda request: redirect("https://registry.test" + request.target)
        self.docker("pull", "vanity.test/public/app:1").check()
        self.login("vanity.test").check()
        self.docker("pull", "vanity.test/private/app:1").check()
        self.assertEqual([r for r in self.web.requests_to("vanity.test") if r.authorization], [])

    @unittest.skipIf(lab.IS_DOCKERD, "Docker requests a token for the original name")
    def test_a_vanity_domain_that_renames_repositories(self):
        self.registry(MockRegistry)
        self.web.sites["vanity.test"] = lambda r: json_reply(200, {}) if r.path == "/v2/" else redirect("https://registry.test/v2/public/" + r.path[4:])
        self.login("vanity.test").check()
        self.docker("pull", "vanity.test/app:1").check()
        self.assertEqual({basic_credentials(request) for request in self.web.requests}, {None})

    @unittest.skipIf(lab.IS_DOCKERD, "Docker cannot send a layer twice")
    def test_uploads_follow_redirects(self):
        registry = self.registry(MockRegistry)
        self.web.sites["vanity.test"] = lambda request: redirect("https://registry.test" + request.target, 308)

        def redirect_uploads_once(request):
            if request.method in ("PATCH", "PUT") and not request.param("moved"):
                return redirect(request.target + ("&" if request.query else "?") + "moved=1")
            return registry.serve(request)
        self.web.sites["registry.test"] = redirect_uploads_once
        self.login("vanity.test").check()
        self.docker("import", "-", "vanity.test/team/app:1", input=tar_of({"large": os.urandom(1 << 20)})).check()
        self.docker("push", "vanity.test/team/app:1").check()
        self.assertIn(("team/app", "1"), registry.manifests)

    def test_a_blob_store_cannot_ask_for_the_password(self):
        self.registry(MockRegistry, "https://store.test")
        self.web.sites["store.test"] = lambda _: Reply(401, headers={"WWW-Authenticate": 'Bearer realm="https://store.test/token"'})
        self.login("registry.test").check()
        self.assertFails(self.docker("pull", "registry.test/public/app:1"), "unauthorized")
        self.assertEqual({request.authorization for request in self.web.requests_to("store.test")}, {""})

    def test_an_error_names_the_blob_store(self):
        self.registry(blob_store="https://store.test:9")
        self.assertFails(self.docker("pull", "registry.test/public/app:1"), ":9: connect: connection refused")

    @unittest.skipIf(lab.IS_DOCKERD, "Docker reads only the registry's directory")
    def test_a_blob_store_with_its_own_ca(self):
        registry = self.registry(blob_store=f"https://store.test:{PRIVATE_PORT}")
        refused = self.docker("pull", "registry.test/public/app:1")
        self.assertFails(refused, f"https://store.test:{PRIVATE_PORT}/", "certificate signed by unknown authority")
        self.assertNotIn(registry.signature, refused.err)
        self.trust_private_ca(f"store.test:{PRIVATE_PORT}")
        self.docker("pull", "registry.test/public/app:1").check()

    def test_a_name_that_only_an_nss_module_knows(self):
        directory = os.path.join(self.host.scratch, "nss")
        os.makedirs(directory)
        source = os.path.join(lab.HERE, "registries", "nss_module.c")
        subprocess.run(["clang-19", "-shared", "-fPIC", f'-DADDRESS="{lab.CLIENT_ADDRESS}"', "-o", directory + "/libnss_fixed.so.2", source], check=True)
        with open(directory + "/nsswitch.conf", "w") as file:
            file.write("hosts: fixed\n")
        self.host.run_in("mount", "--bind", directory + "/nsswitch.conf", "/etc/nsswitch.conf").check()
        self.addCleanup(self.host.run_in, "umount", "/etc/nsswitch.conf")
        self.web.sites["box.local"] = lambda _: Reply(200, b"found")
        os.makedirs(directory + "/empty")
        job = json.dumps({"method": "GET", "url": "http://box.local/", "dir": directory + "/empty", "limit_bytes": 100})
        fetched = self.host.run_in("env", "LD_LIBRARY_PATH=" + directory, os.path.join(lab.BIN, "panal-unpack"), "fetch", input=job)
        self.assertEqual(json.loads(fetched.check().out).get("body"), "found", fetched.out)


class ProxyTest(MockWebCase):
    names = NAMES

    def restart_with(self, *flags):
        self.host.engine_flags = list(flags)
        self.host.restart()
        registry = OpenRegistry(self.web)
        registry.blob_store = "https://store.test"
        registry.add_image("app", "1", LAYERS)
        self.web.sites["store.test"] = self.web.sites["a.inside.test"] = registry.serve

    def proxied_by_pull(self, host):
        self.web.proxied.clear()
        self.docker("pull", host + "/app:1").check()
        self.host.remove_images()
        return {target for target, _ in self.web.proxied}

    def test_an_https_proxy_with_a_password_and_no_proxy(self):
        self.restart_with("--https-proxy", f"https://user:p%40ss@proxy.test:{TLS_PROXY_PORT}", "--no-proxy", "*.inside.test, registry.test:5000")
        self.assertEqual(self.proxied_by_pull("registry.test"), {"registry.test:443", "store.test:443"})
        self.assertEqual(self.proxied_by_pull("a.inside.test"), {"store.test:443"})
        self.assertEqual({header for _, header in self.web.proxied}, {"Basic " + base64.b64encode(b"user:p@ss").decode()})

    def test_a_proxy_without_a_scheme(self):
        self.restart_with("--https-proxy", f"proxy.test:{PROXY_PORT}", "--no-proxy", "registry.test:443")
        self.assertEqual(self.proxied_by_pull("registry.test"), {"store.test:443"})
        self.assertFails(self.docker("pull", "files.test/app:1"), "Forbidden" if lab.IS_DOCKERD else "proxy.test:3128 rejected the connection with status 403")

    def test_an_unreachable_proxy_is_named(self):
        self.restart_with("--https-proxy", "http://proxy.test:9")
        self.assertFails(self.docker("pull", "registry.test/app:1"), "proxyconnect tcp: dial tcp", ":9: connect: connection refused")

    def test_the_clients_use_an_https_proxy(self):
        self.web.sites["a.inside.test"] = lambda _: json_reply(200, [], **{"Api-Version": "1.51"})
        for client in self.host.client, os.path.join(lab.BIN, "panal"):
            for no_proxy, targets in ("inside.test:81", {"a.inside.test:80"}), ("*.inside.test:80", set()):
                with self.subTest(client=client, no_proxy=no_proxy):
                    self.web.proxied.clear()
                    variables = [f"HTTP_PROXY=https://proxy.test:{TLS_PROXY_PORT}", "NO_PROXY=" + no_proxy, "SSL_CERT_FILE=" + self.web.public_ca]
                    self.host.run_in("env", *variables, client, "-H", "tcp://a.inside.test:80", "ps", "-q").check()
                    self.assertEqual({target for target, _ in self.web.proxied}, targets)

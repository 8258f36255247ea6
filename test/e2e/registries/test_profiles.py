"""Login, push, pull and service creation against the mocks of well-known registries.

These tests also pass with PANAL_E2E_ENGINE set to dockerd, which keeps the profiles from encoding Panal's own expectations.
"""

import gzip
import json
import unittest
import urllib.parse

import lab
from mock_registry import PASSWORD, READER, WRITER
from mock_web import MockWebCase
from registries.profiles import PROFILES, DockerHub, Ecr, Harbor
from registry import tar_of
from talk import until

LAYERS = [tar_of({"file": b"content"})]


class _ProfileCase(MockWebCase):
    images = ("hostname",)
    names = sorted({urllib.parse.urlsplit(url).hostname for profile in PROFILES for url in ("//" + profile.host, profile.realm, profile.blob_store) if url})

    def start(self, profile):
        """Returns the registry, and sets the prefix of its image names."""
        self.server = [] if profile is DockerHub else [profile.host]
        self.prefix = "" if profile is DockerHub else profile.host + "/"
        if profile.private_ca:
            self.trust_private_ca(profile.host)
        self.addCleanup(self.docker, "logout", *self.server)
        return profile(self.web)

    def login(self, user, password=PASSWORD, client=None):
        return (client or self.docker)("login", "-u", user, "--password-stdin", *self.server, input=password)

    def push(self, name, client=None):
        self.host.api("POST", f"/images/hostname/tag?repo={self.prefix}{name}").expect()
        try:
            return (client or self.docker)("push", self.prefix + name)
        finally:
            self.host.api("DELETE", f"/images/{self.prefix}{name}").expect()


class ProfileTest(_ProfileCase):
    def test_login_push_pull_and_service(self):
        self.docker("swarm", "init", "--advertise-addr", lab.HOST_ADDRESS).check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        for number, profile in enumerate(PROFILES):
            with self.subTest(profile.__name__):
                registry = self.start(profile)
                self.login(WRITER).check()
                digest = self.push("team/app:1").check().lines[-1].split()[2]
                pushed = json.loads(registry.manifests["team/app", digest][1])

                # Each image has a new layer, so that the pull has to download a blob.
                registry.add_image("team/data", "1", [tar_of({"file": profile.__name__.encode()})])
                self.assertIn("Pull complete", self.docker("pull", self.prefix + "team/data:1").check().out)

                layers = [gzip.decompress(registry.blobs[layer["digest"]]) for layer in pushed["layers"]]
                config = json.loads(registry.blobs[pushed["config"]["digest"]])["config"]
                digest = registry.add_image("team/app", "2", [*layers, tar_of({"task": profile.__name__.encode()})], config)["digest"]
                service, image = f"app{number}", self.prefix + "team/app:2"
                self.docker("service", "create", "-d", "--name", service, "--with-registry-auth", image).check()
                self.assertEqual(self.host.inspect(service, "service")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"], f"{image}@{digest}")
                until(lambda: any(c["Labels"]["com.docker.swarm.service.name"] == service for c in self.host.containers(all=False)), "the task runs", 15)
                self.host.api("DELETE", "/services/" + service).expect()
                until(lambda: not self.host.containers(), "the task is removed")

    def test_an_expired_ecr_password_and_a_missing_repository(self):
        registry = self.start(Ecr)
        self.login(WRITER).check()
        self.assertFails(self.push("team/missing:1"), "The repository with name 'team/missing' does not exist")
        registry.expired = True
        self.assertFails(self.docker("pull", self.prefix + "team/app:1"), "Your authorization token has expired")
        if not lab.IS_DOCKERD:  # Docker reports the empty response to its HEAD request
            self.assertFails(self.push("team/app:1"), "denied: Your authorization token has expired")


class ProfileErrorsTest(_ProfileCase):
    long = True
    deadline = 240

    def test_the_registrys_messages_reach_the_user(self):
        for profile in PROFILES:
            with self.subTest(profile.__name__):
                registry = self.start(profile)
                registry.add_image("team/app", "1", LAYERS, {"Cmd": [profile.__name__]})
                image, expected = self.prefix + "team/app:1", profile.expected
                self.assertFails(self.login(WRITER, "wrong"), expected.wrong_password)
                self.assertFails(self.docker("pull", image), expected.anonymous_pull)
                self.login(READER).check()
                self.assertFails(self.push("team/app:2"), expected.read_only_push)
                self.assertFails(self.docker("pull", self.prefix + "team/app:none"), expected.missing_tag)
                registry.rate_limited = True
                self.web.requests.clear()
                self.assertFails(self.docker("pull", image), expected.rate_limit)
                self.assertLessEqual(sum("/manifests/" in r.path and bool(r.authorization) for r in self.web.requests), 3)

    def test_panals_client_mounts_and_anonymous_pulls(self):
        for profile in PROFILES:
            with self.subTest(profile.__name__):
                registry = self.start(profile)
                registry.add_image("team/public", "1", [tar_of({"file": profile.__name__.encode()})])
                if not profile.anonymous_pulls:
                    self.login(READER, client=self.panal).check()
                self.panal("pull", self.prefix + "team/public:1").check()
                self.login(WRITER, client=self.panal).check()
                self.panal("tag", self.prefix + "team/public:1", self.prefix + "team/copy:1").check()
                self.assertIn("Pushed" if profile is Ecr else "Mounted from team/public", self.panal("push", self.prefix + "team/copy:1").check().out)
                self.assertIn("Layer already exists", self.panal("push", self.prefix + "team/copy:1").check().out)

    def test_an_immutable_tag_in_harbor(self):
        self.start(Harbor).add_image("team/app", "release1", LAYERS)
        self.login(WRITER).check()
        self.assertFails(self.push("team/app:release1"), "configured as immutable")

    @unittest.skipIf(lab.IS_DOCKERD, "Docker renews a token only by its lifetime")
    def test_a_token_that_expires_during_a_pull_from_harbor(self):
        registry = self.start(Harbor)
        registry.add_image("team/public", "1", LAYERS)

        def expire_after_manifest(request):
            reply = registry.serve(request)
            if request.method == "GET" and "/manifests/" in request.path:
                registry.tokens.clear()
            return reply
        self.web.sites["harbor.test"] = expire_after_manifest
        self.docker("pull", self.prefix + "team/public:1").check()

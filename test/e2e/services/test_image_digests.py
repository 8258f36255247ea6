"""A deployment runs the image that it names, or says that it does not, whichever client sends it."""

import json

from case import EngineCase
from panal_cli import panal
from registry import PASSWORD, USER, Registry
from web_ui.client import Page


def stack_file(image):
    return json.dumps({"services": {"web": {"image": image, "deploy": {"replicas": 0}}}})


class ImageDigestTest(EngineCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.host.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()
        cls.private = Registry(cls.host, auth="basic").start()
        cls.host.docker("login", "-u", USER, "--password-stdin", cls.private.name, input=PASSWORD).check()

    def setUp(self):
        super().setUp()
        self.addCleanup(self.docker, "service", "rm", "shop_web", "other")

    def panal(self, line, image=""):
        return panal(self.host, *line.split(), input=stack_file(image).encode())

    def writes(self, image):
        """Yields the result of each command that can give the service this image."""
        yield self.panal("stack deploy -c - shop", image)
        yield self.panal("stack deploy --atomic -c - shop", image)
        yield self.panal("stack deploy --dry-run -c - shop", image)
        yield self.panal("compose -p shop -f - up --swarm -d --pull always", image)
        yield self.panal(f"service update -d --image {image} shop_web")
        yield self.docker("stack", "deploy", "-d", "-c", "-", "shop", input=stack_file(image))
        yield self.docker("service", "update", "-d", "--image", image, "shop_web")

    def image(self, service="shop_web"):
        return self.host.inspect(service, "service")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]

    def cache_old_version(self, registry, repository):
        """The node has version 1 of the tag, and the registry version 2. Returns the tag and the new digest."""
        name = f"{registry.name}/{repository}:latest"
        registry.put_image(repository, "latest", [{"version": b"1"}])
        self.docker("pull", name).check()
        return name, registry.put_image(repository, "latest", [{"version": b"2"}])["digest"]

    def build(self, name):
        self.docker("build", "-t", name, "--label", f"name={name}", "-", input="FROM alpine\n").check()

    def test_a_failed_lookup_keeps_the_digest_and_warns(self):
        registry = Registry(self.host, port=5010, name="public").start()
        name, digest = self.cache_old_version(registry, "app")
        self.panal("stack deploy -c - shop", name).check()
        self.assertEqual(self.image(), f"{name}@{digest}")
        registry.stop()

        for result in self.writes(name):
            self.assertEqual(self.image(), f"{name}@{digest}", result)
            self.assertIn(f"the service keeps its image {digest[:19]}", result.check().err + result.out, result)
        page = Page(self.host, "--no-browser").enter()
        deployed = page.ask("POST", "/stacks/deploy", {"stack": "shop", "text": stack_file(name)}).expect()
        self.assertIn(b"the service keeps its image", deployed.body)
        self.assertEqual(self.image(), f"{name}@{digest}")

        created = self.docker("service", "create", "-d", "--name", "other", "--replicas", "0", name).check()
        self.assertIn("the service runs a node's image", created.err)

    def test_forgotten_credentials_do_not_bring_back_a_cached_image(self):
        name, digest = self.cache_old_version(self.private, "kept")
        self.panal("stack deploy -c - shop", f"{name}@{digest}").check()
        result = self.panal("stack deploy -c - shop", name).check()
        self.assertEqual(self.image(), f"{name}@{digest}")
        self.assertIn("no basic auth credentials", result.err)

        # Once the service has credentials, the daemon repeats the lookup with them.
        self.panal("stack deploy --with-registry-auth -c - shop", name).check()
        newest = self.private.put_image("kept", "latest", [{"version": b"3"}])["digest"]
        self.docker("stack", "deploy", "-d", "-c", "-", "shop", input=stack_file(name)).check()
        self.assertEqual(self.image(), f"{name}@{newest}")

    def test_a_fresh_build_is_deployed_without_the_registry(self):
        name = f"{self.private.name}/built:1"
        for version in "12":
            self.docker("build", "-t", name, "--label", f"version={version}", "-", input="FROM alpine\n").check()
            pushed = self.docker("push", name).check().lines[-1].split()[2]
            self.assertIn("runs a node's image", self.panal("stack deploy -c - shop", name).check().err)
            self.assertEqual(self.image(), f"{name}@{pushed}")

    def test_an_empty_tag_is_an_error(self):
        self.build("shop-web:1")
        self.build("shop-web:latest")
        self.assertNotIn("registry", self.panal("stack deploy -c - shop", "shop-web:1").check().err)
        before = self.image()
        for result in self.writes("shop-web:"):
            self.assertNotEqual(result.code, 0, result)
        for image in ("shop-web:", "shop-web@", "shop-web:@" + before.split("@")[1]):
            self.assertFails(self.panal(f"service create -d --name other --replicas 0 {image}"), "invalid reference format")
        self.assertFails(self.panal("tag alpine shop-web:"), "invalid reference format")
        self.assertEqual(self.image(), before)

    def test_compose_returns_to_the_tag_of_the_file(self):
        self.build("shop-web:1")
        self.build("shop-web:2")
        self.panal("compose -p shop -f - up --swarm -d", "shop-web:2").check()
        before = self.image()
        self.panal("service update -d --image shop-web:1 shop_web").check()
        self.panal("compose -p shop -f - up --swarm -d --pull missing", "shop-web:2").check()
        self.assertEqual(self.image(), before)

    def test_a_new_name_with_the_old_digest_is_refused(self):
        self.build("shop-web:1")
        self.build("shop-web:2")
        self.panal("stack deploy -c - shop", "shop-web:1").check()
        before = self.image()
        digest = before.split("@")[1]
        for result in (*self.writes(f"shop-web:2@{digest}"), self.panal("stack deploy --dry-run -c - shop", f"{self.private.name}/missing:1@{digest}")):
            self.assertNotEqual(result.code, 0, result)
            self.assertIn("the tasks would run the old image", result.out + result.err)
        page = Page(self.host, "--no-browser").enter()
        preview = page.ask("POST", "/engine/panal/projects/shop/preview", {"Files": [{"Name": "compose.yaml", "Text": stack_file(f"shop-web:2@{digest}")}]}).expect()
        self.assertIn(b"the tasks would run the old image", preview.body)
        self.assertEqual(self.image(), before)
        self.assertIn("to run shop-web:2, remove the digest", self.panal(f"service create -d --name other --replicas 0 shop-web:2@{digest}").check().err)
        self.docker("service", "rm", "other").check()

        # A second tag of the same image is no mistake.
        self.docker("tag", "shop-web:1", "shop-web:stable").check()
        self.panal("stack deploy -c - shop", f"shop-web:stable@{digest}").check()
        self.assertEqual(self.image(), f"shop-web:stable@{digest}")

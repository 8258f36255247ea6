"""The commands of `panal compose` that use a registry: pull, push and the pinning of images."""

import json

from compose.test_projects import PanalComposeCase
from registry import Registry


class RegistryCommandsTest(PanalComposeCase):
    registry: Registry

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.registry = Registry(cls.host).start()

    def define(self, **services: dict[str, object]) -> None:
        self.write({"compose.yaml": json.dumps({"services": services})})

    def has_image(self, name: str) -> bool:
        return bool(self.host.api("GET", f"/images/{name}/json").status == 200)

    def test_pull_follows_the_policy_and_can_ignore_failures(self) -> None:
        app, missing = f"{self.registry.name}/pulled:1", f"{self.registry.name}/missing:1"
        self.registry.put_image("pulled", "1", [{"version": b"1"}])
        self.define(absent={"image": missing}, app={"image": app}, built={"image": f"{self.registry.name}/unpublished:1", "build": "."})
        self.assertFails(self.panal("pull", "absent"), "missing")
        self.assertFails(self.panal("pull", "--policy", "never"), "must be always or missing")
        self.panal("pull", "built").check()
        self.assertFalse(self.has_image(app))
        self.panal("pull", "--ignore-pull-failures").check()
        first = self.host.inspect(app, "image")["Id"]

        self.registry.put_image("pulled", "1", [{"version": b"2"}])
        self.panal("pull", "--policy", "missing", "app").check()
        self.assertEqual(self.host.inspect(app, "image")["Id"], first)
        self.panal("pull", "app").check()
        self.assertNotEqual(self.host.inspect(app, "image")["Id"], first)

    def test_up_follows_periodic_policies_and_pulls_mounted_images(self) -> None:
        app, files = f"{self.registry.name}/periodic:1", f"{self.registry.name}/mounted:1"
        self.registry.put_image("mounted", "1", [{"file": b"content"}])
        images = []
        for version, policy in enumerate(("daily", "daily", "every_1ms")):
            self.registry.put_image("periodic", "1", [{"version": b"%d" % version}])
            self.define(app={"image": app, "command": "none", "network_mode": "none", "pull_policy": policy, "volumes": [{"type": "image", "source": files, "target": "/files"}]})
            self.panal("up", "--no-start").check()
            images.append(self.host.inspect("day-app-1")["Image"])
        self.assertEqual([image == images[0] for image in images], [True, True, False])

    def test_run_prints_only_the_output_of_its_container(self) -> None:
        image = f"{self.registry.name}/job:1"
        self.docker("tag", "alpine", image).check()
        self.docker("push", image).check()
        self.define(pulled={"image": image}, built={"build": {"dockerfile_inline": "FROM alpine"}}, dependent={"image": "alpine", "depends_on": ["db"]},
                    db={"image": "alpine", "command": "sleep 1000", "post_start": [{"command": "echo hook"}]})
        for client, arguments in ((self.stock, "--pull always pulled"), (self.panal, "--pull always pulled"), (self.panal, "--quiet-build built"), (self.panal, "dependent")):
            with self.subTest(client=client.__name__, arguments=arguments):
                self.assertEqual(client("run", "--rm", "-T", *arguments.split(), "echo", "data").check().out, "data\n")

    def test_push_uploads_every_tag_of_a_built_service(self) -> None:
        repository = f"{self.registry.name}/pushed"
        self.define(app={"image": f"{repository}:1", "build": {"context": ".", "tags": [f"{repository}:extra"]}}, other={"image": f"{repository}:other"})
        self.assertFails(self.panal("push"), "failed to push image")
        self.panal("push", "--ignore-push-failures").check()
        for tag in ("1", "extra", "other"):
            self.docker("tag", "alpine", f"{repository}:{tag}").check()

        def published_tags() -> list[str]:
            return [tag for tag in ("1", "extra", "other") if self.registry.manifest("pushed", tag)[0] == 200]

        self.panal("--dry-run", "push").check()
        self.assertEqual(published_tags(), [])
        self.panal("push", "--quiet").check()
        self.assertEqual(published_tags(), ["1", "extra"])

    def test_config_pins_images_like_the_stock_client(self) -> None:
        repository = f"{self.registry.name}/pinned"
        digest = self.registry.put_image("pinned", "latest", [{"file": b"content"}])["digest"]
        self.define(tagged={"image": repository, "tty": True}, pinned={"image": f"{repository}:old@{digest}"}, built={"build": "."})
        for flag in ("--resolve-image-digests", "--lock-image-digests"):
            with self.subTest(flag):
                ours, stock = (json.loads(command("config", "--format", "json", flag).check().out)["services"] for command in (self.panal, self.stock))
                self.assertEqual(ours["tagged"]["image"], f"{repository}:latest@{digest}")
                self.assertEqual("tty" in ours["tagged"], flag == "--resolve-image-digests")
                self.assertEqual({name: service.get("image") for name, service in ours.items()}, {name: service.get("image") for name, service in stock.items()})
        self.define(absent={"image": f"{repository}:nosuch"})
        self.assertFails(self.panal("config", "--resolve-image-digests"), "failed to resolve digest")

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
        self.panal("pull", "--ignore-buildable", "built").check()
        self.assertFalse(self.has_image(app))
        self.panal("pull", "--ignore-pull-failures").check()
        first = self.host.inspect(app, "image")["Id"]

        self.registry.put_image("pulled", "1", [{"version": b"2"}])
        self.panal("pull", "--policy", "missing", "app").check()
        self.assertEqual(self.host.inspect(app, "image")["Id"], first)
        self.panal("pull", "app").check()
        self.assertNotEqual(self.host.inspect(app, "image")["Id"], first)

    def test_pull_applies_the_policy_of_each_service(self) -> None:
        local = self.host.inspect("alpine", "image")["Id"]
        cases = {"never": ("never", "1"), "build": ("build", "1"), "missing": ("missing", "1"), "latest": ("missing", "latest"), "daily": ("daily", "1")}
        images = {name: f"{self.registry.name}/policy-{name}:{tag}" for name, (_, tag) in cases.items()}
        for name, (_, tag) in cases.items():
            self.registry.put_image(f"policy-{name}", tag, [{"file": b"remote"}])
        self.define(unpublished={"image": f"{self.registry.name}/unpublished:1", "pull_policy": "never"},
                    **{name: {"image": images[name], "pull_policy": policy, "build": "."} for name, (policy, _) in cases.items()})

        def replaced() -> list[str]:
            return [name for name, image in images.items() if self.host.inspect(image, "image")["Id"] != local]

        for client in (self.stock, self.panal):
            with self.subTest(client=client.__name__):
                for image in images.values():
                    self.docker("tag", "alpine", image).check()
                client("pull").check()
                self.assertEqual(replaced(), ["latest", "daily"])
                client("pull", "--policy", "always", "never").check()
                self.assertEqual(replaced(), ["never", "latest", "daily"])

    def test_pull_fails_even_if_the_image_can_be_built(self) -> None:
        absent, other = f"{self.registry.name}/unpublished:1", f"{self.registry.name}/other:1"
        self.registry.put_image("other", "1", [{"file": b"content"}])
        self.define(app={"image": absent, "build": "."}, other={"image": other}, worker={"image": absent})
        for client in (self.panal, self.stock):
            with self.subTest(client=client.__name__):
                self.assertCode(client("pull", "app", "other"), 1)
                self.assertTrue(self.has_image(other))
                self.assertCode(client("pull", "worker"), 1)
                client("pull", "--ignore-buildable", "app").check()
                client("pull", "--ignore-pull-failures").check()

    def test_pull_reports_the_layers_that_it_downloads(self) -> None:
        self.registry.put_image("layers", "1", [{"file": b"only in this image"}])
        self.define(app={"image": f"{self.registry.name}/layers:1"})
        for is_new in (True, False):
            events = [json.loads(line) for line in self.panal("--progress", "json", "pull").check().err.splitlines()]
            self.assertEqual([event["status"] for event in events if "status" in event], ["Pulling", "Pulled"])
            self.assertEqual("Pulling fs layer" in [event.get("text") for event in events], is_new)

    def test_up_pulls_the_image_for_a_changed_platform(self) -> None:
        image = f"{self.registry.name}/platforms:1"
        variants = [self.registry.put_image("platforms", name, [{"platform": name.encode()}], architecture=name) for name in ("s390x", "riscv64")]
        self.registry.put_index("platforms", "1", variants)
        for name in ("s390x", "riscv64"):
            self.define(app={"image": image, "network_mode": "none", "platform": f"linux/{name}"})
            self.panal("create").check()
            self.assertEqual(self.docker("cp", "day-app-1:/platform", "-").check().out.count(name), 1)
        self.assertNotIn("Pulling", self.panal("create").check().err)

    def test_a_build_does_not_warn_about_a_base_image_that_it_replaces(self) -> None:
        image = f"{self.registry.name}/base:1"
        variants = [self.registry.put_image("base", name, [{"platform": name.encode()}], architecture=name) for name in ("s390x", "riscv64")]
        self.registry.put_index("base", "1", variants)
        self.docker("pull", "--platform", "linux/s390x", image).check()
        self.define(app={"platform": "linux/riscv64", "build": {"dockerfile_inline": f"FROM {image}"}})
        built = self.panal("build").check()
        self.assertNotIn("InvalidBaseImagePlatform", built.out + built.err)

    def test_up_builds_only_the_platform_that_it_runs(self) -> None:
        native = "linux/" + self.host.inspect("alpine", "image")["Architecture"]
        build = {"dockerfile_inline": "FROM alpine\nRUN true", "platforms": [native, "linux/s390x"]}
        self.define(app={"build": build, "network_mode": "none"})
        self.panal("create", "--build").check()
        self.assertFails(self.panal("build", DOCKER_DEFAULT_PLATFORM="linux/riscv64"), "does not support platform: linux/riscv64")
        self.define(app={"build": build, "platform": "linux/riscv64"})
        self.assertFails(self.panal("build"), "does not support platform: linux/riscv64")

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

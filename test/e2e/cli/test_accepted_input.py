"""Input that Docker accepts in builds, filters, Compose commands and stacks."""

import os
import subprocess
import urllib.parse

import lab
from case import EngineCase, SwarmCase
from registry import Registry

PANAL = os.path.join(lab.BIN, "panal")
SERVICE_CONTEXT = """
services:
  base:
    build: {dockerfile_inline: "FROM scratch\\nCOPY word /word"}
  app:
    build:
      dockerfile_inline: "FROM base\\nLABEL built=yes"
      additional_contexts: {base: "service:base"}
"""
STACK = """
services:
  web: {image: alpine, command: sleep 999, stop_signal: KILL, secrets: [pw], configs: [motd], deploy: {update_config: {monitor: 1s}}}
secrets: {pw: {file: ./word}}
configs: {motd: {file: ./word, name: %s}}
"""


def panal_in_project(host: lab.Host, files: dict[str, str], *arguments: str) -> lab.Result:
    directory = os.path.join(host.scratch, "shop")
    os.makedirs(directory, exist_ok=True)
    for name, text in files.items():
        with open(os.path.join(directory, name), "w", encoding="utf-8") as file:
            file.write(text)
    done = subprocess.run([PANAL, *arguments], cwd=directory, env={**host.environment(), "DOCKER_BUILDKIT": "1"}, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=60 * lab.SLOW)
    return lab.Result(list(arguments), done.returncode, done.stdout, done.stderr)


class EngineInputTest(EngineCase):
    images = ("alpine",)

    def test_the_last_mount_of_a_target_applies(self) -> None:
        dockerfile = ("FROM alpine\nRUN --mount=type=cache,target=/c --mount=type=cache,target=/c true\n"
                      "RUN --mount=type=tmpfs,target=/c --mount=target=/c/ test -f /c/Dockerfile\n")
        panal_in_project(self.host, {"Dockerfile": dockerfile}, "build", ".").check()

    def test_build_pull_uses_the_image_of_another_service(self) -> None:
        panal_in_project(self.host, {"compose.yaml": SERVICE_CONTEXT, "word": "one"}, "compose", "build", "--pull").check()
        self.assertEqual(self.host.inspect("shop-app", "image")["RootFS"], self.host.inspect("shop-base", "image")["RootFS"])

    def test_a_quiet_pull_prints_nothing(self) -> None:
        registry = Registry(self.host).start()
        self.addCleanup(registry.stop)
        image = registry.name + "/quiet"
        self.docker("tag", "alpine", image).check()
        self.docker("push", image).check()
        for command in ("--progress quiet pull", "pull --quiet"):
            self.docker("rmi", image).check()
            done = panal_in_project(self.host, {"compose.yaml": "services: {web: {image: '%s'}}" % image}, "compose", *command.split()).check()
            self.assertEqual(done.out + done.err, "")
        self.docker("rmi", image).check()

    def test_a_quiet_push_prints_nothing(self) -> None:
        registry = Registry(self.host, name="push-registry").start()
        self.addCleanup(registry.stop)
        for number, command in enumerate(("--progress quiet push", "push --quiet")):
            image = f"{registry.name}/quiet{number}"
            self.docker("tag", "alpine", image).check()
            files = {"compose.yaml": "services: {web: {build: ., image: '%s'}}" % image}
            done = panal_in_project(self.host, files, "compose", *command.split()).check()
            self.assertEqual(done.out + done.err, "")
            self.docker("rmi", image).check()
            self.docker("pull", image).check()
            self.docker("rmi", image).check()

    def test_the_reference_filter_matches_full_names(self) -> None:
        for pattern in ("docker.io/library/alpine", "docker.io/library/alp*:latest", "[a-c]lpine"):
            self.assertEqual(self.docker("images", "--format", "{{.Repository}}", "--filter", "reference=" + pattern).check().lines, ["alpine"])
        self.assertEqual(self.docker("images", "-q", "--filter", "reference=docker.io/*").check().lines, [])

    def test_a_digest_must_be_sha256(self) -> None:
        self.assertFails(self.docker("pull", "127.0.0.1:5000/app@sha512:" + "a" * 128), "invalid reference format")

    def test_a_malformed_import_url_is_a_bad_request(self) -> None:
        for source in ("%2Fdata%2Ffile.tar", "http://a b/file.tar", "http://127.0.0.1:port/file.tar"):
            response = self.host.api("POST", "/images/create?fromSrc=" + urllib.parse.quote(source, safe="")).expect(400)
            self.assertIn("invalid URL", response.message)

    def test_help_for_an_unknown_command_lists_the_commands(self) -> None:
        for group in ((), ("image",)):
            done = panal_in_project(self.host, {}, *group, "nosuch", "--help").check()
            self.assertEqual((done.out, done.err), (panal_in_project(self.host, {}, *group, "--help").out, ""))
        self.assertFails(panal_in_project(self.host, {}, "help", "nosuch"), "unknown command")


class StackInputTest(SwarmCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def deploy(self, word: str, config_name: str = "motd") -> lab.Result:
        files = {"compose.yaml": STACK % config_name, "word": word + "\n"}
        return panal_in_project(self.cluster.host(1), files, "stack", "deploy", "--wait", "-c", "compose.yaml", "shop")

    def test_a_stack_updates_only_its_own_secrets_and_configs(self) -> None:
        for word in ("one", "two", "two"):
            self.deploy(word).check()
            self.assertEqual(self.cluster.exec("shop_web", "cat", "/run/secrets/pw", "/motd").lines, [word, word])
        self.assertEqual(self.inspect("motd", "config")["Spec"]["Labels"]["panal.versions"], "5")

        self.docker("config", "create", "shared", "-", input="other").check()
        self.assertFails(self.deploy("two", "shared"), "shared: ", "only updates to Labels are allowed")
        self.docker("stack", "rm", "shop").check()
        self.assertEqual(self.docker("config", "ls", "--format", "{{.Name}}").check().lines, ["shared"])

    def test_a_service_reserves_a_count_and_a_name_of_one_resource(self) -> None:
        resources = [{"DiscreteResourceSpec": {"Kind": "gpu", "Value": 1}}, {"NamedResourceSpec": {"Kind": "gpu", "Value": "test"}}]
        task = {"ContainerSpec": {"Image": "alpine"}, "Resources": {"Reservations": {"GenericResources": resources}}}
        self.cluster.host(1).api("POST", "/services/create", {"Name": "both", "TaskTemplate": task}).expect(201)
        self.assertEqual(self.inspect("both")["Spec"]["TaskTemplate"]["Resources"]["Reservations"]["GenericResources"], resources)

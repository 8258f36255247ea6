"""The same compose file on a swarm, with `panal compose up --swarm`."""

import os
import re
import subprocess

import lab
from case import SwarmCase
from lab import until

PANAL = os.path.join(lab.BIN, "panal")

SHOP = """
services:
  setup: {image: alpine, command: "true"}
  web:
    image: hostname
    ports: ["8080:8080"]
    environment: [LEVEL=1]
    deploy: {replicas: 3, labels: {tier: front}}
    configs: [greeting]
    depends_on: {setup: {condition: service_completed_successfully}}
configs: {greeting: {content: hello}}
"""
BUILT = """
services:
  web:
    build:
      context: .
      dockerfile_inline: |
        FROM alpine
        RUN echo %s > /version
        STOPSIGNAL KILL
        CMD sleep 1000
    deploy: {update_config: {monitor: 1s}}
"""
# The tasks of `db` fail all at once where the command is "false".
WAITED_FOR = """
services:
  db:
    image: alpine
    command: %s
    stop_signal: KILL
    deploy: {replicas: 3, update_config: {parallelism: 3, monitor: 1s, failure_action: rollback}, rollback_config: {parallelism: 3, monitor: 1s}}
  web:
    image: hostname
    depends_on: {db: {condition: service_healthy}}
    deploy: {update_config: {monitor: 1s}}
"""

# Without tasks, so that each deployment is done at once.
FLAGS = """
services:
  db: {image: alpine, scale: 0, environment: [LEVEL=%(level)s]}
  web: {image: alpine, depends_on: [db], environment: [LEVEL=%(level)s], deploy: {replicas: 0}}
  %(other)s: {image: alpine, scale: 0}
"""
FLAGS_THAT_WORK = {
    "always-recreate-deps", "build", "detach", "force-recreate", "no-build", "no-deps", "no-recreate", "pull", "quiet-build", "quiet-pull",
    "remove-orphans", "renew-anon-volumes", "scale", "swarm", "wait", "wait-timeout"}


class UpSwarmTest(SwarmCase):
    def panal(self, *arguments):
        return self.type("compose", *arguments)

    def type(self, *arguments: str) -> lab.Result:
        host = self.cluster.host(1)
        folder = os.path.join(host.scratch, "shop")
        os.makedirs(folder, exist_ok=True)
        with open(os.path.join(folder, "compose.yaml"), "w") as file:
            file.write(self.text)
        command = [PANAL, *arguments]
        done = subprocess.run(command, cwd=folder, env=host.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=60 * lab.SLOW)
        return lab.Result(command, done.returncode, done.stdout, done.stderr)

    def test_unavailable_secret_fails_only_if_a_service_mounts_it(self) -> None:
        template = "services: {web: {image: alpine, scale: 0, secrets: [%s]}}\nsecrets: {absent: {external: true}, unset: {environment: NO_SUCH_VARIABLE}, path: {environment: PATH}}"
        for secret, message in (("absent", "declared as external, but could not be found"), ("unset", "NO_SUCH_VARIABLE is not set")):
            self.text = template % secret
            self.assertFails(self.panal("up", "--swarm", "-d"), message)
        self.text = template % "path"
        self.assertIn("Skipping secrets.absent, which no service mounts", self.panal("--all-resources", "up", "--swarm", "-d").check().err)
        self.assertEqual(self.type("secret", "ls", "--format", "{{.Name}}").check().lines, ["shop_path"])
        self.panal("down", "--swarm").check()
        self.assertEqual(self.type("secret", "ls", "-q").check().lines, [])

    def test_a_file_comes_up_in_order_on_all_nodes_and_is_updated(self):
        self.text = SHOP
        self.panal("up", "--swarm").check()
        web = self.inspect("shop_web")
        self.assertEqual(web["Spec"]["Mode"], {"Replicated": {"Replicas": 3}})
        self.assertEqual(web["Spec"]["Labels"]["tier"], "front")
        self.assertIn("ReplicatedJob", self.inspect("shop_setup")["Spec"]["Mode"])
        self.assertIn("3/3", self.docker("stack", "services", "shop").out)
        self.text = SHOP.replace("replicas: 3", "replicas: 2")
        self.panal("up", "--swarm").check()
        until(lambda: "2/2" in self.docker("stack", "services", "shop").out, "one task has gone")

    def test_what_a_swarm_cannot_do_is_refused_by_name(self):
        self.text = "services: {web: {image: hostname, pid: host}}"
        self.assertFails(self.panal("up", "--swarm"), "services.web.pid: tasks cannot share namespaces")
        self.assertEqual(self.docker("service", "ls", "-q").lines, [])

    def test_waiting_for_a_node_that_does_not_exist_ends_with_the_reason(self):
        self.text = "services: {web: {image: hostname, deploy: {placement: {constraints: [node.hostname==nowhere]}}}}"
        self.assertFails(self.panal("up", "--swarm", "--wait"), "shop_web cannot be scheduled: no suitable node: 5 nodes do not have hostname nowhere")

    def test_changed_source_is_built_and_replaces_the_tasks(self) -> None:
        deploy = ("stack", "deploy", "--wait", "-c", "compose.yaml")
        for version, words in (("one", ("compose", "up", "--swarm", "--build")), ("two", ("compose", "up", "--swarm", "--build")), ("three", (*deploy, "--build", "shop"))):
            with self.subTest(version):
                self.text = BUILT % version
                self.type(*words).check()
                self.assertEqual(self.cluster.exec("shop_web", "cat", "/version").line, version)
        self.text = BUILT % "four"
        self.type(*deploy, "shop").check()
        self.assertEqual(self.cluster.exec("shop_web", "cat", "/version").line, "three", "nobody asked for a build")
        self.assertFails(self.type(*deploy, "--build", "--resolve-image", "never", "shop"), "--build requires --resolve-image always")

    def test_a_paused_update_names_its_cause_and_the_way_back(self) -> None:
        deploy = ("stack", "deploy", "--wait", "-c", "compose.yaml", "shop")
        text = "services: {db: {image: alpine, command: '%s', stop_signal: KILL, deploy: {update_config: {monitor: %s}}}}"
        self.text = text % ("sleep 1000", "1s")
        self.type(*deploy).check()
        self.text = text % ("false", "1m")
        self.assertFails(self.type(*deploy), "non-zero exit (1)", "'panal service rollback shop_db'")

    def test_a_rollback_has_an_exit_code_of_its_own_also_where_others_wait(self) -> None:
        for words in (("compose", "up", "--swarm", "--wait"), ("stack", "deploy", "--wait", "-c", "compose.yaml", "shop")):
            with self.subTest(words[0]):
                self.text = WAITED_FOR % "sleep 1000"
                self.type(*words).check()
                self.text = WAITED_FOR % '"false"'
                self.assertFails(self.type(*words), "the update of service shop_db was rolled back", code=2)
                self.text = WAITED_FOR % "sleep 1000"
                self.type(*words).check()

    def up(self, *words: str, level: str = "1", other: str = "other") -> lab.Result:
        self.text = FLAGS % {"level": level, "other": other}
        return self.panal("up", "--swarm", "-d", *words)

    def services(self) -> dict[str, tuple[str, int, int]]:
        """What each has: its variable, how many tasks it wants, how often it was replaced by force."""
        names = self.docker("service", "ls", "--format", "{{.Name}}").lines
        specs = [self.inspect(name)["Spec"] for name in names]
        return {spec["Name"].removeprefix("shop_"): (spec["TaskTemplate"]["ContainerSpec"]["Env"][0] if "Env" in spec["TaskTemplate"]["ContainerSpec"] else "",
                                                     spec["Mode"]["Replicated"]["Replicas"], spec["TaskTemplate"].get("ForceUpdate", 0)) for spec in specs}

    def test_a_flag_of_up_works_on_a_swarm_or_is_refused_by_name(self) -> None:
        self.text = "services: {web: {image: alpine}}"
        values = {"attach": "web", "exit-code-from": "web", "no-attach": "web", "timeout": "3"}
        known = re.findall(r"^ +(?:-\w, )? *--([\w-]+)", self.panal("up", "--help").out, re.M)
        self.assertLessEqual(FLAGS_THAT_WORK, set(known))
        for flag in sorted(set(known) - FLAGS_THAT_WORK):
            with self.subTest(flag):
                given = "--" + flag + ("=" + values[flag] if flag in values else "")
                self.assertFails(self.panal("up", "--swarm", given), f"--{flag} is not supported with --swarm: ")
        self.assertFails(self.up("--pull", "never"), "--pull never is not supported with --swarm: nodes always pull missing images")
        self.assertFails(self.up("--pull", "sometimes"), 'invalid --pull option "sometimes"')
        self.assertFails(self.up("--scale", "wbe=2"), "no such service: wbe")
        for words in (("--volumes",), ("--rmi", "all"), ("--timeout", "1"), ("web",)):
            self.assertFails(self.panal("down", "--swarm", *words), "is not supported with --swarm: ")
        self.assertEqual(self.docker("service", "ls", "-q").lines, [])

    def test_flags_of_up_that_choose_what_changes(self) -> None:
        self.assertIn("Creating service shop_web", self.up("--dry-run").check().out)
        self.assertEqual(self.services(), {})
        self.up("web").check()
        self.assertEqual(self.services(), {"db": ("LEVEL=1", 0, 0), "web": ("LEVEL=1", 0, 0)})
        for verb in ("ps", "down"):
            self.assertIn("shop is deployed as a swarm stack. Use `panal stack ps shop`", self.panal(verb).check().err)
        self.assertIn("DRY-RUN MODE - Service shop_web  Removed", self.panal("down", "--swarm", "--dry-run").check().err)
        self.up("--no-recreate", level="2").check()
        self.assertEqual(self.services(), {"db": ("LEVEL=1", 0, 0), "other": ("", 0, 0), "web": ("LEVEL=1", 0, 0)})
        self.up("--no-deps", "--force-recreate", "web", level="2").check()
        self.assertEqual(self.services(), {"db": ("LEVEL=1", 0, 0), "other": ("", 0, 0), "web": ("LEVEL=2", 0, 1)})
        self.up("--always-recreate-deps", "--scale", "web=2", "web", level="2").check()
        self.assertEqual(self.services(), {"db": ("LEVEL=2", 0, 1), "other": ("", 0, 0), "web": ("LEVEL=2", 2, 1)})
        self.assertEqual(self.panal("--progress", "quiet", "up", "--swarm", "-d", "web").check().out, "")
        self.up("--remove-orphans", "web", other="next").check()
        self.assertEqual(set(self.services()), {"db", "web"})

    def test_a_service_of_an_inactive_profile_is_not_an_orphan(self):
        template = "services: {%s: {image: alpine, scale: 0}, tool: {image: alpine, profiles: [tools], scale: 0}}"
        self.text = template % "old"
        self.panal("--profile", "tools", "up", "--swarm", "-d").check()
        self.text = template % "new"
        for _ in range(2):
            self.panal("up", "--swarm", "-d", "--remove-orphans").check()
            self.assertEqual(set(self.services()), {"new", "tool"})

    def test_flags_about_images_on_a_swarm(self) -> None:
        self.up("web").check()
        known = "alpine@sha256:" + "0" * 64
        self.docker("service", "update", "-d", "--no-resolve-image", "--image", known, "shop_web").check()
        for policy, keeps in (("missing", True), ("always", False)):
            self.up("--pull", policy, "web").check()
            self.assertEqual(self.inspect("shop_web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"] == known, keeps, policy)
        self.text = BUILT % "one"
        self.docker("rmi", "-f", "shop-web")  # of another test
        self.assertFails(self.panal("up", "--swarm", "--no-build"), "no such image: shop-web; build it first")
        self.assertNotIn("/version", str(self.panal("up", "--swarm", "--quiet-build", "--scale", "web=0").check()))

    def test_flags_of_stack_deploy(self) -> None:
        self.text = "services: {web: {image: $IMAGE, scale: 0}, tool: {image: alpine, profiles: [tools], scale: 0}}"
        deploy = ("stack", "deploy", "-c", "compose.yaml")
        with open(os.path.join(self.cluster.host(1).scratch, "variables"), "w") as file:
            file.write("IMAGE=alpine\n")
        self.type(*deploy, "--env-file", "../variables", "--profile", "tools", "shop").check()
        self.assertEqual(set(self.services()), {"tool", "web"})
        self.type(*deploy, "--env-file", "../variables", "--prune", "--detach=false", "--quiet", "shop").check()
        self.assertEqual(set(self.services()), {"web"})
        self.assertFails(self.type(*deploy, "--resolve-image", "sometimes", "shop"), "Invalid option sometimes for flag --resolve-image")

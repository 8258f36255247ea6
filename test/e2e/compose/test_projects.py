"""Projects with `panal compose`, and projects that change hands between it and the stock client."""

import json
import os
import re
import signal
import subprocess

import lab
from compose.test_plugin_workflow import ComposeCase
from lab import until

PANAL = os.path.join(lab.BIN, "panal")

SHOP = """
name: shop
services:
  web:
    image: alpine
    command: sh -c 'trap exit TERM; cat /run/secrets/word /greeting /run/secrets/key; while :; do sleep 0.1; done'
    environment: [LEVEL, "WHO=${WHO:-bee}"]
    ports: ["127.0.0.1:8080:80", "90"]
    volumes: ["data:/data", "./src:/src:ro", /anon]
    secrets: [word, key]
    configs: [greeting]
    deploy: {resources: {limits: {cpus: "0.5", memory: 50m}}}
    depends_on: {db: {condition: service_healthy, restart: true}, setup: {condition: service_completed_successfully}}
  db:
    image: alpine
    command: sh -c 'trap exit TERM; touch /ready; while :; do sleep 0.1; done'
    stop_signal: KILL
    healthcheck: {test: test -e /ready, interval: 200ms}
    networks: {back: {aliases: [store]}, default: }
  setup: {image: alpine, command: "true"}
  tool: {image: alpine, command: echo tool, profiles: [tools]}
volumes: {data: }
networks: {back: {internal: true, labels: [a=b]}}
secrets: {word: {file: word}, key: {environment: KEY}}
configs: {greeting: {content: "hello $KEY"}}
"""


class PanalComposeCase(ComposeCase):
    def setUp(self):
        super().setUp()
        self.write({"compose.yaml": SHOP, "word": "open", "src/a": "1"})

    def panal(self, *arguments, input="", **more):
        command = [PANAL, "compose", *arguments]
        done = subprocess.run(command, cwd=self.folder, env=self.environment(KEY="sesame", **more), input=input, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=60 * lab.SLOW)
        return lab.Result(command, done.returncode, done.stdout, done.stderr)

    def stock(self, *arguments, **more):
        return self.compose(*arguments, environment={"KEY": "sesame", **more})

    def ids(self):
        """What each container of the project is, and since when it runs."""
        found = {}
        for container in self.host.api("GET", "/containers/json?all=1").json:
            state = self.host.inspect(container["Id"])["State"]
            found[container["Names"][0].strip("/")] = (container["Id"], state["StartedAt"])
        return found


class ProjectTest(PanalComposeCase):
    def test_a_project_comes_up_in_order_and_goes_without_a_trace(self):
        self.panal("up", "-d").check()
        self.assertEqual(sorted(self.ids()), ["shop-db-1", "shop-setup-1", "shop-web-1"])
        self.host.wait_logs("shop-web-1", "openhello sesamesesame")
        web = self.host.inspect("shop-web-1")
        self.assertIn("WHO=bee", web["Config"]["Env"])
        self.assertEqual(web["HostConfig"]["Memory"], 50 << 20)
        self.assertEqual(web["HostConfig"]["PortBindings"]["80/tcp"], [{"HostIp": "127.0.0.1", "HostPort": "8080"}])
        self.assertTable(self.panal("ps"), "NAME", "IMAGE", "COMMAND", "SERVICE", "CREATED", "STATUS", "PORTS")
        rows = [json.loads(line) for line in self.panal("ps", "-a", "--format", "json").lines]
        self.assertEqual({row["Service"]: row["State"] for row in rows}, {"db": "running", "setup": "exited", "web": "running"})
        self.assertEqual(self.panal("ls", "-q").lines, ["shop"])
        self.assertEqual(self.panal("port", "web", "80").line, "127.0.0.1:8080")
        self.assertIn("web-1  | openhello sesame", self.panal("logs", "web").out)
        self.panal("down", "-v").check()
        self.assertEqual(self.ids(), {})
        self.assertNotIn("shop", self.docker("network", "ls").out + self.docker("volume", "ls").out)

    def test_only_what_changed_is_made_anew(self):
        self.panal("up", "-d").check()
        before = self.ids()
        self.panal("up", "-d").check()
        self.assertEqual({name: self.ids()[name] for name in ("shop-web-1", "shop-db-1")}, {name: before[name] for name in ("shop-web-1", "shop-db-1")})
        volumes = {mount["Destination"]: mount["Name"] for mount in self.host.inspect("shop-web-1")["Mounts"] if mount["Type"] == "volume"}
        self.panal("up", "-d", WHO="wasp").check()
        after = self.ids()
        self.assertNotEqual(after["shop-web-1"][0], before["shop-web-1"][0])
        self.assertEqual(after["shop-db-1"], before["shop-db-1"])
        kept = {mount["Destination"]: mount["Name"] for mount in self.host.inspect("shop-web-1")["Mounts"] if mount["Type"] == "volume"}
        self.assertEqual(kept, volumes, "volumes without a name move on, too")
        self.panal("up", "-d", "--scale", "db=2", WHO="wasp").check()
        self.assertIn("shop-db-2", self.ids())
        self.panal("up", "-d", WHO="wasp").check()
        self.assertNotIn("shop-db-2", self.ids())

    def test_projects_change_hands(self):
        self.write({"compose.yaml": SHOP.replace('"./src:/src:ro"', "{type: bind, source: ./src, target: /src, read_only: true}")})
        self.stock("up", "-d").check()
        before = self.ids()
        taken = self.panal("up", "-d").check()
        self.assertNotIn("Recreated", taken.err)
        running = ("shop-web-1", "shop-db-1")
        self.assertEqual({name: self.ids()[name] for name in running}, {name: before[name] for name in running})
        self.panal("up", "-d", "--force-recreate").check()
        made = self.ids()
        self.assertNotEqual(made["shop-web-1"][0], before["shop-web-1"][0])
        self.assertNotIn("Recreate", self.stock("up", "-d").check().err)
        self.assertEqual({name: self.ids()[name] for name in running}, {name: made[name] for name in running})
        self.stock("down", "-v").check()
        self.assertEqual(self.ids(), {})

    def test_what_does_not_become_ready_is_told_with_its_reason(self):
        self.write({"compose.yaml": """
services:
  job: {image: alpine, command: sh -c 'echo no table; exit 3'}
  sick: {image: alpine, command: sleep 100, stop_signal: KILL, healthcheck: {test: "false", interval: 100ms, retries: 1}}
  bare: {image: alpine, command: sleep 100, stop_signal: KILL}
  a: {image: alpine, profiles: [a], depends_on: {job: {condition: service_completed_successfully}}}
  b: {image: alpine, profiles: [b], depends_on: {sick: {condition: service_healthy}}}
  c: {image: alpine, profiles: [c], depends_on: {bare: {condition: service_healthy}}}
"""})
        failed = self.panal("up", "-d", "a")
        self.assertFails(failed, "service \"job\" didn't complete successfully: exit 3")
        self.assertIn("The last output of day-job-1:\n  | no table\n", failed.err)
        self.assertFails(self.panal("up", "-d", "b"), "dependency failed to start: container day-sick-1 is unhealthy")
        self.assertFails(self.panal("up", "-d", "c"), "container day-bare-1 has no healthcheck configured")
        self.assertFails(self.panal("up", "-d", "nobody"), "no such service: nobody")

    def test_attached_it_shows_what_is_printed_and_ends_as_asked(self):
        self.write({"compose.yaml": """
services:
  one: {image: alpine, command: 'sh -c "echo out; echo err >&2; sleep 0.5; exit 3"'}
  longer: {image: alpine, command: 'sh -c "trap \\"echo bye; exit 9\\" TERM; echo hi; while :; do sleep 0.1; done"'}
"""})
        done = self.panal("up", "--abort-on-container-exit")
        self.assertEqual(done.code, 3, done)
        self.assertIn("one-1     | out\n", done.out)
        self.assertIn("longer-1  | hi\n", done.out)
        self.assertIn("one-1 exited with code 3\n", done.out)
        self.assertIn("one-1     | err\n", done.err)
        self.assertEqual(self.panal("up", "--exit-code-from", "longer").code, 9)


    def test_an_interrupt_stops_the_project(self):
        self.write({"compose.yaml": "services: {one: {image: alpine, command: sh -c 'trap exit TERM; echo up; while :; do sleep 0.1; done'}}"})
        process = subprocess.Popen([PANAL, "compose", "up"], cwd=self.folder, env=self.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.host.streams.append(lab.Stream(process, "panal compose up"))
        self.host.streams[-1].read_until("one-1  | up")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(), 130)
        self.assertFalse(self.host.is_running("day-one-1"))


    def test_changed_files_come_into_running_containers(self):
        self.write({"src/a": "1", "src/b.tmp": "1", "compose.yaml": """
services:
  w:
    image: alpine
    command: sh -c 'trap exit TERM; while :; do sleep 0.1; done'
    develop: {watch: [{path: src, target: /src, action: sync, initial_sync: true, ignore: ["*.tmp"]}]}
"""})
        process = subprocess.Popen([PANAL, "compose", "watch"], cwd=self.folder, env=self.environment(), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.host.streams.append(lab.Stream(process, "panal compose watch"))
        self.host.streams[-1].read_until("Watch enabled")
        self.assertEqual(self.host.exec("day-w-1", "ls", "/src").line, "a")
        self.write({"src/deep/c": "2"})
        until(lambda: self.host.exec("day-w-1", "cat", "/src/deep/c").out == "2", "the new file is in the container")
        os.mkdir(os.path.join(self.folder, "src", "deep", "empty"))
        until(lambda: self.host.exec("day-w-1", "test", "-d", "/src/deep/empty").code == 0, "the empty directory is in the container")
        os.remove(os.path.join(self.folder, "src", "a"))
        until(lambda: self.host.exec("day-w-1", "ls", "/src").out == "deep\n", "the removed file is gone from the container")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(), 0)


class FileTest(PanalComposeCase):
    def test_config_is_the_same_as_the_stock_clients(self):
        for flags in ([], ["--format", "json"], ["--services"], ["--volumes"], ["--profiles"]):
            ours, stock = self.panal("config", *flags), self.stock("config", *flags)
            if flags == ["--services"]:
                self.assertEqual(sorted(ours.lines), sorted(stock.lines))
            elif flags == ["--format", "json"]:
                self.assertEqual(json.loads(ours.out), json.loads(stock.out))
            else:
                self.assertEqual(ours.out, stock.out)

    def test_mistakes_name_their_place_and_the_right_word(self):
        self.write({"compose.yaml": "services:\n  web:\n    imge: alpine\n"})
        self.assertFails(self.panal("up", "-d"), "compose.yaml:3:5: services.web additional properties 'imge' not allowed (did you mean image?)")
        self.assertFails(self.panal("upp"), "did you mean up?")
        self.assertTrue(re.search(r"\n  up +Create or update", self.panal("--help").out))

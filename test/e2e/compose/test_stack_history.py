"""Previews, revisions, rollbacks, atomic deployments and the export of stacks, through both clients."""

import json
import os
import subprocess

import lab
from case import OwnClusterCase, SwarmCase
from lab import until
from panal_cli import PANAL, panal

QUICK = "stop_signal: KILL, deploy: {update_config: {monitor: 1s}, rollback_config: {monitor: 1s}, restart_policy: {delay: 100ms}%s}"


def service(command="sleep 999", fields="", deploy="", image="alpine"):
    return f"{{image: {image}, command: '{command}', {fields + ', ' if fields else ''}{QUICK % (', ' + deploy if deploy else '')}}}"


def stack_file(rest="", **services):
    return "services:\n" + "".join(f"  {name}: {text}\n" for name, text in services.items()) + rest


class StackSteps:
    def write(self, name, text):
        path = os.path.join(self.cluster.host(1).scratch, name)
        with open(path, "w") as file:
            file.write(text)
        return path

    def panal(self, *arguments, node=1):
        return panal(self.cluster.host(node), *arguments)

    def deploy(self, text, *flags, node=1):
        return self.panal("stack", "deploy", "-c", self.write("compose.yaml", text), *flags, "shop", node=node)

    def deploy_with_docker(self, text, *flags):
        self.docker("stack", "deploy", "-d", "-c", self.write("compose.yaml", text), *flags, "shop").check()

    def history(self, node=1):
        rows = map(json.loads, self.panal("stack", "history", "--format", "json", "shop", node=node).check().lines)
        return [(int(row["Revision"]), row["Cause"], row["Changed"]) for row in rows]

    def atomic_state(self, node=1):
        return self.cluster.host(node).api("GET", "/panal/stacks/shop/revisions").json.get("Atomic", {}).get("State")

    def specs(self):
        return {item["Spec"]["Name"]: item["Spec"] for item in self.cluster.host(1).api("GET", "/services").json}

    def commands(self):
        return {name: " ".join(spec["TaskTemplate"]["ContainerSpec"]["Args"]) for name, spec in self.specs().items()}

    def task_ids(self, name):
        return {task["ID"] for task in self.cluster.tasks(name)}


class StackCase(StackSteps, SwarmCase):
    managers, workers = 1, 0
    images = ("alpine",)


class PreviewTest(StackCase):
    def test_a_dry_run_predicts_the_restarts_and_hides_values(self):
        secrets = "secrets: {pw: {file: ./pw}}\n"
        self.write("pw", "first-password")
        self.deploy(stack_file(secrets, web=service(fields="environment: {A: old-value, B: b}", deploy="replicas: 2"), db=service(fields="secrets: [pw]"),
                               cache=service(), old=service()), "--wait").check()
        before = self.specs(), self.history(), self.docker("secret", "ls", "-q").out
        tasks = {name: self.task_ids("shop_" + name) for name in ("web", "db", "cache")}

        self.write("pw", "second-password")
        text = stack_file(secrets, web=service(fields="environment: {A: new-value, C: c}", deploy="replicas: 2"), db=service(fields="secrets: [pw]"),
                          cache=service(deploy="replicas: 2"), new=service())
        plan = self.deploy(text, "--dry-run", "--prune").check().out
        self.assertEqual((self.specs(), self.history(), self.docker("secret", "ls", "-q").out), before)
        for part in ("remove service shop_old\n", "create service shop_new\n  image: alpine:latest\n", "update secret shop_pw\n  content: changed\n",
                     "update service shop_web\n  environment: added C; changed A; removed B\n  Restarts 2 tasks: shop_web.1, shop_web.2\n",
                     "update service shop_db\n  secrets: changed shop_pw\n  Restarts 1 task: shop_db.1\n",
                     "update service shop_cache\n  deploy.replicas: 1 -> 2\n  No task restarts.\n"):
            self.assertIn(part, plan)
        self.assertNotRegex(plan, "password|-value")

        self.deploy(text, "--wait", "--prune").check()
        self.assertEqual({name: bool(ids & self.task_ids("shop_" + name)) for name, ids in tasks.items()}, {"web": False, "db": False, "cache": True})
        self.assertEqual(self.deploy(text, "--dry-run").check().line, "The deployment would change nothing.")

    def test_a_dry_run_lists_every_rejection(self):
        self.create("other", "--stop-signal", "KILL", "-p", "8080:80", image="alpine", command=("sleep", "999"))
        text = stack_file(a=service(fields="ports: ['8080:80']"), b=service(deploy="labels: {panal.autoscal: x}"),
                          c=service(fields="ports: ['8081:80']"), d=service(fields="ports: ['8081:80']"))
        result = self.deploy(text, "--dry-run")
        self.assertFails(result, "would reject 3 of these changes")
        for reason in ("already in use by service 'other'", "did you mean panal.autoscale", "already in use by service 'shop_c'"):
            self.assertIn(reason, result.out)
        self.assertEqual((list(self.specs()), self.docker("network", "ls", "-q", "-f", "name=shop").out), (["other"], ""))


class RevisionTest(StackCase):
    def test_each_command_of_the_stock_client_is_one_revision(self):
        versioned = "configs: {motd: {file: ./motd, labels: {panal.versions: '1'}}}\n"
        self.write("motd", "one")
        self.deploy_with_docker(stack_file(versioned, a=service(fields="configs: [motd]"), b=service(), c=service()))
        self.write("motd", "two")
        second = stack_file(versioned, a=service("sleep 998", "configs: [motd]"), b=service("sleep 998"))
        self.deploy_with_docker(second, "--prune")
        self.deploy_with_docker(second)
        self.docker("service", "update", "-d", "--force", "shop_b").check()
        self.docker("service", "update", "-d", "--env-add", "A=1", "shop_a").check()
        self.docker("service", "scale", "-d", "shop_b=2").check()
        self.write("motd", "three")
        self.deploy_with_docker(second)
        self.assertEqual(self.history(), [(1, "deploy", "a, b, c"), (2, "deploy", "a, b, c"), (3, "update", "a"), (4, "update", "b"), (5, "deploy", "a, b")])
        self.assertEqual(self.panal("stack", "diff", "shop", "2", "4").check().lines,
                         ["From revision 2 to 4:", "update service shop_a", "  environment: added A", "update service shop_b", "  deploy.replicas: 1 -> 2"])

        result = self.panal("stack", "rollback", "shop", "1").check()
        self.assertIn("does not touch volume data", result.out)
        self.assertEqual(self.commands(), {"shop_a": "sleep 999", "shop_b": "sleep 999", "shop_c": "sleep 999"})
        self.assertEqual(self.cluster.exec("shop_a", "cat", "/motd").line, "one")
        self.assertEqual(self.docker("config", "inspect", "-f", '{{printf "%s" .Spec.Data}}', "shop_motd").line, "one")
        self.assertEqual(self.history()[-1], (6, "rollback to 1", "a, b, c"))

    def test_a_rollback_is_checked_before_it_stops_anything(self):
        secrets = "secrets: {pw: {external: true}}\n"
        self.docker("secret", "create", "pw", "-", input="x").check()
        self.deploy(stack_file(secrets, a=service(fields="ports: ['8080:80']"), b=service(), c=service(fields="secrets: [pw]"))).check()
        self.deploy(stack_file(a=service("sleep 998"), b=service(), c=service())).check()
        self.deploy(stack_file(a=service("sleep 998"), b=service(fields="ports: ['8080:80']"), c=service()), "--wait").check()
        self.assertIn("would return to revision 1", self.panal("stack", "rollback", "--dry-run", "shop", "1").check().out)

        self.docker("secret", "rm", "pw").check()
        before = self.specs()
        self.assertFails(self.panal("stack", "rollback", "shop", "1"), "cannot return to revision 1", "service shop_c", "secret pw not found")
        self.assertFails(self.panal("stack", "rollback", "shop", "7"), "no revision 7")
        self.assertEqual(self.specs(), before)

    def test_a_rollback_runs_no_job(self):
        def migration(version):
            return stack_file(job=f"{{image: alpine, command: echo migrate {version}, deploy: {{mode: replicated-job}}}}", web=service(f"sleep 99{version}"))
        for version in (1, 2):
            self.deploy(migration(version), "--wait").check()
        self.assertNotIn("The job runs", self.panal("stack", "rollback", "shop").check().out)
        self.assertEqual(self.commands(), {"shop_job": "echo migrate 1", "shop_web": "sleep 991"})
        self.assertEqual(len(self.cluster.tasks("shop_job", running=False)), 2)
        self.deploy(migration(3), "--wait").check()
        self.assertEqual(sorted(self.cluster.service_logs("shop_job").splitlines()), ["migrate 1", "migrate 2", "migrate 3"])

    def test_a_prune_keeps_the_images_of_three_revisions(self):
        for number in range(1, 5):
            self.docker("build", "-q", "-t", "shop-web", "-", input=f"FROM alpine\nLABEL build={number}").check()
            self.deploy(stack_file(web=service(image="shop-web", deploy="replicas: 0"))).check()
        self.docker("image", "prune", "-af", "--filter", "label=build").check()
        self.assertFails(self.panal("stack", "rollback", "shop", "1"), "no node has the image")
        self.panal("stack", "rollback", "-d", "shop", "2").check()
        self.panal("stack", "rm", "shop").check()
        self.docker("image", "prune", "-af", "--filter", "label=build").check()
        self.assertEqual(self.docker("images", "-q", "-f", "label=build").out, "")

    def test_an_export_deploys_without_a_change(self):
        self.write("pw", "x")
        self.deploy(stack_file("secrets: {pw: {file: ./pw}}\nvolumes: {data: {}}\n",
                               web=service(fields="secrets: [pw], volumes: ['data:/data'], ports: ['8080:80'], environment: {P: 'a$$b'}, "
                                                  "logging: {}, healthcheck: {test: [NONE], retries: 2}")), "--wait").check()
        before = self.specs(), self.task_ids("shop_web"), self.history()
        exported = self.panal("stack", "export", "shop").check()
        self.assertEqual(exported.err, "")
        self.deploy(exported.out).check()
        self.assertEqual(self.specs(), before[0])
        self.deploy_with_docker(exported.out)
        self.assertEqual((self.task_ids("shop_web"), self.history()), before[1:])

        self.docker("service", "update", "-d", "--oom-score-adj", "5", "shop_web").check()
        self.assertIn("oom_score_adj: 5 -> (unset)", self.panal("stack", "export", "shop").check().err)


class StackWaitTest(StackCase):
    def test_a_late_crash_fails_the_wait_with_its_first_and_latest_output(self):
        crash = 'sh -c "cat /data/lock || echo bad setting; echo stale lock > /data/lock; sleep 1; exit 1"'
        bad = service(crash, "volumes: ['data:/data']").replace("monitor: 1s", "monitor: 20s")
        text = stack_file("volumes: {data: {}}\n", good=service(), bad=bad)
        result = self.panal("compose", "-p", "shop", "-f", self.write("compose.yaml", text), "up", "--swarm", "--wait")
        self.assertFails(result, "First, task shop_bad.1", "  | bad setting", "  | stale lock", "service shop_bad is not running")


class AtomicTest(StackCase):
    def test_one_failing_service_undoes_the_whole_deployment(self):
        result = self.deploy(stack_file(a=service(), b=service('sh -c "echo bad setting; exit 1"')), "--atomic")
        self.assertFails(result, "service shop_b", "were removed", "shop_b.1 (", "  | bad setting", code=2)
        self.assertEqual(self.specs(), {})

        self.deploy(stack_file(a=service(), b=service(), c=service()), "--atomic").check()
        good = self.specs()
        result = self.deploy(stack_file(a=service("sleep 998"), b=service("false"), d=service()), "--atomic", "--prune")
        self.assertFails(result, "service shop_b: update paused", "returns to revision", code=2)
        self.assertEqual(self.specs(), good)
        self.assertEqual([len(self.task_ids(name)) for name in good], [1, 1, 1])

        history = self.history()
        result = self.deploy(stack_file(a=service("sleep 998"), b=service(deploy="labels: {panal.autoscal: x}")), "--atomic")
        self.assertFails(result, "nothing was changed", "unknown label")
        self.assertEqual(self.history(), history)
        self.assertIn("already equals", self.panal("stack", "rollback", "shop").check().out)
        self.assertIn("has failed", self.panal("stack", "history", "shop").out)

        # The services that were rolled back do not decide on a deployment without them.
        self.deploy(stack_file(e=service()), "--wait").check()
        self.assertNotIn("has failed", self.panal("stack", "history", "shop").out)


class AtomicWithoutClientTest(StackSteps, OwnClusterCase):
    long = True
    managers, workers = 3, 0

    def test_a_new_leader_rolls_back_after_the_client_has_gone(self):
        self.deploy(stack_file(a=service(), b=service()), "--atomic").check()
        good = self.commands()
        self.deploy(stack_file(a=service("sleep 998"), b=service("sh -c \"sleep 4; false\"", deploy="").replace("monitor: 1s", "monitor: 9s", 1)), "--atomic", "-d").check()
        self.cluster.host(1).restart()
        until(lambda: self.atomic_state(2) == "rolled-back" and self.atomic_state(1) == "rolled-back", "the stack is rolled back", 90)
        self.assertEqual(self.commands(), good)
        self.assertEqual(self.history(1), self.history(3))

    def test_a_client_that_is_killed_halfway_leaves_no_partial_deployment(self):
        self.deploy(stack_file(a=service(), b=service()), "--atomic").check()
        slow = service("sleep 998", "healthcheck: {test: 'sleep 3', interval: 1s}")
        path = self.write("compose.yaml", stack_file(a=slow, b=service("sleep 998", "depends_on: {a: {condition: service_healthy}}")))
        with subprocess.Popen([PANAL, "stack", "deploy", "--atomic", "-c", path, "shop"], env=self.cluster.host(2).environment(), stdout=subprocess.PIPE) as client:
            client.stdout.readline()
            client.kill()
        until(lambda: self.atomic_state() == "succeeded", "the leader completes the deployment", 120 * lab.SLOW)
        good = self.commands()
        self.assertEqual(good, {"shop_a": "sleep 998", "shop_b": "sleep 998"})

        # A client before 0.14.0 writes each service by itself.
        host, deployment = self.cluster.host(2), "a" * 25
        host.api("POST", f"/panal/stacks/shop/deployments/{deployment}", {"State": "sending"}).expect(204)
        current = host.api("GET", "/services/shop_b").json
        current["Spec"]["TaskTemplate"]["ContainerSpec"]["Args"] = ["sleep", "997"]
        host.api("POST", f"/services/shop_b/update?version={current['Version']['Index']}", current["Spec"], headers={"X-Panal-Deployment": deployment}).expect(200)
        until(lambda: self.commands() == good, "the stack is rolled back", 120 * lab.SLOW)
        self.assertIn("the client has gone", self.panal("stack", "history", "shop").out)

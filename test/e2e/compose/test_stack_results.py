"""The leader's result and the queue of a stack, as the client's commands show them."""

import glob
import json
import os
import signal
import subprocess

import lab
from cluster import PATIENCE
from compose.test_stack_deployments import AFTER_JOB, GATED_JOB, IDLE
from compose.test_stack_history import StackCase, service, stack_file
from lab import until
from panal_cli import PANAL

DATA = "volumes: ['data:/data']"
HEALTHY = "healthcheck: {test: 'true', interval: 200ms}"


def job(command):
    return f"{{image: alpine, command: '{command}', deploy: {{mode: replicated-job, restart_policy: {{condition: none}}}}}}"


def with_restart_condition(text, condition):
    return text.replace("restart_policy: {", f"restart_policy: {{condition: {condition}, ")


class StackResultTest(StackCase):
    def start(self, name, text, *flags):
        command = [PANAL, "stack", "deploy", "-c", self.write(name, text), *flags, "shop"]
        client = subprocess.Popen(command, env=self.cluster.host(1).environment(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(client.stdout.close)
        self.addCleanup(client.wait)
        self.addCleanup(client.kill)
        return client

    def wait_for_job(self):
        until(lambda: "shop_job" in self.specs() and self.cluster.tasks("shop_job"), "the job runs", PATIENCE)

    def volume(self, definition=None):
        """Returns a section with a volume that no other test has."""
        return f"volumes: {json.dumps({'data': {'name': 'shop_' + self._testMethodName[-30:], **(definition or {})}})}\n"

    def test_deployments_run_in_the_order_of_their_arrival_unless_they_are_withdrawn(self):
        first = self.start("1.yaml", stack_file(job=GATED_JOB, web=service("sleep 1", AFTER_JOB, IDLE)), "--wait")
        self.wait_for_job()
        queued = []
        for number in range(2, 6):
            queued.append(self.start(f"{number}.yaml", stack_file(web=service(f"sleep {number}", deploy=IDLE))))
            self.assertIn("Waiting for the deployment that", queued[-1].stdout.readline())
        for client, text in ((queued.pop(), "nothing was changed"), (first, "Operation continuing in background")):
            client.terminate()
            self.assertIn(text, client.stdout.read())
            self.assertEqual(client.wait(), -signal.SIGTERM)

        self.cluster.exec("shop_job", "touch", "/open")
        self.assertEqual([client.wait(PATIENCE * lab.SLOW) for client in queued], [0, 0, 0])
        revisions = [self.cluster.host(1).api("GET", f"/panal/stacks/shop/revisions/{row[0]}").json for row in self.history()[-3:]]
        commands = [spec["TaskTemplate"]["ContainerSpec"]["Args"][1] for revision in revisions for spec in revision["Specs"] if spec["Name"] == "shop_web"]
        self.assertEqual(commands, ["2", "3", "4"])

    def test_a_wait_spares_a_running_job_and_a_timeout_ends_it(self):
        text = stack_file(job=GATED_JOB)
        self.assertFails(self.deploy(text, "--timeout", "1s"), "--timeout requires --wait or --atomic")
        self.assertFails(self.deploy(text, "--wait", "--timeout", "1s"), "shop_job")
        self.wait_for_job()
        running = self.task_ids("shop_job")
        self.panal("stack", "dismiss", "shop").check()

        client = self.start("next.yaml", stack_file(job=GATED_JOB.replace("/open", "/bin")), "--wait")
        self.assertIn("its previous run has not finished", client.stdout.readline())
        self.assertEqual(self.task_ids("shop_job"), running)
        self.cluster.exec("shop_job", "touch", "/open")
        self.assertEqual(client.wait(PATIENCE * lab.SLOW), 0)

    def test_a_rollback_returns_to_the_last_release_in_order_and_runs_no_command(self):
        def release(number):
            after_db = "depends_on: {db: {condition: service_healthy}}"
            return stack_file(once=with_restart_condition(service(f"echo migrate {number}"), "none"), db=service(f"sleep 99{number}", HEALTHY),
                              app=service(f"sleep 99{number}", after_db), cron=service(fields="depends_on: [app]", deploy=IDLE))

        for number in (1, 2):
            self.deploy(release(number), "--wait").check()
        self.docker("service", "scale", "-d", "shop_app=2").check()
        self.assertIn("runs no job or one-time command", self.panal("stack", "rollback", "shop").check().out)
        self.assertEqual(self.commands()["shop_app"], "sleep 991")
        self.assertEqual(sorted(self.cluster.service_logs("shop_once").splitlines()), ["migrate 1", "migrate 2"])
        app, db = (self.cluster.host(1).api("GET", "/tasks/" + self.task_ids(name).pop()).json for name in ("shop_app", "shop_db"))
        self.assertGreaterEqual(app["CreatedAt"], db["Status"]["Timestamp"])

        exported = self.panal("stack", "export", "shop").check()
        self.assertRegex(exported.out, r"depends_on:\s+db:\s+condition: service_healthy")
        self.assertRegex(exported.out, r"depends_on:\s+- app")
        self.assertEqual(exported.err, "")

        self.deploy("services: {}\n", "--atomic", "--prune").check()
        self.panal("stack", "rollback", "shop").check()
        self.assertEqual(self.commands()["shop_app"], "sleep 991")

    def test_a_failed_wait_prunes_nothing_and_keeps_the_snapshots(self):
        def file(count, **services):
            volume = self.volume({"driver": "panal", "driver_opts": {"replicas": "0", "keep": f"monthly:{count}"}})
            return stack_file(volume, db=service(fields=DATA), **services)

        def snapshot_counts():
            counts = set()
            for path in glob.glob(os.path.join(self.cluster.host(1).data_root, "volume-records", "*.json")):
                with open(path) as record:
                    counts.add(json.load(record)["Volume"]["Options"]["Keep"][0]["Count"])
            return counts

        worker = with_restart_condition(service(), "on-failure")
        self.deploy(file(7, web=service(), worker=worker), "--wait").check()
        result = self.deploy(file(1, worker=worker, job=job("false"), site=service(fields=AFTER_JOB)), "--wait", "--prune")
        self.assertFails(result, "didn't complete successfully: exit 1")
        self.assertNotIn("Removing", result.out)
        self.assertFails(self.deploy(file(1, worker=worker.replace("sleep 999", "echo usage")), "--wait", "--prune"), "shop_worker")
        self.assertIn("shop_web", self.specs())
        self.assertEqual(snapshot_counts(), {7})
        self.assertIn("Removing service shop_web", self.deploy(file(1, worker=worker), "--wait", "--prune").check().out)

    def test_a_stopped_worker_is_no_one_time_command(self):
        def release(number):
            command = f'sh -c "quit() {{ exit 0; }}; trap quit TERM; sleep 99{number} & wait"'
            return stack_file(worker=with_restart_condition(service(command).replace("KILL", "TERM"), "on-failure"))

        self.deploy(release(1), "--atomic").check()
        task = self.task_ids("shop_worker").pop()
        node, container = self.cluster.containers("shop_worker")[0]
        self.cluster.docker("stop", container, node=node).check()
        until(lambda: self.cluster.host(1).api("GET", "/tasks/" + task).json["Status"]["State"] == "complete", "the task is complete", PATIENCE)
        self.assertFails(self.deploy(release(1), "--wait"), "container was stopped")
        self.deploy(release(2), "--atomic").check()

    def test_the_leader_judges_the_services_that_it_has_not_written(self):
        self.write("large", "x" * 1_000_000)
        names = [f"c{number}" for number in range(26)]
        configs = "configs: {" + ", ".join(name + ": {file: ./large}" for name in names) + "}\n"
        result = self.deploy(stack_file(configs, web=service("false", f"configs: [{', '.join(names)}]")), "--wait")
        self.assertFails(result, "too large for one request", "service shop_web is not running")
        path = self.write("compose.yaml", stack_file(web=service()))
        self.assertFails(self.panal("compose", "-p", "shop", "-f", path, "up", "--swarm", "--wait", "--no-recreate"), "service shop_web is not running")
        deployments = self.cluster.host(1).api("GET", "/panal/stacks/shop/deployments").json
        self.assertEqual([deployment["Result"] for deployment in deployments[-2:]], ["failed", "failed"])

    def test_an_undo_returns_to_the_version_that_can_read_the_data(self):
        old = service('sh -c "test ! -e /data/upgraded && sleep 999"', DATA)
        new = service('sh -c "touch /data/upgraded && sleep 999"', DATA)
        self.deploy(stack_file(self.volume(), app=old), "--atomic").check()
        result = self.deploy(stack_file(self.volume(), app=new, job=job('sh -c "sleep 3; false"')), "--atomic")
        self.assertFails(result, "shop_job", "shop_app")
        self.assertIn("touch", self.commands()["shop_app"])

    def test_a_service_that_was_already_down_undoes_no_release(self):
        down = service("false")
        self.deploy(stack_file(web=service(), down=down, old=service(deploy=IDLE))).check()
        until(lambda: len(self.cluster.tasks("shop_down", running=False)) > 3, "the service keeps failing", PATIENCE)
        self.assertFails(self.deploy(stack_file(web=service("sleep 998"), down=down), "--atomic", "--prune"), "shop_down")
        self.assertEqual(self.commands(), {"shop_web": "sleep 998", "shop_down": "false", "shop_old": "sleep 999"})

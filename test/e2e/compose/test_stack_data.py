"""A failed deployment leaves the options of cluster volumes, and the services that it would have pruned."""

import json
import os
import shutil

from cluster import PATIENCE
from compose.test_stack_history import StackCase, service, stack_file
from lab import until

PROTECTED = {"replicas": "1", "keep": "daily:7", "backup": "/tmp,daily:7"}
UNPROTECTED = {"replicas": "0"}
IDLE = "replicas: 0"


class VolumeOptionsTest(StackCase):
    def setUp(self):
        super().setUp()
        self.volume = "shop_" + self._testMethodName[-30:]

    def file(self, options, command="sleep 999", deploy=IDLE, names=("db",)):
        volume = {"external": True} if options is None else {"driver": "panal", "driver_opts": options}
        return stack_file(f"volumes: {json.dumps({'data': {'name': self.volume, **volume}})}\n",
                          **{name: service(command, "volumes: ['data:/data']", deploy) for name in names})

    def options(self):
        return self.cluster.host(1).api("GET", "/volumes/" + self.volume).json["Options"]

    def set_options(self, options):
        self.docker("volume", "create", "-d", "panal", *(f"--opt={key}={value}" for key, value in options.items()), self.volume).check()

    def test_automatic_rollbacks_restore_them(self):
        self.deploy(self.file(PROTECTED)).check()
        failing = self.file(UNPROTECTED, "false", deploy="")
        self.assertFails(self.deploy(failing, "--atomic"), "returns to revision", code=2)
        self.assertEqual(self.options(), PROTECTED)

        self.deploy(self.file(PROTECTED, deploy=""), "--wait").check()
        self.deploy_with_docker(failing.replace("update_config: {", "update_config: {failure_action: rollback, "))
        until(lambda: self.commands() == {"shop_db": "sleep 999"}, "the service is rolled back", PATIENCE)
        self.assertEqual(self.options(), PROTECTED)

    def test_lower_counts_wait_until_the_deployment_has_succeeded(self):
        host = self.cluster.host(1)
        directory = os.path.join(host.scratch, "archives")
        os.mkdir(directory)
        older = [os.path.join(directory, f"{self.volume}-monthly-2020010{day}-0000.tar.zst") for day in (1, 2)]
        gate = "healthcheck: {test: 'test -e /open', interval: 200ms, start_period: 1h, start_interval: 200ms}"

        def file(count, db="", **others):
            options = {"replicas": "0", "interval": "1s", "keep": f"monthly:{count}", "backup": f"{directory},monthly:{count}"}
            volumes = {"data": {"name": self.volume, "driver": "panal", "driver_opts": options}}
            return stack_file(f"volumes: {json.dumps(volumes)}\n", db=service(fields=db + "volumes: ['data:/data']"), **others)

        def snapshot_count():
            """Returns the count by which the primary expires snapshots. A second one would take a whole period."""
            records = os.path.join(host.data_root, "volume-records")
            for name in os.listdir(records):
                if name.endswith(".json"):
                    with open(os.path.join(records, name)) as record:
                        volume = json.load(record)["Volume"]
                    if volume["Name"] == self.volume:
                        return volume["Options"]["Keep"][0]["Count"]
            return None

        def back_up():
            # The second backup starts only after the first has expired the archives.
            for _ in range(2):
                os.remove(current)
                until(lambda: os.path.exists(current), "the archive is replaced", PATIENCE)

        self.deploy(file(7), "--wait").check()
        self.cluster.exec("shop_db", "touch", "/data/row").check()
        current = os.path.join(directory, until(lambda: [name for name in os.listdir(directory) if name.endswith(".zst")], "the first backup", PATIENCE)[0])
        for after, text, flags in ((2, file(2, db=gate + ", "), []), (1, file(1, web=service(fields=gate)), ["--atomic"])):
            with self.subTest(flags):
                for path in older:
                    shutil.copy(current, path)
                self.deploy(text, "--detach", *flags).check()
                if flags:
                    until(lambda: self.docker("service", "inspect", "-f", "{{.UpdateStatus.State}}", "shop_db").out == "completed\n", "only web is pending", PATIENCE)
                pending = until(lambda: self.docker("ps", "-q", "-f", "health=starting").lines, "the new task has started", PATIENCE)[0]
                back_up()
                held = len(os.listdir(directory)), snapshot_count()
                host.exec(pending, "touch", "/open").check()
                until(lambda count=after: snapshot_count() == count, "the new count applies", PATIENCE)
                back_up()
                self.assertEqual((held, len(os.listdir(directory))), ((3, 7), after))

    def test_requested_rollbacks_restore_what_the_volume_had(self):
        self.set_options(PROTECTED)
        for declared in (PROTECTED, {"replicas": "1"}, {}, None):
            for rollback in (("stack", "rollback", "-d", "shop"), ("service", "rollback", "-d", "shop_db")):
                with self.subTest(declared=declared, rollback=rollback[0]):
                    self.deploy(self.file(declared)).check()
                    self.set_options(PROTECTED)
                    self.deploy(self.file(UNPROTECTED)).check()
                    self.assertEqual(self.options(), UNPROTECTED)
                    self.panal(*rollback).check()
                    self.assertEqual(self.options(), PROTECTED)

    def test_a_new_volume_is_no_obstacle_in_a_dry_run(self):
        self.assertIn("create service shop_db", self.deploy(self.file(UNPROTECTED, deploy=""), "--dry-run").check().out)

    def test_a_rollback_keeps_replicas_that_were_set_since(self):
        for interval in ("1m", "2m"):
            self.deploy(self.file({"replicas": "0", "interval": interval})).check()
        self.set_options({"replicas": "1", "interval": "2m"})
        self.panal("stack", "rollback", "-d", "shop").check()
        self.assertEqual(self.options(), {"replicas": "1", "interval": "1m"})

    def test_a_rollback_restores_those_of_a_shared_volume(self):
        self.deploy(self.file({"replicas": "1"}, names=("b", "c"))).check()
        self.set_options(PROTECTED)
        for options, names in ((UNPROTECTED, "bc"), (UNPROTECTED, "abc"), (UNPROTECTED, "d"), (PROTECTED, "bc")):
            with self.subTest(options=options, names=names):
                self.deploy(self.file(options, names=names), "--prune").check()
                self.panal("stack", "rollback", "-d", "shop").check()
                self.assertEqual(self.options(), PROTECTED)

    def test_an_unchanged_file_adds_what_the_volume_lacks(self):
        text = self.file(PROTECTED)
        self.deploy(text).check()
        for deploy in (lambda text: self.deploy(text).check(), self.deploy_with_docker):
            self.set_options(UNPROTECTED)
            self.assertIn("driver_opts: replicas=0 -> backup=/tmp,daily:7 keep=daily:7 replicas=1", self.deploy(text, "--dry-run").check().out)
            self.docker("service", "scale", "-d", "shop_db=0").check()
            self.assertEqual(self.options(), UNPROTECTED)
            deploy(text)
            self.assertEqual(self.options(), PROTECTED)

        raised = {**PROTECTED, "replicas": "2", "keep": "daily:30", "interval": "1m"}
        self.set_options(raised)
        self.deploy(text).check()
        self.assertEqual(self.options(), raised)


class AtomicPruneTest(StackCase):
    def test_the_leader_prunes_only_after_a_success(self):
        self.deploy(stack_file(web=service(), db=service(fields="volumes: [/data], ports: ['5432:5432']")), "--atomic").check()
        self.cluster.exec("shop_db", "touch", "/data/row").check()
        self.assertFails(self.deploy(stack_file(web=service("false")), "--atomic", "--prune"), "returns to revision", code=2)
        self.assertEqual(self.cluster.exec("shop_db", "ls", "/data").check().lines, ["row"])

        self.deploy(stack_file(web=service("sleep 998")), "--atomic", "--prune", "--detach").check()
        until(lambda: self.atomic_state() == "succeeded", "the deployment ends", PATIENCE)
        self.assertEqual(self.commands(), {"shop_web": "sleep 998"})
        self.assertEqual(self.history()[-1][1:], ("deploy", "db, web"))

    def test_only_services_with_a_successor_go_first(self):
        def file(prefix, **others):
            services = {"port": service(fields="ports: ['8080:80']", deploy=IDLE),
                        "host": service(fields="ports: [{target: 80, published: 8081, mode: host}]", deploy=IDLE),
                        "route": service(deploy=IDLE + ", labels: {panal.ingress: 'shop.localhost port=80 tls=off'}"),
                        "volume": service(fields="volumes: ['files:/data']", deploy=IDLE), "plain": service(deploy=IDLE)}
            return stack_file("volumes: {files: {}}\n", **{prefix + name: text for name, text in services.items()}, **others)

        self.deploy(file("old")).check()
        before = self.specs()
        result = self.deploy(file("new", web=service("false")), "--atomic", "--prune")
        self.assertFails(result, "service shop_web", code=2)
        self.assertEqual([line.split()[-1] for line in result.lines if line.startswith("Removing")],
                         ["shop_oldhost", "shop_oldport", "shop_oldroute", "shop_oldvolume"])
        self.assertEqual(self.specs(), before)
        self.deploy(file("new"), "--atomic", "--prune").check()
        self.assertEqual(set(self.specs()), {name.replace("old", "new") for name in before})

    def test_a_service_with_an_anonymous_volume_never_goes_first(self):
        self.docker("build", "-q", "-t", "with-volume", "-", input="FROM alpine\nVOLUME /data").check()
        database = service(fields="ports: ['5432:5432']", image="with-volume")
        self.deploy(stack_file(db=database), "--atomic").check()
        for flags in (["--dry-run"], []):
            self.assertFails(self.deploy(stack_file(renamed=database), "--atomic", "--prune", *flags), "anonymous volume at /data", "service rm shop_db")
        self.assertEqual(list(self.specs()), ["shop_db"])

"""Habits and tools that work with Docker's services. Each expected value was observed on Docker 28.5."""

import json
import os
import unittest

import lab
from case import OwnClusterCase, SwarmCase
from lab import until
from panal_cli import panal

SECOND = 10**9


def spec(name, container=None, task=None, replicas=0, **fields):
    template = {"ContainerSpec": {"Image": "hostname", **(container or {})}, **(task or {})}
    return {"Name": name, "Mode": {"Replicated": {"Replicas": replicas}}, "TaskTemplate": template, **fields}


class _CompatibilityCase:
    def api(self, *arguments, **options):
        return self.cluster.host(1).api(*arguments, **options)

    def tasks(self, service, **filters):
        return self.api("GET", "/tasks?filters=" + lab.quoted(json.dumps({"service": [service], **filters}))).expect().json

    def update(self, name, query="", **changes):
        service = self.api("GET", f"/services/{name}").expect().json
        return self.api("POST", f"/services/{name}/update?version={service['Version']['Index']}{query}", {**service["Spec"], **changes})


class SpecTest(_CompatibilityCase, SwarmCase):
    managers, workers = 1, 1

    def test_the_name_of_a_secret_may_end_in_punctuation(self):
        self.docker("secret", "create", "pw-", "-", input="hunter2").check()
        self.assertEqual(self.inspect("pw-", kind="secret")["Spec"]["Name"], "pw-")

    def test_a_response_has_only_the_sections_that_were_sent(self):
        self.api("POST", "/services/create", spec("bare", replicas=1)).expect(201)
        container = {"Image": "hostname", "Isolation": "default"}
        bare = self.api("GET", "/services/bare").json
        self.assertEqual(bare["Spec"], {"Name": "bare", "Labels": {}, "Mode": {"Replicated": {"Replicas": 1}},
                                        "TaskTemplate": {"ContainerSpec": container, "ForceUpdate": 0, "Runtime": "container"}})
        self.assertEqual(bare["Endpoint"], {"Spec": {}})
        first, = self.cluster.wait_tasks("bare", 1)
        self.assertEqual(self.tasks("bare")[0]["Spec"], {"ContainerSpec": container, "ForceUpdate": 0})

        filled = self.api("GET", "/services/bare?insertDefaults=true").json["Spec"]
        self.assertEqual(filled["TaskTemplate"], {
            "ContainerSpec": {**container, "DNSConfig": {}, "StopGracePeriod": 10 * SECOND}, "ForceUpdate": 0, "Placement": {}, "Resources": {},
            "RestartPolicy": {"Condition": "any", "Delay": 5 * SECOND, "MaxAttempts": 0}, "Runtime": "container"})

        # The same spec in another notation replaces no task.
        del filled["TaskTemplate"]["ContainerSpec"]["StopGracePeriod"]
        self.update("bare", "&rollback=none&registryAuthFrom=", **filled).expect()
        after = self.api("GET", "/services/bare").json
        self.assertEqual((after["Spec"], after["PreviousSpec"]), (filled, bare["Spec"]))
        self.assertNotIn("UpdateStatus", after)
        self.assertEqual([task["ID"] for task in self.tasks("bare")], [first["ID"]])

    def test_empty_sections_are_returned(self):
        mounts = [{"Type": "volume", "Target": "/a", "VolumeOptions": {"DriverConfig": {}}}, {"Type": "tmpfs", "Target": "/t", "TmpfsOptions": {}}]
        privileges = {"CredentialSpec": None, "SELinuxContext": None, "NoNewPrivileges": False}  # as `docker stack deploy` sends them
        sent = spec("empty", {"DNSConfig": {}, "Privileges": privileges, "Mounts": mounts}, {"Resources": {}, "RestartPolicy": {}, "Placement": {}}, EndpointSpec={})
        self.api("POST", "/services/create", sent).expect(201)
        shown = self.api("GET", "/services/empty").json["Spec"]
        self.assertEqual(shown["EndpointSpec"], {"Mode": "vip"})
        self.assertEqual(shown["TaskTemplate"], {
            "ContainerSpec": {"Image": "hostname", "Isolation": "default", "DNSConfig": {}, "Mounts": mounts, "Privileges": privileges},
            "ForceUpdate": 0, "Placement": {}, "Resources": {}, "RestartPolicy": {"Condition": "any", "MaxAttempts": 0}, "Runtime": "container"})

    def test_an_update_config_without_parallelism_updates_one_task_at_a_time(self):
        self.api("POST", "/services/create", spec("web", UpdateConfig={"Order": "start-first"})).expect(201)
        self.assertEqual(self.api("GET", "/services/web").json["Spec"]["UpdateConfig"]["Parallelism"], 1)

    @unittest.skipUnless(os.path.exists(lab.CURRENT_CLIENTS), lab.NO_CURRENT_CLIENTS)
    def test_the_current_client_updates_a_service(self):
        self.create("web", "--replicas", "0")
        manager = self.cluster.host(1)
        manager.use_clients(lab.CURRENT_CLIENTS)
        self.addCleanup(manager.use_clients, lab.CLIENTS)
        self.docker("service", "update", "-d", "--env-add", "A=1", "web").check()
        self.assertEqual(self.inspect("web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"], ["A=1"])

    def test_options_without_effect_are_accepted_with_a_warning(self):
        port = {"TargetPort": 3000, "PublishedPort": 8081, "PublishMode": "host"}
        for name, task, fields, warning in (
            ("preference", {"Placement": {"Preferences": [{"Spread": {"SpreadDescriptor": "zone"}}, {}]}}, {}, "spread=zone has no effect"),
            ("alias", {"Networks": [{"Target": "bridge", "Aliases": ["a"]}]}, {}, "aliases have no effect"),
            ("port", {"Networks": [{"Target": "host"}]}, {"EndpointSpec": {"Ports": [port]}}, "clients must connect to port 3000"),
        ):
            with self.subTest(name):
                created = self.api("POST", "/services/create", spec(name, task=task, replicas=1, **fields)).expect(201)
                self.assertIn(warning, created.json["Warnings"][0])
                self.cluster.wait_tasks(name, 1)

    def test_a_mount_keeps_a_label_without_a_value(self):
        mounts = [{"Type": "volume", "Target": "/d", "VolumeOptions": {"Labels": {"backup": ""}}}]
        self.api("POST", "/services/create", spec("labeled", {"Mounts": mounts})).expect(201)
        self.assertEqual(self.inspect("labeled")["Spec"]["TaskTemplate"]["ContainerSpec"]["Mounts"], mounts)

    def test_values_that_docker_accepts(self):
        ports = [{"TargetPort": 53, "Protocol": "UDP", "PublishMode": "HOST"}]
        mounts = [{"Type": "VOLUME", "Target": "/d"}, {"Source": "/tmp", "Target": "/b"}]
        self.api("POST", "/services/create", spec("any", {"Mounts": mounts}, EndpointSpec={"Ports": ports}, RollbackConfig={"FailureAction": "rollback"})).expect(201)
        shown = self.inspect("any")["Spec"]
        self.assertEqual(shown["EndpointSpec"]["Ports"], [{"TargetPort": 53, "Protocol": "udp", "PublishMode": "host"}])
        self.assertEqual([mount["Type"] for mount in shown["TaskTemplate"]["ContainerSpec"]["Mounts"]], ["volume", "bind"])

        named = {"Resources": {"Reservations": {"GenericResources": [{"NamedResourceSpec": {"Kind": "mpi", "Value": "latest"}}]}}}
        self.api("POST", "/services/create", spec("named", task=named, replicas=1)).expect(201)
        self.cluster.wait_task_error("named", "lack a free mpi=latest")
        self.assertEqual(len(self.tasks("named", **{"desired-state": ["Running"]})), 1)

        node = self.api("GET", "/nodes/node2").json
        self.api("POST", f"/nodes/node2/update?version={node['Version']['Index']}", {"role": "Worker", "availability": "Pause"}).expect()
        self.assertEqual(self.cluster.nodes()["node2"]["Availability"], "Pause")

    def test_values_that_docker_rejects(self):
        secret = self.api("POST", "/secrets/create", {"Name": "s", "Data": "eA=="}).json["ID"]
        reference = {"SecretID": secret, "SecretName": "s"}
        for sent, message in (
            (spec("a", Mode={"Replicated": {}, "Global": {}}), "must specify only one service mode"),
            (spec("a", task={"RestartPolicy": {"Delay": -1}}), "restart-delay cannot be negative"),
            ({**spec("a"), "UpdateConfig": {"Monitor": -1}}, "update-monitor cannot be negative"),
            (spec("a", {"Secrets": [reference]}), "malformed secret reference, no target provided"),
            (spec("a", {"Secrets": [{**reference, "File": {"Name": "f"}}] * 2}), "have a conflicting target: 'f'"),
        ):
            with self.subTest(message):
                self.assertIn(message, self.api("POST", "/services/create", sent).expect(400).message)
        self.assertEqual(self.api("GET", "/tasks?filters=" + lab.quoted('{"node": ["nosuch"]}')).status, 404)

    def test_a_spec_whose_tasks_could_never_start_is_rejected(self):
        self.docker("network", "create", "-d", "overlay", "inside").check()
        for sent, message in (
            (spec("a", {"Mounts": [{"Type": "volume", "Target": "data"}]}), "must be absolute"),
            (spec("a", {"Mounts": [{"Type": "bind", "Source": "data", "Target": "/data"}]}), "must be an absolute path"),
            (spec("a", task={"Networks": [{"Target": "host"}, {"Target": "inside"}]}), "cannot be connected to any other network"),
            (spec("a", task={"Networks": [{"Target": "host"}]}, EndpointSpec={"Ports": [{"TargetPort": 80}]}), "mode=host"),
            (spec("a", task={"Placement": {"Constraints": ["zone==a"]}}), "key 'zone' is invalid"),
        ):
            with self.subTest(message):
                self.assertIn(message, self.api("POST", "/services/create", sent).expect(400).message)

    def test_settings_that_could_never_work_are_rejected(self):
        self.assertFails(self.docker("swarm", "update", "--external-ca", "protocol=cfssl,url=http://127.0.0.1:9"), "must begin with https://")


class TaskTest(_CompatibilityCase, SwarmCase):
    managers, workers = 1, 1

    def test_scaling_to_zero_frees_a_volume(self):
        self.create("db", "--mount", "src=data,dst=/data", "--constraint", "node.role==manager", "--replicas", "2")
        self.cluster.wait_tasks("db", 2)
        self.docker("service", "scale", "-d", "db=0").check()
        until(lambda: not self.tasks("db") and not self.cluster.containers("db", all=True), "the tasks are deleted")
        self.docker("volume", "rm", "data").check()

    def test_a_task_container_runs_once(self):
        self.create("web", "--constraint", "node.role==manager", "--restart-delay", "0s")
        first, = self.cluster.wait_tasks("web", 1)
        (_, container), = self.cluster.containers("web")
        self.docker("restart", container)
        self.cluster.wait_tasks("web", 1, where=lambda row: row["ID"] != first["ID"])
        self.assertNotEqual(self.docker("start", container).code, 0)
        self.assertEqual(len(self.cluster.containers("web")), 1)

    def test_scaling_keeps_the_previous_spec_of_an_unfinished_update(self):
        self.create("web", "--env", "N=1")
        self.cluster.wait_tasks("web", 1)
        self.docker("service", "update", "-d", "--env-add", "N=2", "--update-monitor", "1h", "web").check()
        self.docker("service", "scale", "-d", "web=2").check()
        self.assertEqual(self.inspect("web")["PreviousSpec"]["TaskTemplate"]["ContainerSpec"]["Env"], ["N=1"])

    def test_a_task_that_completes_does_not_fail_an_update(self):
        self.create("once", "--restart-condition", "on-failure")
        self.cluster.wait_tasks("once", 1)
        self.docker("service", "update", "-d", "--image", "alpine", "--args", "true", "once").check()
        until(lambda: self.inspect("once")["UpdateStatus"]["State"] != "updating", "the update ends")
        self.assertEqual(self.inspect("once")["UpdateStatus"]["State"], "completed")

    def test_no_automatic_rollback_to_a_removed_secret(self):
        self.docker("secret", "create", "old", "-", input="x").check()
        self.create("web", "--secret", "old", "--update-failure-action", "rollback", "--update-monitor", "1h", "--constraint", "node.role==manager")
        first, = self.cluster.wait_tasks("web", 1)
        self.docker("service", "update", "-d", "--secret-rm", "old", "web").check()
        self.docker("secret", "rm", "old").check()
        self.cluster.wait_tasks("web", 1, where=lambda row: row["ID"] != first["ID"])
        self.docker("kill", self.cluster.containers("web")[0][1]).check()
        until(lambda: "cannot roll back" in self.inspect("web")["UpdateStatus"]["Message"], "the update pauses")

    def test_start_first_with_a_host_port(self):
        self.create("agent", "--mode", "global", "-p", "mode=host,target=3000,published=8179", "--update-order", "start-first", "--update-monitor", "100ms")
        before = {row["ID"] for row in self.cluster.wait_tasks("agent", 2)}
        self.docker("service", "update", "--force", "agent").check()
        self.cluster.wait_tasks("agent", 2, where=lambda row: row["ID"] not in before)

    def test_the_error_of_an_unhealthy_task(self):
        self.create("sick", "--health-cmd", "false", "--health-interval", "50ms", "--health-retries", "1", "--restart-condition", "none", "--stop-grace-period", "0s",
                    image="alpine", command=("sleep", "300"))
        self.cluster.wait_task_error("sick", "task: non-zero exit (137): dockerexec: unhealthy container")

    def test_a_stack_with_a_scheduled_job(self):
        stack = "services:\n  backup: {image: alpine, command: echo saved, deploy: {mode: replicated-job, labels: {panal.schedule: '0 3 1 1 *'}}}\n"
        for runs in range(1, 3):
            self.docker("stack", "deploy", "--detach=false", "-c", "-", "shop", input=stack).check()
            self.assertIn("job complete", self.docker("service", "update", "--force", "shop_backup").check().out)
            self.assertEqual([task["Status"]["State"] for task in self.tasks("shop_backup")], ["complete"] * runs)
        self.assertEqual(self.cluster.service_logs("shop_backup"), "saved\n" * 2)
        self.assertEqual(self.tasks("shop_backup", **{"desired-state": ["running"]}), [])

    def test_a_config_can_be_the_entrypoint(self):
        self.docker("config", "create", "start", "-", input="#!/bin/sh\necho started\n").check()
        self.docker("service", "create", "--name", "script", "--mode", "replicated-job", "--restart-condition", "none", "--config", "source=start,target=/start,mode=0555",
                    "--entrypoint", "/start", "-d", "alpine").check()
        until(lambda: self.cluster.service_logs("script") == "started\n", "the script runs")

    def test_a_secret_leaves_the_node_with_its_task(self):
        manager = self.cluster.host(1)
        self.docker("secret", "create", "pw", "-", input="hunter2").check()
        for end in ("kill", "rm"):
            with self.subTest(end):
                self.create(end, "--secret", "pw", "--constraint", "node.role==manager", "--restart-condition", "none")
                self.cluster.wait_tasks(end, 1)
                (_, container), = self.cluster.containers(end)
                path = manager.inspect(container)["Mounts"][0]["Source"]
                self.assertEqual(manager.run_in("cat", path).out, "hunter2")
                if end == "kill":
                    self.docker("kill", container).check()
                    until(lambda: manager.run_in("cat", path).out == "", "the secret of the stopped task is empty")
                    self.docker("cp", f"{container}:/etc/hostname", "-").check()
                self.docker("rm", "-f", container).check()
                self.assertNotEqual(manager.run_in("test", "-e", os.path.dirname(os.path.dirname(path))).code, 0)

    def test_a_secret_gets_only_the_permission_bits_of_its_mode(self):
        self.docker("secret", "create", "pw", "-", input="hunter2").check()
        self.create("mode", "--secret", "src=pw,mode=07644", "--constraint", "node.role==manager")
        self.cluster.wait_tasks("mode", 1)
        (_, container), = self.cluster.containers("mode")
        manager = self.cluster.host(1)
        self.assertEqual(manager.run_in("stat", "-c", "%a", manager.inspect(container)["Mounts"][0]["Source"]).line, "644")

    def test_earlier_versions_are_removed_with_their_secret(self):
        names = lambda: sorted(item["Spec"]["Name"] for item in self.api("GET", "/secrets").json)
        for removed in (["pw"], ["pw", "pw.v1", "pw.v2"]):
            self.docker("secret", "create", "--label", "panal.versions=5", "pw", "-", input="one").check()
            for data in ("dHdv", "dGhyZWU="):
                secret = self.api("GET", "/secrets/pw").json
                self.api("POST", f"/secrets/pw/update?version={secret['Version']['Index']}", {**secret["Spec"], "Data": data}).expect()
            self.assertEqual(names(), ["pw", "pw.v1", "pw.v2"])
            self.docker("secret", "rm", *removed).check()
            self.assertEqual(names(), [])
        self.assertFails(self.docker("secret", "rm", "pw.v3"), "not found")

    def test_a_versioned_object_can_be_removed_after_its_service_has_dropped_it(self):
        for kind in ("secret", "config"):
            with self.subTest(kind):
                self.docker(kind, "create", "--label", "panal.versions=5", "pw", "-", input="one").check()
                first = self.api("GET", f"/{kind}s/pw").json
                self.api("POST", f"/{kind}s/pw/update?version={first['Version']['Index']}", {**first["Spec"], "Data": "dHdv"}).expect()
                self.create(kind, f"--{kind}", "pw", "--replicas", "0")
                self.docker("service", "update", "-d", f"--{kind}-rm", "pw", kind).check()
                self.docker(kind, "rm", "pw").check()
                self.assertEqual(self.api("GET", f"/{kind}s").json, [])


class RebuiltImageTest(_CompatibilityCase, OwnClusterCase):
    """Docker starts whatever a local tag names when a task starts."""
    managers, workers = 2, 1
    images = ("hostname",)

    def build(self, version, node=1):
        self.docker("build", "-t", "app", "-", input=f"FROM hostname\nLABEL version={version}\n", node=node).check()

    def wait_version(self, service, version, count):
        def versions():
            found = [(number, self.cluster.host(number).api("GET", f"/containers/{box}/json")) for number, box in self.cluster.containers(service)]
            return [response.json["Config"]["Labels"]["version"] for _, response in found if response.status == 200]
        until(lambda: versions() == [version] * count, f"{count} tasks of {service} run version {version}", 60)

    def test_an_update_starts_the_rebuilt_image(self):
        fast = ("--update-parallelism", "0", "--update-monitor", "1ms", "--rollback-parallelism", "0", "--rollback-monitor", "1ms")
        update = lambda *options, node=1: self.docker("service", "update", "-d", *options, node=node).check()
        self.build("1")
        self.create("pinned", "--mode", "global", *fast, image="app")
        self.create("unpinned", "--mode", "global", "--no-resolve-image", *fast, image="app")
        self.wait_version("pinned", "1", 3)
        self.wait_version("unpinned", "1", 3)

        self.build("2")
        image = self.inspect("pinned")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
        update("--label-add", "a=b", "pinned")
        self.assertEqual(self.inspect("pinned")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"], image, "an update that keeps the tasks")
        update("--force", "unpinned")
        self.wait_version("unpinned", "2", 3)
        update("--force", "pinned")
        self.wait_version("pinned", "2", 3)
        self.docker("service", "rollback", "-d", "pinned").check()
        self.wait_version("pinned", "1", 3)
        self.docker("service", "rm", "unpinned").check()

        # The second manager has only a copy of an earlier build.
        self.build("3")
        update("--env-add", "A=1", "pinned", node=2)
        self.wait_version("pinned", "3", 3)
        self.build("4")
        update("--image", "app", "pinned", node=2)
        self.wait_version("pinned", "4", 3)

        stack = "services:\n  web: {image: app, deploy: {update_config: {monitor: 1ms}}}\n"
        for version in ("4", "5"):
            self.build(version)
            self.docker("stack", "deploy", "-c", "-", "shop", input=stack).check()
            self.wait_version("shop_web", version, 1)
        self.docker("service", "scale", "-d", "shop_web=0").check()
        self.build("6")
        self.docker("service", "scale", "-d", "shop_web=1").check()
        self.wait_version("shop_web", "6", 1)


class MembershipTest(_CompatibilityCase, OwnClusterCase):
    managers, workers = 1, 1
    images = ()

    def test_a_ca_rotation_during_another_one_and_a_join_without_a_token(self):
        roots = set()
        self.cluster.host(2).stop()  # the first rotation cannot end without the worker
        for _ in range(2):
            roots.add(self.api("GET", "/swarm").json["TLSInfo"]["TrustRoot"])
            self.docker("swarm", "ca", "--rotate", "-d").check()
            self.assertTrue(self.api("GET", "/swarm").json["RootRotationInProgress"])
        self.cluster.host(2).start()
        until(lambda: not self.api("GET", "/swarm").json["RootRotationInProgress"], "the rotation ends", 60)
        self.assertNotIn(self.api("GET", "/swarm").json["TLSInfo"]["TrustRoot"], roots)
        self.cluster.wait_nodes(2)

        self.docker("swarm", "leave", node=2).check()
        joining = self.cluster.host(2).stream("swarm", "join", "10.77.0.50:2377")  # no host has this address
        self.addCleanup(joining.stop)
        until(lambda: self.cluster.host(2).api("GET", "/info").json["Swarm"]["LocalNodeState"] == "pending", "the node keeps trying")
        for command in (("init",), ("join", self.cluster.address(1) + ":2377")):
            self.assertFails(panal(self.cluster.host(2), "swarm", *command), "still trying to join a swarm", "'panal swarm leave' ends the attempt")
        self.assertNotIn("still trying", panal(self.cluster.host(1), "swarm", "init").check(1).err)
        self.docker("swarm", "leave", "--force", node=2).check()

"""Devices, GPUs and privileged mode in services. The devices are nodes with the numbers of /dev/net/tun, /dev/null and /dev/zero
in a temporary directory, and CDI specs that refer to them."""

import json
import os
import signal
import stat
import subprocess
import unittest

import lab
from case import OwnClusterCase, SwarmCase
from lab import until

PANAL = os.path.join(lab.BIN, "panal")
TUN, NULL, ZERO, KMSG = (10, 200), (1, 3), (1, 5), (1, 11)
QUICK = ("--stop-signal", "KILL", "--update-monitor", "1ms", "--rollback-monitor", "1ms", "--restart-delay", "0s")
SLEEP = ("alpine", "sleep", "1000")


class DeviceCase:
    """Gives each node its own daemon.json, device directory and CDI directory."""
    images = ("alpine",)

    @classmethod
    def make_cluster(cls):
        made = super().make_cluster()
        for host in made.hosts:
            def start(host=host, start=host.start):
                if "--config-file" not in host.engine_flags:
                    for name in ("dev", "cdi"):
                        os.makedirs(f"{host.scratch}/{name}")
                    with open(f"{host.scratch}/daemon.json", "w") as file:
                        file.write("{}")
                    host.engine_flags = [*host.engine_flags, "--config-file", f"{host.scratch}/daemon.json", "--cdi-spec-dir", f"{host.scratch}/cdi"]
                return start()
            host.start = start
        return made

    def path(self, node, name):
        return f"{os.path.realpath(self.cluster.host(node).scratch)}/dev/{name}"

    def plug(self, node, name, numbers):
        path = self.path(node, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        os.mknod(path, stat.S_IFCHR | 0o666, os.makedev(*numbers))
        return path

    def configure(self, node, **settings):
        host = self.cluster.host(node)
        with open(f"{host.scratch}/daemon.json", "w") as file:
            json.dump({"service-" + key.replace("_", "-"): value for key, value in settings.items()}, file)
        host._ask({"op": "kill", "pid": host.engine_pid, "signal": signal.SIGHUP})
        expected = (settings.get("devices", []) + settings.get("shared_devices", []), settings.get("privileged", False))
        until(lambda: (self.offer(node).get("Allowed", []), self.offer(node).get("Privileged", False)) == expected, "the manager has the new settings")

    def offer(self, node):
        found = self.cluster.host(1).api("GET", f"/nodes/node{node}")
        return found.json["Description"].get("DeviceOffer", {}) if found.status == 200 else {}

    def offered(self, node):
        return [device["Name"] for device in self.offer(node).get("Devices", [])]

    def panal(self, *arguments, text=None):
        host = self.cluster.host(1)
        directory = os.path.join(host.scratch, "app")
        os.makedirs(directory, exist_ok=True)
        if text is not None:
            with open(os.path.join(directory, "compose.yaml"), "w") as file:
                file.write(text)
        command = [PANAL, *arguments]
        done = subprocess.run(command, cwd=directory, env=host.environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60 * lab.SLOW)
        return lab.Result(command, done.returncode, done.stdout, done.stderr)

    def start_service(self, name, *options):
        return self.panal("service", "create", "-d", "--name", name, *QUICK, *options, *SLEEP).check()

    def host_config(self, service):
        self.cluster.wait_tasks(service, 1)
        until(lambda: len(self.cluster.containers(service)) == 1, "the replaced container has stopped")
        (node, container), = self.cluster.containers(service)
        return self.cluster.host(node).inspect(container)["HostConfig"]

    def shell(self, service, script):
        node, container = self.cluster.containers(service)[0]
        return self.cluster.host(node).docker("exec", container, "sh", "-c", script)

    def wait_replaced(self, service, old):
        return self.cluster.wait_tasks(service, 1, where=lambda row: row["ID"] != old["ID"])[0]


@unittest.skipIf(lab.IS_DOCKERD, "Docker's services have no devices")
class DeviceTest(DeviceCase, SwarmCase):
    managers, workers = 1, 1
    engine_flags = ("--label", "devices=test")  # Other classes must not reuse this swarm.

    def setUp(self):
        super().setUp()
        for node in self.cluster.numbers:
            self.configure(node)
            for name in ("dev", "cdi"):
                subprocess.run(["find", f"{self.cluster.host(node).scratch}/{name}", "-mindepth", "1", "-delete"], check=True)

    def test_a_task_waits_for_the_setting_the_device_and_its_holder(self):
        stick = self.path(2, "ttyUSB0")
        self.assertIn("2 nodes do not allow " + stick, self.start_service("first", "--device", stick + ":/dev/stick:rw").err)
        self.cluster.wait_task_error("first", "extend service-devices in daemon.json")
        self.configure(2, devices=[self.path(2, "ttyUSB*"), self.path(2, "by-id/*")])
        self.cluster.wait_task_error("first", "1 node lacks " + stick)
        self.plug(2, "ttyUSB0", TUN)
        self.assertEqual(self.cluster.wait_tasks("first", 1)[0]["Node"], "node2")
        self.assertEqual(self.shell("first", "stat -c %t:%T /dev/stick && : < /dev/stick").check().line, "a:c8")
        self.assertIn(stick, self.docker("node", "inspect", "--pretty", "node2").check().out)

        # The stock client uses the label, and another name of the device does not get around its holder.
        alias = self.path(2, "by-id/usb-stick_00:11-if0")
        os.makedirs(os.path.dirname(alias))
        os.symlink("../ttyUSB0", alias)
        self.create("second", *QUICK, "--label", f"panal.devices={alias}:/dev/stick", image="alpine", command=SLEEP[1:])
        self.cluster.wait_task_error("second", f"1 node has {alias} in use")
        self.docker("service", "rm", "first").check()
        self.assertEqual(self.host_config("second")["Devices"], [{"PathOnHost": alias, "PathInContainer": "/dev/stick", "CgroupPermissions": "rwm"}])

    def test_updates_and_rollbacks_pass_the_device_on(self):
        one, two = self.plug(2, "one", TUN), self.plug(2, "two", ZERO)
        self.configure(2, devices=[one, two])
        self.start_service("app", "--device", one, "--update-order", "start-first")
        task = self.cluster.wait_tasks("app", 1)[0]
        self.docker("service", "update", "-d", "--force", "app").check()
        task = self.wait_replaced("app", task)
        self.panal("service", "update", "-d", "--device-rm", one, "--device-add", two, "app").check()
        task = self.wait_replaced("app", task)
        self.assertEqual([device["PathOnHost"] for device in self.host_config("app")["Devices"]], [two])
        self.docker("service", "rollback", "-d", "app").check()
        self.wait_replaced("app", task)
        self.assertEqual([device["PathOnHost"] for device in self.host_config("app")["Devices"]], [one])
        self.assertNotIn("HostDevices", self.cluster.host(1).api("GET", "/services/app").json["Spec"]["TaskTemplate"])

    def test_only_allowed_devices_are_offered(self):
        allowed, secret = self.plug(2, "bus/allowed", TUN), self.plug(2, "bus/secret", KMSG)
        self.plug(2, "sound/card", ZERO)
        for name, owner in (("sound/link", 0), ("link-of-a-user", 1000), ("other-link", 0)):
            os.symlink(secret, self.path(2, name))
            os.lchown(self.path(2, name), owner, owner)
        os.symlink(os.path.dirname(secret), self.path(2, "directory-of-a-user"))
        os.lchown(self.path(2, "directory-of-a-user"), 1000, 1000)
        self.configure(2, devices=[allowed, self.path(2, "link-*"), self.path(2, "directory-*/*")], shared_devices=[self.path(2, "sound")])
        self.assertEqual(self.offered(2), [allowed, self.path(2, "sound"), self.path(2, "sound/card")])
        self.start_service("escape", "--device", self.path(2, "sound/../bus/secret"))
        self.cluster.wait_task_error("escape", "do not allow " + secret)

        # A global service skips the node without the device, and tasks can share it.
        self.start_service("agent", "--mode", "global", "--device", self.path(2, "sound") + ":/dev/snd")
        self.start_service("player", "--device", self.path(2, "sound/card"))
        self.cluster.wait_tasks("player", 1)
        self.cluster.wait_tasks("agent", 1)
        self.assertEqual([row["Node"] for row in self.cluster.tasks("agent", running=False)], ["node2"])
        self.assertEqual(self.shell("agent", "ls /dev/snd").check().lines, ["card"])

    def test_each_task_gets_its_own_gpu(self):
        nodes = [{"path": f"/dev/gpu{k}", "hostPath": self.plug(2, f"gpu{k}", numbers)} for k, numbers in enumerate((NULL, ZERO))]
        devices = {"0": nodes[:1], "GPU-aa": nodes[:1], "1": nodes[1:], "all": nodes}
        self.configure(2, devices=["nvidia.com/gpu=*"])
        with open(f"{self.cluster.host(2).scratch}/cdi/gpus.json", "w") as file:
            json.dump({"cdiVersion": "0.6.0", "kind": "nvidia.com/gpu",
                       "devices": [{"name": name, "containerEdits": {"deviceNodes": listed}} for name, listed in devices.items()]}, file)
        text = """services: {train: {image: alpine, command: sleep 1000, stop_signal: KILL,
                  deploy: {replicas: 3, resources: {reservations: {devices: [{driver: nvidia, count: 1, capabilities: [gpu]}]}}}}}"""
        self.panal("compose", "up", "--swarm", "-d", text=text).check()
        self.cluster.wait_tasks("app_train", 2)
        self.cluster.wait_task_error("app_train", "has the GPUs that this task needs in use")
        seen = [self.cluster.host(node).docker("exec", container, "sh", "-c", "ls /dev/gpu*").check().out.strip() for node, container in self.cluster.containers("app_train")]
        self.assertEqual(sorted(seen), ["/dev/gpu0", "/dev/gpu1"])
        self.start_service("whole", "--gpus", "all")
        self.docker("service", "rm", "app_train").check()
        self.cluster.wait_tasks("whole", 1)
        self.assertEqual(self.shell("whole", "ls /dev/gpu*").check().lines, ["/dev/gpu0", "/dev/gpu1"])

    def test_a_stack_file_is_privileged_only_once_a_node_allows_it(self):
        text = "services: {box: {image: alpine, command: sleep 1000, stop_signal: KILL, privileged: true, deploy: {update_config: {monitor: 1ms}}}}"
        deploy = ("stack", "deploy", "-c", "compose.yaml", "app")
        self.assertIn("Ignoring option services.box.privileged: no node allows it", self.panal(*deploy, text=text).check().err)
        self.assertFalse(self.host_config("app_box")["Privileged"])
        task = self.cluster.tasks("app_box")[0]
        self.configure(2, privileged=True, device_cgroup_rules=["c 10:* rwm"])
        self.assertIn("services.box.privileged now takes effect", self.panal(*deploy).check().err)
        self.assertEqual(self.wait_replaced("app_box", task)["Node"], "node2")
        self.shell("app_box", "mount -t tmpfs none /mnt").check()

        self.start_service("rule", "--device-cgroup-rule", "c 10:200 rwm")
        self.cluster.wait_tasks("rule", 1)
        self.shell("rule", "mknod /tun c 10 200 && : < /tun").check()
        self.start_service("wide", "--device-cgroup-rule", "c *:* rwm")
        self.cluster.wait_task_error("wide", "extend service-device-cgroup-rules")

        # Revoking the setting leaves the running task alone, and a deployment does not drop the option.
        task = self.cluster.tasks("app_box")[0]
        self.configure(2)
        self.assertIn("do not allow privileged tasks", self.panal(*deploy).check().err)
        self.assertEqual(self.cluster.tasks("app_box"), [task])

    def test_invalid_requests_are_rejected(self):
        for options, message in ((("--label", "panal.devices=ttyUSB0"), "expected an absolute path or a CDI name"),
                                 (("--label", "panal.device=/dev/x"), "did you mean panal.devices"),
                                 (("--label", "panal.device-cgroup-rules=x"), "invalid device cgroup rule format"),
                                 (("--container-label", "panal.privileged=yes"), "must be a service label")):
            self.assertFails(self.docker("service", "create", "-d", *options, *SLEEP), message)
        self.assertFails(self.panal("service", "create", "-d", "--gpus", "many", *SLEEP), "the number of GPUs must be")


@unittest.skipIf(lab.IS_DOCKERD, "Docker's services have no devices")
class DeviceFailureTest(DeviceCase, OwnClusterCase):
    long = True
    managers, workers = 3, 1

    def test_a_holder_keeps_its_device(self):
        stick = self.plug(4, "stick", TUN)
        self.configure(4, devices=[stick])
        self.start_service("first", "--device", stick)
        running = self.cluster.wait_tasks("first", 1)
        self.start_service("second", "--device", stick)
        self.cluster.wait_task_error("second", "in use")
        self.cluster.host(self.cluster.leader()).restart()
        self.cluster.host(4).restart()
        self.cluster.wait_nodes(4)
        self.assertEqual(self.cluster.wait_tasks("first", 1), running)
        self.assertEqual(self.cluster.containers("second", all=True), [])
        self.cluster.wait_task_error("second", "in use")

    def test_the_agent_enforces_settings_that_the_leader_did_not_know(self):
        stick, host = self.plug(4, "stick", TUN), self.cluster.host(4)
        self.configure(4, shared_devices=[stick])
        self.start_service("first", "--device", stick)
        self.cluster.wait_tasks("first", 1)

        # The leader assigns the device as a shared one, but the node returns with it exclusive.
        host.kill9()
        self.start_service("second", "--device", stick)
        until(lambda: [row["Node"] for row in self.cluster.tasks("second", running=False)] == ["node4"], "the task is assigned")
        with open(f"{host.scratch}/daemon.json", "w") as file:
            json.dump({"service-devices": [stick]}, file)
        host.start()
        until(lambda: any(task["Status"]["Message"] == "waiting for another task to release a device" for task in self.cluster.host(1).api("GET", "/tasks").json), "the task waits")
        self.assertEqual(self.cluster.containers("second"), [])

        # The task is assigned and its container exists, but the node no longer allows its device.
        self.configure(4)
        self.cluster.wait_task_error("second", "starting container failed: the node does not allow " + stick)

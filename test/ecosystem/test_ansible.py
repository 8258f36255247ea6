"""Ansible's community.docker. Every task of a playbook in ansible/ reports a change on the first run, and none on the second."""

import os
import re
import tempfile

import lab
import net
from case import EngineCase
from lab import until
from registry import PASSWORD, USER, Registry
from tools import HERE, TOOL_TIMEOUT, TOOLS, run_tool, write_files

ROOT = os.path.join(TOOLS, "ansible", "usr")
PYTHON = "/usr/bin/python3"


class AnsibleCase(EngineCase):
    deadline = 4 * TOOL_TIMEOUT
    images = ("alpine", "hostname")

    path = {}  # replaces the PATH of the playbooks if it has that key

    def play(self, playbook, variables):
        """Returns {task name: "ok" or "changed"}."""
        options = [f"--extra-vars={name}='{value}'" for name, value in {"ansible_python_interpreter": PYTHON, "scratch": self.host.scratch, **variables}.items()]
        result = run_tool(self.host, PYTHON, os.path.join(ROOT, "bin", "ansible-playbook"), "--inventory=localhost,", "--connection=local", *options,
                          os.path.join(HERE, "ansible", playbook + ".yml"), PYTHONPATH=os.path.join(ROOT, "lib", "python3", "dist-packages"),
                          ANSIBLE_PIPELINING="true", ANSIBLE_GATHERING="explicit", ANSIBLE_REMOTE_TMP=self.host.scratch, **self.path).check()
        return dict(re.findall(r"^TASK \[([^\n]*)\] \*+\n(?:(?!TASK )[^\n]*\n)*?(ok|changed): ", result.out, re.M))

    def converge(self, playbook, only=None, **variables):
        """only: the tasks that the first run changes, if not all of them."""
        first = self.play(playbook, variables)
        self.assertTrue(first, "the playbook ran no task")
        self.assertEqual([task for task in first if first[task] == "changed"], only or list(first), "tasks that the first run changed")
        self.assertEqual(self.play(playbook, variables), dict.fromkeys(first, "ok"), "the second run")


class EngineTest(AnsibleCase):
    def test_containers_networks_and_volumes(self):
        self.converge("containers", color="amber")
        self.assertEqual(net.get_when_up(self.host, lab.HOST_ADDRESS, 8000), "Saludos desde web.test!")
        self.assertEqual(self.host.exec("client", "wget", "-qO-", "http://frontend:3000/healthz").out, "ok")
        self.assertEqual(self.host.exec("client", "cat", "/etc/motd").out, "managed")

        self.host.restart()
        self.host.wait_running("web")
        self.host.wait_running("client")
        self.converge("containers", only=["Run a container with many options"], color="green")
        self.assertEqual(self.host.exec("web", "sh", "-c", "echo $COLOR").line, "green")

    def test_images(self):
        registry = Registry(self.host, auth="basic").start()
        self.addCleanup(registry.stop)
        write_files(self.host.scratch, {"app/Dockerfile": "FROM alpine\nARG COLOR\nRUN echo $COLOR > /color\n"})
        account = {"registry": registry.name, "user": USER, "password": PASSWORD}
        self.converge("publish", **account)
        self.assertEqual(self.docker("run", "--rm", "classic:1", "cat", "/color").check().line, "green")

        self.docker("rmi", f"{registry.name}/app:1", "app:1").check()
        self.converge("pull", **account)
        self.assertEqual(self.docker("run", "--rm", f"{registry.name}/app:1", "cat", "/color").check().line, "amber")

    def test_compose(self):
        write_files(self.host.scratch, {
            "shop/Dockerfile": "FROM hostname\nRUN touch /built\n",
            "shop/compose.yaml": 'services:\n  web: {build: ., hostname: shop, ports: ["8001:3000"], volumes: ["data:/data"]}\nvolumes:\n  data:\n'})
        self.converge("compose", state="present")
        self.assertEqual(net.get_when_up(self.host, lab.HOST_ADDRESS, 8001), "Saludos desde shop!")
        self.converge("compose", state="absent")
        self.assertEqual(self.host.containers(), [])


class PanalClientTest(AnsibleCase):
    def test_compose_with_panal_installed_as_docker(self):
        if lab.IS_DOCKERD:
            self.skipTest("this test depends on Panal")
        directory = tempfile.mkdtemp(dir=self.host.scratch)
        os.symlink(os.path.join(lab.BIN, "panal"), os.path.join(directory, "docker"))
        self.path = {"PATH": directory + ":" + os.defpath}
        write_files(self.host.scratch, {"shop/compose.yaml": "services:\n  web: {image: hostname, stop_signal: KILL}\n"})
        for state in ("present", "stopped", "absent"):
            self.converge("compose", state=state)


class SwarmTest(AnsibleCase):
    def test_swarm_services_and_stacks(self):
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        self.converge("swarm", address=lab.HOST_ADDRESS, replicas=1)
        self.converge("swarm", only=["Run a service"], address=lab.HOST_ADDRESS, replicas=2)
        until(lambda: sorted(self.docker("service", "ls", "--format", "{{.Name}} {{.Replicas}}").lines) == ["shop_web 1/1", "web 2/2"], "the services run")
        container = self.docker("ps", "-q", "--filter", "label=com.docker.swarm.service.name=web").check().lines[0]
        self.assertEqual(self.host.exec(container, "cat", "/run/secrets/token", "/etc/site.conf").out, "opensesamelisten 80")

"""Scenario B3 and E3: services from a registry that wants a login; digests pinned; credentials handed to the workers and shown to nobody."""

import base64
import json
import os
import random
import subprocess
import time
import unittest

import lab
from case import SwarmCase
from lab import until
from registry import PASSWORD, USER, Registry
from talk import SLOW
from test_page import Page

FOREVER = ("sh", "-c", "trap 'exit 0' TERM; sleep 100000 & wait")


class SwarmRegistryTest(SwarmCase):
    managers, workers = 1, 2
    engine_flags = ("--insecure-registry", "10.77.0.0/24")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.registry = Registry(cls.cluster.host(1), address="10.77.0.1", auth="basic").start()
        cls.cluster.docker("login", "-u", USER, "--password-stdin", cls.registry.name, input=PASSWORD).check()

    def push(self, name):
        """An image that only the registry has."""
        full = f"{self.registry.name}/{name}"
        self.docker("tag", "alpine", full).check()
        digest = next(line.split()[2] for line in self.docker("push", full).check().lines if "digest: " in line)
        self.docker("rmi", full).check()
        for number in self.cluster.numbers[1:]:
            self.docker("rmi", "-f", "alpine", full, node=number)
        return full, digest

    def image_of(self, service):
        return self.inspect(service)["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]

    def test_with_registry_auth(self):
        name, digest = self.push("kept:1")
        self.docker("rmi", "-f", "alpine").check()
        self.addCleanup(self.cluster.host(1).load, "alpine")
        result = self.docker("service", "create", "-d", "--name", "kept", "--with-registry-auth", "--mode", "global", name, *FOREVER).check()
        self.assertNotIn("could not be accessed", result.err)
        self.assertEqual(self.image_of("kept"), f"{name}@{digest}")
        self.cluster.wait_tasks("kept", 3)
        for kind, what in (("services", "kept"), ("tasks", "")):
            text = self.cluster.host(1).api("GET", f"/{kind}" + (f"/{what}" if what else "")).body.decode()
            self.assertNotIn("uth", text.replace("Authors", ""), f"nothing of the login in {kind}")

    def test_a_service_from_the_page_has_the_login_of_who_opened_it(self) -> None:
        name, digest = self.push("clicked:1")
        self.docker("rmi", "-f", "alpine").check()
        self.addCleanup(self.cluster.host(1).load, "alpine")
        page = Page(self.cluster.host(1), "--no-browser").enter()
        known = page.ask("GET", f"/engine/distribution/{name}/json").expect()
        self.assertEqual(known.json["Descriptor"]["digest"], digest)
        pulled = page.ask("POST", f"/engine/images/create?fromImage={name}").expect()
        self.assertIn(f"Downloaded newer image for {name}", pulled.body.decode())
        page.ask("DELETE", f"/engine/images/{name.replace('/', '%2F')}").expect()
        spec = {"Name": "clicked", "Mode": {"Global": {}}, "TaskTemplate": {"ContainerSpec": {"Image": name, "Command": list(FOREVER)}}}
        made = page.ask("POST", "/engine/services/create", spec, X_Panal_Login=name).expect(201)
        self.cluster.wait_tasks("clicked", 3)
        unknown = page.ask("POST", "/engine/services/create", {**spec, "Name": "other"}, X_Panal_Login="registry.invalid/a:1")
        self.assertEqual((unknown.status, unknown.message), (400, "no credentials are stored for registry.invalid/a:1: run panal login registry.invalid"))
        for answer in (known, pulled, made, unknown, page.ask("GET", "/engine/services/clicked")):
            said = answer.body.decode() + str(answer.headers)
            self.assertNotIn(PASSWORD, said)
            self.assertNotIn("X-Registry-Auth", said)

    def test_a_project_on_the_swarm_has_the_login_of_who_brings_it_up(self) -> None:
        name, digest = self.push("composed:1")
        self.docker("rmi", "-f", "alpine").check()
        self.addCleanup(self.cluster.host(1).load, "alpine")
        host = self.cluster.host(1)
        project = {"name": "private", "services": {"web": {"image": name, "command": FOREVER, "deploy": {"mode": "global"}}}}
        subprocess.run([os.path.join(lab.BIN, "panal"), "compose", "-f", "-", "up", "--swarm", "--detach"], input=json.dumps(project).encode(), env=host.environment(), check=True)
        self.cluster.wait_tasks("private_web", 3)
        self.assertEqual(self.image_of("private_web"), f"{name}@{digest}")

    def test_what_was_pushed_comes_from_the_node_that_has_it(self):
        """Also when the registry has it packed otherwise. It gives nothing to the workers, who have no login."""
        name = f"{self.registry.name}/shared:1"
        self.docker("build", "-t", name, "-", input="FROM alpine\nRUN echo pushed > /pushed\n").check()
        said = self.docker("push", name).check().lines[-1]
        self.docker("service", "create", "-d", "--name", "shared", "--mode", "global", name, *FOREVER).check()
        self.assertEqual(self.image_of("shared"), f"{name}@{said.split()[2]}")
        self.cluster.wait_tasks("shared", 3)
        self.assertEqual(self.docker("push", name, node=2).err.count("no basic auth credentials"), 1)

    def test_a_worker_has_another_image_under_the_name(self):
        """Whoever may use a worker must not decide what runs elsewhere, nor there: the registry's counts."""
        name, digest = self.push("disputed:1")
        self.docker("build", "-t", name, "-", input="FROM alpine\nRUN echo other > /other\n").check()
        packed = os.path.join(self.cluster.host(1).scratch, "other.tar")
        self.docker("save", "-o", packed, name).check()
        self.docker("rmi", name).check()
        self.docker("load", "-i", packed, node=2).check()
        self.docker("service", "create", "-d", "--name", "disputed", "--with-registry-auth", "--mode", "global", name, *FOREVER).check()
        self.assertEqual(self.image_of("disputed"), f"{name}@{digest}")
        self.cluster.wait_tasks("disputed", 3)
        for number in self.cluster.numbers:
            self.assertEqual(self.cluster.exec("disputed", "ls", "/other", number=number).code, 1, f"node{number} runs the registry's")

    def test_a_client_that_does_not_ask_for_digests(self):
        """Before API 1.30 the engine looks for the digest itself, and says when there is none."""
        name, digest = self.push("old:1")
        auth = base64.urlsafe_b64encode(json.dumps({"username": USER, "password": PASSWORD, "serveraddress": self.registry.name}).encode()).decode()
        spec = {"Name": "old", "TaskTemplate": {"ContainerSpec": {"Image": name, "Command": list(FOREVER)}}}
        made = self.cluster.host(1).api("POST", "/v1.29/services/create", spec, {"X-Registry-Auth": auth})
        self.assertEqual((made.status, made.json["Warnings"]), (201, None), made.body)
        self.assertEqual(self.image_of("old"), f"{name}@{digest}")
        spec["Name"], spec["TaskTemplate"]["ContainerSpec"]["Image"] = "unknown", f"{self.registry.name}/unknown:1"
        made = self.cluster.host(1).api("POST", "/v1.29/services/create", spec, {"X-Registry-Auth": auth})
        self.assertIn(f"unable to pin image {self.registry.name}/unknown:1 to digest", made.json["Warnings"][0])

    def test_a_tag_that_moves(self):
        """Without a digest each new task asks for what the tag stands for now."""
        name = f"{self.registry.name}/moves:1"
        for version in ("one", "two"):
            self.docker("build", "-t", name, "-", input=f"FROM alpine\nRUN echo {version} > /version\n").check()
            self.docker("push", name).check()
            if version == "one":
                self.docker("service", "create", "-d", "--name", "moves", "--with-registry-auth", "--no-resolve-image", "--constraint", "node.hostname==node2", name, *FOREVER).check()
            else:
                self.docker("service", "update", "-q", "--update-monitor", "1s", "--with-registry-auth", "--no-resolve-image", "--force", "moves").check()
            self.cluster.wait_tasks("moves", 1)
            self.assertEqual(self.cluster.exec("moves", "cat", "/version").line, version)

    def test_a_registry_that_is_off(self):
        """What a tag stood for is used after some seconds where nobody says what it stands for now."""
        name = f"{self.registry.name}/off:1"
        self.docker("build", "-t", name, "-", input="FROM alpine\nRUN echo one > /version\n").check()
        self.docker("push", name).check()
        self.docker("service", "create", "-d", "--name", "off", "--with-registry-auth", "--no-resolve-image", "--constraint", "node.hostname==node2", name, *FOREVER).check()
        first = self.cluster.wait_tasks("off", 1)[0]
        worker = self.cluster.host(2)
        worker.run_in("nft", "add table inet off; add chain inet off out { type filter hook output priority 0; }; add rule inet off out ip daddr 10.77.0.1 tcp dport 5000 drop").check()
        self.addCleanup(worker.run_in, "nft", "delete table inet off")
        began = time.monotonic()
        self.docker("service", "update", "-d", "--no-resolve-image", "--force", "off").check()
        self.cluster.wait_tasks("off", 1, where=lambda row: row["ID"] != first["ID"])
        self.assertLess(time.monotonic() - began, 12 * SLOW)

    def test_without_it(self):
        name, _ = self.push("locked:1")
        self.docker("rmi", "-f", "alpine").check()
        self.addCleanup(self.cluster.host(1).load, "alpine")
        result = self.docker("service", "create", "-d", "--name", "locked", "--no-resolve-image", "--constraint", "node.role==worker", name, *FOREVER).check()
        self.assertEqual(self.image_of("locked"), name)
        self.cluster.wait_task_error("locked", f"No such image: {name}")
        self.docker("service", "update", "-d", "--with-registry-auth", "--no-resolve-image", "--image", name, "locked").check()
        self.cluster.wait_tasks("locked", 1)

    def test_a_pull_that_nobody_wants_any_more(self):
        """A service is removed, and later a node leaves, while its image still comes."""
        self.registry.put_image("slow", "1", [{"big": random.Random(1).randbytes(30 << 20)}], how="tar")
        slow = self.registry.flaky(5001, pause=0.2)
        self.docker("login", "-u", USER, "--password-stdin", slow, input=PASSWORD).check()
        ingest = os.path.join(self.cluster.host(3).data_root, "ingest")
        for name, end in (("removed", lambda: self.docker("service", "rm", "removed").check()), ("left", lambda: self.docker("swarm", "leave", node=3).check())):
            self.docker("service", "create", "-d", "--name", name, "--with-registry-auth", "--constraint", "node.hostname==node3", f"{slow}/slow:1", *FOREVER).check()
            until(lambda: [file for _, _, files in os.walk(ingest) for file in files if file == "blob"], "the layer comes")
            began = time.monotonic()
            end()
            until(lambda: not os.listdir(ingest), "it was given up", 10)
            self.assertLess(time.monotonic() - began, 10)
        self.docker("node", "rm", "-f", "node3").check()
        self.cluster.join(3, "worker")

    def test_services_follow_their_tag(self):
        """The registry is asked once for all of them, on however many nodes they are."""
        pushed, first = self.push("followed:1")
        front = self.registry.strict(5002)
        self.docker("login", "-u", USER, "--password-stdin", front, input=PASSWORD).check()
        name = f"{front}/followed:1"

        def questions():
            return sum(line.endswith("/v2/followed/manifests/1") for line in self.registry.asked(5002))
        for service, mode in (("everywhere", "global"), ("once", "replicated")):
            self.docker("service", "create", "-d", "--name", service, "--with-registry-auth", "--mode", mode, "--update-monitor", "1s", name, *FOREVER).check()
            self.assertEqual(self.image_of(service), f"{name}@{first}")
        self.cluster.wait_tasks("everywhere", 3)
        before = questions()
        self.assertGreater(before, 0)
        self.docker("build", "-t", pushed, "-", input="FROM alpine\nLABEL version=2\n").check()
        second = self.docker("push", pushed).check().lines[-1].split()[2]
        for service in ("everywhere", "once"):
            self.docker("service", "update", "-d", "--label-add", "panal.follow-tag=yes", service).check()
        for service in ("everywhere", "once"):
            until(lambda: self.image_of(service) == f"{name}@{second}", f"{service} has the new image")
            until(lambda: self.inspect(service)["UpdateStatus"]["State"] == "completed", f"{service} runs it")
        self.assertEqual(questions() - before, before // 2, "as much as the client asked for one service")

    def test_a_newer_push_is_what_an_update_takes(self):
        name, first = self.push("moving:1")
        self.docker("service", "create", "-d", "--name", "moving", "--with-registry-auth", name, *FOREVER).check()
        self.cluster.wait_tasks("moving", 1)
        self.assertEqual(self.image_of("moving"), f"{name}@{first}")
        self.docker("tag", "hostname", name).check()
        second = next(line.split()[2] for line in self.docker("push", name).check().lines if "digest: " in line)
        self.assertNotEqual(first, second)
        self.docker("service", "update", "-d", "--with-registry-auth", "--image", name, "moving").check()
        self.assertEqual(self.image_of("moving"), f"{name}@{second}")


if __name__ == "__main__":
    unittest.main()

"""The projects of examples/, used as their pages say. image-pipeline is built and tried by scripts/demo."""

import json
import os
import shutil
import subprocess

import lab
import net
from case import EngineCase, SwarmCase
from guides.typed import STOCK_ONLY
from lab import until
from proxy_client import Client

# What a service is made or changed with goes on by itself: the tests look at what comes of it.
DETACHED = f"""#!/bin/sh
client={"docker" if STOCK_ONLY else "panal"}
case "$1 $2" in
  "service create" | "service update") noun=$1; verb=$2; shift 2; exec $client "$noun" "$verb" --detach "$@" ;;
esac
exec $client "$@"
"""


def copy_of(host, name):
    folder = os.path.join(host.scratch, name)
    if not os.path.exists(folder):
        shutil.copytree(os.path.join(lab.REPO, "examples", name), folder)
    return folder


def run(host, name, *command, timeout=60, **variables):
    """In a copy of the example, with `panal` on the way."""
    environment = host.environment()
    if STOCK_ONLY:
        del environment["DOCKER_BUILDKIT"]
    environment.update(PATH=lab.BIN + ":" + environment["PATH"], **variables)
    done = subprocess.run(command, cwd=copy_of(host, name), env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=timeout * lab.SLOW)
    return lab.Result(list(command), done.returncode, done.stdout, done.stderr)


class SingleHostTest(EngineCase):
    images = ("python", "alpine")

    def assert_all_work(self, count):
        def states():
            return [workload["State"] for workload in self.host.api("GET", "/panal/status").expect().json["Workloads"]]
        until(lambda: states() == ["working"] * count, "all containers work")
        problems = self.host.api("GET", "/panal/problems").expect().json["Problems"]
        self.assertEqual([problem for problem in problems if problem["Check"] in ("containers", "ingress", "volumes")], [])

    def test_hostname_and_pinger(self):
        run(self.host, "hostname-and-pinger", "panal", "compose", "up", "-d", "--build", "--wait").check()
        answers = {net.get(self.host, lab.HOST_ADDRESS, port) for port in (3000, 3001, 3002)}
        self.assertEqual(len(answers), 3, answers)
        self.assertTrue(all(answer.startswith("Saludos desde ") for answer in answers), answers)
        self.assertIn(Client(self.host).wait("hostname.localhost").text.strip(), {answer.strip() for answer in answers})
        until(lambda: "64 bytes from" in run(self.host, "hostname-and-pinger", "panal", "compose", "logs", "pinger").out, "the pinger has an answer")
        taken = self.docker("compose", "up", "-d", cwd=copy_of(self.host, "hostname-and-pinger")).check()
        self.assertNotIn("Recreate", taken.err, "Docker Compose takes the project over as it is")
        self.assert_all_work(4)

    def test_scraper(self):
        run(self.host, "scraper", "panal", "compose", "up", "-d", "--build").check()
        until(lambda: scraped(lambda: net.get(self.host, lab.HOST_ADDRESS, 8000)) == 63, "every page of the site has been read")
        self.assert_all_work(5)


def scraped(get):
    try:
        return json.loads(get())["scraped"]
    except (OSError, ValueError):
        return 0


class SwarmTest(SwarmCase):
    long = True
    managers, workers = 1, 2
    images = ("python", "alpine", "registry")

    def greets(self, greeting):
        """Whether all nodes answer so; none may fail meanwhile."""
        return all(self.cluster.get(number, 3000).startswith(greeting + " ") for number in self.cluster.numbers)

    def test_hostname_is_updated_and_takes_a_bad_update_back(self):
        host = self.cluster.host(1)
        run(host, "hostname-and-pinger", "panal", "deploy", "--swarm", "-p", "hello", MONITOR="300ms").check()
        self.cluster.wait_tasks("hello_hostname", 3)
        self.assertTrue(self.greets("Saludos desde"))
        self.assertIn("Saludos desde", Client.of_node(self.cluster, 2).wait("hostname.localhost").text)
        run(host, "hostname-and-pinger", "panal", "service", "update", "-d", "--env-add", "GREETING=Hola desde", "hello_hostname").check()
        until(lambda: self.greets("Hola desde"), "the update has reached all tasks")
        bad = run(host, "hostname-and-pinger", "panal", "service", "update", "--env-add", "GREETING=", "hello_hostname")
        self.assertFails(bad, "service rolled back")
        self.assertTrue(self.greets("Hola desde"))

    def test_the_scrapers_clients_reach_the_server_at_home(self) -> None:
        host = self.cluster.host(1)
        self.addCleanup(run, host, "scraper", "panal", "stack", "rm", "scraper")
        run(host, "scraper", "panal", "deploy").check()
        self.cluster.wait_tasks("scraper_client", 3)
        until(lambda: scraped(lambda: self.cluster.get(1, 8000)) == 63, "every page of the site has been read")

    def test_the_scrapers_images_come_in_four_ways(self):
        host, worker = self.cluster.host(1), self.cluster.host(2)
        worker.load("python")  # who builds on a node needs there what it builds on
        self.addCleanup(worker.docker, "rmi", "-f", "python:3.11-slim")
        client = os.path.join(copy_of(host, "scraper"), "client")
        with open(client, "w") as file:
            file.write(DETACHED)
        os.chmod(client, 0o755)
        for way, image in (("1", "scrapper-client:1"), ("2", "scrapper-client:1"), ("3", "localhost:5000/scrapper-client:1"), ("4", "scrapper-client:1")):
            with self.subTest(way):
                run(host, "scraper", "./deploy_multi_node.sh", way, DOCKER=client, WORKERS="unix://" + worker.socket, CLIENTS="1").check()
                self.cluster.wait_tasks("scrapper-client", 1, where=lambda row: row["Image"].partition("@")[0] == image)
        until(lambda: scraped(lambda: self.cluster.get(3, 8000)) == 63, "every page of the site has been read")
        self.assertFails(run(host, "scraper", "./deploy_multi_node.sh", "5"), "invalid method '5': use 1, 2, 3 or 4", code=2)

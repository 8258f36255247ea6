"""Results of `panal` for which Docker's client is no reference: backups, waits for services, and the cost of large projects.

test/conformance compares the rest of the command line with Docker's.
"""

import json
import os
import signal
import stat
import subprocess
import sys
import unittest

import lab
from case import EngineCase, OwnClusterCase, SwarmCase
from talk import LONGEST_WAIT, SLOW, Stream

sys.path.append(os.path.join(lab.REPO, "test", "conformance"))
from proxy import Proxy, Reply  # noqa: E402

IDLE = {"image": "alpine", "init": True, "command": ["sleep", "1000"]}


def panal(host, *arguments, program=os.path.join(lab.BIN, "panal"), **environment):
    done = subprocess.run([program, *arguments], env={**host.environment(), **environment}, cwd=host.scratch, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, errors="replace", timeout=LONGEST_WAIT * SLOW)
    return lab.Result(list(arguments), done.returncode, done.stdout, done.stderr)


def write_project(host, services, **sections):
    with open(os.path.join(host.scratch, "compose.yaml"), "w") as file:
        json.dump({"name": "shop", "services": services, **sections}, file)


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class BackupWithoutQuorumTest(OwnClusterCase):
    managers, workers = 2, 0
    images = ()

    def test_a_locked_swarm_is_never_saved_in_plain_text(self):
        host = self.cluster.host(1)
        self.docker("swarm", "update", "--autolock=true").check()
        self.cluster.power_off(2)
        panal(host, "swarm", "backup", "file").check()
        with open(os.path.join(host.scratch, "file"), "rb") as file:
            saved = file.read()
        self.assertTrue(saved.startswith(b"panal swarm backup, sealed\n"), saved[:40])
        self.assertNotIn(b"SWMKEY", saved)


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class ClientOutputTest(EngineCase):
    def proxy(self, intercept):
        return self.enterContext(Proxy(os.path.join(self.host.folder, "proxy.sock"), self.host.socket, intercept))

    def test_a_backup_that_cannot_be_read_is_not_written(self):
        proxy = self.proxy(lambda _: Reply(200, b'{"Format":1}\n{"other":{}}'))
        self.assertFails(panal(self.host, "swarm", "backup", "unknown", DOCKER_HOST=proxy.url), "nothing was written")
        self.assertFalse(os.path.exists(os.path.join(self.host.scratch, "unknown")))

    def test_a_backup_does_not_replace_a_device(self):
        proxy = self.proxy(lambda _: Reply(200, b'{"Format":1}\n{"cluster":{"Name":"default"}}'))
        device = os.path.join(self.host.scratch, "device")
        os.mknod(device, stat.S_IFCHR | 0o600, os.makedev(1, 3))
        self.assertFails(panal(self.host, "swarm", "backup", device, DOCKER_HOST=proxy.url), "cannot write to a character device file")
        self.assertTrue(stat.S_ISCHR(os.lstat(device).st_mode))

    def test_output_through_a_symbolic_link_replaces_its_target(self):
        link, target = (os.path.join(self.host.scratch, name) for name in ("link", "target"))
        open(target, "w").close()
        os.symlink(target, link)
        panal(self.host, "save", "-o", link, "alpine").check()
        self.assertTrue(os.path.islink(link))
        self.assertGreater(os.path.getsize(target), 100_000)

    def test_an_unreadable_upload_fails(self):
        self.assertFails(panal(self.host, "load", "-i", self.host.scratch), "is a directory")

    def test_under_the_name_docker_it_reports_a_docker_release(self):
        link = os.path.join(self.host.scratch, "docker")
        os.symlink(os.path.join(lab.BIN, "panal"), link)
        self.assertRegex(panal(self.host, "--version", program=link).check().line, r"^Docker version 28\.\d+\.\d+, build Panal-\d")
        self.assertRegex(panal(self.host, "compose", "version", "--short", program=link).check().line, r"^2\.\d+\.\d+$")
        self.assertRegex(panal(self.host, "--version").check().line, r"^Panal version \d")

    def test_without_a_host_it_prefers_its_own_socket(self):
        script = f"touch /run/panal.sock /run/docker.sock; for name in panal docker; do {os.path.join(lab.BIN, 'panal')} context ls --format '{{{{.DockerEndpoint}}}}'; rm /run/$name.sock; done"
        done = self.host.run_in("unshare", "--mount", "env", "-i", "HOME=/nonexistent", "sh", "-ec", "mount -t tmpfs tmpfs /run; " + script).check()
        self.assertEqual(done.lines, ["unix:///var/run/panal.sock", "unix:///var/run/docker.sock"])

    def test_a_project_keeps_data_that_it_was_not_asked_to_delete(self):
        self.docker("volume", "create", "foreign").check()
        for version in "12":
            write_project(self.host, {"web": {**IDLE, "network_mode": "none", "volumes": ["own:/a", "named:/b"]}},
                          volumes={"own": {"labels": {"version": version}}, "named": {"name": "foreign"}})
            panal(self.host, "compose", "create").check()
            self.assertEqual(self.host.inspect("shop_own", "volume")["Labels"]["version"], "1")
        panal(self.host, "compose", "down", "-v").check()
        self.assertEqual(self.docker("volume", "ls", "-q").lines, ["foreign"])

    def test_waiting_for_a_project_accepts_a_job_that_has_succeeded(self):
        write_project(self.host, {"job": {"image": "alpine", "network_mode": "none", "command": "true", "healthcheck": {"test": "false", "start_period": "1h"}}})
        panal(self.host, "compose", "up", "--wait").check()

    def test_followed_logs_have_each_line_once_across_a_restart(self):
        script = "echo x >> /runs; wc -l < /runs; head -c 40000 /dev/zero | tr '\\0' y; echo; printf a; sleep 0.1; echo b; exec sleep 1000"
        for terminal in (False, True):
            with self.subTest(terminal=terminal):
                write_project(self.host, {"web": {**IDLE, "tty": terminal, "network_mode": "none", "command": ["sh", "-c", script]}})
                panal(self.host, "compose", "up", "-d").check()
                process = subprocess.Popen([os.path.join(lab.BIN, "panal"), "compose", "logs", "-f", "--no-log-prefix"], env=self.host.environment(),
                                           cwd=self.host.scratch, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
                stream = Stream(process, "compose logs -f")
                self.addCleanup(stream.stop)
                output = stream.read_until("b\n")
                panal(self.host, "compose", "restart").check()
                output += stream.read_until("b\n")
                panal(self.host, "compose", "down").check()
                lines = (output + stream.finish().check().out).replace("y" * 40000, "long").splitlines()
                self.assertEqual([line[:60] for line in lines], ["1", "long", "ab", "web-1 exited with code 143", "2", "long", "ab", "web-1 exited with code 143"])

    def test_requests_are_linear_in_the_number_of_dependent_services(self):
        count, containers = 300, []

        def engine(exchange):
            if exchange.path == "/containers/create":
                containers.append({"Id": f"{len(containers):064x}", "Names": ["/" + exchange.query["name"][0]], "Labels": exchange.json["Labels"], "State": "created"})
                return Reply(201, {"Id": containers[-1]["Id"]})
            if exchange.path.startswith("/containers/"):
                return Reply(200, containers if exchange.path == "/containers/json" else {})
            return None

        proxy = self.proxy(engine)
        write_project(self.host, {f"s{n}": {**IDLE, "network_mode": "none", "depends_on": [f"s{n + 1}"] if n + 1 < count else []} for n in range(count)})
        panal(self.host, "compose", "up", "-d", DOCKER_HOST=proxy.url).check()
        paths = [exchange.path for exchange in proxy.take()]
        services = {container["Id"]: container["Labels"]["com.docker.compose.service"] for container in containers}
        self.assertEqual([services[path.split("/")[2]] for path in paths if path.endswith("/start")], [f"s{n}" for n in reversed(range(count))])
        self.assertLess(paths.count("/containers/json"), 5)
        self.assertLess(len(paths), 2 * count + 20)


@unittest.skipIf(lab.IS_DOCKERD, "Panal's own client")
class ClientInSwarmTest(SwarmCase):
    managers, workers = 1, 1

    def create_and_wait(self, *options, command):
        return panal(self.cluster.host(1), "service", "create", "--no-resolve-image", "--constraint", "node.role==manager", "--restart-delay", "10ms", *options, "alpine", command)

    def test_a_wait_fails_when_no_task_will_be_restarted(self):
        for options in (("--mode", "replicated-job", "--restart-condition", "none"), ("--restart-max-attempts", "1")):
            with self.subTest(options):
                self.assertFails(self.create_and_wait(*options, command="false"), "will not be restarted", "non-zero exit (1)")

    def test_a_wait_succeeds_when_tasks_have_exited_successfully(self):
        self.assertIn("converged", self.create_and_wait("--restart-condition", "on-failure", command="true").check().err)

    def test_an_interrupted_wait_succeeds_only_without_the_wait_flag(self):
        host = self.cluster.host(1)
        pending = {**IDLE, "stop_grace_period": "1h", "deploy": {"placement": {"constraints": ["node.hostname==absent"]}}}
        write_project(host, {"first": pending, "second": pending})
        deploy = "stack deploy --wait -c compose.yaml shop"
        for command, number, code in ((deploy, signal.SIGINT, -signal.SIGINT), (deploy, signal.SIGTERM, -signal.SIGTERM),
                                      ("service scale --wait shop_first=2 shop_second=2", signal.SIGTERM, -signal.SIGTERM),
                                      ("service scale shop_first=3", signal.SIGINT, 0)):
            with self.subTest(command=command, signal=number):
                process = subprocess.Popen([os.path.join(lab.BIN, "panal"), *command.split()], env=host.environment(), cwd=host.scratch,
                                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
                self.addCleanup(process.kill)
                stream = Stream(process, command)
                stream.read_until("shop_first: no suitable node" if command == deploy else "overall progress")
                process.send_signal(number)
                stream.read_until("Operation continuing in background")
                self.assertEqual(stream.finish().code, code)

    def test_a_scheduled_job_has_converged(self):
        self.create_and_wait("--wait", "--mode", "replicated-job", "--label", "panal.schedule=0 3 1 1 *", command="true").check()

    def test_a_project_on_a_worker_joins_an_external_overlay_network(self):
        worker = self.cluster.host(2)
        worker.load("alpine")
        self.addCleanup(worker.remove_images)
        self.addCleanup(panal, worker, "compose", "down")
        self.docker("network", "create", "-d", "overlay", "--attachable", "shared").check()
        write_project(worker, {"web": {**IDLE, "networks": ["shared"]}}, networks={"shared": {"external": True}})
        panal(worker, "compose", "up", "-d").check()
        self.assertTrue(worker.inspect("shop-web-1")["NetworkSettings"]["Networks"]["shared"]["IPAddress"])

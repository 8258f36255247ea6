"""Users with the stock client and with panal: their contexts, their stacks, their builds, and their removal."""

import json
import os
import pathlib
import subprocess
import unittest

import lab
from case import OwnClusterCase, OwnHostCase
from lab import until
from panal_cli import PANAL, panal
from registry import PASSWORD, USER, Registry
from users import PORT, User

STACK_FILE = """
services:
  web:
    image: {image}
    command: sleep {seconds}
    stop_signal: KILL
    secrets: [password]
    volumes: ["data:/data", "replicated:/replicated"]
    deploy: {{placement: {{constraints: [node.role == worker]}}, update_config: {{monitor: 1s}}}}
secrets: {{password: {{file: ./password}}}}
volumes: {{data: {{}}, replicated: {{driver: panal}}}}
"""


class UserCase(OwnClusterCase):
    managers, workers = 1, 1
    images = ("alpine",)

    def admin(self, *arguments, node=1):
        return panal(self.cluster.host(node), *arguments)

    def deployer(self, *grants, name="ci", stack="shop", node=1):
        return User(self.cluster, name, "--role", "deploy", "--stack", stack, *grants, node=node)

    def create_as(self, user, name, *options):
        return user.docker("service", "create", "-d", "--name", "shop_" + name, "--label", "com.docker.stack.namespace=shop", "--stop-signal", "KILL", *options, "alpine", "sleep", "999")

    def audit(self, *flags):
        rows = map(json.loads, self.admin("audit", "--format", "json", *flags).check().lines)
        return [(row["User"], row["Action"], row["Object"], row["Result"]) for row in rows]


class DeployTest(UserCase):
    def test_a_user_builds_deploys_and_rolls_back(self):
        self.create("bank_db", "--label", "com.docker.stack.namespace=bank", "--stop-signal", "KILL", image="alpine", command=("sleep", "999"))
        user = self.deployer()
        events = self.cluster.host(1).stream("events", "--filter", "type=service", "--since", "1")
        user.write("app/Dockerfile", "FROM alpine\nRUN echo built > /built\n")
        user.write("password", "first")
        user.write("compose.yaml", STACK_FILE.format(image="shop-web:1", seconds=1001))
        user.docker("build", "-t", "shop-web:1", "app").check()
        user.docker("stack", "deploy", "-d", "-c", "compose.yaml", "shop").check()
        self.cluster.wait_tasks("shop_web", 1)
        self.assertEqual(user.docker("exec", "shop_web.1", "cat", "/built", "/run/secrets/password").check().out, "built\nfirst")
        user.docker("cp", "password", "shop_web.1:/data/copy").check()
        user.docker("service", "logs", "shop_web").check()
        self.assertFails(user.docker("exec", "--privileged", "shop_web.1", "true"), "a privileged exec")

        user.write("password", "second")
        user.write("compose.yaml", STACK_FILE.format(image="shop-web:1", seconds=1002))
        self.assertIn("update service shop_web", user.panal("stack", "deploy", "--dry-run", "-c", "compose.yaml", "shop").check().out)
        user.panal("stack", "deploy", "--atomic", "-c", "compose.yaml", "shop").check()
        user.panal("stack", "rollback", "shop").check()
        self.assertEqual(user.docker("exec", "shop_web.1", "cat", "/run/secrets/password").check().out, "first")
        self.assertEqual(user.panal("stack", "history", "--format", "{{.User}}", "shop").check().lines, ["ci"] * 3)
        user.panal("volume", "snapshot", "shop_replicated").check()
        self.assertIn("shop_replicated", user.panal("volume", "status").check().out)

        self.assertEqual(user.docker("stack", "ls", "--format", "{{.Name}}").check().lines, ["shop"])
        self.assertFails(user.docker("service", "rm", "bank_db"), "not found")
        user.api("DELETE", "/services/missing").expect(404)
        self.cluster.wait_tasks("bank_db", 1)
        user.api("POST", "/containers/bank_db.1/exec", {"Cmd": ["true"]}).expect(404)
        self.assertFails(user.docker("run", "alpine", "true"), "only the role admin", code=125)
        user.docker("stack", "rm", "shop").check()
        self.assertIn("user=ci", events.read_until("user=ci"))
        entries = self.audit("--user", "ci")
        for entry in (("image build", "shop-web:1", "ok"), ("service create", "shop_web", "ok"), ("secret update", "shop_password", "ok"), ("container exec", "shop_web.1", "ok"),
                      ("container exec", "shop_web.1", "denied"), ("stack rollback", "shop", "ok"), ("service remove", "bank_db", "denied"),
                      ("service remove", "missing", "failed"), ("container exec", "bank_db.1", "denied"), ("container create", "", "denied")):
            self.assertIn(("ci", *entry), entries)
        self.assertIn(("socket", "user create", "ci", "ok"), self.audit())


class GrantTest(UserCase):
    workers = 0

    def test_a_denial_names_the_grant_that_permits_it(self):
        user = self.deployer()
        directory = self.cluster.host(1).scratch + "/shared"
        os.makedirs(directory + "/files")
        self.docker("network", "create", "-d", "overlay", "proxy").check()
        for number, options in enumerate((("-p", "8080:80"), ("--network", "proxy"), ("--mount", f"type=bind,src={directory},dst=/a"),
                                          ("--network", "proxy", "--label", "panal.ingress=shop.example.org port=80 tls=off"),
                                          ("--label", "traefik.http.routers.a.rule=Host(`a.example.org`)"))):
            with self.subTest(options):
                denial = self.create_as(user, f"s{number}", *options)
                # The stock client looks a network up first.
                command = denial.err.split("permit it with: panal ")[1].split() if number != 1 else ["user", "update", "ci", "--network-add", "proxy"]
                self.admin(*command).check()
                self.create_as(user, f"s{number}", *options).check()

        self.admin("user", "update", "ci", "--network-rm", "proxy").check()
        self.assertFails(user.docker("service", "update", "-d", "--force", "shop_s1"), "--network-add proxy")
        self.admin("user", "update", "ci", "--network-add", "proxy").check()

        os.symlink("/etc", directory + "/link")
        host = self.cluster.host(1)
        for path in ("/var/run", "/etc", "/proc/sys", "/var", os.path.dirname(host.socket), host.data_root + "/volumes", directory + "/link"):
            self.assertFails(self.admin("user", "create", "other", "--role", "deploy", "--stack", "bank", "--bind", path), "invalid --bind")
        self.assertFails(self.admin("user", "create", "other", "--role", "read", "-o", os.path.join(user.home, "context")), "already exists")
        self.create_as(user, "files", "--mount", f"type=bind,src={directory}/files,dst=/a").check()
        self.create_as(user, "link", "--mount", f"type=bind,src={directory}/link,dst=/a").check()
        self.cluster.wait_tasks("shop_files", 1)
        user.docker("exec", "shop_files.1", "touch", "/a/written").check()
        self.assertEqual(os.listdir(directory + "/files"), ["written"])
        self.cluster.wait_task_error("shop_link", "escapes")

        # A rollback must not return to rights that the user has lost.
        user.docker("service", "update", "-d", "--publish-rm", "80", "shop_s0").check()
        self.admin("user", "update", "ci", "--port-rm", "8080").check()
        self.assertFails(user.docker("service", "rollback", "-d", "shop_s0"), "--port-add 8080")
        self.assertFails(user.panal("stack", "rollback", "shop"), "--port-add 8080")


class BuildTest(UserCase):
    workers = 0

    def check_builds(self, prefix):
        first, second = self.deployer(), self.deployer(name="other", stack="bank")
        dockerfile = "FROM alpine\nRUN --mount=type=cache,target=/c cat /c/id || true; cat /proc/sys/kernel/random/uuid | tee /c/id > /id\n"
        identities = []
        for user, name in ((first, "shop-web"), (first, "shop/web:2"), (second, "bank-web")):
            user.prefix = prefix
            user.write("app/Dockerfile", dockerfile)
            built = user.run("env", "DOCKER_BUILDKIT=1", "docker", "build", "--progress", "plain", "-t", name, "app").check()
            identities.append(self.docker("run", "--rm", name, "cat", "/id").check().line)
        self.assertEqual(identities[0], identities[1], "a user's own cache is used")
        self.assertNotEqual(identities[0], identities[2])
        self.assertNotIn(identities[0], built.err, "the cache mounts are separate")

        for flags, denial in ((("-t", "bank-web"), "--image-add bank-web"), (("--network", "host"), "access denied"), (("-t", "shop-web", "-t", "alpine"), "--image-add alpine")):
            self.assertFails(first.run("env", "DOCKER_BUILDKIT=1", "docker", "build", *flags, "app"), denial)
        first.docker("save", "-o", "image.tar", "bank-web").check()
        self.assertFails(first.docker("load", "-i", "image.tar"), "--image-add bank-web")
        self.assertFails(first.docker("rmi", "bank-web"), "access denied")
        first.panal("build", "-t", "shop-api", "app").check()
        first.docker("rmi", "shop-api").check()

    def test_builds_have_their_own_names_and_caches(self):
        self.check_builds(lab.CLIENTS)

    @unittest.skipUnless(os.path.exists(lab.CURRENT_CLIENTS), lab.NO_CURRENT_CLIENTS)
    def test_builds_with_the_current_clients(self):
        self.check_builds(lab.CURRENT_CLIENTS)


class RevocationTest(UserCase):
    managers, workers = 2, 1

    def listens(self, node):
        return f":{PORT} " in self.cluster.host(node).run_in("ss", "-ltn").out

    def test_a_removal_takes_effect_at_once_on_every_manager(self):
        self.assertEqual([self.listens(node) for node in (1, 2, 3)], [False] * 3)
        keeper, user = User(self.cluster, "keeper", "--role", "read"), self.deployer(node=2)
        until(lambda: self.listens(1) and self.listens(2), "the managers listen")
        self.assertFalse(self.listens(3))
        self.create_as(user, "web", "--constraint", "node.role==worker").check()
        self.cluster.wait_tasks("shop_web", 1)
        self.assertEqual(user.api("GET", "/panal/whoami", node=1).json["Stacks"], ["shop"])
        self.assertEqual(keeper.api("GET", "/containers/shop_web.1/json").json["Config"]["Cmd"], [], "the task's node redacts")

        old_certificate = user.tls
        user.import_context("renew", "ci")
        current, user.tls = user.tls, old_certificate
        self.assertIn("was replaced", user.api("GET", "/services").expect(401).message)
        user.tls = current
        self.cluster.host(2).restart()
        until(lambda: user.docker("service", "ls").code == 0, "the user is served after a restart")

        streams = [user.stream("docker", "exec", "shop_web.1", "sh", "-c", "echo started; sleep 999"), user.stream("docker", "events", "--since", "1")]
        streams[0].read_until("started")
        self.create_as(user, "other").check()
        streams[1].read_until("shop_other")
        self.admin("user", "rm", "ci").check()
        for stream in streams:
            stream.finish()
        self.assertIn("no such user", user.api("GET", "/services").expect(401).message)
        self.assertIn(("ci", "service create", "shop_web", "ok"), self.audit(), "the entries of all managers are merged")
        self.admin("user", "rm", "keeper").check()
        until(lambda: not self.listens(1) and not self.listens(2), "the port is closed without users")


class ForcedCommandTest(OwnHostCase):
    def test_dial_stdio_lowers_the_rights_of_a_standalone_daemon(self):
        panal(self.host, "user", "create", "ana", "--role", "read").check()
        self.assertNotIn(f":{PORT} ", self.host.run_in("ss", "-ltn").out)
        ssh = os.path.join(self.host.scratch, "ssh")
        with open(ssh, "w", encoding="utf-8") as file:
            file.write(f"#!/bin/sh\nexec {PANAL} -H unix://{self.host.socket} system dial-stdio --user ana\n")
        os.chmod(ssh, 0o755)

        def docker(*words):
            environment = {**self.host.environment(), "DOCKER_HOST": "ssh://manager", "PATH": self.host.scratch}
            done = subprocess.run([self.host.client, *words], env=environment, capture_output=True, text=True, check=False)
            return lab.Result(list(words), done.returncode, done.stdout, done.stderr)

        self.docker("volume", "create", "data").check()
        self.host.restart()
        self.assertEqual(docker("volume", "ls", "-q").check().line, "data")
        self.assertFails(docker("volume", "rm", "data"), "access denied for user ana")
        panal(self.host, "user", "rm", "ana").check()
        self.assertFails(docker("volume", "ls"), "no such user")
        entries = self.host.api("GET", "/panal/audit").json["Entries"]
        self.assertIn(("user remove", "ana", "ok"), [(entry["Action"], entry["Object"], entry["Result"]) for entry in entries])

    def test_a_command_logs_in_once(self):
        """The proxy command runs sshd on its standard streams, so that nothing listens."""
        root = pathlib.Path(self.host.scratch)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", root / "key"], check=True)
        (root / "sshd_config").write_text(f"HostKey {root}/key\nAuthorizedKeysFile {root}/key.pub\nStrictModes no\nUsePAM no\nKexAlgorithms curve25519-sha256\n"
                                          f"ForceCommand {PANAL} -H unix://{self.host.socket} system dial-stdio\n")
        (root / "ssh_config").write_text(f"ProxyCommand /usr/sbin/sshd -i -f {root}/sshd_config -E {root}/sshd.log\nIdentityFile {root}/key\n"
                                         "StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel ERROR\n")
        (root / "ssh").write_text(f'#!/bin/sh\necho "$@" >> {root}/arguments\nexec /usr/bin/ssh -F {root}/ssh_config "$@"\n')
        (root / "ssh").chmod(0o755)
        self.host.run_in("mkdir", "-p", "/run/sshd").check()
        done = self.host.run_in("sh", "-c", f"echo hello | PATH={root} {PANAL} -H ssh://manager run -i --rm --network none alpine cat").check()
        self.assertEqual((done.out, done.err), ("hello\n", ""))
        self.assertEqual((root / "sshd.log").read_text().count("Accepted publickey"), 1)
        control_path, = {word for word in (root / "arguments").read_text().split() if "ControlPath" in word}
        self.host.run_in(f"{root}/ssh", control_path, "-O", "stop", "manager")


class ImageTest(UserCase):
    engine_flags = ("--insecure-registry", "10.77.0.0/24")

    def test_stored_credentials_stay_with_their_registry(self):
        images = []
        for port, tag in ((5000, "1"), (5000, "2"), (5001, "1")):
            if tag == "1":
                registry = Registry(self.cluster.host(1), address="10.77.0.1", port=port, auth="basic", name=f"registry{port}").start()
                self.docker("login", "-u", USER, "--password-stdin", registry.name, input=PASSWORD).check()
            images.append(f"{registry.name}/web:{tag}")
            self.docker("build", "-t", images[-1], "-", input=f"FROM alpine\nLABEL image={images[-1]}").check()
            self.docker("push", images[-1]).check()
            self.docker("rmi", images[-1]).check()
        self.create("shop_web", "--label", "com.docker.stack.namespace=shop", "--with-registry-auth", "--stop-signal", "KILL", image=images[0], command=("sleep", "999"))

        user = self.deployer()
        user.docker("service", "update", "-d", "--image", images[1], "shop_web").check()
        self.cluster.wait_tasks("shop_web", 1, where=lambda row: row["Image"].startswith(images[1]))
        user.docker("service", "update", "-d", "--image", images[2], "shop_web").check()
        until(lambda: "no basic auth credentials" in self.inspect("shop_web")["UpdateStatus"]["Message"], "the pull fails without credentials")

    def test_a_digest_does_not_take_the_name_of_another_image(self):
        user = self.deployer()
        user.docker("build", "-t", "shop-web", "-", input="FROM alpine\nLABEL owner=shop").check()
        digest = user.api("GET", "/distribution/shop-web/json").json["Descriptor"]["digest"]
        user.docker("service", "create", "-d", "--name", "shop_web", "--label", "com.docker.stack.namespace=shop", "--constraint", "node.role==worker", "--stop-signal", "KILL",
                    "bank-web:1@" + digest, "sleep", "999").check()
        self.cluster.wait_tasks("shop_web", 1)
        self.assertEqual([self.docker("images", "-q", "bank-web:1", node=node).check().out for node in (1, 2)], ["", ""])

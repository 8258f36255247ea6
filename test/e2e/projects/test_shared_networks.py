"""Containers that share the network of another project's container, as those behind a VPN do."""

import re

import cluster
from git.base import GitCase
from panal_cli import PANAL
from projects import test_browser
from projects.fixture import ProjectCase, compose_file, runs, service
from talk import Terminal, until


def gateway(command="sleep 999", **fields):
    return service(command, container_name="gluetun", **fields)


GUEST = service(network_mode="container:gluetun", environment={"PASSWORD": "${PASSWORD}"})


def has_network(host, name):
    return "eth0" in host.exec(name, "ls", "/sys/class/net").out


def password(host, name):
    return host.exec(name, "sh", "-c", "echo $PASSWORD").out.strip()


def advice(host, name):
    """Waits for the problem of a container whose owner is gone, as `host` reports it, and returns its commands."""
    def find():
        return [problem["Commands"] for problem in host.api("GET", "/panal/problems").expect().json["Problems"]
                if name in problem["Message"] and "It cannot restart without" in problem["Fix"]]
    return until(find, f"{name} has a problem", cluster.PATIENCE)[0]


class SharedNetworkTest(ProjectCase):
    managers, workers = 1, 1

    def start_both(self, node=1):
        vpn, arr = self.copy(node, "/home/user/vpn"), self.copy(node, "/home/user/arr")
        vpn.describe(gluetun=gateway())
        arr.describe(p=GUEST)
        vpn.deploy().check()
        arr.deploy("--env", "PASSWORD=secret").check()
        return vpn, arr

    def assert_works(self, host, name="arr-p-1"):
        self.assertEqual((has_network(host, name), password(host, name)), (True, "secret"))

    def test_a_deployment_names_the_containers_that_lose_their_network(self):
        vpn, arr = self.start_both()
        self.assertNotIn("arr-p-1", vpn.deploy().check().err)
        self.panal("run", "-d", "--name", "plain", "--stop-signal", "KILL", "--network", "container:arr-p-1", "alpine", "sleep", "999").check()
        self.addCleanup(self.panal, "rm", "-f", "plain")
        vpn.describe(gluetun=gateway(hostname="other"))
        before = runs(self.manager, "vpn")
        preview = vpn.deploy("--dry-run").check().err
        self.assertIn("arr-p-1 loses the network namespace of gluetun", preview)
        self.assertIn("plain loses the network namespace of arr-p-1", preview)
        terminal = Terminal(vpn.command(PANAL, "deploy"), self.manager.environment())
        self.addCleanup(terminal.stop)
        self.assertIn("need a repair afterwards: arr-p-1 loses", terminal.read_until("Continue?"))
        terminal.send("n\n")
        terminal.read_until("Nothing was changed")
        self.assertEqual(runs(self.manager, "vpn"), before)

        command = re.search(r'arr-p-1 loses .* run "panal ([^"]+)"', vpn.deploy().check().err)[1]
        self.assertFalse(has_network(self.manager, "arr-p-1"))
        self.panal(*command.split()).check()
        self.assert_works(self.manager)
        self.assertNotIn("container arr_p", arr.deploy().check().out)
        self.assertIn("arr-p-1 loses the network of gluetun", self.panal("stack", "rollback", "--dry-run", "vpn").check().err)
        self.assertNotIn("loses the network", self.panal("stack", "rollback", "--dry-run", "arr", "1").check().err)
        self.assertIn("arr-p-1 loses the network of gluetun", self.panal("stack", "rollback", "vpn").check().err)

    def test_a_deployment_recreates_a_container_that_has_lost_its_network(self):
        vpn, arr = self.start_both()
        self.panal("restart", "gluetun").check()
        self.assertIn("recreate container arr_p\n  network_mode: joins gluetun again", arr.deploy().check().out)
        self.assert_works(self.manager)

        vpn.describe(gluetun=gateway("exit 1"))
        self.assertFails(vpn.deploy(), "arr-p-1 loses", code=2)
        self.assertFails(self.panal("restart", "arr-p-1"), "No such container")
        arr.deploy().check()
        self.assert_works(self.manager)

        self.panal("stop", "gluetun").check()
        before = runs(self.manager, "arr")
        self.assertFails(arr.deploy(), "gluetun, which is not running")
        self.assertEqual(runs(self.manager, "arr"), before)

    def test_a_container_of_the_same_project_follows_the_owner_that_it_names(self):
        vpn, guest = self.copy(1, "/home/user/vpn"), {**GUEST, "depends_on": ["gluetun"]}
        vpn.describe(gluetun=gateway(), p=guest)
        vpn.deploy("--env", "PASSWORD=secret").check()
        vpn.describe(gluetun=gateway(hostname="other"), p=guest)
        deployed = vpn.deploy().check()
        self.assertIn("recreate container vpn_p", deployed.out)
        self.assertNotIn("loses", deployed.err)
        self.assert_works(self.manager, "vpn-p-1")

    def test_a_rollback_to_adopted_containers_joins_the_new_owner(self):
        vpn, arr = self.copy(1, "/home/user/vpn"), self.copy(1, "/home/user/arr")
        vpn.describe(gluetun=gateway())
        vpn.deploy().check()
        arr.describe(p=GUEST)
        arr.panal("compose", "up", "-d", PASSWORD="secret").check()
        vpn.describe(gluetun=gateway(hostname="other"))
        self.assertIn("panal compose -p arr up -d --force-recreate p", vpn.deploy().check().err)
        arr.deploy("--env", "PASSWORD=other").check()
        self.panal("stack", "rollback", "arr", "1").check()
        self.assert_works(self.manager)

    def test_the_advice_keeps_the_variables_of_a_project_from_elsewhere_or_a_browser(self):
        worker = self.cluster.host(2)
        worker.load("alpine")
        vpn, arr = self.copy(1, "/home/user/vpn"), self.copy(1, "/home/user/arr")
        vpn.describe(gluetun=gateway())
        arr.describe(p=GUEST)
        vpn.deploy("--node", "node2").check()
        arr.deploy("--node", "node2", "--env", "PASSWORD=secret").check()
        browser = test_browser.Browser(self.manager.api)
        node = self.panal("node", "inspect", "--format", "{{.ID}}", "node2").check().out.strip()
        self.assertEqual(browser.deploy("form", NodeID=node, Files=test_browser.files(compose_yaml=compose_file(p=GUEST)), Variables={"PASSWORD": "secret"}), "succeeded")

        edit = {"Files": [{**browser.files("vpn")["compose.yaml"], "Text": compose_file(gluetun=gateway(hostname="other"))}]}
        preview = browser.check("preview", "vpn", **edit)
        self.assertIn("panal stack rollback form", " ".join(preview["Warnings"]))
        self.assertIn("form-p-1 loses", browser.run("deploy", "vpn", **edit)["Questions"][0])
        self.assertEqual(browser.deploy("vpn", Accepted=preview["Questions"], **edit), "succeeded")
        self.assertEqual(advice(worker, "arr-p-1"), ["panal doctor"])
        for name in ("arr-p-1", "form-p-1"):
            [command] = advice(self.manager, name)
            self.panal(*command.split()[1:]).check()
            self.assert_works(worker, name)


class FollowedNetworkTest(GitCase):
    def test_a_commit_is_deployed_and_the_advice_keeps_the_variables(self):
        self.repository.push({"apps/vpn/compose.yaml": compose_file(gluetun=gateway())})
        self.follow("--yes", "--env", "PASSWORD=secret").check()
        self.repository.push({"apps/arr/compose.yaml": compose_file(p=GUEST)})
        self.sync().check()
        self.repository.push({"apps/vpn/compose.yaml": compose_file(gluetun=gateway(hostname="other"))})
        self.sync().check()
        self.assertIn("arr-p-1 loses the network namespace of gluetun", self.manager.engine_log(500))
        [command] = advice(self.manager, "arr-p-1")
        self.panal(*command.split()[1:]).check()
        self.assertEqual((has_network(self.manager, "arr-p-1"), password(self.manager, "arr-p-1")), (True, "secret"))
        self.assertEqual(self.states(), {"arr": "current", "vpn": "current"})

"""Containers that share the network of another project's container, as those behind a VPN do."""

import cluster
from git.base import GitCase
from projects import test_browser
from projects.fixture import ProjectCase, compose_file, runs, service
from talk import until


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

    def test_containers_follow_the_owner_of_their_network(self):
        vpn, arr = self.start_both()
        self.assertNotIn("arr-p-1", vpn.deploy().check().out)
        self.panal("run", "-d", "--name", "plain", "--stop-signal", "KILL", "--network", "container:arr-p-1", "alpine", "sleep", "999").check()
        self.addCleanup(self.panal, "rm", "-f", "plain")
        vpn.describe(gluetun=gateway(hostname="other"))
        preview = vpn.deploy("--dry-run").check().out
        self.assertIn("arr-p-1", preview)
        self.assertIn("plain", preview)

        vpn.deploy().check()
        self.assert_works(self.manager)
        self.assertTrue(has_network(self.manager, "plain"))
        before = runs(self.manager, "arr")
        arr.deploy().check()
        self.assertEqual(runs(self.manager, "arr"), before)
        self.assertIn("arr-p-1", self.panal("stack", "rollback", "vpn").check().out)
        self.assert_works(self.manager)
        vpn.describe(other=service())
        self.assertFails(vpn.deploy(), "arr-p-1 loses its network")

    def test_a_restart_in_the_browser_restarts_the_guests_and_theirs(self):
        self.start_both()
        self.panal("run", "-d", "--name", "plain", "--stop-signal", "KILL", "--network", "container:arr-p-1", "alpine", "sleep", "999").check()
        self.addCleanup(self.panal, "rm", "-f", "plain")
        browser, before = test_browser.Browser(self.manager.api), runs(self.manager, "arr")
        browser.check("start", "vpn")
        self.assertEqual(runs(self.manager, "arr"), before)
        browser.check("restart", "vpn")
        self.assert_works(self.manager)
        self.assertTrue(has_network(self.manager, "plain"))

    def test_a_deployment_recreates_a_container_that_has_lost_its_network(self):
        vpn, arr = self.start_both()
        self.panal("restart", "gluetun").check()
        self.assertIn("recreate container p\n  network_mode: joins gluetun again", arr.deploy().check().out)
        self.assert_works(self.manager)

        vpn.describe(gluetun=gateway("exit 1"))
        self.assertFails(vpn.deploy(), "exited with code 1", code=2)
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
        self.assertIn("recreate container p", deployed.out)
        self.assertNotIn("loses", deployed.err)
        self.assert_works(self.manager, "vpn-p-1")

    def test_a_rollback_to_adopted_containers_joins_the_new_owner(self):
        vpn, arr = self.copy(1, "/home/user/vpn"), self.copy(1, "/home/user/arr")
        vpn.describe(gluetun=gateway())
        vpn.deploy().check()
        arr.describe(p=GUEST)
        arr.panal("compose", "up", "-d", PASSWORD="secret").check()
        vpn.describe(gluetun=gateway(hostname="other"))
        vpn.deploy().check()
        arr.deploy("--yes", "--env", "PASSWORD=other").check()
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
        self.assertEqual(browser.deploy("vpn", **edit), "succeeded")
        for name in ("arr-p-1", "form-p-1"):
            self.assert_works(worker, name)
        browser.check("restart", "vpn")
        self.assert_works(worker)
        worker.docker("rm", "-f", "gluetun").check()
        self.panal("stack", "rollback", "vpn").check()
        self.assertEqual(advice(worker, "arr-p-1"), ["panal doctor"])
        for name in ("arr-p-1", "form-p-1"):
            [command] = advice(self.manager, name)
            self.panal(*command.split()[1:]).check()
            self.assert_works(worker, name)


class FollowedNetworkTest(GitCase):
    def test_a_container_follows_the_owner_that_a_commit_replaces(self):
        self.repository.push({"apps/vpn/compose.yaml": compose_file(gluetun=gateway())})
        self.follow("--yes", "--env", "PASSWORD=secret").check()
        self.repository.push({"apps/arr/compose.yaml": compose_file(p=GUEST)})
        self.sync().check()
        self.repository.push({"apps/vpn/compose.yaml": compose_file(gluetun=gateway(hostname="other"))})
        self.sync().check()
        self.assertEqual((has_network(self.manager, "arr-p-1"), password(self.manager, "arr-p-1")), (True, "secret"))
        self.assertEqual(self.states(), {"arr": "current", "vpn": "current"})

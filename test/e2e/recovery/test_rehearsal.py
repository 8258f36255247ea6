"""A rehearsal beside the running original reaches neither its backups, nor its receivers, nor its CA."""

import hashlib
import pathlib

import cluster
from pebble import Pebble, served_certificate
from proxy_client import HTTP1, Client
from recovery.base import RecoveryCase
from recovery.offsite import Receiver

ROUTE = "panal.ingress={}.example.org port=3000"
NFS = "src=share,dst=/share,volume-opt=type=nfs,volume-opt=device=:/export,volume-opt=o=addr=127.0.0.1"
GELF = ("--log-driver", "gelf", "--log-opt", "gelf-address=udp://127.0.0.1:12201")


def digests(directory):
    return {path: hashlib.sha256(path.read_bytes()).digest() for path in pathlib.Path(directory).rglob("*") if path.is_file()}


class RehearsalTest(RecoveryCase):
    managers, workers = 1, 1
    images = ("alpine", "echo")

    def enable_acme(self):
        self.ca = Pebble(self.cluster.switch).start(rejected_nonces_percent=0)
        self.ca.point("shop.example.org", self.cluster.address(1))
        self.panal("ingress", "acme", *self.ca.flags).check()

    def rehearse(self, *flags):
        """Afterwards, any request to the receiver is one of the rehearsal."""
        self.wait(lambda: served_certificate(self.cluster, 1, "shop.example.org", self.ca.root), "the original has its certificate")
        self.receiver = self.enterContext(Receiver(self.cluster.switch, cluster.CLIENT))
        channel = self.panal("alerts", "add", self.receiver.url + "/hook").check().line
        self.panal("alerts", "heartbeat", self.receiver.url + "/heartbeat").check()
        self.panal("alerts", "delay", "1s").check()
        self.shell("notes", "echo hello > note")
        self.target = self.storage.directory()
        key = self.set_target(self.target)
        self.panal("backup", "check").check()  # It follows the expiry, so the original then writes no more.
        self.panal("alerts", "rm", "heartbeat", channel).check()  # In the other order, the channel's removal would cause one more heartbeat.
        self.stored = digests(self.target.directory)
        self.receiver.deliveries.clear()
        output = self.panal("backup", "restore", self.target.url, "--key-file", key, "--test", *flags, node=2).check().out
        self.cluster.host(2).restart()
        self.cluster.host(2).load("alpine")
        Client.of_node(self.cluster, 2).wait("shop.example.org", tls=HTTP1)
        self.assertEqual(*(Client.of_node(self.cluster, node).certificate("shop.example.org") for node in (1, 2)))
        self.assertEqual(self.shell("notes", "cat note", node=2), "hello")
        return output

    def assert_original_is_untouched(self):
        Client.of_node(self.cluster, 2).wait("new.example.org", tls=HTTP1)
        for command in ("alerts test", "ingress renew shop.example.org", "backup now", "backup resume"):
            self.assertFails(self.panal(*command.split(), node=2), "rehears")
        self.assertEqual(self.panal("alerts", "ls", "--format", "{{.State}}", node=2).lines, ["off in a rehearsal"] * 2)
        self.assertIn("This rehearsal sends no alerts", self.panal("doctor", node=2).err)

        # The original gets the same problem later, so its alert shows that the rehearsal's would have been due.
        self.panal("alerts", "add", self.receiver.url + "/original").check()
        for node in (2, 1):
            self.panal("run", "-d", "--name", "sick", "--health-cmd", "false", "--health-interval", "200ms", "alpine", "sleep", "1000", node=node).check()
            self.wait(lambda: "sick" in str(self.problems(node)), "the container is a problem")
        self.wait(lambda: any("sick" in delivery.body for delivery in self.receiver.at("/original")), "the original sends an alert")
        self.assertEqual({delivery.path for delivery in self.receiver.deliveries}, {"/original"})
        self.assertEqual(self.ca.count("/order-plz"), 1)
        self.assertEqual(digests(self.target.directory), self.stored)

    def test_a_single_host(self):
        self.enable_acme()
        self.panal("run", "-d", "--name", "shop", "-l", ROUTE.format("shop"), *GELF, "echo").check()
        self.panal("network", "create", "-d", "macvlan", "-o", "parent=eth0", "--subnet", "10.97.0.0/24", "lan").check()
        self.panal("create", "--name", "dns", "--network", "lan", "echo").check()
        self.panal("create", "--name", "files", "--mount", NFS + ",volume-nocopy", "echo").check()
        output = self.rehearse()
        for text in ("share the network lan", "share the volume share"):
            self.assertIn(text, output)
        self.assertEqual(self.panal("ps", "-a", "--format", "{{.Names}}", node=2).lines, ["shop"])
        self.assertEqual(self.cluster.host(2).inspect("shop")["HostConfig"]["LogConfig"]["Type"], "json-file")
        self.assertEqual(self.problems(2), {})
        self.panal("run", "-d", "-l", ROUTE.format("new"), "echo", node=2).check()
        self.assert_original_is_untouched()

    def test_a_swarm(self):
        self.form_swarm()
        self.enable_acme()
        self.panal("service", "create", "-d", "--name", "shop", "-l", ROUTE.format("shop"), *GELF, "echo").check()
        self.panal("service", "create", "-d", "--name", "files", "--mount", NFS, "--constraint", "node.hostname==node2", "echo").check()
        self.rehearse("--advertise-addr", self.cluster.address(2))
        self.cluster.wait_task_error("files", "not part of the rehearsal, because it would share the volume at /share", node=2)
        self.assertIn("Service files is not part of the rehearsal", self.panal("doctor", node=2).err)
        self.assertEqual(self.cluster.containers("files", all=True), [])
        self.assertEqual(self.cluster.host(2).inspect(dict(self.cluster.containers("shop"))[2])["HostConfig"]["LogConfig"]["Type"], "json-file")
        self.assertEqual(self.problems(2), {})
        self.panal("service", "create", "-d", "--name", "new", "-l", ROUTE.format("new"), "echo", node=2).check()
        self.assert_original_is_untouched()

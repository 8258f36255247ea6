"""The routing mesh on a kernel without the egress hook, such as Linux 5.15, and in a user namespace, as in an LXC guest."""

import os
import shutil

import cluster
import lab
import net
from case import OwnClusterCase
from swarm_networking import test_mesh_reload

NFT_WITHOUT_EGRESS_HOOK = f"""#!/bin/sh
[ "$1" = -f ] || exec {shutil.which("nft")} "$@"
rules=$(cat)
case $rules in *"hook egress"*) echo "Error: Could not process rule: Operation not supported" >&2; exit 1 ;; esac
printf '%s\\n' "$rules" | {shutil.which("nft")} "$@"
"""


class ClusterWithoutEgressHook(cluster.Cluster):
    def _plug_in(self, number):
        super()._plug_in(number)
        host = self.host(number)
        with open(host.scratch + "/nft", "w") as file:
            file.write(NFT_WITHOUT_EGRESS_HOOK)
        os.chmod(host.scratch + "/nft", 0o755)
        host.engine_environment["PATH"] = host.scratch + ":" + os.environ["PATH"]


def assert_every_node_serves(case):
    """The task is on the last node, so its replies must find two different ingress nodes."""
    case.create("web", "-p", "8080:3000", "--constraint", "node.hostname==node3")
    for node in case.cluster.numbers:
        for address in case.cluster.address(node), f"fd77::{node}":
            with case.subTest(address):
                net.get_when_up(case.cluster.switch, address, 8080, netns="host")


class WithoutEgressHookTest(OwnClusterCase):
    managers, workers = 1, 2

    @classmethod
    def make_cluster(cls):
        return ClusterWithoutEgressHook(cls.managers, cls.workers, cls.images)

    def test_every_node_serves_the_port_also_after_the_device_was_deleted(self):
        assert_every_node_serves(self)
        self.cluster.host(3).run_in("nsenter", f"--net={self.cluster.host(3).exec_root}/netns/ingress", "ip", "link", "delete", "mesh0").check()
        for node in self.cluster.numbers:
            self.cluster.get_when_up(node, 8080)


class ReloadWithoutEgressHookTest(test_mesh_reload.MeshReloadTest):
    reloads_atomically = False
    @classmethod
    def make_cluster(cls):
        return ClusterWithoutEgressHook(cls.managers, cls.workers, cls.images)


class UserNamespaceTest(OwnClusterCase):
    managers, workers = 1, 2
    formed = False

    @classmethod
    def make_cluster(cls):
        return cluster.Cluster(cls.managers, cls.workers, cls.images, engine=os.path.join(lab.HERE, "panald_in_user_namespace"))

    def test_every_node_serves_the_port(self):
        for node in self.cluster.numbers:
            host = self.cluster.host(node)
            host.run_in("ip", "link", "set", "eth0", "netns", str(host.engine_pid)).check()  # The daemon has its own network namespace.
            commands = f"address add {self.cluster.address(node)}/24 dev eth0\naddress add fd77::{node}/64 dev eth0 nodad\nlink set eth0 up\n"
            host.run_in("nsenter", "-t", str(host.engine_pid), "-n", "ip", "-batch", "-", input=commands).check()
        self.cluster.form_swarm()
        assert_every_node_serves(self)

"""Opens the sample of storage format 13. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

import json

from case import _ClusterCase
from cluster import PATIENCE
from lab import until
from panal_cli import panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-04 00:00:00"


class FormatThirteenTest(_ClusterCase):
    """node1 is a swarm in which the stack shop was deployed four times:

    1. The service web has the network shop_extra, and its secret reads "first".
    2. The secret reads "second", and web has left the network, which was then removed.
    3. An atomic deployment has failed, because web printed a line and exited.
    4. The services db and worker are added. At the power loss, worker waits for db, which is healthy once its volume has the file `ready`.

    The image has only the program /app, whose command `cat` prints a file.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-13.tar.zst", DAY, managers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)
        cls.host = cls.cluster.host(1)

    def deployments(self, state):
        return [item for item in self.host.api("GET", "/panal/stacks/shop/deployments").expect().json if item["State"] == state]

    def services(self):
        return {item["Spec"]["Name"] for item in self.host.api("GET", "/services").expect().json}

    def wait_for_secret(self, content):
        def has_content():
            containers = self.host.docker("ps", "-q", "--filter", "name=shop_web").check().lines
            return [self.host.docker("exec", name, "/app", "cat", "/run/secrets/word").out for name in containers] == [content]

        until(has_content, f"the secret of web reads {content}", PATIENCE)

    def test_1_the_failed_deployment_keeps_its_output(self):
        (failed,) = self.deployments("rolled-back")
        self.assertIn("cannot open the catalog", json.dumps(failed["Output"]))
        self.wait_for_secret("second")

    def test_2_the_waiting_deployment_completes(self):
        (waiting,) = self.deployments("watching")
        self.assertEqual(self.services(), {"shop_web", "shop_db"})
        self.host.run_in("touch", self.host.inspect("shop_data", "volume")["Mountpoint"] + "/ready").check()
        until(lambda: waiting["ID"] in [item["ID"] for item in self.deployments("applied")], "the deployment is applied", PATIENCE)
        self.cluster.wait_tasks("shop_worker", 1)

    def test_3_a_rollback_restores_the_network_and_the_secret(self):
        self.host.api("GET", "/networks/shop_extra").expect(404)
        panal(self.host, "stack", "rollback", "--detach", "shop", "1").check()
        self.wait_for_secret("first")
        network = self.host.inspect("shop_extra", "network")
        self.assertEqual((network["Internal"], network["IPAM"]["Config"][0]["Subnet"]), (True, "10.13.0.0/24"))
        attachments = self.host.inspect("shop_web", "service")["Spec"]["TaskTemplate"]["Networks"]
        self.assertIn(network["Id"], [item["Target"] for item in attachments])
        self.assertEqual(self.services(), {"shop_web"})

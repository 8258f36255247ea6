"""Opens the sample of storage format 17. test_formats_1_to_5.py describes the samples."""

from case import _ClusterCase
from cluster import PATIENCE
from diagnostics.test_causes import wait_problem
from lab import until
from panal_cli import panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-05 00:00:00"


class FormatSeventeenTest(_ClusterCase):
    """node1 is a swarm with three stacks:

    - shop has had two releases, and was rolled back to the first. Its service web depends on db, and the one-time command seed
      appends the number of its release to the file `runs`.
    - An atomic deployment of blog was undone while no client waited.
    - At the power loss, an atomic deployment of mail waits for db, which is healthy once its volume has the file `ready`.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-17.tar.zst", DAY, managers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)
        cls.host = cls.cluster.host(1)

    def get(self, path):
        return self.host.api("GET", "/panal/stacks/" + path).expect().json

    def path_in(self, volume, name):
        return self.host.inspect(volume, "volume")["Mountpoint"] + "/" + name

    def test_1_the_deployment_in_progress_succeeds(self):
        self.assertEqual(self.get("mail/deployments")[0]["Result"], "open")
        self.host.run_in("touch", self.path_in("mail_data", "ready")).check()
        until(lambda: self.get("mail/deployments")[0]["Result"] == "succeeded", "the deployment succeeds", PATIENCE)
        self.cluster.wait_tasks("mail_worker", 1)

    def test_2_the_failure_is_still_a_problem(self):
        self.assertEqual(wait_problem(self.host, "deployment-failed", "blog_web")["Object"], "stack/blog")

    def test_3_a_rollback_has_the_dependencies_and_runs_no_finished_command(self):
        self.assertIn("shop_db", str(self.get("shop/revisions/2")["DependsOn"]["shop_web"]))
        self.cluster.wait_tasks("shop_web", 1)
        panal(self.host, "stack", "rollback", "shop", "2").check()
        self.assertEqual(self.host.run_in("cat", self.path_in("shop_data", "runs")).lines, ["1", "2"])

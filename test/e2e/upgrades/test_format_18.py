"""Opens the sample of storage format 18. test_formats_1_to_5.py describes the samples."""

from case import _ClusterCase
from cluster import PATIENCE
from lab import until
from panal_cli import panal
from projects.fixture import Copy, containers, runs
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-05 01:00:00"


class FormatEighteenTest(_ClusterCase):
    """The worker node2 is the home of two projects, which were deployed from the manager node1:

    - shop has had two releases, whose file `site.conf` has their number. Its container web mounts that file and has the
      stored variable KEY. Its service api has two replicas.
    - At the power loss, the first deployment of mail waits for db, which is healthy once its volume has the file `ready`.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-18.tar.zst", DAY, managers=1, workers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)
        cls.manager, cls.home = cls.cluster.hosts

    def test_1_the_deployment_in_progress_succeeds(self):
        def result():
            return self.manager.api("GET", "/panal/stacks/mail/deployments").expect().json[0]["Result"]

        self.assertEqual(result(), "open")
        self.home.run_in("touch", self.home.inspect("mail_data", "volume")["Mountpoint"] + "/ready").check()
        until(lambda: result() == "succeeded", "the deployment succeeds", PATIENCE)
        self.assertEqual(set(runs(self.home, "mail")), {"mail-db-1", "mail-worker-1"})

    def test_2_the_same_files_restart_nothing(self):
        self.home.wait_running("shop-web-1")
        before = runs(self.home)
        laptop = Copy(self.manager, "/home/user/shop")
        for name in ("compose.yaml", "site.conf"):
            laptop.write(name, self.home.run_in("cat", f"{self.home.data_root}/projects/shop/{name}").check().out)
        laptop.deploy().check()
        self.assertEqual(runs(self.home), before)

    def test_3_a_rollback_restores_the_files_and_keeps_the_variable(self):
        site = self.home.data_root + "/projects/shop/site.conf"
        self.cluster.wait_tasks("shop_api", 2)
        self.assertEqual(self.home.run_in("cat", site).out, "2")
        panal(self.manager, "stack", "rollback", "shop", "1").check()
        self.assertEqual(self.home.run_in("cat", site).out, "1")
        self.assertIn("KEY=stored", containers(self.home)["shop-web-1"]["Config"]["Env"])

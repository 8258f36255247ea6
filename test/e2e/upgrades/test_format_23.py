"""Opens the sample of storage format 23. test_formats_1_to_5.py describes the samples."""

from case import _ClusterCase
from panal_cli import panal
from projects.fixture import Copy, containers
from upgrades.test_format_9 import mount_target
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-10 03:00:00"


class FormatTwentyThreeTest(_ClusterCase):
    """node2 is the home of two projects from node1, each with a `.env`, the stored variable KEY and the file `row` in a volume:

    - wiki has had two releases, whose mounted file `site.conf` has their number. A backup has the second.
    - gone was removed.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-23.tar.zst", DAY, managers=1, workers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        mount_target(cls.cluster)
        cls.cluster.wait_manager(1)
        cls.cluster.wait_nodes(2)
        cls.manager, cls.home = cls.cluster.hosts
        cls.projects = cls.home.data_root + "/projects"

    def assert_runs(self, project, version):
        self.home.wait_running(project + "-web-1")
        container = containers(self.home, project)[project + "-web-1"]
        root = f"/proc/{container['State']['Pid']}/root"
        self.assertEqual(self.home.run_in("cat", root + "/site.conf", root + "/data/row").check().line, version + "42")
        self.assertLessEqual({"KEY=stored", "MODE=prod"}, set(container["Config"]["Env"]))

    def test_1_a_rollback_returns_the_files(self):
        self.assert_runs("wiki", "2")
        panal(self.manager, "stack", "rollback", "wiki").check()
        self.assert_runs("wiki", "1")

    def test_2_a_restore_writes_the_directory_again(self):
        self.home.run_in("rm", "-r", self.projects + "/wiki").check()
        panal(self.manager, "backup", "restore", "--project", "wiki", "--yes").check()
        self.assert_runs("wiki", "2")
        self.assertEqual(self.home.run_in("cat", self.projects + "/wiki/.env").line, "MODE=prod")

    def test_3_a_removed_project_finds_its_variable(self):
        laptop = Copy(self.manager, "/home/user/gone")
        for name in ("compose.yaml", "site.conf"):
            laptop.write(name, self.home.run_in("cat", f"{self.projects}/gone/{name}").check().out)
        laptop.deploy("--node", "node2").check()
        self.assert_runs("gone", "1")

"""Opens the sample of storage format 19. test_formats_1_to_5.py describes the samples."""

from case import _ClusterCase
from panal_cli import panal
from upgrades.test_format_9 import mount_target
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-05 08:00:00"


class FormatNineteenTest(_ClusterCase):
    """node1 of format 14, whose backups now cover all mounts and are paused.

    - The volume kept was created again with the same file, so its last copy is kept without a report.
    - The Compose project shop was restored: the file `row` in its volume went from "v2" back to "v1".
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-19.tar.zst", DAY, managers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        mount_target(cls.cluster)

    def panal(self, *arguments):
        return panal(self.cluster.host(1), *arguments).check()

    def test_1_the_backups_continue_without_a_false_report(self):
        self.panal("backup", "resume")
        self.panal("backup", "now")
        self.assertIn("kept=replaced", self.panal("backup", "show", "--format", "{{.Name}}={{.Vanished}}").lines)
        status = self.cluster.host(1).api("GET", "/panal/backups").expect().json
        self.assertEqual((status["AllMounts"], status["State"].get("Vanished", []), status["State"].get("OtherWriter", "")), (True, [], ""))

    def test_2_the_restore_of_the_project_can_be_undone(self):
        row = ("exec", "shop-app-1", "/app", "cat", "/data/row")
        self.assertEqual(self.panal(*row).out, "v1")
        self.panal("backup", "restore", "--project", "shop", "--undo", "--yes")
        self.assertEqual(self.panal(*row).out, "v2")

"""Opens the sample of storage format 14. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

from case import _ClusterCase
from panal_cli import panal
from upgrades.test_format_9 import TARGET, mount_target
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-02 02:55:00"


class FormatFourteenTest(_ClusterCase):
    """node1 is in no swarm, and its backups are paused. The container app has the network back and the volume kept.

    1. Release 0.11.0 has backed up the volumes kept, pruned and forgotten. The file `row` in each reads "old".
    2. Release 0.15.0 has backed up kept with "new", after a prune of the other two. `backup forget forgotten` has followed.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-14.tar.zst", DAY, managers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        mount_target(cls.cluster)

    def panal(self, *arguments, **options):
        return panal(self.cluster.host(1), *arguments, **options).check()

    def test_1_the_backups_continue(self):
        first, _ = self.panal("backup", "ls", "-q").lines
        self.assertEqual(self.panal("backup", "restore", "--volume", "kept", "--path", "row", "--at", first).out, "old\n")
        self.panal("backup", "resume")
        self.panal("backup", "now")
        self.assertEqual(self.panal("backup", "show", "--format", "{{.Name}}={{.Vanished}}").lines, ["app:1=", "kept=", "pruned=removed"])

    def test_2_the_container_returns(self):
        second, key = self.panal("backup", "ls", "-q").lines[1], self.panal("backup", "key").out
        for command in ("backup target --rm", "rm -f app", "network rm back", "volume rm kept", "rmi app:1"):
            self.panal(*command.split())
        self.panal("backup", "restore", TARGET, "--at", second, input=key.encode())
        self.assertEqual(self.panal("exec", "app", "/app", "cat", "/data/row").out, "new\n")
        self.assertEqual(list(self.cluster.host(1).inspect("app")["NetworkSettings"]["Networks"]), ["back"])

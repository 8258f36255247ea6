"""Opens the sample of storage format 24. test_formats_1_to_5.py describes the samples."""

from case import _ClusterCase
from panal_cli import panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-10 07:00:00"


class FormatTwentyFourTest(_ClusterCase):
    """node2 is the home of shop, each of whose images has its VERSION in the file `row` of a volume.

    Revision 3 was rolled back with its data, which is set aside. Revision 5 has version 4, and a checkpoint of version 2.
    """

    def test_a_checkpoint_and_data_that_was_set_aside_return(self):
        with OldCluster("format-24.tar.zst", DAY, managers=1, workers=1) as cluster:
            cluster.wait_manager(1)
            cluster.wait_nodes(2)
            manager, home = cluster.hosts
            home.wait_running("shop-web-1")
            self.assertEqual(len(panal(manager, "stack", "data", "ls", "-q").check().lines), 2)
            for revision, version in (("2", "2"), ("3", "3"), ("5", "4")):
                panal(manager, "stack", "rollback", "--data", "--yes", "shop", revision).check()
                container = home.inspect("shop-web-1")
                self.assertIn("VERSION=" + version, container["Config"]["Env"])
                self.assertEqual(home.run_in("cat", f"/proc/{container['State']['Pid']}/root/data/row").check().line, version)

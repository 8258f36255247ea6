"""Opens the sample of storage format 9. test_formats_1_to_5.py describes the samples and tests the earlier ones."""

from case import _ClusterCase
from cluster import PATIENCE
from lab import until
from panal_cli import panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2026-12-31 23:59:00"
TARGET = "/var/lib/panal-lab/compat/target"


def mount_target(cluster):
    for host in cluster.hosts:
        script = f"mkdir -p {TARGET}; mount --bind {cluster.host(1).folder}/stored/target {TARGET}"
        host.run_in("nsenter", "-m", "-t", str(host.engine_pid), "sh", "-ec", script).check()


class FormatNineTest(_ClusterCase):
    """node1 is a swarm with backups and alerts. Its one backup has the service db, which was removed afterwards with its two volumes.
    node2 is in no swarm, and has alerts."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = OldCluster("format-9.tar.zst", DAY, managers=1, workers=1)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        cls.cluster.wait_manager(1)
        mount_target(cls.cluster)

    def panal(self, node, *arguments, **options):
        return panal(self.cluster.host(node), *arguments, **options).check()

    def test_1_the_settings_and_the_state_are_kept(self):
        self.assertRegex(self.panal(1, "backup", "status").out, r"(?s)30 4 \* \* \* \(Europe/Madrid\), keeping daily:3.*is complete: 3 items")
        for node in (1, 2):
            self.assertRegex(self.panal(node, "alerts", "ls").out, "webhook +http://10.88.0.100:8088")
        self.assertEqual(self.panal(1, "backup", "restore", "--volume", "plain", "--path", "row").out, "local\n")

    def test_2_the_backup_restores_the_swarm(self):
        key = self.panal(1, "backup", "key").out
        self.panal(2, "backup", "restore", TARGET, "--advertise-addr", self.cluster.address(2), input=key.encode())
        until(lambda: "local\ncluster\n" in self.cluster.service_logs("db", node=2), "db has its data", PATIENCE)

    def test_3_the_restored_swarm_continues_the_target(self):
        self.panal(2, "backup", "resume")
        self.assertNotIn("Vanished", self.panal(2, "backup", "now").out)
        self.assertEqual(self.panal(2, "backup", "restore", "--volume", "plain", "--path", "row").out, "local\n")

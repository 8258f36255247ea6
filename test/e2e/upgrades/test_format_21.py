"""Opens the sample of storage format 21. test_formats_1_to_5.py describes the samples."""

from case import _ClusterCase
from login.browser import Browser
from panal_cli import panal
from upgrades.test_formats_1_to_5 import OldCluster

DAY = "2027-01-05 15:00:00"


class FormatTwentyOneTest(_ClusterCase):
    """The swarm of format 18 with the web UI on, a password for admin, and the history of the removed project old on node2."""

    def test_the_password_and_the_history_stay(self):
        cluster = self.enterContext(OldCluster("format-21.tar.zst", DAY, managers=1, workers=1))
        manager = cluster.host(1)
        cluster.wait_manager(1)
        cluster.wait_nodes(2)
        browser = Browser(cluster, source=cluster.address(100))
        self.addCleanup(browser.close)
        browser.log_in("admin").expect()
        self.assertEqual(browser.whoami(), "admin")

        timeline = panal(manager, "timeline", "old").check().out
        self.assertRegex(timeline, r"(?m)^old_web .* [\d.]+[KM]iB$")
        self.assertRegex(timeline, r"old-web-1 +node2 +started +alpine")
        self.assertEqual(panal(manager, "logs", "--history", "old").check().out, "old-web-1@node2 | last words\n")

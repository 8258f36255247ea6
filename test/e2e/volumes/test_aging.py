"""A cluster volume keeps its schedule and its replica as the days pass."""

from aging import Aging
from cluster import PATIENCE
from talk import until
from volumes.test_replication import ReplicationCase


class OldVolumeTest(Aging, ReplicationCase):
    def snapshots(self):
        return set(self.volume("snapshots", "-q", "db").check().lines)

    def daily_snapshots(self):
        return {name for name in self.snapshots() if name.startswith("daily")}

    def test_daily_snapshots_expire_and_a_move_keeps_every_row(self):
        self.create_writer(node=1, keep="daily:1")
        first = until(self.daily_snapshots, "the first daily snapshot exists", PATIENCE)
        self.volume("snapshot", "db", "manual").check()
        self.calendar.advance(days=8)
        until(lambda: (now := self.daily_snapshots()) and not now & first, "a new daily snapshot replaces the first", PATIENCE)
        self.assertIn("manual", self.snapshots())
        self.move_by_drain(1, 2)

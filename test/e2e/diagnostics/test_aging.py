"""The history keeps logs for a week, and events for longer."""

from aging import Aging
from case import OwnHostCase
from diagnostics.test_history import count, stack_file
from panal_cli import panal
from talk import until


class OldHistoryTest(Aging, OwnHostCase):
    def compose(self, *words, version=1):
        return panal(self.host, "compose", "-p", "shop", "-f", "-", *words, input=stack_file(version).encode())

    def test_old_logs_expire_and_their_events_stay(self):
        for version, expected in ((1, ["started 1"]), (2, ["started 1", "started 2"]), (3, ["started 2", "started 3"])):
            self.compose("up", "-d", version=version).check()
            self.host.wait_logs("shop-web-1", f"started {version}")
            self.compose("down").check()
            until(lambda: self.compose("logs", "--history", "--no-log-prefix").lines == expected, f"the logs are {expected}")
            self.host.stop()  # After a start, the first log to be archived expires the others. A running daemon does that on a timer.
            self.calendar.advance(days=5)
            self.host.start()
        self.assertEqual([count(self.host, "started", f"since={int(self.calendar.now()) - days * 86400}") for days in (1, 6, 11, 16)], [0, 1, 2, 3])

"""The harness shows programs a consistent date."""

from aging import Aging
from case import OwnHostCase


class CalendarTest(Aging, OwnHostCase):
    images = ()

    def test_a_file_has_the_age_of_the_days_since_it_was_written(self):
        def shell(script):
            return self.host.run_in("sh", "-ec", "cd /srv; " + script).check().lines

        shell("touch first")
        (written,) = shell("stat -c %Y first")
        self.calendar.advance(days=3)
        shell("touch second; cp -p second copy")
        self.calendar.advance(days=4)
        shell("touch third")
        now, *times = map(int, shell("date +%s; stat -c %Y first second copy third; find second -printf '%Cs\\n'"))
        self.assertEqual([round((now - time) / 86400) for time in times], [7, 4, 4, 0, 4])
        self.assertEqual(times[0], int(written))
        self.assertAlmostEqual(now, self.calendar.now(), delta=3600)

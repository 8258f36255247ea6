"""Links and logins expire, and passwords do not."""

from aging import Aging
from login.browser import PASSWORD, Browser, invitation_in
from login.test_login import LoginCase


class OldLoginTest(Aging, LoginCase):
    images = ()

    def test_a_link_lasts_a_day_and_a_login_a_month(self):
        browser = self.enable()
        link = invitation_in(self.panal("user", "invite", "admin").check().out)
        self.calendar.advance(days=2)
        self.assertReason(Browser(self.cluster).post("/session/accept", Invitation=link, Password=PASSWORD), 410, "invalid-invitation")
        self.calendar.advance(days=27)
        self.assertEqual(browser.whoami(), "admin")
        self.calendar.advance(days=2)
        self.assertIsNone(browser.whoami())
        browser.log_in("admin").expect()
        self.assertEqual(browser.whoami(), "admin")

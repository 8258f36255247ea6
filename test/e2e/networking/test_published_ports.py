"""Published ports that have no listener yet."""

from case import EngineCase


class PublishedPortTest(EngineCase):
    def test_a_log_collector_may_still_be_starting(self):
        logged = ("run", "-d", "--log-driver", "fluentd", "alpine", "true")
        self.assertFails(self.docker(*logged), "failed to initialize logging driver", code=125)
        self.docker("run", "-d", "-p", "24224:24224", "alpine", "sleep", "1000").check()
        self.docker(*logged).check()

"""The problems of one alert end separately, and each is sent again when it returns."""

from recovery.test_alerts import AlertCase


class GroupedAlertTest(AlertCase):
    managers, workers = 1, 0

    def test_a_lasting_problem_does_not_mute_the_others(self):
        names = [f"app{number}" for number in range(5)]
        for name in names:
            self.panal("run", "-d", "--name", name, "--health-cmd", "test -e /ok", "--health-interval", "300ms", "--health-retries", "1", "alpine", "sleep", "999").check()
        self.wait(lambda: len(self.cluster.host(1).api("GET", "/panal/problems").json["Problems"]) == 5, "all are unhealthy")
        self.panal("alerts", "delay", "2s").check()
        self.add(self.receiver.url + "/hook")
        group = self.wait_alerts("firing", 1)

        for name in names[:4]:
            self.panal("exec", name, "touch", "/ok").check()
        self.wait(lambda: self.ended() == names[:4], "the repairs are sent")
        self.assertNotIn(group["ID"], [alert["ID"] for alert in self.receiver.alerts("resolved")])
        self.wait(lambda: "Open: The container app4 " in self.panal("alerts", "ls").check().out, "only the last one is open")
        self.assertRegex(group["Title"], r"^5 problems, including: The container app\d ")

        self.panal("exec", "app0", "rm", "/ok").check()
        self.assertRegex(self.wait_alerts("firing", 2)["Title"], "^The container app0 ")
        self.panal("rm", "-f", *names).check()
        self.wait(lambda: group["ID"] in [alert["ID"] for alert in self.receiver.alerts("resolved")], "the group is resolved")

    def ended(self):
        return sorted(problem["Object"].split("/")[-1] for alert in self.receiver.alerts("resolved") for problem in alert["Problems"])

"""A failed deployment that no client has watched is a problem, and raises one alert."""

import json

from diagnostics.test_causes import listed
from recovery.test_alerts import AlertCase


class FailedDeploymentTest(AlertCase):
    managers, workers = 1, 0
    images = ("alpine",)

    def deploy(self, command, *flags):
        web = {"image": "alpine", "command": command, "stop_signal": "KILL"}
        web["deploy"] = {"update_config": {"monitor": "3s", "order": "start-first"}}
        text = json.dumps({"services": {"web": web}})
        return self.panal("stack", "deploy", "--atomic", *flags, "-c", "-", "shop", stdin=text)

    def test_an_undone_deployment_raises_an_alert_unless_its_client_has_waited(self):
        host = self.cluster.host(1)
        self.form_swarm()
        self.deploy("sleep 999").check()

        self.assertCode(self.deploy("/missing"), 2)
        self.wait(lambda: listed(host, "deployment-failed", "Hints"), "the failure is a hint")
        self.assertEqual(listed(host, "deployment-failed"), [])
        self.assertNotIn("stack shop", json.dumps(host.api("GET", "/info").expect().json["Warnings"]))

        self.deploy("/absent", "--detach").check()
        (problem,) = self.wait(lambda: listed(host, "deployment-failed"), "the failure is a problem")
        self.assertEqual(problem["Object"], "stack/shop")
        self.assertIn("shop_web", problem["Message"])
        self.add(self.receiver.url + "/hook")
        self.panal("alerts", "delay", "1s").check()
        self.assertIn("The deployment of the stack shop has failed", self.wait_alerts("firing", 1)["Title"])

        self.panal(*problem["Commands"][0].split()[1:]).check()
        self.wait_alerts("resolved", 1)
        self.assertEqual(len(self.titles("firing")), 1)

"""Invalid values and misspelled names of Panal's extension labels are rejected."""


from case import SwarmCase
from panal_cli import panal


class LabelValidationTest(SwarmCase):
    long = True

    def test_invalid_labels_are_rejected(self):
        for label, text in (("panal.autoscal=1..3 cpu=70%", "did you mean panal.autoscale?"),
                            ("panal.autoscale=3..1 cpu=70%", "the value must begin with the minimum and maximum number of replicas"),
                            ("panal.autoscale=banana", "the value must begin with the minimum and maximum number of replicas"),
                            ("panal.rebalance=now", "the value must be yes or no"),
                            ("panal.schedule=0 3 * * *", "only jobs can run on a schedule")):
            self.assertFails(self.docker("service", "create", "-d", "--label", label, "hostname"), text)
        self.assertFails(self.docker("node", "update", "--label-add", "panal.managr=yes", "node4"), "did you mean panal.manager?")
        self.assertFails(self.docker("node", "update", "--label-add", "panal.manager=perhaps", "node4"), "the value must be yes or no")
        self.assertFails(panal(self.cluster.host(1), "swarm", "managers", "2"), "must be 1, 3, 5 or 7")
        self.assertFails(self.docker("config", "create", "--label", "panal.version=2", "motd", "-", input="x"), "did you mean panal.versions?")
        self.assertFails(self.docker("secret", "create", "--label", "panal.versions=many", "key", "-", input="x"), "the number of previous versions to keep must be from 1 to 100")
        stack = "{version: '3.8', services: {web: {image: hostname, deploy: {labels: {panal.follow-tag: 'every=1s'}}}}}"
        self.assertFails(self.docker("stack", "deploy", "-c", "-", "shop", input=stack), "every= must be at least 1m")

"""A task without a digest, whose registry responds slowly."""

from case import EngineCase
from registry import Registry
from talk import until


class SlowRegistryTest(EngineCase):
    def test_a_registry_that_has_responded_provides_the_new_image(self) -> None:
        registry = Registry(self.host).start()

        def push(version: str) -> None:
            self.docker("build", "-t", f"{registry.name}/web:1", "--label", "version=" + version, "-", input="FROM alpine\n").check()
            self.docker("push", f"{registry.name}/web:1").check()
            self.docker("rmi", f"{registry.name}/web:1").check()

        # The first pull has the first of these requests, and the task's pull gets the delay.
        manifests = {"method": "GET", "path": "/manifests/"}
        name = registry.strict(5001, {**manifests, "times": 1}, {**manifests, "delay": 6}) + "/web:1"
        push("old")
        self.docker("pull", name).check()
        push("new")
        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        self.docker("service", "create", "-d", "--no-resolve-image", "--stop-signal", "KILL", "--name", "web", name, "sleep", "1000").check()
        versions = until(lambda: self.docker("ps", "--format", '{{.Label "version"}}').check().lines, "the task runs", 60)
        self.assertEqual(versions, ["new"])

"""The swarm keeps the images of its services, and an update keeps a task whose replacement cannot run."""

from case import OwnClusterCase
from cluster import PATIENCE
from images.test_multi_platform import BOTH, panal, stored_architectures
from lab import until

QUICK = ("--update-monitor", "1s", "--rollback-monitor", "1s")


class ServiceImageCase(OwnClusterCase):
    managers, workers = 1, 1
    images = ("hostname",)

    def build(self, version):
        return self.docker("build", "-q", "-t", "app", "-", input=f"FROM hostname\nENV VERSION={version}\n").check().line

    def image_ids(self, number):
        return {image["Id"] for image in self.cluster.host(number).api("GET", "/images/json?all=1").expect().json}

    def update_status(self, service):
        return self.inspect(service).get("UpdateStatus", {})


class PruneTest(ServiceImageCase):
    def prune(self, number):
        for command in (("image", "prune", "-f"), ("system", "prune", "-af"), ("builder", "prune", "-af")):
            self.docker(*command, node=number).check()

    def test_no_prune_removes_the_image_of_a_current_or_previous_spec(self):
        idle = self.build("idle")
        self.create("idle", "--replicas", "0", image="app")
        step = self.docker("build", "-q", "-", input="FROM hostname\nENV STEP=1\nENV STEP=2\n").check().line
        hidden = self.inspect(step, "image")["Parent"]
        self.create("step", "--replicas", "0", "--no-resolve-image", image=hidden)
        previous = self.build(1)
        self.create("web", "--constraint", "node.role==worker", *QUICK, image="app")
        self.cluster.wait_tasks("web", 1)
        current = self.build(2)
        self.docker("service", "update", "--image", "app", "web").check()
        self.build("unused")

        self.prune(1)
        self.assertEqual(self.image_ids(1), {idle, hidden, previous, current})
        self.prune(2)
        self.assertLessEqual({previous, current}, self.image_ids(2))
        self.cluster.host(1).stop()
        self.prune(2)
        self.assertLessEqual({previous, current}, self.image_ids(2), "a worker without a manager keeps them")
        self.cluster.host(1).start()
        self.cluster.wait_manager(1)

        self.docker("service", "rollback", "-d", "web").check()
        until(lambda: self.update_status("web")["State"] == "rollback_completed", "the rollback has completed", PATIENCE)
        self.assertEqual(self.cluster.exec("web", "sh", "-c", "echo $VERSION").line, "1")
        self.docker("service", "rm", "idle", "step").check()
        self.prune(1)
        self.assertEqual(self.image_ids(1), {previous, current})


class BlockedUpdateTest(ServiceImageCase):
    def test_a_replacement_that_cannot_run_stops_no_task(self):
        previous = self.build(1)
        self.create("web", "--mode", "global", *QUICK, image="app")
        self.cluster.wait_tasks("web", 2)
        self.build(2)
        self.docker("service", "update", "--image", "app", "web").check()
        running = self.cluster.wait_tasks("web", 2)
        for number in self.cluster.numbers:
            self.docker("container", "prune", "-f", node=number).check()
            self.docker("rmi", "-f", previous, node=number).check()
        self.assertFails(self.docker("service", "rollback", "-d", "web"), "no node has the image app:latest@sha256:")

        manager = self.cluster.host(1)
        with open(manager.scratch + "/Dockerfile", "w") as file:
            file.write('FROM scratch\nCOPY Dockerfile /\nCMD ["/none"]\n')
        panal(manager, "build", "--platform", "linux/arm64", "-t", "foreign", manager.scratch).check()
        for change, reason in ((("--image", "foreign"), "unsupported platform"), (("--reserve-cpu", "1000"), "insufficient resources")):
            result = panal(manager, "service", "update", "--wait", "--update-failure-action", "rollback", *change, "web")
            self.assertFails(result, "update rolled back: no suitable node", reason, code=2)

        # The update pauses, and resumes when the image arrives.
        self.docker("service", "update", "-d", "--no-resolve-image", "--image", "later:1", "web").check()
        until(lambda: self.update_status("web")["State"] == "paused", "the update has paused", PATIENCE)
        self.assertIn("cannot get the image: No such image: later:1", self.update_status("web")["Message"])
        self.assertEqual(self.cluster.tasks("web"), running)
        self.docker("tag", "hostname", "later:1").check()
        self.cluster.wait_tasks("web", 2, where=lambda row: row["Image"] == "later:1")


class SecondCopyTest(OwnClusterCase):
    long = True
    managers, workers = 1, 3
    images = ()

    def holders(self, reference):
        """Returns the nodes that have the image, for each architecture."""
        found = {"amd64": [], "arm64": []}
        for number in filter(self.cluster.is_on, self.cluster.numbers):
            host = self.cluster.host(number)
            if host.api("GET", f"/images/{reference}/json").status == 200:
                for architecture in stored_architectures(host, reference):
                    found[architecture].append(number)
        return found

    def wait_two_copies(self, references):
        until(lambda: all(len(nodes) >= 2 for reference in references for nodes in self.holders(reference).values()), "each variant is on two nodes", 2 * PATIENCE)

    def test_each_platform_of_an_idle_service_is_kept_on_two_nodes(self):
        manager, references = self.cluster.host(1), []
        for version in (1, 2):
            with open(manager.scratch + "/Dockerfile", "w") as file:
                file.write(f'FROM scratch\nCOPY Dockerfile /\nCMD ["/{version}"]\n')
            references.append(panal(manager, "build", "-q", "--platform", BOTH, "-t", "app", manager.scratch).check().line)
            if version == 1:
                self.create("idle", "--replicas", "0", image="app")
        self.docker("service", "update", "-d", "--image", "app", "idle").check()
        self.wait_two_copies(references)

        self.cluster.power_off(self.holders(references[0])["amd64"][1])
        self.wait_two_copies(references)

        # The remaining copies are now on a worker.
        self.docker("rmi", "-f", *references).check()
        self.docker("service", "create", "-d", "--name", "survey", "--replicas", "0", "--no-resolve-image", "other").check()  # A new spec starts a survey.
        self.wait_two_copies(references)

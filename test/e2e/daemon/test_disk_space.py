"""A node that runs unattended: what it writes to its disk, and what it does when the disk fills up."""

import json
import os
import time
import unittest

import lab
from case import OwnClusterCase, OwnHostCase
from lab import until
from registry import Registry

ONLY_PANAL = unittest.skipIf(lab.IS_DOCKERD, "Docker does not do this")


def use_small_disk(host, megabytes):
    """Moves the data root of a host that has no data yet to a small file system."""
    host.stop()
    host.run_in("mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "tmpfs", host.data_root).check()
    host.start()


def fill(host, leave_bytes):
    available = int(host.run_in("df", "-B1", "--output=avail", host.data_root).check().lines[-1])
    host.run_in("fallocate", "-l", str(available - leave_bytes), host.data_root + "/filler").check()


def warnings_of(host, text):
    return [warning for warning in host.api("GET", "/info").json["Warnings"] or [] if text in warning]


@ONLY_PANAL
class DiskWritesTest(OwnHostCase):
    def test_a_probe_with_an_unchanged_result_writes_nothing(self):
        self.docker("run", "-d", "--name", "box", "--health-cmd", "date", "--health-interval", "500ms", "alpine", "sleep", "999").check()
        health = lambda: self.host.inspect("box")["State"]["Health"]  # noqa: E731
        until(lambda: health()["Status"] == "healthy", "the container is healthy")
        database = lambda: [os.stat(f"{self.host.data_root}/{name}").st_mtime_ns for name in ("node.db", "node.db-wal")]  # noqa: E731
        first = {probe["Start"] for probe in health()["Log"]}
        probes_by_state = {}

        # The image load and the start can still cause writes. Six probes take longer than the two seconds after which a late row is written.
        def six_probes_without_a_write():
            probes = probes_by_state.setdefault(tuple(database()), set())
            probes.add(health()["Log"][-1]["Start"])
            return len(probes) > 6 and not first & {probe["Start"] for probe in health()["Log"]}
        until(six_probes_without_a_write, "six probes run without a write")

        self.host.restart()
        self.assertEqual(health()["Status"], "healthy")
        self.assertFalse(first & {probe["Start"] for probe in health()["Log"]}, "a clean shutdown saves the latest probes")

    def test_a_crash_loop_backs_off_and_leaves_the_network_tables_alone(self):
        self.docker("swarm", "init", "--advertise-addr", lab.HOST_ADDRESS).check()
        self.docker("service", "create", "-d", "--name", "app", "--restart-delay", "100ms", "alpine", "sh", "-c", "exit 3").check()
        versions = {}

        def backs_off():
            if os.path.exists(path := self.host.data_root + "/swarm/tables.json"):
                with open(path, encoding="utf-8") as file:
                    versions[os.fstat(file.fileno()).st_mtime_ns] = json.dumps({**json.load(file), "Index": 0})
            return [task["Status"]["Err"] for task in self.host.api("GET", "/tasks").json if "backing off" in task["Status"].get("Err", "")]
        error, = until(backs_off, "the service backs off")
        self.assertRegex(error, r"^task: non-zero exit \(3\); backing off after \d+ failures, next attempt at 20[\d:T-]+Z$")
        self.assertEqual(len(versions), len(set(versions.values())), "the same tables were written twice")

        self.docker("service", "update", "-d", "--args", "sleep 999", "app").check()
        until(lambda: self.docker("service", "ls", "--format", "{{.Replicas}}").line == "1/1", "the fixed service runs")


@ONLY_PANAL
class DiskWarningTest(OwnHostCase):
    images = ()

    def test_logs_are_counted_and_named(self):
        use_small_disk(self.host, 40)
        self.host.load("alpine")
        self.docker("run", "-d", "--name", "noisy", "--log-driver", "local", "alpine", "sh", "-c", "yes $(seq -s x 250) | head -c 15000000").check()
        self.docker("wait", "noisy").check()
        self.assertEqual(warnings_of(self.host, "The disk"), [])
        self.assertRegex(self.docker("system", "df").check().out, r"(?m)^Containers +1 +0 +1[5-7](\.\d+)?MB")
        stored = self.host.run_in("du", "-scb", self.host.data_root + "/blobs", self.host.data_root + "/layers").check().lines[-1]
        self.assertAlmostEqual(self.host.api("GET", "/system/df").json["LayersSize"] / int(stored.split()[0]), 1, delta=0.1)

        self.docker("run", "--name", "writer", "-v", "data:/data", "alpine", "dd", "if=/dev/zero", "of=/data/file", "bs=1M", "count=10").check()
        fill(self.host, leave_bytes=4 << 20)
        warning, = until(lambda: warnings_of(self.host, "Most space"), "the disk is measured")
        self.assertRegex(warning, r"is 9\d% full .* used by: container logs 1[5-7][.\d]*MB \(largest: noisy, .*\); volumes 10.49MB \(largest: data, .*--log-opt max-size")
        self.assertRegex(self.docker("info").check().err, r"WARNING: The disk .* is 9\d% full .* container logs")
        problem, = (found for found in self.host.api("GET", "/panal/doctor").json["Problems"] if found["Kind"] == "disk-full")
        self.assertRegex(problem["Message"] + problem["Fix"], r"container logs .*largest: noisy.*--log-opt max-size")
        self.assertEqual(problem["Commands"], ["panal logs --tail 20 noisy"])

        self.assertGreater(self.host.api("POST", "/containers/prune").json["SpaceReclaimed"], 15_000_000)
        self.assertEqual(warnings_of(self.host, "The disk"), [])


@ONLY_PANAL
class ImageRemovalTest(OwnClusterCase):
    managers, workers, formed = 1, 1, False
    images = ()
    engine_flags = ("--insecure-registry", "10.77.0.0/24", "--disk-watermark", "70")

    def setUp(self):
        super().setUp()
        self.manager, self.worker = self.cluster.hosts
        use_small_disk(self.worker, 40)
        self.cluster.form_swarm()
        self.registry = Registry(self.manager, address=self.cluster.address(1)).start()
        self.digests = {}

    def reference(self, tag):
        return f"{self.registry.name}/app:{tag}"

    def tags_on_worker(self):
        return {name.rpartition(":")[2] for image in self.worker.api("GET", "/images/json").json for name in image["RepoTags"] or []}

    def spec(self, name, image, replicas):
        task = {"ContainerSpec": {"Image": image}, "RestartPolicy": {"Condition": "none"}, "Placement": {"Constraints": ["node.role==worker"]}}
        return {"Name": name, "TaskTemplate": task, "Mode": {"Replicated": {"Replicas": replicas}}}

    def fetch_for_task(self, tag, image=None):
        """The worker fetches an image for a service, which is then removed. By default the image is in the registry."""
        if not image:
            self.digests[tag] = self.registry.put_image("app", tag, [{tag: tag.encode()}])["digest"]
            image = f"{self.reference(tag)}@{self.digests[tag]}"
        self.manager.api("POST", "/services/create", self.spec(tag, image, 1)).expect()
        until(lambda: any(row["CurrentState"] == "Failed" for row in self.cluster.tasks(tag, running=False)), f"the task of {tag} has run")
        self.manager.api("DELETE", "/services/" + tag).expect()
        until(lambda: not self.cluster.containers(tag, all=True), f"the container of {tag} is gone")

    def import_on_manager(self, tag):
        self.manager.docker("import", "-c", f'CMD ["/{tag}"]', "-", "local:" + tag, input=bytes(1024)).check()

    def test_only_unused_images_that_the_swarm_can_fetch_again_are_removed(self):
        kept = {"pulled", "tagged", "loaded", "contained", "current", "previous", "deleted"}
        for tag in sorted(kept):
            self.fetch_for_task(tag)
        self.worker.docker("pull", self.reference("pulled")).check()
        self.worker.docker("tag", self.reference("tagged"), "mine:tagged").check()
        self.worker.api("POST", "/images/load", self.worker.api("GET", f"/images/{self.reference('loaded')}/get").body).expect()
        self.worker.docker("create", self.reference("contained")).check()
        self.manager.api("POST", "/services/create", self.spec("idle", self.reference("previous"), 0)).expect()
        self.docker("service", "update", "-d", "--image", self.reference("current"), "idle").check()
        self.assertEqual(self.registry.request("DELETE", "/v2/app/manifests/" + self.digests["deleted"])[0], 202)
        for tag in ("last", "copy"):
            self.import_on_manager(tag)
            self.fetch_for_task(tag, "local:" + tag)
        self.manager.docker("rmi", "local:last").check()
        kept.add("last")
        self.fetch_for_task("old")  # the newest image, so its removal ends the pass

        self.worker.restart()
        self.assertEqual(self.tags_on_worker(), kept | {"copy", "old"})
        fill(self.worker, leave_bytes=8 << 20)
        until(lambda: "old" not in self.tags_on_worker(), "the worker removes an unused image")
        self.assertEqual(self.tags_on_worker(), kept)


class ImageRemovalInDoubtTest(ImageRemovalTest):
    long = True
    test_only_unused_images_that_the_swarm_can_fetch_again_are_removed = None

    def test_nothing_is_removed_below_the_watermark_or_without_a_manager(self):
        self.fetch_for_task("old")
        time.sleep(6)  # longer than the interval between two checks of the disk
        self.manager.stop()
        fill(self.worker, leave_bytes=8 << 20)
        time.sleep(6)
        self.assertEqual(self.tags_on_worker(), {"old"})
        self.manager.start()
        until(lambda: not self.tags_on_worker(), "the worker removes the image once a manager is back")


@ONLY_PANAL
class RemovalOnFullDiskTest(OwnHostCase):
    images = ()

    def test_anonymous_volumes_outlive_their_containers(self):
        use_small_disk(self.host, 40)
        # The removals must free nothing, as when another writer takes the space at once.
        self.host.run_in("mount", "--mkdir", "-t", "tmpfs", "tmpfs", self.host.data_root + "/containers").check()
        self.host.load("alpine")
        for name in ("first", "second"):
            self.docker("run", "--name", name, "-v", "/data", "alpine", "touch", f"/data/{name}").check()
        volumes = {name: self.host.inspect(name)["Mounts"][0]["Name"] for name in ("first", "second")}
        fill(self.host, leave_bytes=0)
        for name in volumes:
            self.docker("rm", name).check()
        self.host.run_in("rm", self.host.data_root + "/filler").check()
        self.host.restart()
        for name, volume in volumes.items():
            self.assertEqual(self.docker("run", "--rm", "-v", f"{volume}:/data", "alpine", "ls", "/data").check().lines, [name])


@ONLY_PANAL
class FullManagerDiskTest(OwnClusterCase):
    long = True
    managers, workers, formed = 3, 0, False
    images = ()

    def write(self, name, node=1):
        return self.docker("config", "create", name, "-", input="x" * 100_000, node=node)

    def test_it_is_unreachable_and_the_error_names_it(self):
        for number in (2, 3):
            use_small_disk(self.cluster.host(number), 20)
        self.cluster.form_swarm()
        status = lambda name: self.cluster.nodes()[name]["ManagerStatus"]  # noqa: E731
        fill(self.cluster.host(3), leave_bytes=0)
        self.write("one").check()
        until(lambda: status("node3") == "Unreachable", "node3 is unreachable")
        self.assertIn("cannot write its Raft log", self.inspect("node3", "node")["Status"]["Message"])
        self.assertEqual(len(warnings_of(self.cluster.host(1), "Manager node3 cannot vote")), 1)
        self.assertIn("loss of quorum", self.docker("node", "demote", "node2").err)

        fill(self.cluster.host(2), leave_bytes=0)
        self.assertRegex(self.write("two").err, "(?=.*Manager node2 cannot write)(?=.*Manager node3 cannot write).*Free disk space")
        self.assertIn("Manager node2 cannot write", self.write("three", node=2).err)

        for number in (2, 3):
            self.cluster.host(number).run_in("rm", self.cluster.host(number).data_root + "/filler").check()
        until(lambda: "Unreachable" not in (status("node2"), status("node3")), "both managers recover")
        self.write("four").check()

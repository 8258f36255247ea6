"""A swarm of an amd64 manager and an arm64 worker. PANAL_PLATFORM makes the worker's daemon an arm64 node, and the arm64 variant of the test image
contains qemu-user, so no binfmt_misc handler is needed."""

import json
import os
import re
import shutil
import subprocess

import cluster
from case import OwnClusterCase, SwarmCase
from daemon.test_disk_space import fill, use_small_disk
from images.test_multi_platform import BOTH, panal, stored_architectures
from lab import until
from registry import Registry

# Prints the architecture that it was compiled for, and sleeps or exits. It needs no C library, so clang can compile it for any target.
PROGRAM = r"""
static void system_call(long number, long first, long second, long third) {
#ifdef __aarch64__
  register long x8 __asm__("x8") = number, x0 __asm__("x0") = first, x1 __asm__("x1") = second, x2 __asm__("x2") = third;
  __asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2) : "memory");
#else
  __asm__ volatile("syscall" : "+a"(number) : "D"(first), "S"(second), "d"(third) : "rcx", "r11", "memory");
#endif
}
#ifdef __aarch64__
enum { kWrite = 64, kExit = 93, kSleep = 101 };
static const char kText[] = "running on arm64\n";
#else
enum { kWrite = 1, kExit = 60, kSleep = 35 };
static const char kText[] = "running on amd64\n";
#endif
static const long kHour[2] = {3600, 0};
void _start(void) {
  system_call(kWrite, 1, (long)kText, sizeof kText - 1);
#ifdef EXITS
  system_call(kExit, 0, 0, 0);
#endif
  for (;;) system_call(kSleep, (long)kHour, 0, 0);
}
"""
DOCKERFILE = """FROM scratch AS amd64
ENTRYPOINT ["/program"]
FROM scratch AS arm64
COPY qemu-aarch64-static /
ENTRYPOINT ["/qemu-aarch64-static", "/program"]
FROM scratch AS arm
FROM $TARGETARCH
ARG TARGETARCH VERSION
COPY program-$TARGETARCH /program
LABEL version=$VERSION
STOPSIGNAL KILL
"""
SECOND_COPY = re.compile(r'copied an image that only one node had.* platform="?linux/(\w+)\S* node="?node(\d)')
ADVICE = "docker build --platform linux/amd64,linux/arm64 -t app:latest ."


def compile_program(architecture, path, *flags):
    target = {"amd64": "x86_64", "arm64": "aarch64"}[architecture] + "-linux-gnu"
    subprocess.run(["clang-19", "--target=" + target, "-O1", "-static", "-nostdlib", "-fuse-ld=lld", *flags, "-x", "c", "-", "-o", path], input=PROGRAM, text=True, check=True)


def make_context(directory):
    os.makedirs(directory)
    for architecture in ("amd64", "arm64"):
        compile_program(architecture, f"{directory}/program-{architecture}")
    shutil.copy(f"{directory}/program-arm64", f"{directory}/program-arm")  # Only scheduling tests use it.
    shutil.copy(shutil.which("qemu-aarch64-static"), directory)
    with open(directory + "/Dockerfile", "w") as file:
        file.write(DOCKERFILE)
    return directory


class MixedCase(SwarmCase):
    managers, workers = 1, 1
    images = ()
    platforms = {2: "linux/arm64"}

    @classmethod
    def make_cluster(cls):
        mixed = cluster.Cluster(cls.managers, cls.workers, cls.images, cls.engine_flags)
        for number, platform in cls.platforms.items():
            mixed.host(number).engine_environment["PANAL_PLATFORM"] = platform
        return mixed

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.context = make_context(os.path.join(cls.cluster.host(1).folder, cls.__name__))

    def setUp(self):
        super().setUp()
        self.addCleanup(self.remove_images)
        self.log_start = os.path.getsize(self.cluster.host(1).log)

    def remove_images(self):
        self.cluster.remove_everything()
        for host in self.cluster.hosts:
            host.remove_images()

    def panal(self, *arguments, node=1, **options):
        return panal(self.cluster.host(node), *arguments, **options)

    def build(self, platforms=BOTH, version=1, node=1, name="app"):
        return self.panal("build", "-q", "--platform", platforms, "--build-arg", f"VERSION={version}", "-t", name, self.context, node=node).check().line

    def second_copies(self, node):
        """Returns the architectures that the leader has copied to the node during this test. It logs each one after the copy."""
        with open(self.cluster.host(1).log, "rb") as log:
            log.seek(self.log_start)
            return {architecture for architecture, target in SECOND_COPY.findall(log.read().decode(errors="replace")) if int(target) == node}

    def assert_fetched_only(self, node, architecture):
        """A variant that the node has fetched needlessly has two holders, so the leader never copies it."""
        stored = set(stored_architectures(self.cluster.host(node), "app"))
        self.assertIn(architecture, stored)
        until(lambda: stored - {architecture} <= self.second_copies(node), f"all of {stored} but {architecture} are second copies")

    def wait_running(self, service, digest=""):
        """Waits until the amd64 node and the arm64 node each run their own variant."""
        self.cluster.wait_tasks(service, 2, where=lambda row: row["Image"].endswith(digest))
        for number, architecture in ((1, "amd64"), (2, "arm64")):
            def outputs():
                return [self.cluster.host(number).logs(container)[0] for node, container in self.cluster.containers(service) if node == number]
            until(lambda: outputs() == [f"running on {architecture}\n"], f"node{number} runs the {architecture} program")

    def wait_pending(self, service, text=ADVICE):
        self.cluster.wait_task_error(service, text)
        self.assertEqual({row["CurrentState"] for row in self.cluster.tasks(service, running=False) if text in row["Error"]}, {"Pending"})

    def create_without_client(self, name, image):
        """As an SDK does, which sends neither a digest nor platforms."""
        spec = {"Name": name, "TaskTemplate": {"ContainerSpec": {"Image": image}}, "Mode": {"Global": {}}}
        self.cluster.host(1).api("POST", "/services/create", spec).expect()


class MixedSwarmTest(MixedCase):
    engine_flags = ("--label", "swarm=mixed")  # keeps other classes from reusing this swarm

    def test_each_node_fetches_and_runs_only_its_own_variant(self):
        self.assertEqual(self.inspect("node2", "node")["Description"]["Platform"]["Architecture"], "aarch64")
        first = self.build()
        self.create("web", "--mode", "global", image="app")
        self.wait_running("web", first)
        worker = self.cluster.host(2)
        self.assertEqual([(image["Id"], image["RepoTags"]) for image in worker.api("GET", "/images/json").json], [(first, ["app:latest"])])
        self.assert_fetched_only(2, "arm64")
        self.assertNotIn("ImagePlatforms", json.dumps([self.inspect("web"), self.cluster.host(1).api("GET", "/tasks").json]))

        second = self.build(version=2)
        self.docker("service", "update", "-d", "--update-monitor", "1ms", "--image", "app", "web").check()
        self.wait_running("web", second)
        self.docker("service", "rollback", "-d", "web").check()
        self.wait_running("web", first)

    def test_a_missing_variant_names_the_build_that_adds_it(self):
        self.build("linux/amd64")
        self.create("forced", "--mode", "global", image="app")
        self.panal("service", "create", "-d", "--name", "pinned", "--constraint", "node.platform.arch==aarch64", "app").check()
        self.create_without_client("unpinned", "app")
        for service in ("forced", "pinned", "unpinned"):
            self.wait_pending(service)
        self.assertIn(ADVICE, self.docker("service", "ps", "--no-trunc", "pinned").check().out)
        images = self.cluster.host(2).api("GET", "/images/json").json
        self.assertEqual([tag for image in images for tag in image["RepoTags"] or ()], [])
        until(lambda: len(images) <= len(self.second_copies(2)), f"all of {images} are second copies")

        digest = self.build()
        self.docker("service", "update", "-d", "--force", "--update-monitor", "1ms", "forced").check()
        self.panal("service", "update", "-d", "--image", "app", "pinned").check()
        self.panal("service", "update", "-d", "--label-add", "any=change", "unpinned").check()
        self.wait_running("forced", digest)
        self.cluster.wait_tasks("pinned", 1, where=lambda row: row["Node"] == "node2")
        self.wait_running("unpinned")

    def test_a_stack_recovers_after_a_build_on_the_worker(self):
        path = self.cluster.host(1).scratch + "/stack.yml"
        with open(path, "w") as file:
            json.dump({"version": "3.8", "services": {"web": {"image": "app", "deploy": {"mode": "global", "update_config": {"monitor": "1ms"}}}}}, file)
        self.build("linux/arm64", node=2)
        self.docker("stack", "deploy", "-d", "-c", path, "shop").check()
        self.wait_pending("shop_web")
        digest = self.build(node=2)
        self.panal("stack", "deploy", "-d", "-c", path, "shop").check()
        self.wait_running("shop_web", digest)
        self.assert_fetched_only(1, "amd64")

    def test_nodes_with_their_own_builds_run_an_unpinned_tag(self):
        self.build("linux/amd64")
        self.build("linux/arm64", node=2)
        self.create("web", "--mode", "global", "--no-resolve-image", image="app")
        self.wait_running("web")


class MixedSwarmLongTest(MixedCase):
    long = True
    workers = 2
    engine_flags = ("--label", "swarm=three-platforms")
    platforms = {2: "linux/arm64", 3: "linux/arm/v6"}
    TWO_NODES = ("--mode", "global", "--constraint", "node.platform.arch!=armhf", "--update-monitor", "1ms")

    def test_a_followed_tag_gains_a_platform(self):
        self.build("linux/amd64")
        self.create("web", *self.TWO_NODES, image="app")
        self.wait_pending("web")
        digest = self.build()
        self.docker("service", "update", "-d", "--label-add", "panal.follow-tag=yes", "web").check()  # The first lookup is immediate.
        self.wait_running("web", digest)

    def test_an_image_for_arm_v7_stays_off_an_arm_v6_node(self):
        self.build("linux/amd64,linux/arm/v7")
        self.create("web", "--constraint", "node.hostname==node3", image="app")
        self.wait_pending("web", "1 node is linux/arm/v6, which the image does not support")
        self.wait_pending("web", "--platform linux/amd64,linux/arm/v6,linux/arm/v7 -t app:latest")

    def test_the_next_node_prefetches_its_variant(self):
        self.build()
        self.create("web", "--constraint", "node.hostname==node1", image="app")
        self.cluster.wait_tasks("web", 1)
        digest = self.build(version=2)
        self.docker("service", "update", "-d", "--image", "app", "--constraint-rm", "node.hostname==node1", "--constraint-add", "node.hostname==node2", "web").check()
        self.cluster.wait_tasks("web", 1, where=lambda row: row["Node"] == "node2" and row["Image"].endswith(digest))
        self.assert_fetched_only(2, "arm64")

    def test_a_pushed_image_comes_from_its_builder(self):
        """The registry listens on the manager's loopback address, so the worker cannot pull."""
        registry = Registry(self.cluster.host(1)).start()
        self.addCleanup(registry.stop)
        name = registry.name + "/app:1"
        self.build(name=name)
        self.panal("push", name).check()
        self.create("web", *self.TWO_NODES, image=name)
        self.wait_running("web", self.cluster.host(1).inspect(name, "image")["RepoDigests"][0].split("@")[1])


class VariantCollectionTest(OwnClusterCase):
    long = True
    managers, workers, formed = 1, 1, False
    images = ()
    engine_flags = ("--disk-watermark", "70")

    def test_a_full_worker_removes_only_the_variants_that_no_service_needs(self):
        manager, worker = self.cluster.hosts
        use_small_disk(worker, 40)
        self.cluster.form_swarm()
        for name in ("needed", "unused"):
            with open(manager.scratch + "/Dockerfile", "w") as file:
                file.write(f'FROM scratch\nCOPY Dockerfile /\nCMD ["/{name}"]\n')
            panal(manager, "build", "--platform", BOTH, "-t", name, manager.scratch).check()
            self.create(name, "--constraint", "node.role==worker", "--restart-condition", "none", image=name)
            until(lambda: any(row["CurrentState"] == "Failed" for row in self.cluster.tasks(name, running=False)), f"the task of {name} has run")
        self.docker("service", "rm", "unused").check()
        self.docker("service", "scale", "-d", "needed=0").check()
        worker.api("POST", "/containers/prune").expect()

        def tags():
            return sorted(image["RepoTags"] for image in worker.api("GET", "/images/json?all=1").json)
        self.assertEqual(tags(), [["needed:latest"], ["unused:latest"]])
        fill(worker, leave_bytes=8 << 20)
        until(lambda: tags() == [["needed:latest"]], "the worker removes the unused variant")

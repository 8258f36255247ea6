"""The platforms that a name stands for: in registries, archives, build caches and services, and after a power loss."""

import io
import json
import os
import sqlite3
import tarfile

from images import test_multi_platform
from images.test_mixed_platform_swarm import MixedCase
from images.test_multi_platform import BOTH, MultiPlatformCase
from registry import Registry


class PlatformNamesTest(MultiPlatformCase):
    def describe(self, name):
        described = self.host.api("GET", f"/distribution/{name}/json").expect().json
        return described["Descriptor"]["digest"], [platform["architecture"] for platform in described["Platforms"]]

    def test_a_new_name_for_a_pulled_image_offers_only_the_stored_platforms(self):
        registry = Registry(self.host).start()
        self.addCleanup(registry.stop)
        images = [registry.put_image("pulled", name, [{"platform": name.encode()}], architecture=name) for name in ("amd64", "arm64", "s390x")]
        index = registry.put_index("pulled", "1", images)["digest"]
        name, renamed = registry.name + "/pulled:1", registry.name + "/renamed"

        self.panal("pull", name).check()
        self.panal("tag", name, renamed).check()
        self.assertEqual(self.describe(name), (index, ["amd64", "arm64", "s390x"]))
        self.assertEqual(self.describe(renamed), (images[0]["digest"], ["amd64"]))
        self.assertEqual(self.image_id(f"{renamed}@{images[0]['digest']}"), self.image_id(name))

        self.panal("pull", "--platform", "linux/arm64", name).check()
        self.panal("tag", name, renamed).check()
        self.assertEqual(self.describe(renamed), (index, ["amd64", "arm64"]))

    def test_compose_builds_for_the_platform_of_the_service(self):
        compose = json.dumps({"services": {"web": {"image": "composed", "platform": "linux/arm64", "build": "."}}})
        app = self.folder({"Dockerfile": "FROM scratch\nCOPY compose.yaml /\n", "compose.yaml": compose})
        self.panal("compose", "build", cwd=app).check()
        self.assertEqual(self.stored("composed"), ["arm64"])

    def test_a_failing_step_blames_the_emulator_only_if_its_program_cannot_be_executed(self):
        # The image is labeled mips, but its programs are this machine's.
        dockerfile = "FROM --platform=$BUILDPLATFORM alpine AS native\nFROM scratch\nCOPY --from=native / /\n"
        failed = self.panal("build", "--platform", "linux/mips", self.folder({"Dockerfile": dockerfile + "RUN exit 3\n"}))
        self.assertFails(failed, "exit code: 3")
        self.assertNotIn("emulator", failed.err)
        app = self.folder({"Dockerfile": dockerfile + 'COPY --chmod=755 program /\nRUN ["/program"]\n', "program": "\x7fELF for another machine"}, "foreign")
        self.assertFails(self.panal("build", "--platform", "linux/mips", app), "no emulator for linux/mips")


class ArchiveTest(MultiPlatformCase):
    def save_app(self):
        """Builds, saves and removes an image whose variants have different layers."""
        self.context = self.folder({"Dockerfile": "FROM scratch\nARG TARGETARCH\nCOPY $TARGETARCH /platform\n", "amd64": "amd64", "arm64": "arm64"})
        self.archive = self.host.scratch + "/app.tar"
        self.panal("build", "--platform", BOTH, "-t", "app", self.context).check()
        self.panal("save", "-o", self.archive, "app").check()
        self.remove_images()
        self.host.api("POST", "/build/prune?all=1").expect()
        with tarfile.open(self.archive) as archive:
            return {entry.name: archive.extractfile(entry).read() for entry in archive if entry.isfile()}

    def load(self, files):
        with tarfile.open(self.archive, "w") as archive:
            for name, data in files.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(data)
                archive.addfile(entry, io.BytesIO(data))
        return self.panal("load", "-i", self.archive)

    def test_a_damaged_variant_fails_and_an_absent_one_does_not(self):
        files = self.save_app()

        def path(descriptor):
            return "blobs/sha256/" + descriptor["digest"][7:]
        index = path(json.loads(files["index.json"])["manifests"][0])
        amd64, arm64 = (path(entry) for entry in json.loads(files[index])["manifests"])
        layer = path(json.loads(files[arm64])["layers"][0])
        for name, message in ((layer, "linux/arm64"), (arm64, "linux/arm64"), (index, "invalid archive")):
            self.assertFails(self.load({**files, name: files[name] + b" "}), message, name[-64:] + " has a different digest")
            self.assertEqual(self.listed(), {})

        self.load({name: data for name, data in files.items() if name != layer}).check()
        self.assertEqual(self.stored("app"), ["amd64"])
        self.panal("rmi", "app").check()
        # A single-platform archive still loads from manifest.json if its OCI manifest is damaged.
        single = json.dumps({"manifests": [{"digest": "sha256:" + amd64[-64:]}]}).encode()
        self.load({**files, "index.json": single, amd64: b"damaged"}).check()
        self.assertEqual(self.stored("app"), ["amd64"])

    def test_each_requested_platform_must_be_in_the_archive(self):
        self.save_app()
        self.panal("save", "-o", self.archive + ".single", "alpine").check()
        for archive in (self.archive, self.archive + ".single"):
            self.assertFails(self.panal("load", "--platform", "linux/amd64,linux/s390x", "-i", archive), "requested platform (linux/s390x) not found")
        self.assertEqual(self.listed(), {})
        self.panal("load", "--platform", BOTH, "-i", self.archive).check()

    def test_every_variant_is_a_cache_source(self):
        self.load(self.save_app()).check()
        built = self.build("--platform", "linux/arm64", "--cache-from", "app", self.context).check()
        self.assertEqual([end for step, end in self.steps(built).items() if "COPY" in step], ["CACHED"])


class RecoveryTest(MultiPlatformCase):
    put_attested_index = test_multi_platform.RegistryTest.put_attested_index

    def test_blobs_of_only_a_variant_or_an_attestation_are_verified(self):
        self.registry = Registry(self.host).start()
        self.addCleanup(self.registry.stop)
        self.put_attested_index("attested", "amd64", "arm64")
        name = self.registry.name + "/attested:1"
        for platform in BOTH.split(","):
            self.panal("pull", "--platform", platform, name).check()
        # The same image with an uncompressed layer leaves the compressed one to the variant alone.
        self.registry.put_image("plain", "1", [{"platform": b"arm64"}], architecture="arm64", how="tar")
        self.panal("pull", "--platform", "linux/arm64", self.registry.name + "/plain:1").check()

        self.host.kill9()
        database = sqlite3.connect(os.path.join(self.host.data_root, "node.db"))
        with database:
            (record,) = [json.loads(text) for text, in database.execute("SELECT json FROM rows WHERE kind='image-index'")]
            variant = record["Variants"][1]
            database.execute("UPDATE rows SET json=json_set(json, '$.Boot', 'another') WHERE kind='image' AND id=?", (variant["ImageId"],))
        database.close()
        statement = next(entry["Blobs"][1] for entry in record["Attestations"] if entry["Subject"] == record["Variants"][0]["Digest"])
        torn = {variant["LayerDigests"][0][7:], statement[7:]}
        for blob in torn:
            os.truncate(os.path.join(self.host.data_root, "blobs/sha256", blob), 1)
        self.host.start()

        self.assertEqual(self.stored(name), ["amd64"])
        self.assertEqual(self.blobs() & torn, set())
        self.assertEqual(self.platform_file(self.registry.name + "/plain:1", "arm64"), "arm64")


class UnpinnedTagTest(MixedCase):
    long = True
    engine_flags = ("--label", "swarm=unpinned")  # keeps other classes from reusing this swarm

    def test_scaling_does_not_ask_the_registry(self):
        registry = Registry(self.cluster.host(1)).start()
        self.addCleanup(registry.stop)
        name = registry.strict(5001) + "/app"
        self.build("linux/amd64", name=name)
        self.create("web", "--no-resolve-image", "--replicas", "1", image=name)

        def count_requests(*update):
            before = len(registry.asked(5001))
            self.docker("service", "update", "-d", "--no-resolve-image", *update, "web").check()
            return len(registry.asked(5001)) - before
        self.cluster.wait_tasks("web", 1)
        self.assertEqual(count_requests("--replicas", "0"), 0)
        self.assertGreater(count_requests("--image", name), 0)

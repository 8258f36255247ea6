"""Several platforms under one name on one host: build, tag, save, load, pull, push, removal and restarts."""

import json
import os
import subprocess
import tarfile
import urllib.parse

import lab
from builder.test_buildkit import BuildKitCase
from registry import CONFIG, MANIFEST, Registry, digest_of

BOTH = "linux/amd64,linux/arm64"
# The stage for amd64 can run. Both stages get a file from a step that runs on the builder's platform.
DOCKERFILE = """FROM --platform=$BUILDPLATFORM alpine AS tools
ARG TARGETPLATFORM VERSION=1
RUN echo $TARGETPLATFORM $VERSION > /platform
FROM alpine AS amd64
FROM scratch AS arm64
FROM $TARGETARCH
COPY --from=tools /platform /platform
CMD ["cat", "/platform"]
"""


def panal(host, *arguments, **options):
    environment = {key: value for key, value in host.environment().items() if key != "DOCKER_BUILDKIT"}
    done = subprocess.run([os.path.join(lab.BIN, "panal"), *arguments], env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=lab.LONGEST_WAIT * lab.SLOW, **options)
    return lab.Result(list(arguments), done.returncode, done.stdout, done.stderr)


def platform_query(*architectures, key="platform"):
    return urllib.parse.urlencode([(key, json.dumps({"os": "linux", "architecture": name})) for name in architectures])


def stored_architectures(host, name):
    image = host.api("GET", f"/images/{name}/json?manifests=1").expect().json
    if "Manifests" not in image:
        return [image["Architecture"]]
    return [entry["ImageData"]["Platform"]["architecture"] for entry in image["Manifests"] if entry["Kind"] == "image" and entry["Available"]]


class MultiPlatformCase(BuildKitCase):
    def setUp(self):
        super().setUp()
        self.addCleanup(self.remove_images)

    def remove_images(self):
        self.host.remove_everything()
        self.host.remove_images(keep=["alpine:latest"])

    def panal(self, *arguments, **options):
        return panal(self.host, *arguments, **options)

    def build_app(self, name="app", *options):
        return self.panal("build", "-q", "--platform", BOTH, "-t", name, *options, self.folder({"Dockerfile": DOCKERFILE})).check().line

    def image_id(self, name):
        return self.host.inspect(name, "image")["Id"]

    def stored(self, name):
        return stored_architectures(self.host, name)

    def listed(self):
        return {image["Id"]: image["RepoTags"] for image in self.host.api("GET", "/images/json").json if image["RepoTags"] != ["alpine:latest"]}

    def blobs(self):
        return {name for _, _, names in os.walk(os.path.join(self.host.data_root, "blobs")) for name in names}

    def platform_file(self, name, architecture):
        """Reads /platform from a container of one variant, which need not be able to run."""
        container = self.host.api("POST", f"/containers/create?platform=linux/{architecture}", {"Image": name}).expect().json["Id"]
        self.panal("cp", f"{container}:/platform", self.host.scratch + "/platform").check()
        self.host.api("DELETE", "/containers/" + container).expect()
        with open(self.host.scratch + "/platform") as file:
            return file.read().strip()


class StoreTest(MultiPlatformCase):
    def test_the_stock_client_builds_two_platforms_under_one_name(self):
        id_file = self.host.scratch + "/id"
        self.build("--platform", BOTH, "-t", "app", "--iidfile", id_file, self.folder({"Dockerfile": DOCKERFILE})).check()
        with open(id_file) as file:
            image_id = file.read()
        self.assertEqual(self.listed(), {image_id: ["app:latest"]})
        self.assertEqual(self.stored("app"), ["amd64", "arm64"])
        self.assertEqual(self.docker("run", "--name", "native", "app").check().out, "linux/amd64 1\n")
        self.assertEqual(self.host.inspect("native")["Image"], image_id)
        self.assertEqual([container["Image"] for container in self.host.containers()], ["app"])
        self.assertEqual(self.platform_file("app", "arm64"), "linux/arm64 1")
        self.assertEqual(self.docker("image", "inspect", "--platform", "linux/arm64", "-f", "{{.Architecture}}", "app").check().line, "arm64")
        self.assertIn("linux/arm64", self.docker("images", "--tree").check().out)
        self.assertEqual(len(self.host.api("GET", "/images/app/history?" + platform_query("arm64")).json), 2)
        self.assertIn("does not provide the specified platform", self.host.api("GET", "/images/app/json?" + platform_query("s390x")).message)
        self.assertEqual(self.build_app(), image_id, "panal builds the same index from the cache")

    def test_the_first_step_on_scratch_is_cached_for_each_platform(self):
        app = self.folder({"Dockerfile": "FROM scratch\nCOPY data /\n", "data": "the same everywhere"})
        ids = {self.panal("build", "-q", "--platform", BOTH, "-t", "data", app).check().line for _ in range(2)}
        self.assertEqual(len(ids), 1)
        for architecture in ("amd64", "arm64"):
            self.assertEqual(self.host.api("GET", "/images/data/json?" + platform_query(architecture)).json["Architecture"], architecture)

    def test_a_multi_platform_image_is_a_base_for_each_platform(self):
        self.build_app("base")
        self.panal("build", "--platform", BOTH, "-t", "child", self.folder({"Dockerfile": "FROM base\nENV A=1\n"}, "child")).check()
        self.assertEqual(self.platform_file("child", "arm64"), "linux/arm64 1")

    def test_a_foreign_program_without_an_emulator_names_the_package(self):
        app = self.folder({"Dockerfile": 'FROM scratch\nCOPY --chmod=755 program /\nRUN ["/program"]\n', "program": "\x7fELF for another machine"})
        self.assertFails(self.panal("build", "--platform", "linux/mips", "-t", "never", app), "no emulator for linux/mips", "qemu-user-static")
        self.assertEqual(self.listed(), {})

    def test_save_and_load_keep_the_index(self):
        image_id, archive = self.build_app(), self.host.scratch + "/app.tar"
        self.docker("save", "-o", archive, "app").check()
        with tarfile.open(archive) as files:
            self.assertEqual([entry["digest"] for entry in json.load(files.extractfile("index.json"))["manifests"]], [image_id])
            (fallback,) = json.load(files.extractfile("manifest.json"))
            self.assertEqual(json.load(files.extractfile(fallback["Config"]))["architecture"], "amd64")
        self.assertIn("Deleted: " + image_id, self.docker("rmi", "app").check().lines)
        self.assertEqual(self.listed(), {})

        self.assertEqual(self.docker("load", "-i", archive).check().lines, ["Loaded image: app:latest"])
        self.assertEqual((self.listed(), self.stored("app")), ({image_id: ["app:latest"]}, ["amd64", "arm64"]))
        self.assertEqual(self.host.inspect("app", "image")["Architecture"], "amd64")

        self.panal("rmi", "app").check()
        self.panal("load", "--platform", "linux/arm64", "-i", archive).check()
        self.assertEqual(self.stored("app"), ["arm64"])
        self.panal("load", "--platform", "linux/amd64", "-i", archive).check()
        self.assertEqual((self.listed(), self.stored("app")), ({image_id: ["app:latest"]}, ["amd64", "arm64"]))

    def test_some_platforms_are_saved_and_loaded(self):
        app, archive = self.folder({"Dockerfile": "FROM scratch\nCOPY data /\n", "data": "x"}), self.host.scratch + "/some.tar"
        self.panal("build", "--platform", BOTH + ",linux/riscv64", "-t", "data", app).check()
        self.assertEqual(self.host.api("GET", "/v1.51/images/data/get?" + platform_query("amd64", "arm64")).status, 400)
        self.assertFails(self.panal("save", "--platform", "linux/amd64,linux/s390x", "-o", archive, "data"), "no suitable export target found for platform linux/s390x")
        self.panal("save", "-o", archive + ".all", "data").check()
        self.panal("save", "--platform", "linux/riscv64,linux/arm64", "-o", archive, "data").check()
        for options, expected in ((("-i", archive), ["arm64", "riscv64"]), (("--platform", BOTH, "-i", archive + ".all"), ["amd64", "arm64"])):
            self.panal("rmi", "data").check()
            self.panal("load", *options).check()
            self.assertEqual(self.stored("data"), expected)

    def test_removal(self):
        image_id = self.build_app()
        self.panal("tag", "app", "app:2").check()
        self.assertEqual(self.listed(), {image_id: ["app:2", "app:latest"]})
        variant_id = self.host.api("GET", "/images/app/json?" + platform_query("arm64")).json["Id"]
        self.assertFails(self.panal("rmi", "-f", variant_id), "is the linux/arm64 variant of image")
        self.assertFails(self.panal("rmi", "--platform", "linux/arm64", "app"), "must be forced")
        self.assertEqual(self.panal("rmi", "app:2").check().lines, ["Untagged: app:2"])

        self.panal("create", "--name", "user", "app").check()
        self.assertFails(self.panal("rmi", "app"), "is using its referenced image")
        self.assertFails(self.panal("rmi", "--platform", "linux/amd64", "app"), "is being used by stopped container")
        self.assertFails(self.panal("rmi", "--platform", "linux/386", "app"), "does not provide the specified platform")
        self.assertIn("Deleted: " + variant_id, self.docker("rmi", "--platform", "linux/arm64", "app").check().lines)
        self.assertEqual((self.image_id("app"), self.stored("app")), (image_id, ["amd64"]))
        self.panal("rm", "user").check()
        self.panal("rmi", "--platform", "linux/amd64", "app").check()
        self.assertEqual(self.listed(), {})

    def test_removal_by_platform_spares_an_image_that_is_only_compatible(self):
        self.panal("build", "--platform", "linux/arm/v7", "-t", "older", self.folder({"Dockerfile": "FROM scratch\nCOPY Dockerfile /\n"})).check()
        for client in (self.panal, self.docker):
            self.assertFails(client("rmi", "--platform", "linux/arm64", "older"), "specified platform")
        self.panal("rmi", "--platform", "linux/arm/v7", "older").check()

    def test_a_variant_with_its_own_name_outlives_the_index_and_the_other_way_round(self):
        self.build_app()
        single = ("build", "-t", "single", self.folder({"Dockerfile": DOCKERFILE}))
        self.panal(*single).check()
        self.assertEqual(self.image_id("single"), self.host.api("GET", "/images/app/json?" + platform_query("amd64")).json["Id"])
        self.assertEqual(self.panal("rmi", "single").check().lines, ["Untagged: single:latest"])
        self.assertEqual(self.stored("app"), ["amd64", "arm64"])
        self.panal(*single).check()
        self.panal("rmi", "app").check()
        self.assertEqual(self.panal("run", "--rm", "single").check().out, "linux/amd64 1\n")

    def test_prune_disk_usage_and_a_restart(self):
        old_id, new_id = self.build_app(), self.build_app("app", "--build-arg", "VERSION=2")
        self.assertEqual(self.listed(), {old_id: [], new_id: ["app:latest"]})
        usage = {image["Id"]: image for image in self.host.api("GET", "/system/df").json["Images"]}
        self.assertEqual(set(usage), {old_id, new_id, self.image_id("alpine")})
        self.assertGreater(usage[new_id]["Size"], usage[self.image_id("alpine")]["Size"])
        self.assertIn("deleted: " + old_id, self.docker("image", "prune", "-f").check().lines)
        self.host.api("POST", "/build/prune?all=1").expect()
        self.host.kill9()
        self.host.start()
        self.assertEqual(self.listed(), {new_id: ["app:latest"]})
        self.assertEqual([self.platform_file("app", name) for name in ("amd64", "arm64")], ["linux/amd64 2", "linux/arm64 2"])

    def test_both_compose_clients_build_the_listed_platforms(self):
        compose = json.dumps({"services": {"web": {"image": "composed", "build": {"context": ".", "platforms": BOTH.split(",")}}}})
        app = self.folder({"Dockerfile": DOCKERFILE, "compose.yaml": compose})
        for client in (self.docker, self.panal):
            with self.subTest(client.__name__):
                client("compose", "build", cwd=app).check()
                self.assertEqual(self.stored("composed"), ["amd64", "arm64"])
                self.assertIn("linux/amd64 1", self.panal("run", "--rm", "composed").check().out)
                self.panal("rmi", "composed").check()


class RegistryTest(MultiPlatformCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.registry = Registry(cls.host).start()

    def index(self, repository, tag="1"):
        """Returns the digest of the index in the registry, and the architectures that it lists."""
        body = self.registry.manifest(repository, tag)[2]
        return digest_of(body), [entry["platform"]["architecture"] for entry in json.loads(body)["manifests"]]

    def put_attested_index(self, repository, *architectures):
        images = [self.registry.put_image(repository, "only-" + name, [{"platform": name.encode()}], architecture=name) for name in architectures]
        attestations = []
        for image in images:
            statement = json.dumps({"subject": image["digest"]}).encode()
            manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": {"mediaType": CONFIG, "digest": self.registry.put_blob(repository, b"{}"), "size": 2},
                        "layers": [{"mediaType": "application/vnd.in-toto+json", "digest": self.registry.put_blob(repository, statement), "size": len(statement)}]}
            attestations.append({**self.registry.put_manifest(repository, "attestation", manifest), "platform": {"os": "unknown", "architecture": "unknown"},
                                 "annotations": {"vnd.docker.reference.type": "attestation-manifest", "vnd.docker.reference.digest": image["digest"]}})
        return self.registry.put_index(repository, "1", images + attestations)["digest"]

    def test_a_build_is_pushed_whole(self):
        name = self.registry.name + "/built:1"
        image_id = self.build_app(name)
        pushed = self.docker("push", name).check().out
        digest, architectures = self.index("built")
        self.assertEqual(architectures, ["amd64", "arm64"])
        self.assertIn("digest: " + digest, pushed)
        self.assertIn("digest: " + digest, self.panal("push", name).check().out)
        self.assertEqual(self.host.inspect(name, "image")["RepoDigests"], [f"{self.registry.name}/built@{digest}"])
        self.assertIn("Image is up to date", self.panal("pull", "--platform", "linux/arm64", name).check().out)
        self.assertEqual(self.listed(), {image_id: [name]})

        self.panal("tag", name, name + "-arm").check()
        self.docker("push", "--platform", "linux/arm64", name + "-arm").check()
        self.assertEqual(json.loads(self.registry.manifest("built", "1-arm")[2])["config"]["digest"],
                         self.host.api("GET", f"/images/{name}/json?" + platform_query("arm64")).json["Id"])

    def test_a_second_platform_joins_the_name_and_the_digest_survives(self):
        before = self.blobs()
        digest, name, archive = self.put_attested_index("pulled", "amd64", "arm64"), self.registry.name + "/pulled:1", self.host.scratch + "/pulled.tar"
        self.docker("pull", name).check()
        self.assertEqual(self.image_id(name), json.loads(self.registry.manifest("pulled", "only-amd64")[2])["config"]["digest"])
        self.docker("pull", "--platform", "linux/arm64", name).check()
        self.assertEqual((self.listed(), self.stored(name)), ({digest: [name]}, ["amd64", "arm64"]))
        self.assertEqual(self.platform_file(name, "amd64"), "amd64")

        self.panal("save", "-o", archive, name).check()
        self.panal("rmi", name).check()
        self.assertEqual(self.blobs() - before, set())
        self.panal("load", "-i", archive).check()
        self.panal("tag", name, self.registry.name + "/copy:1").check()
        self.panal("push", self.registry.name + "/copy:1").check()
        self.assertEqual(self.index("copy"), (digest, ["amd64", "arm64", "unknown", "unknown"]))

    def test_a_push_leaves_out_the_platforms_that_were_not_pulled(self):
        self.put_attested_index("three", "amd64", "arm64", "s390x")
        name, copy = self.registry.name + "/three:1", self.registry.name + "/two:1"
        for platform in BOTH.split(","):
            self.panal("pull", "--platform", platform, name).check()
        self.panal("tag", name, copy).check()
        self.assertIn("Not pushing platforms that are not stored here: linux/s390x", self.panal("push", copy).check().out)
        self.assertEqual(self.index("two")[1], ["amd64", "arm64", "unknown", "unknown"])

    def test_a_build_pulls_its_base_for_each_platform(self):
        self.put_attested_index("base", "amd64", "arm64")
        base = self.registry.name + "/base:1"
        app = self.folder({"Dockerfile": f"FROM {base}\nENV A=1\n"})
        self.panal("build", "--platform", "linux/arm64,linux/amd64", "-t", "child", app).check()
        self.assertEqual([self.platform_file("child", name) for name in ("amd64", "arm64")], ["amd64", "arm64"])
        self.assertIn("amd64", self.stored(base), "the base can run here, although arm64 was built first")

"""What becomes of a build with today's clients: archives, folders, a registry, several platforms; and what is asked of one without building it."""

import hashlib
import json
import os
import subprocess
import tarfile

from builder.test_buildkit import APP, BuildKitCase
from lab import until
from registry import Registry, tar_of

CROSS = """FROM --platform=$BUILDPLATFORM alpine AS tools
ARG TARGETARCH
RUN echo for $TARGETARCH > /arch
FROM scratch
COPY --from=tools /arch /arch
"""


class OutputTest(BuildKitCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.registry = Registry(cls.host).start()

    def path(self, name):
        return os.path.join(self.host.folder, name)

    def test_an_archive_is_an_image_elsewhere(self):
        app = self.folder(APP)
        for kind in ("docker", "oci"):
            archive = self.path(kind + ".tar")
            self.build("-o", f"type={kind},dest={archive},name=packed:{kind}", app).check()
            self.assertFails(self.docker("image", "inspect", f"packed:{kind}"), "No such image")
            self.docker("load", "-i", archive).check()
            self.assertEqual(self.docker("run", "--rm", f"packed:{kind}").check().out, "hello\none\n")

    def test_a_file_from_before_1970_is_copied(self):
        context = self.folder({"Dockerfile": "FROM alpine\nCOPY old /old\n", "old": "text"})
        os.utime(os.path.join(context, "old"), ns=(0, -1_500_000_000))
        self.build("-t", "old", context).check()
        self.assertEqual(self.docker("run", "--rm", "old", "cat", "/old").check().out, "text")

    def test_pushed_by_the_build(self):
        name, facts = f"{self.registry.name}/pushed:1", self.path("facts.json")
        self.build("--push", "-t", name, "--metadata-file", facts, self.folder(APP)).check()
        self.docker("rmi", name).check()
        self.docker("pull", name).check()
        self.assertEqual(self.docker("run", "--rm", name).check().out, "hello\none\n")
        with open(facts) as file:
            digest = json.load(file)["containerimage.digest"]
        self.assertIn(digest, self.docker("image", "inspect", "-f", "{{.RepoDigests}}", name).check().out)
        self.assertFails(self.build("--push", "-t", "127.0.0.1:1/nobody:1", self.folder(APP)), "127.0.0.1:1")

    def test_an_imported_cache_follows_the_files_of_a_bind_mount(self):
        cache = self.path("bind-cache")
        def build(content, *options):
            self.docker("builder", "prune", "-af").check()
            app = self.folder({"Dockerfile": "FROM alpine\nRUN --mount=type=bind,target=/src cp /src/input /output\n", "input": content})
            steps = self.steps(self.build(*options, "-t", "bound", app).check())
            output = self.docker("run", "--rm", "bound", "cat", "/output").check().out
            self.docker("rmi", "bound").check()
            return output, [end for name, end in steps.items() if "RUN" in name]
        build("one", "--cache-to", f"type=local,dest={cache}")
        self.assertEqual(build("one", "--cache-from", f"type=local,src={cache}"), ("one", ["CACHED"]))
        self.assertEqual(build("two", "--cache-from", f"type=local,src={cache}"), ("two", ["DONE"]))

    def test_a_cache_elsewhere(self):
        app, folder = self.folder(APP), self.path("cache")
        for kind, where in ("registry", f"ref={self.registry.name}/cache:1"), ("local", f"dest={folder}"):
            self.build("--cache-to", f"type={kind},mode=max,{where}", app).check()
            self.docker("builder", "prune", "-af").check()
            again = self.build("--cache-from", f"type={kind},{where.replace('dest', 'src')}", "-t", "again", app).check()
            done = {name: end for name, end in self.steps(again).items() if "/" in name}
            self.assertEqual({name for name, end in done.items() if end != "CACHED"}, {name for name in done if "FROM" in name}, f"{kind}: {again.err}")
            self.assertEqual(self.docker("run", "--rm", "again").check().out, "hello\none\n")
            self.docker("rmi", "again").check()
            self.docker("builder", "prune", "-af").check()
        first = self.build("--cache-from", f"{self.registry.name}/nothing:1", app).check()
        self.assertIn("importing cache manifest from", first.err)

    def test_several_platforms(self):
        app, out = self.folder({"Dockerfile": CROSS}, "cross"), self.path("out")
        both = ("--platform", "linux/amd64,linux/arm64")
        result = self.build(*both, "-o", out, app).check()
        self.assertIn("[linux/arm64 tools 2/2] RUN echo for", result.err)
        for architecture in ("amd64", "arm64"):
            with open(f"{out}/linux_{architecture}/arch") as file:
                self.assertEqual(file.read(), f"for {architecture}\n")
        self.build(*both, "-o", f"type=tar,dest={out}.tar", app).check()
        with tarfile.open(out + ".tar") as packed:
            self.assertEqual(packed.extractfile("linux_arm64/arch").read(), b"for arm64\n")
        self.build(*both, "-o", f"type=oci,dest={out}.oci,name=cross:1", app).check()
        self.docker("load", "--platform", "linux/arm64", "-i", out + ".oci").check()
        self.assertEqual(self.docker("image", "inspect", "-f", "{{.Architecture}}", "cross:1").check().line, "arm64")
        self.assertFails(self.build(*both, "-o", f"type=local,dest={out},platform-split=false", app), "platform-split=false is not supported")

    def test_one_name_for_several_platforms(self):
        name = f"{self.registry.name}/cross:1"
        self.build("--platform", "linux/amd64,linux/arm64", "--push", "-t", name, self.folder({"Dockerfile": CROSS}, "cross")).check()
        for architecture in ("arm64", "amd64"):
            self.docker("pull", "--platform", "linux/" + architecture, name).check()
            self.assertEqual(self.docker("image", "inspect", "-f", "{{.Architecture}}", name).check().line, architecture)


class RemoteDriverTest(BuildKitCase):
    def test_a_builder_by_address(self):
        self.docker("buildx", "create", "--name", "far", "--driver", "remote", "unix://" + self.host.socket).check()
        self.docker("buildx", "build", "--builder", "far", "--load", "--progress=plain", "-t", "far", self.folder(APP)).check()
        self.assertEqual(self.docker("run", "--rm", "far").check().out, "hello\none\n")
        self.docker("buildx", "rm", "far").check()


class QueryTest(BuildKitCase):
    ASKED = """# VERSION of the program
ARG VERSION=3
FROM alpine:$VERSION AS base
FROM base AS app
ARG NAME=app-$VERSION
RUN --mount=type=secret,id=key,required=true true
"""

    def test_what_a_dockerfile_offers(self):
        app = self.folder({"Dockerfile": self.ASKED}, "asked")
        outline = self.docker("build", "--call=outline", app).check().out
        for line in (r"VERSION +3 +of the program", r"NAME +app-", r"key +true"):
            self.assertRegex(outline, line)
        targets = self.docker("build", "--call=targets", app).check().out
        self.assertRegex(targets, r"(?s)base.*app \(default\)")

    def test_builds_of_the_past(self):
        app = self.folder({"Dockerfile": "FROM alpine\nRUN echo said && exit 3\n"}, "past")
        self.assertFails(self.build(app), "exit code: 3")
        self.host.restart()
        listed = self.docker("buildx", "history", "ls", "--format", "{{.Ref}} {{.Status}}").check().lines
        ref, status = listed[0].split()
        self.assertEqual(status, "Error")
        self.assertIn("said", self.docker("buildx", "history", "logs", ref, "--progress=plain").err)
        self.assertIn("exit code: 3", self.docker("buildx", "history", "inspect", ref).check().out)
        self.docker("buildx", "history", "rm", ref).check()
        self.assertNotIn(ref, self.docker("buildx", "history", "ls").check().out)

    def test_some_of_the_cache(self):
        self.build("-t", "kept", self.folder(APP)).check()
        for kind in ("regular", "source.local"):
            self.assertIn(kind, self.docker("buildx", "du", "--verbose", "--filter", "type=" + kind).check().out)
        self.docker("buildx", "prune", "-f", "--filter", "type=source.local").check()
        left = self.docker("buildx", "du", "--verbose").check().out
        self.assertIn("regular", left)
        self.assertNotIn("source.local", left)


class EditedContextTest(BuildKitCase):
    """After a file has changed its size, COPY writes its layer before it knows whether the step is cached."""

    STEP = "[2/2] COPY . /app"

    def setUp(self) -> None:
        super().setUp()
        # The large file fills the pipes, so that a layer can be aborted halfway.
        self.app = self.folder({"Dockerfile": "FROM alpine\nCOPY . /app\n", "large": os.urandom(3_000_000).hex()})
        self.addCleanup(self.docker, "builder", "prune", "-af")

    def build_with(self, text: str, name: str, expected_end: str) -> str:
        with open(os.path.join(self.app, "edited"), "w") as file:
            file.write(text)
        result = self.build("-t", name, self.app).check()
        self.assertEqual(self.steps(result)[self.STEP], expected_end, result.err)
        return str(self.host.inspect(name, "image")["Id"])

    def stored(self, directory: str) -> list[str]:
        return sorted(os.listdir(os.path.join(self.host.data_root, directory)))

    def assertContent(self, name: str, text: str) -> None:
        with open(os.path.join(self.app, "large"), "rb") as file:
            digest = hashlib.sha256(file.read()).hexdigest()
        script = "sha256sum large && stat -c %h large && cat edited"
        self.assertEqual(self.docker("run", "--rm", "-w", "/app", name, "sh", "-c", script).check().lines, [f"{digest}  large", "1", text])

    def test_a_revert_is_cached_and_leaves_no_files(self) -> None:
        first = self.build_with("one", "reverted:1", "DONE")
        self.assertNotEqual(self.build_with("longer", "reverted:2", "DONE"), first)
        layers, blobs = self.stored("layers"), self.stored("blobs/sha256")
        self.assertEqual(self.build_with("one", "reverted:3", "CACHED"), first)
        self.assertEqual((self.stored("layers"), self.stored("blobs/sha256"), self.stored("ingest")), (layers, blobs, []))
        self.assertContent("reverted:3", "one")
        self.build_with("longer", "reverted:4", "CACHED")

    def test_the_layer_equals_that_of_a_build_without_cache(self) -> None:
        epoch = ("--build-arg", "SOURCE_DATE_EPOCH=1000")
        self.build(*epoch, self.app).check()
        with open(os.path.join(self.app, "large"), "a") as file:
            file.write("more")
        edited = self.docker("build", "-q", *epoch, self.app).check().line
        self.assertEqual(self.docker("build", "-q", "--no-cache", *epoch, self.app).check().line, edited)

    def test_the_image_survives_prune_restart_save_and_push(self) -> None:
        registry = Registry(self.host).start()
        name = f"{registry.name}/edited:2"
        self.build_with("one", "edited:1", "DONE")
        image = self.build_with("longer", name, "DONE")
        self.docker("rmi", "edited:1").check()
        self.docker("builder", "prune", "-af").check()
        self.host.restart()
        self.assertContent(name, "longer")

        archive = os.path.join(self.host.folder, "edited.tar")
        self.docker("save", "-o", archive, name).check()
        self.docker("push", name).check()
        for command in (("load", "-i", archive), ("pull", name)):
            self.docker("rmi", name).check()
            self.docker(*command).check()
            self.assertEqual(self.host.inspect(name, "image")["Id"], image)
            self.assertContent(name, "longer")


class BuildCleanupTest(BuildKitCase):
    def test_no_container_mount_or_empty_layer_outlives_a_build(self) -> None:
        dockerfile = "FROM alpine\nWORKDIR /etc\nCOPY file /\nRUN --mount=from=alpine,target=/base touch /made\n"
        self.build("-t", "tidy", self.folder({"Dockerfile": dockerfile, "file": "x"})).check()
        layers = [len(self.host.inspect(name, "image")["RootFS"]["Layers"]) for name in ("alpine", "tidy")]
        self.assertEqual(layers[1] - layers[0], 2)
        self.assertEqual(len(os.listdir(os.path.join(self.host.data_root, "layers"))), layers[1])
        self.assertCode(self.build(self.folder({"Dockerfile": dockerfile + "RUN false\n", "file": "x"})), 1)
        self.assertEqual(self.host.containers(), [])
        self.assertLessEqual(set(os.listdir(os.path.join(self.host.data_root, "builds"))), {"cache", "contexts", "history"})
        self.assertNotIn("/builds/", self.host.run_in("cat", "/proc/self/mountinfo").check().out)


class UnpackerThreadsTest(BuildKitCase):
    def test_the_hashing_thread_is_confined_like_the_first(self) -> None:
        describe = 'echo $(grep -E "^(CapEff|NoNewPrivs|Seccomp):" $t/status; ls -A $t/root)'
        script = f"for t in /proc/[0-9]*/task/*; do grep -qx panal-unpack $t/comm && {describe}; done"

        def threads() -> list[str]:
            lines: list[str] = self.host.run_in("sh", "-c", script).lines
            return lines if len(lines) == 2 and all("Seccomp: 2" in line for line in lines) else []

        sender = self.host.stream("load", stdin=True)
        self.addCleanup(sender.stop)
        sender.send(tar_of({"half": bytes(1 << 20)})[:500_000])
        for line in until(threads, "both threads have the seccomp filter"):
            # The root holds at most the file that is being received.
            self.assertRegex(line, r"^CapEff: 000000008800001b NoNewPrivs: 1 Seccomp: 2( 0)?$")


class LargeLoadTest(BuildKitCase):
    def test_blobs_that_are_written_back_early_arrive_intact(self) -> None:
        app = self.folder({"Dockerfile": "FROM alpine\nCOPY a /\nCOPY b /\n", "a": os.urandom(5 << 20).hex(), "b": os.urandom(5 << 20).hex()})
        archive = os.path.join(self.host.folder, "large.tar")
        self.build("-o", f"type=docker,dest={archive},name=large", app).check()
        self.docker("builder", "prune", "-af").check()
        for _ in range(2):  # The second load finds all blobs in the store.
            self.docker("load", "-i", archive).check()
        self.host.restart()
        expected = subprocess.run(["sha256sum", "a", "b"], cwd=app, check=True, capture_output=True, text=True).stdout
        self.assertEqual(self.docker("run", "--rm", "large", "sha256sum", "a", "b").check().out, expected)
        self.assertEqual(os.listdir(os.path.join(self.host.data_root, "ingest")), [])

"""What becomes of a build with today's clients: archives, folders, a registry, several platforms; and what is asked of one without building it."""

import json
import os
import tarfile

from builder.test_buildkit import APP, BuildKitCase
from registry import Registry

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

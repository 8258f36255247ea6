"""What Debian's buildx, the current buildx and `panal build` can ask of the builder, and what it keeps of a context."""

import json
import os
import subprocess
import unittest

import lab
from builder.test_buildkit import BuildKitCase
from cli.test_commands import called_docker
from registry import Registry, tar_of

COPY_CONFIG = "FROM scratch\nCOPY config /\n"
COPY_EXTRA = "FROM scratch\nCOPY --from=extra . /\n"

PRIVATE_SERVER = """
import http.server, os, sys
class Private(http.server.SimpleHTTPRequestHandler):
    def do_GET(self):
        if self.headers["Authorization"] == "basic eC1hY2Nlc3MtdG9rZW46dDBrZW4=":  # x-access-token:t0ken
            return super().do_GET()
        self.send_error(403)
os.chdir(sys.argv[1])
http.server.HTTPServer(("127.0.0.1", 8098), Private).serve_forever()
"""


class ClientChecks:
    """The tests that every client runs."""

    def path(self, *names):
        return os.path.join(self.host.scratch, *names)

    def exported(self, *arguments):
        """Builds into a new directory and returns its files."""
        output = self.folder({}, "output")
        self.build("-o", output, *arguments).check()
        files = {}
        for name in os.listdir(output):
            with open(os.path.join(output, name)) as file:
                files[name] = file.read()
        return files

    def project(self, name, content, mtime_ns, dockerfile=COPY_CONFIG):
        root = self.folder({"Dockerfile": dockerfile, "config": content}, name)
        os.utime(os.path.join(root, "config"), ns=(mtime_ns, mtime_ns))
        return root

    def test_files_of_the_same_size_and_mtime_stay_with_their_project(self):
        precise, coarse = 1_700_000_000_123_456_789, 1_700_000_000_000_000_000
        for name, mtime in ("shop", precise), ("blog", precise), ("shop/app", coarse), ("blog/app", coarse):
            self.assertEqual(self.exported(self.project(name, name, mtime)), {"config": name})

    def test_a_file_that_returns_to_an_earlier_size_and_mtime(self):
        for content, mtime in ("one", 1_000_000_001), ("two", 2_000_000_001), ("six", 1_000_000_001):
            self.assertEqual(self.exported(self.project("again", content, mtime)), {"config": content})

    def test_a_named_directory_has_its_own_dockerignore(self):
        extra = self.folder({".dockerignore": ".dockerignore\nsecret", "public": "p", "secret": "s"}, "extra")
        app = self.folder({"Dockerfile": COPY_EXTRA})
        self.assertEqual(self.exported("--build-context", "extra=" + extra, app), {"public": "p"})

    def test_an_oci_layout_as_output_and_as_context(self):
        layout = self.path("layout")
        self.build("-o", f"type=oci,tar=false,dest={layout}", self.project("first", "in a layout", 1)).check()
        self.docker("builder", "prune", "-af").check()
        app = self.folder({"Dockerfile": "FROM docker.io/library/base:latest\n"})
        self.assertEqual(self.exported("--build-context", "base=oci-layout://" + layout, app), {"config": "in a layout"})

    def test_push_with_hints_and_a_second_output(self):
        name = self.registry.name + "/app:1"
        hints = "--cache-to", "type=gha", "--cache-from", "type=gha", "--build-arg", "BUILDKIT_SYNTAX=docker/dockerfile:1"
        self.assertEqual(self.exported("--push", "-t", name, *hints, self.project("app", "pushed", 1)), {"config": "pushed"})
        self.docker("rmi", name).check()
        self.docker("pull", name).check()

    def test_a_failure_in_a_long_dockerfile(self):
        app = self.folder({"Dockerfile": "FROM alpine\n" + ("#" + "x" * 99 + "\n") * 900 + "RUN exit 3 # " + "y" * 100 + "\n"})
        self.assertFails(self.build(app), "Dockerfile:902", ">>> RUN exit 3", "exit code: 3")


class ClientCase(BuildKitCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.registry = Registry(cls.host).start()


class DebianBuildxTest(ClientChecks, ClientCase):
    def solve(self, request):
        """Sends one Control.Solve call to the engine's socket and returns the response's headers and trailers."""
        frame = b"\0" + len(request).to_bytes(4, "big") + request
        command = ["curl", "-sS", "-m", "30", "--http2-prior-knowledge", "--unix-socket", self.host.socket, "-H", "content-type: application/grpc",
                   "--data-binary", "@-", "-D", "-", "-o", os.devnull, "http://localhost/moby.buildkit.v1.Control/Solve"]
        return subprocess.run(command, input=frame, stdout=subprocess.PIPE, check=True).stdout.decode()

    def test_what_the_builder_rejects(self):
        app = self.project("app", "x", 1)
        self.assertFails(self.build("--build-arg", "BUILDKIT_SYNTAX=example/other", app), "the frontend example/other is not supported")
        self.assertFails(self.build("--provenance=true", app), "Attestations are not supported")
        self.assertFails(self.build("--cache-to", "type=azblob", app), "--cache-to type=azblob is not supported")
        with_one_operation = b"\x0a\x01a" + b"\x12\x03\x0a\x01\x00"
        self.assertRegex(self.solve(with_one_operation), "grpc-status: 2\\s+grpc-message: LLB.+definitions")

    def test_an_empty_definition_is_solved(self):
        self.assertIn("grpc-status: 0", self.solve(b"\x0a\x01b" + b"\x12\x00"))

    def test_an_option_without_effect_gives_a_warning(self):
        result = self.build("-o", "type=image,compression=zstd", self.project("app", "x", 1)).check()
        self.assertIn("--output with compression=zstd has no effect", result.err)


class PanalBuildTest(ClientChecks, ClientCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.host.client = called_docker(cls.host.folder)

    def test_named_directories_of_one_name_do_not_share_a_copy(self):
        app = self.folder({"Dockerfile": "FROM scratch\nCOPY --from=extra config /\n"})
        for name in "shop/extra", "blog/extra":
            extra = self.project(name, name, 1_000_000_001)
            self.assertEqual(self.exported("--build-context", "extra=" + extra, app), {"config": name})


@unittest.skipUnless(os.path.exists(lab.CURRENT_CLIENTS), lab.NO_CURRENT_CLIENTS)
class CurrentBuildxTest(ClientChecks, ClientCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.host.use_clients(lab.CURRENT_CLIENTS)

    def test_remote_contexts_and_a_remote_dockerfile(self):
        site = self.folder({"Dockerfile": COPY_CONFIG, "work/Dockerfile": COPY_CONFIG, "work/config": "git"}, "site")
        with open(os.path.join(site, "context.tar"), "wb") as file:
            file.write(tar_of({"Dockerfile": COPY_CONFIG.encode(), "config": b"tar"}))
        git = "git -c user.name=test -c user.email=test@example.invalid"
        subprocess.run(f"{git} init -q -b main && {git} add . && {git} commit -qm first", shell=True, check=True, cwd=site + "/work")
        self.registry.spawn("/usr/bin/python3", "-m", "http.server", "--bind", "127.0.0.1", "--directory", site, "8099", log="http.log")
        self.registry.spawn("/usr/bin/git", "daemon", "--listen=127.0.0.1", "--export-all", "--base-path=" + site, log="git.log")
        self.registry.wait_port(8099)
        self.registry.wait_port(9418)
        self.assertEqual(self.exported("http://127.0.0.1:8099/context.tar"), {"config": "tar"})
        self.assertEqual(self.exported("git://127.0.0.1/work#main"), {"config": "git"})

        subprocess.run("git clone -q --bare work private.git && git -C private.git update-server-info", shell=True, check=True, cwd=site)
        self.registry.spawn("/usr/bin/python3", "-c", PRIVATE_SERVER, site, log="private.log")
        self.registry.wait_port(8098)
        private = "http://127.0.0.1:8098/private.git"
        token = self.folder({"token": "t0ken\n"}, "secrets") + "/token"
        self.assertFails(self.build(private), "403")
        self.assertEqual(self.exported("--secret", "id=GIT_AUTH_TOKEN,src=" + token, private), {"config": "git"})

        local = self.folder({"config": "local"})
        self.assertEqual(self.exported("-f", "http://127.0.0.1:8099/Dockerfile", local), {"config": "local"})

    def test_compose_pushes_a_build_with_an_additional_context(self):
        name = self.registry.name + "/composed:1"
        service = {"image": name, "build": {"context": ".", "additional_contexts": {"extra": "./extra"}, "cache_to": ["type=gha"]}}
        app = self.folder({"Dockerfile": COPY_EXTRA, "extra/file": "x", "compose.yaml": json.dumps({"services": {"app": service}})})
        self.docker("compose", "-f", app + "/compose.yaml", "build", "--push").check()
        self.docker("rmi", name).check()
        self.docker("pull", name).check()

    def test_a_bake_of_two_platforms_with_a_base_and_index_annotations(self):
        platforms = ["linux/amd64", "linux/arm64"]
        app = self.folder({"base": "FROM scratch\nARG TARGETARCH\nCOPY <<EOF /arch\n$TARGETARCH\nEOF\n", "Dockerfile": "FROM base\n"})
        targets = {
            "base": {"context": app, "dockerfile": "base", "platforms": platforms},
            "app": {"context": app, "contexts": {"base": "target:base"}, "platforms": platforms, "annotations": ["index:a=b"],
                    "output": [f"type=oci,tar=false,dest={app}/layout"]},
            "files": {"context": app, "contexts": {"base": "target:base"}, "platforms": platforms, "output": [f"{app}/files"]},
        }
        self.docker("buildx", "bake", "--allow=fs=" + app, "-f", "-", "app", "files", input=json.dumps({"target": targets})).check()
        with open(app + "/files/linux_arm64/arch") as file:
            self.assertEqual(file.read(), "arm64\n")
        with open(app + "/layout/index.json") as file:
            digest = json.load(file)["manifests"][0]["digest"]
        with open(app + "/layout/blobs/" + digest.replace(":", "/")) as file:
            index = json.load(file)
        self.assertEqual((index["annotations"], len(index["manifests"])), ({"a": "b"}, 2))

"""POST /build with both builders. The expected values were measured on Docker 28.5."""

import base64
import concurrent.futures
import json
import os
import socket

from case import EngineCase, SwarmCase
from lab import until
from registry import Registry, tar_of


class ApiCase(EngineCase):
    def post(self, query, dockerfile, **files):
        """The messages of the response."""
        body = tar_of({"Dockerfile": dockerfile.encode(), **files})
        response = self.host.api("POST", "/build?" + query, body, {"Content-Type": "application/x-tar"}).expect()
        return [json.loads(line) for line in response.body.splitlines()]

    def build(self, query, dockerfile, **files):
        """Builds the image `built` and returns the messages."""
        messages = self.post("t=built&" + query, dockerfile, **files)
        self.assertNotIn("error", messages[-1])
        return messages

    def run_built(self, script):
        return self.docker("run", "--rm", "--network", "none", "built", "sh", "-c", script).check().lines

    def image(self, name="built"):
        return self.host.api("GET", f"/images/{name}/json").expect().json


def trace(messages):
    return b"".join(base64.b64decode(message["aux"]) for message in messages if message.get("id") == "moby.buildkit.trace")


class BuildKitBuilderTest(ApiCase):
    def test_progress_then_the_image_id(self):
        dockerfile = "FROM alpine\nARG A\nCOPY f /f\nRUN echo $A-$((6*7)) | tee /out\n"
        query = 'version=2&buildargs={"A":"a"}&labels={"l":"v"}'
        messages = self.build(query, dockerfile, f=b"file\n")
        self.assertIn(b"a-42", trace(messages))
        self.assertEqual(messages[-1], {"id": "moby.image.id", "aux": {"ID": self.image()["Id"]}})
        self.assertEqual(self.run_built("cat /f /out"), ["file", "a-42"])
        self.assertEqual(self.image()["Config"]["Labels"], {"l": "v"})
        self.host.restart()
        self._engine_at_start = self.host.engine_pid
        self.assertEqual(self.build(query + "&q=1", dockerfile, f=b"file\n"), [{"stream": messages[-1]["aux"]["ID"] + "\n"}])

    def test_errors_end_the_stream(self):
        for query, dockerfile, error in (
                ("", "FROM alpine\nRUN exit 3\n", 'process "/bin/sh -c exit 3" did not complete successfully: exit code: 3'),
                ("", "FROM alpine\nRUNX a\n", "dockerfile parse error on line 2: unknown instruction: RUNX (did you mean RUN?)"),
                ("&dockerfile=no", "FROM alpine\n", "failed to read dockerfile: open no: no such file or directory"),
                ("", "FROM alpine\nRUN --mount=type=bind true\n", 'invalid mount target "/"')):
            self.assertEqual(self.post("version=2" + query, dockerfile)[-1], {"errorDetail": {"message": error}, "error": error})
        self.assertEqual(self.host.containers(), [])

    def test_a_dockerfile_that_another_request_uploads(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            upload = pool.submit(self.host.api, "POST", "/build?version=2&buildid=upload-request:b1", b"FROM alpine\nLABEL a=uploaded\n")
            self.host.api("POST", "/build?version=2&t=built&buildid=b1&remote=upload-request").expect()
            upload.result().expect()
        self.assertEqual(self.image()["Config"]["Labels"], {"a": "uploaded"})

    def test_the_body_of_a_session_request_is_discarded(self):
        settings, settings_ack = bytes([0, 0, 0, 4, 0, 0, 0, 0, 0]), bytes([0, 0, 0, 4, 1, 0, 0, 0, 0])
        for body in b"Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n", b"Content-Length: 2\r\n\r\n{}":
            with socket.socket(socket.AF_UNIX) as client:
                client.settimeout(30)
                client.connect(self.host.socket)
                client.sendall(b"POST /session HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nX-Docker-Expose-Session-Uuid: s\r\n" + body)
                received = client.recv(4096)
                client.sendall(settings)
                while settings_ack not in received:
                    chunk = client.recv(4096)
                    self.assertTrue(chunk, "the daemon closed the session")
                    received += chunk

    def test_cancel(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            build = pool.submit(self.post, "version=2&buildid=b2", "FROM alpine\nRUN sleep 1000\n")
            until(lambda: self.host.containers(all=False), "the step runs")
            self.host.api("POST", "/build/cancel?id=b2").expect()
            self.assertEqual(build.result()[-1]["error"], "context canceled")

    def test_workdir_as_written(self):
        for steps, expected in ("WORKDIR /a/", "/a/"), ("WORKDIR /a/\nWORKDIR b/", "/a/b"), ("ARG W\nWORKDIR $W", "/"), ("WORKDIR /x/\nWORKDIR $W", "/x/"):
            self.build("version=2", f"FROM alpine\n{steps}\n")
            self.assertEqual(self.image()["Config"]["WorkingDir"], expected)
        self.assertEqual(self.run_built("pwd"), ["/x"])
        self.build("version=1", "FROM alpine\nWORKDIR /a/\n")
        self.assertEqual(self.image()["Config"]["WorkingDir"], "/a")

    def test_mounts_and_copies(self):
        self.build("version=2", """FROM alpine
WORKDIR /src
ARG P=/a,b
RUN --mount=type=bind --mount=type=tmpfs,target=$P cat f > /out && grep -c ' /a,b ' /proc/mounts >> /out \\
    && mkdir /real && ln -s real /alias && echo app:x:70:80::/: >> /etc/passwd
COPY --link f /tmp/f
COPY --link f /alias/f
COPY --link --chown=app f /var/www/f
""", f=b"file\n")
        self.assertEqual(self.run_built("cat /out /real/f; stat -c '%a %u:%g' /tmp /var /var/www"),
                         ["file", "1", "file", "1777 0:0", "755 0:0", "755 70:80"])

    def test_a_step_can_execute_from_a_tmpfs_and_resolve_its_hostname(self):
        self.build("version=2", """FROM alpine
RUN --network=none hostname -i > /out
USER nobody
RUN --mount=type=tmpfs,target=/t cp /bin/busybox /t/true && /t/true
""")
        self.assertEqual(self.run_built("cat /out"), ["127.0.0.1"])

    def test_the_init_layer(self):
        """Only the classic builder's steps see it, and it gets into no layer."""
        for version, expected in ("1", ["/.dockerenv", "/etc/mtab"]), ("2", []):
            self.build("nocache=1&version=" + version, "FROM alpine\nRUN ls /.dockerenv /etc/mtab > /etc/out; true\n")
            self.assertEqual(self.run_built("cat /etc/out"), expected)
            self.assertEqual(os.listdir(self.image()["GraphDriver"]["Data"]["UpperDir"]), ["etc"])
            self.assertEqual(os.listdir(self.image()["GraphDriver"]["Data"]["UpperDir"] + "/etc"), ["out"])

    def test_two_thousand_variables_make_few_images(self):
        self.docker("builder", "prune", "-af").check()
        before = len(self.host.api("GET", "/images/json?all=1").json)
        dockerfile = "FROM alpine\n" + "".join(f"ARG A{i}={i}\nENV E{i}=$A{i}\n" for i in range(1000)) + "RUN echo $A999 > /out\nLABEL a=b\n"
        first = self.build("version=2", dockerfile)[-1]
        self.assertLess(len(self.host.api("GET", "/images/json?all=1").json) - before, 50)
        self.assertEqual(self.run_built("cat /out; echo $E0 $E999"), ["999", "0 999"])
        self.assertEqual(len(self.host.api("GET", "/images/built/history").json), 2003)
        self.assertEqual(self.build("version=2", dockerfile)[-1], first)


class ClassicBuilderTest(ApiCase):
    def test_squash(self):
        self.build("squash=1", """FROM alpine
RUN mkdir /d && echo secret > /d/secret && echo 1 > /d/kept && ln /d/kept /d/linked && rm -r /usr/local
RUN rm /d/secret /etc/shells && mkdir /usr/local && touch /usr/local/new && chmod 750 /d
ENV a=b
""")
        self.assertEqual(len(self.image()["RootFS"]["Layers"]), 2)
        self.assertEqual(self.run_built("ls /d /usr/local | xargs; stat -c %a /d; stat -c %h /d/kept; test -e /etc/shells || echo $a"),
                         ["/d: kept linked /usr/local: new", "750", "2", "b"])
        history = self.host.api("GET", "/images/built/history").json
        self.assertEqual((len(history), history[0]["Comment"][:13]), (5, "merge sha256:"))

    def test_cache_from_replaces_the_local_cache(self):
        dockerfile = "FROM alpine\nLABEL a=cached\n"
        self.build("", dockerfile)
        self.assertIn("Using cache", str(self.build('cachefrom=["built"]', dockerfile)))
        self.assertNotIn("Using cache", str(self.build('cachefrom=["nosuch"]', dockerfile)))

    def test_the_container_of_a_failed_step_stays(self):
        self.post("", "FROM alpine\nRUN true\nRUN echo clue > /clue; false\n")
        [container] = self.host.api("GET", "/containers/json?all=1").json
        self.assertIn("clue", self.docker("cp", container["Id"] + ":/clue", "-").check().out)

    def test_an_unnamed_stage_is_built(self):
        messages = self.build("", "FROM alpine AS one\nONBUILD ENV a=b\nFROM one\nLABEL n=2\nFROM one\nLABEL n=3\n")
        self.assertEqual(len([message for message in messages if "aux" in message]), 3)


class FollowTagTest(SwarmCase):
    managers, workers = 1, 1

    def test_nothing_changes_while_the_registry_is_down(self):
        manager = self.cluster.host(1)
        registry = Registry(manager).start()
        name = registry.name + "/app:1"
        self.docker("tag", "alpine", name).check()
        self.docker("push", name).check()
        newer = name + "@" + registry.put_image("app", "1", [{"version": b"2"}])["digest"]
        registry.stop()
        self.create("app", "--no-resolve-image", "--replicas", "0", "--label", "panal.follow-tag=yes", image=newer)

        def image():
            return self.inspect("app")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]

        def lookup_failed():
            return any(name in line and "error=" in line for line in manager.engine_log(200).splitlines())
        until(lambda: image() != newer or lookup_failed(), "the leader has looked the tag up")
        self.assertEqual(image(), newer)

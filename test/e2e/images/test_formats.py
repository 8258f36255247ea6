"""Unusual but valid images and archives: file names, tar endings, indexes and old configs."""

import io
import json
import os
import platform
import shutil
import tarfile
import unittest

from mock_registry import OpenRegistry
from mock_web import MockWebCase
from registry import digest_of, tar_of

# Decomposed Latin and Hangul, the composed form of the first, Latin-1, and a name that needs a pax header for its length.
NAMES = [name.encode("utf-8", "surrogateescape") for name in ("cafe\u0301", "\u1112\u1161\u11ab", "caf\u00e9", "caf\udce9", "e\u0301" * 60)]


def member(name, kind=tarfile.REGTYPE, data=b"", **fields):
    info = tarfile.TarInfo(name.decode("utf-8", "surrogateescape") if isinstance(name, bytes) else name)
    info.type, info.size, info.mode = kind, len(data), 0o755
    for key, value in fields.items():
        setattr(info, key, value)
    return info, data


def archive(*members):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", format=tarfile.PAX_FORMAT, encoding="utf-8") as tar:
        for info, data in members:
            tar.addfile(info, io.BytesIO(data))
    return packed.getvalue()


def contents(data, prefix=""):
    """The files and links of an archive below `prefix`: {name: content or target}, as bytes."""
    def raw(text):
        return text.encode("utf-8", "surrogateescape")
    with tarfile.open(fileobj=io.BytesIO(data), encoding="utf-8") as tar:
        return {raw(m.name[len(prefix):]): raw(m.linkname) if m.issym() else tar.extractfile(m).read()
                for m in tar if m.name.startswith(prefix) and not m.isdir()}


def image_archive(name, *layers):
    config = {"architecture": "amd64", "os": "linux", "config": {"Cmd": ["/none"]}, "rootfs": {"type": "layers", "diff_ids": [digest_of(layer) for layer in layers]}}
    files = {f"{number}.tar": layer for number, layer in enumerate(layers)}
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": list(files)}]
    return tar_of({"manifest.json": json.dumps(manifest).encode(), "config.json": json.dumps(config).encode(), **files})


class ImageFormatTest(MockWebCase):
    images = ("alpine",)
    names = ["registry.test"]

    def setUp(self):
        super().setUp()
        self.registry = OpenRegistry(self.web)

    def create(self, image):
        return self.host.api("POST", "/containers/create", {"Image": image, "Cmd": ["/none"]}).expect().json["Id"]

    def files(self, container, directory="d"):
        return contents(self.host.api("GET", f"/containers/{container}/archive?path=/{directory}").expect().body, directory + "/")

    def pull(self, *layers):
        tag = digest_of(b"".join(layers))[7:19]
        self.registry.add_image("app", tag, list(layers))
        self.docker("pull", "registry.test/app:" + tag).check()
        return "registry.test/app:" + tag

    def test_file_names_are_bytes_in_images_and_containers(self):
        link = member(b"d/link", tarfile.SYMTYPE, linkname=NAMES[0].decode())
        layer = archive(*(member(b"d/" + name, data=name) for name in NAMES), link)
        expected = {**{name: name for name in NAMES}, b"link": NAMES[0]}
        image = self.pull(layer)
        container = self.create(image)
        self.assertEqual(self.files(container), expected)
        self.assertEqual(contents(self.host.api("GET", f"/containers/{container}/export").body, "d/"), expected)
        self.assertEqual(self.files(self.create(self.pull(layer, archive(member(b"d/.wh." + NAMES[0]))))).keys(), expected.keys() - {NAMES[0]})

        container = self.create("alpine")
        self.host.api("PUT", f"/containers/{container}/archive?path=/", layer).expect()
        self.docker("commit", container, "registry.test/committed:1").check()
        self.docker("push", "registry.test/committed:1").check()
        pushed = json.loads(self.registry.manifests["committed", "1"][1])["layers"][-1]["digest"]
        self.assertEqual(contents(self.registry.blobs[pushed], "d/"), expected)
        saved = self.docker("save", "registry.test/committed:1").check().out_bytes
        self.docker("rmi", "registry.test/committed:1").check()
        self.docker("load", input=saved).check()
        self.assertEqual(self.files(self.create("registry.test/committed:1")), expected)

    def test_file_names_are_bytes_in_builds_and_copies(self):
        context = os.path.join(self.host.scratch, "context")
        os.makedirs(context + "/d")
        self.addCleanup(shutil.rmtree, context)
        expected = {name: name for name in NAMES}
        files = {b"d/" + name: name for name in NAMES}
        files[b"a.tar"] = archive(*(member(name, data=name) for name in NAMES))
        files[b"Dockerfile"] = b"FROM scratch\nCOPY d /d\nADD a.tar /added/\n"
        for name, data in files.items():
            with open(context.encode() + b"/" + name, "wb") as file:
                file.write(data)
        for client, build in (self.docker, ["build"]), (self.docker, ["buildx", "build"]), (self.panal, ["build"]):
            with self.subTest(client=client.__name__, build=build):
                client(*build, "--no-cache", "-t", "built", context).check()
                container = self.create("built")
                self.assertEqual((self.files(container), self.files(container, "added")), (expected, expected))
                client("cp", context + "/d", container + ":/copied").check()
                self.assertEqual(self.files(container, "copied"), expected)
                client("cp", container + ":/d", context + "/back").check()
                self.assertEqual(sorted(os.listdir(context.encode() + b"/back")), sorted(NAMES))
                shutil.rmtree(context + "/back")

    def test_an_archive_may_end_without_padding(self):
        whole = archive(member("d/file", data=b"12345"))
        for size in 512 + 5, 512 + 100, 1024:
            with self.subTest(size):
                self.assertEqual(self.files(self.create(self.pull(whole[:size]))), {b"file": b"12345"})
        container = self.create("alpine")
        self.host.api("PUT", f"/containers/{container}/archive?path=/", whole[:517]).expect()
        self.assertEqual(self.files(container), {b"file": b"12345"})
        context = tar_of({"Dockerfile": b"FROM scratch\nADD a.tar /\n", "a.tar": whole[:517]})
        self.docker("build", "-t", "added", "-", input=context).check()
        self.assertEqual(self.files(self.create("added")), {b"file": b"12345"})

    def test_an_archive_that_ends_inside_an_entry_is_rejected(self):
        whole = archive(member("d/first", data=b"12345"), member("d/second"))
        for size in 512 + 4, 1024 + 300:
            with self.subTest(size):
                self.registry.add_image("cut", str(size), [whole[:size]])
                self.assertFails(self.docker("pull", f"registry.test/cut:{size}"), "failed to register layer")

    def test_paths_are_cleaned_and_symlinks_are_followed(self):
        layer = archive(member("d/usr/bin/a", data=b"a"), member("d/bin", tarfile.SYMTYPE, linkname="usr/bin"), member("d/bin/b", data=b"b"),
                        member("d/x/../up", data=b"up"), member("d/hard", tarfile.LNKTYPE, linkname="d/x/../up"))
        self.assertEqual(self.files(self.create(self.pull(layer))), {b"usr/bin/a": b"a", b"usr/bin/b": b"b", b"bin": b"usr/bin", b"up": b"up", b"hard": b"up"})

    def test_old_configs(self):
        self.registry.add_image("old", "1", [tar_of({"a": b"a"})], {"Cmd": "run this", "Entrypoint": "/start"}, "application/json")
        self.docker("pull", "registry.test/old:1").check()
        config = self.host.inspect("registry.test/old:1", "image")["Config"]
        self.assertEqual((config["Cmd"], config["Entrypoint"]), (["run this"], ["/start"]))

    @unittest.skipUnless(platform.machine() == "x86_64", "the test needs an amd64 CPU")
    def test_the_platform_is_selected_from_an_index(self):
        def entry(name, **fields):
            descriptor = self.registry.add_image("multi", name, [tar_of({"a": b"a"})], {"Cmd": [name]})
            return {**descriptor, "platform": {"os": "linux", "architecture": "amd64", **fields}} if fields else descriptor
        anything, plain, v2 = entry("any"), entry("plain", variant=""), entry("v2", variant="v2")
        cases = [([v2], [], "v2"), ([plain, v2], [], "v2"), ([v2, plain], ["--platform", "linux/amd64"], "plain"), ([anything, plain], [], "plain"),
                 ([entry("other", architecture="s390x"), anything], [], "any"), ([self.registry.add_index("multi", "inner", [plain])], [], "plain")]
        for number, (entries, options, expected) in enumerate(cases):
            with self.subTest(number):
                self.registry.add_index("multi", str(number), entries)
                self.docker("pull", *options, f"registry.test/multi:{number}").check()
                self.assertEqual(self.host.inspect(f"registry.test/multi:{number}", "image")["Config"]["Cmd"], [expected])

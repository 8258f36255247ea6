"""How layers travel, what a pull costs, and registries with rules of their own."""

import gzip
import json
import os

import lab
from registry import CONFIG, LAYER, MANIFEST, digest_of, run, tar_of
from test_registry import RegistryCase


def manifests(asked):
    return [line for line in asked if "/manifests/" in line]


class LayerTransferTest(RegistryCase):
    """A layer that lies here plain is packed while it is pushed."""

    def load_plain(self, name, *contents, others=0):
        layers = {f"{n}.tar": tar_of({f"f{n}": content}) for n, content in enumerate(contents)}
        config = json.dumps({"architecture": "amd64", "os": "linux", "config": {"Cmd": ["x"]}, "rootfs": {"type": "layers", "diff_ids": [digest_of(layer) for layer in layers.values()]}}).encode()
        listed = json.dumps([{"Config": "c.json", "RepoTags": [name], "Layers": list(layers)}]).encode()
        self.docker("load", input=tar_of({"manifest.json": listed, "c.json": config, **{f"other/{n}": b"" for n in range(others)}, **layers})).check()
        return list(layers.values())

    def last_line(self, *command):
        return self.docker("push", *command).check().lines[-1]

    def test_there_and_back(self):
        name = f"{self.name}/plain:1"
        plain = self.load_plain(name, b"much of the same " * 50000, b"little")
        before = self.host.inspect(name, "image")
        said = self.last_line(name)
        digest = said.split()[2]
        layers = json.loads(self.registry.manifest("plain", "1")[2])["layers"]
        self.assertEqual([layer["mediaType"] for layer in layers], [LAYER + "+gzip"] * 2)
        self.assertLess(layers[0]["size"], len(plain[0]) // 50)
        for layer, content in zip(layers, plain):
            blob = self.registry.request("GET", f"/v2/plain/blobs/{layer['digest']}")[2]
            self.assertEqual((len(blob), digest_of(blob), gzip.decompress(blob)), (layer["size"], layer["digest"], content))
        self.assertEqual(self.host.inspect(name, "image")["RepoDigests"], [f"{self.name}/plain@{digest}"])

        self.host.kill9()
        self.host.start()
        again = self.docker("push", name).check()
        self.assertEqual((again.out.count("Layer already exists"), again.lines[-1]), (2, said))
        self.docker("tag", name, f"{self.name}/copy:1").check()
        copied = self.docker("push", f"{self.name}/copy:1").check()
        self.assertEqual((copied.out.count("Mounted from plain"), copied.lines[-1]), (2, said))

        result = self.docker("pull", f"{self.name}/plain@{digest}").check()
        self.assertIn("Image is up to date", result.out)
        self.assertNotIn("Downloading", result.out)
        self.docker("rmi", "-f", before["Id"]).check()
        self.docker("pull", name).check()
        after = self.host.inspect(name, "image")
        self.assertEqual((after["Id"], after["RootFS"]), (before["Id"], before["RootFS"]))
        self.assertEqual(self.last_line(name), said)

    def test_the_same_layer_packed_in_two_ways(self):
        """What is made above it goes on with the blob that stays."""
        for command in ("x", "other"):
            with self.subTest("the same image" if command == "x" else "another image"):
                content = f"both ways {command}".encode()
                name = f"{self.name}/both:1"
                self.registry.put_image("both", "1", [{"f0": content}], config={"Cmd": [command]})
                self.docker("pull", name).check()
                self.load_plain("plain:1", content)
                self.docker("rmi", name).check()
                container = self.docker("create", "plain:1").check().line
                self.docker("commit", container, f"{self.name}/made:1").check()
                self.docker("push", f"{self.name}/made:1").check()
                self.docker("rm", container).check()


    def test_what_is_large_only_by_number(self):
        """An archive of more files than images have, and a layer of zeros, which zstd makes 10,000 times smaller."""
        self.load_plain(f"{self.name}/crowd:1", b"one of many", others=5000)
        self.registry.put_image("zeros", "1", [{"zeros": bytes(100 << 20)}], how="zstd")
        self.docker("pull", f"{self.name}/zeros:1").check()
        self.assertEqual(self.host.inspect(f"{self.name}/zeros:1", "image")["Size"], 100 << 20)

    def test_a_zstd_window_may_have_512_mib(self):
        def descriptor(media_type, data):
            return {"mediaType": media_type, "digest": self.registry.put_blob("window", data), "size": len(data)}

        def pull(window_log):
            plain = tar_of({window_log: b"content"})
            config = {"architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": [digest_of(plain)]}}
            layer = descriptor(LAYER + "+zstd", run("zstd", "-c", "--single-thread", "--long=" + window_log, input=plain))
            manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": descriptor(CONFIG, json.dumps(config).encode()), "layers": [layer]}
            self.registry.put_manifest("window", window_log, manifest)
            return self.docker("pull", f"{self.name}/window:{window_log}")

        pull("29").check()
        self.assertFails(pull("30"), "window size exceeded" if lab.IS_DOCKERD else "requires too much memory")


class StrictRegistryTest(RegistryCase):
    def test_nothing_is_mounted(self):
        refusals = ({"status": 403}, {"status": 400}, {"status": 500, "body": {"errors": [{"code": "UNKNOWN", "message": "no mounts"}]}})
        for port, refusal in enumerate(refusals, 5021):
            with self.subTest(refusal["status"]):
                strict = self.registry.strict(port, {"path": "mount=", **refusal})
                first = self.push("hostname", f"{strict}/first{port}:1")
                self.docker("rmi", f"{self.name}/first:1")
                second = self.push("hostname", f"{strict}/second{port}:1")
                self.assertTrue([line for line in self.registry.asked(port) if "mount=" in line], "it was tried")
                self.assertRegex(second.out, "(?m)^[0-9a-f]{12}: Pushed$")
                self.assertEqual(first.lines[-1], second.lines[-1])

    def test_what_is_up_to_date_costs_nothing(self):
        """Docker Hub counts each GET of a manifest, and no HEAD."""
        entries = [self.registry.put_image("free", f"only-{arch}", [{"which": arch.encode()}], architecture=arch) for arch in ("amd64", "arm64")]
        self.registry.put_index("free", "1", entries)
        name = self.registry.strict(5031) + "/free:1"
        self.docker("pull", name).check()
        first = self.registry.asked(5031)
        self.assertEqual([line.split()[0] for line in manifests(first)], ["HEAD", "GET", "GET"])
        self.assertIn("Image is up to date", self.docker("pull", name).check().out)
        self.host.api("GET", f"/distribution/{name}/json")
        self.assertEqual({line.split()[0] for line in self.registry.asked(5031)[len(first):]}, {"HEAD"})
        self.docker("pull", "--platform", "linux/arm64", name).check()
        self.assertEqual(sum(line.startswith("GET") for line in manifests(self.registry.asked(5031)[len(first):])), 1)

    def test_a_registry_that_does_not_name_digests(self):
        self.registry.put_image("shy", "1", [{"a": b"shy"}])
        name = self.registry.strict(5032, {"method": "HEAD", "status": 405}) + "/shy:1"
        self.docker("pull", name).check()
        self.assertIn("Image is up to date", self.docker("pull", name).check().out)

    def test_too_many_requests(self):
        self.registry.put_image("busy", "1", [{"a": b"busy"}])
        layer = json.loads(self.registry.manifest("busy", "1")[2])["layers"][0]["digest"]
        later = {"status": 429, "headers": {"Retry-After": "2"}, "times": 1}
        name = self.registry.strict(5033, {"path": "/manifests/", **later}, {"path": layer, **later, "status": 503}) + "/busy:1"
        result = self.docker("pull", name).check()
        self.assertIn("1: Retrying in 2 seconds", result.lines)
        self.assertIn(f"{layer[7:19]}: Retrying in 2 seconds", result.lines)
        limit = {"errors": [{"code": "TOOMANYREQUESTS", "message": "You have reached your pull rate limit."}]}
        name = self.registry.strict(5034, {"path": "/manifests/", "method": "GET", "status": 429, "headers": {"Retry-After": "21600"}, "body": limit}) + "/busy:1"
        self.docker("rmi", "-f", self.host.inspect(name.replace("5034", "5033"), "image")["Id"]).check()
        self.assertFails(self.docker("pull", name), "toomanyrequests: You have reached your pull rate limit. (retry in 6 hours)")

    def test_an_answer_that_takes_long(self):
        """A registry copies a large layer to its storage before it answers: that is waited for, a connection that stands still is not."""
        address = self.registry.strict(5035, {"method": "PUT", "delay": 3})
        folder = self.registry.folder + "/empty"
        self.host.run_in("mkdir", "-p", folder).check()
        for patience, answer in ((1, '"error":"timeout: the server stopped responding"'), (30, '"status":4')):
            job = {"method": "PUT", "url": f"http://{address}/v2/slow/manifests/1", "body": "{}", "dir": folder, "limit_bytes": 1000, "answer_seconds": patience}
            self.assertIn(answer, self.host.run_in(os.path.join(lab.BIN, "panal-unpack"), "fetch", input=json.dumps(job)).check().out)

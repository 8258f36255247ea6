"""Images that are loaded without the layers that the daemon has, and what removing an image takes with it.

OmittedLayerTest also passes against dockerd (PANAL_E2E_ENGINE).
"""

import contextlib
import gzip
import io
import json
import os
import sqlite3
import tarfile

from case import OwnHostCase
from registry import Registry, digest_of, tar_of

BASE_LAYER, TOP_LAYER = tar_of({"base": os.urandom(100_000)}), tar_of({"top": b"top"})
CONTENT = {"base": [BASE_LAYER], "app": [BASE_LAYER, TOP_LAYER]}


def archive_of(name, paths, files):
    """Returns an archive of the image `name`, whose manifest lists `paths` as its layers."""
    config = {"architecture": "amd64", "os": "linux", "config": {"Cmd": ["/none"]}, "rootfs": {"type": "layers", "diff_ids": [digest_of(layer) for layer in CONTENT[name]]}}
    manifest = [{"Config": "config.json", "RepoTags": [name + ":latest"], "Layers": paths}]
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for path, data in {"config.json": json.dumps(config).encode(), "manifest.json": json.dumps(manifest).encode(), **files}.items():
            member = tarfile.TarInfo(path)
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))
    return out.getvalue()


def uncompressed(blob):
    return gzip.decompress(blob) if blob.startswith(b"\x1f\x8b") else blob


class LayerCase(OwnHostCase):
    images = ()

    def load_base(self):
        self.docker("load", input=archive_of("base", ["base.tar"], {"base.tar": gzip.compress(BASE_LAYER, mtime=0)})).check()

    def saved_layers(self, name):
        """Returns the layers of a saved image, after checking that both of its manifests list them."""
        with tarfile.open(fileobj=io.BytesIO(self.host.api("GET", f"/images/{name}/get").expect().body)) as archive:
            def read(path):
                return archive.extractfile(path).read()
            blobs = [read(path) for path in json.loads(read("manifest.json"))[0]["Layers"]]
            manifest = json.loads(read("blobs/sha256/" + json.loads(read("index.json"))["manifests"][0]["digest"][7:]))
        self.assertEqual([layer["digest"] for layer in manifest["layers"]], [digest_of(blob) for blob in blobs])
        return [digest_of(uncompressed(blob)) for blob in blobs]

    def pushed_layers(self, registry, name):
        self.docker("tag", name, f"{registry.name}/{name}").check()
        self.docker("push", f"{registry.name}/{name}").check()
        self.docker("rmi", f"{registry.name}/{name}").check()
        accept = ["Accept: application/vnd.oci.image.manifest.v1+json", "Accept: application/vnd.docker.distribution.manifest.v2+json"]
        manifest = json.loads(registry.request("GET", f"/v2/{name}/manifests/latest", headers=accept)[2])
        return [digest_of(uncompressed(registry.request("GET", f"/v2/{name}/blobs/{layer['digest']}")[2])) for layer in manifest["layers"]]

    def assertComplete(self, registry, name):
        expected = [digest_of(layer) for layer in CONTENT[name]]
        self.assertEqual(self.saved_layers(name), expected)
        self.assertEqual(self.pushed_layers(registry, name), expected)


class OmittedLayerTest(LayerCase):
    FORMS = {
        "an empty file": (["blank_0", "top.tar"], {"blank_0": b"", "top.tar": TOP_LAYER}),
        "no name": (["", "top.tar"], {"top.tar": TOP_LAYER}),
        "a name without a file": (["base.tar", "top.tar"], {"top.tar": TOP_LAYER}),
        "absolute names": (["", "/top.tar"], {"/top.tar": TOP_LAYER}),
        "another layer": (["base.tar", "top.tar"], {"base.tar": gzip.compress(tar_of({"other": b"other"})), "top.tar": TOP_LAYER}),
        "no tar archive": (["base.tar", "top.tar"], {"base.tar": b"junk" * 500, "top.tar": TOP_LAYER}),
    }

    def test_an_image_is_complete_or_is_not_loaded(self):
        registry = Registry(self.host).start()
        for form, (paths, files) in self.FORMS.items():
            with self.subTest(form):
                self.host.remove_images()
                self.assertCode(self.docker("load", input=archive_of("app", paths, files)), 1)
                self.load_base()
                self.docker("load", input=archive_of("app", paths, files)).check()
                self.docker("rmi", "base").check()
                self.assertComplete(registry, "app")


class StoredPlaceholderTest(LayerCase):
    def store_as_release_0_8(self, has_base):
        """Gives `app` an empty blob for its base layer. Without `has_base`, the layer refers to that blob, too."""
        empty = digest_of(b"")
        self.host.stop()
        with open(f"{self.host.data_root}/blobs/sha256/{empty[7:]}", "wb"):
            pass
        with contextlib.closing(sqlite3.connect(self.host.data_root + "/node.db")) as database, database:
            for kind, key, text in database.execute("SELECT kind, id, json FROM rows WHERE kind IN ('image', 'layer')").fetchall():
                record = json.loads(text)
                if kind == "image" and record["Tags"] == ["app:latest"]:
                    manifest = json.loads(record["Manifest"])
                    manifest["layers"][0].update(digest=empty, size=0)
                    record["Manifest"], record["LayerDigests"][0] = json.dumps(manifest), empty
                    pinned = record["ManifestDigest"] = digest_of(record["Manifest"].encode())
                elif kind == "layer" and key == digest_of(BASE_LAYER) and not has_base:
                    record["BlobDigest"] = empty
                database.execute("UPDATE rows SET json = ? WHERE kind = ? AND id = ?", (json.dumps(record), kind, key))
        self.host.start()
        return "app@" + pinned

    def test_an_image_of_an_earlier_release_is_repaired_or_refused(self):
        registry = Registry(self.host).start()
        self.load_base()
        self.docker("load", input=archive_of("app", ["", "top.tar"], {"top.tar": TOP_LAYER})).check()
        pinned = self.store_as_release_0_8(has_base=True)
        self.docker("rmi", "base").check()
        self.assertComplete(registry, "app")
        self.docker("image", "inspect", pinned).check()

        self.store_as_release_0_8(has_base=False)
        self.docker("tag", "app", registry.name + "/broken").check()
        self.assertFails(self.docker("save", "-o", self.host.scratch + "/app.tar", "app"), "is missing from the content store")
        self.assertFails(self.docker("push", registry.name + "/broken"), "is missing from the content store")
        self.load_base()
        self.host.restart()
        self.assertComplete(registry, "app")


class RemovalTest(LayerCase):
    def test_a_digest_removes_one_repository_and_a_prune_reports_all_that_it_frees(self):
        self.load_base()
        self.docker("tag", "base", "third:1").check()
        (name,) = [name for name in self.host.inspect("base", "image")["RepoDigests"] if name.startswith("third@")]
        self.assertEqual(self.docker("rmi", "-f", name).check().lines, ["Untagged: third:1"])
        self.assertEqual(self.host.inspect("base", "image")["RepoTags"], ["base:latest"])

        used = self.host.api("GET", "/v1.44/system/df").expect().json["LayersSize"]
        self.assertGreater(used, 200_000)
        self.assertEqual(self.host.api("POST", '/images/prune?filters={"dangling":["false"]}').expect().json["SpaceReclaimed"], used)

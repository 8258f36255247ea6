"""The image routes of the API. The expected values were measured on Docker 28.5."""

import io
import re
import tarfile

from builder.test_api import ApiCase
from registry import Registry, tar_of

NEVER = "0001-01-01T00:00:00Z"


class ImageRoutesTest(ApiCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.registry = Registry(cls.host).start()

    def test_only_tagging_sets_the_last_tag_time(self):
        name = self.registry.name + "/pulled:1"
        self.registry.put_image("pulled", "1", [{"f": b"x"}])
        self.docker("pull", name).check()
        self.assertEqual(self.image(name)["Metadata"]["LastTagTime"], NEVER)
        self.docker("tag", name, "other").check()
        tagged = self.image(name)["Metadata"]["LastTagTime"]
        self.docker("pull", name).check()
        self.assertEqual(self.image(name)["Metadata"]["LastTagTime"], tagged)
        self.assertNotEqual(tagged, NEVER)

    def test_import_from_a_missing_url(self):
        self.assertEqual(self.host.api("POST", f"/images/create?fromSrc=http://{self.registry.name}/nosuch").status, 404)

    def test_a_layer_that_writes_through_its_own_symlink(self):
        data = io.BytesIO()
        with tarfile.open(fileobj=data, mode="w") as tar:
            for name, kind, target in ("usr/lib", tarfile.DIRTYPE, ""), ("lib", tarfile.SYMTYPE, "usr/lib"), ("lib/f", tarfile.REGTYPE, ""):
                entry = tarfile.TarInfo(name)
                entry.type, entry.linkname = kind, target
                tar.addfile(entry)
        self.docker("import", "-", "linked", input=data.getvalue()).check()
        container = self.docker("create", "linked", "none").check().line
        with tarfile.open(fileobj=io.BytesIO(self.docker("export", container).check().out_bytes)) as tar:
            self.assertEqual((tar.getmember("lib").linkname, tar.getmember("usr/lib/f").isfile()), ("usr/lib", True))

    def test_removal_lists_images_and_not_their_layers(self):
        image = self.docker("import", "-", "single", input=tar_of({"single": b"x"})).check().line
        self.assertEqual(re.findall("Deleted: (.*)", self.docker("rmi", "single").check().out), [image])

    def test_prune_all_keeps_one_tag_of_an_image_in_use(self):
        self.docker("create", "alpine").check()
        self.docker("tag", "alpine", "spare").check()
        by_id = self.docker("import", "-", "used:a", input=tar_of({"used": b"x"})).check().line
        self.docker("tag", "used:a", "used:b").check()
        self.docker("create", by_id, "none").check()
        self.docker("image", "prune", "-af").check()
        self.assertEqual((self.image(by_id)["RepoTags"], self.image("alpine")["RepoTags"]), (["used:b"], ["alpine:latest"]))

"""An image's name takes precedence over a prefix of an ID."""

import io
import json
import tarfile

import test_build


class ShortNameTest(test_build.BuildCase):
    """A name may look like the beginning of an id: "db", "fe", "cafe"."""
    images = ("alpine", "hostname")

    def remove_images(self):
        for image in self.host.api("GET", "/images/json?all=1").json:
            for tag in image["RepoTags"] or []:
                if tag not in ("alpine:latest", "hostname:latest"):
                    self.docker("rmi", "-f", tag)

    def id_of(self, name):
        return json.loads(self.docker("image", "inspect", name).check().out)[0]["Id"]

    def test_a_name_goes_before_an_id(self):
        alpine, other = self.id_of("alpine"), self.id_of("hostname")
        name = other.split(":")[1][:4]
        self.assertEqual(self.id_of(name), other)
        self.docker("tag", "alpine", name).check()
        for spelling in (name, name + ":latest"):
            self.assertEqual(self.id_of(spelling), alpine, spelling)
            self.assertEqual(self.docker("run", "--rm", spelling, "echo", "alpine's").check().out, "alpine's\n")
            self.assertEqual(self.docker("history", "-q", "--no-trunc", spelling).check().lines[0], alpine)
        self.docker("tag", name, "copy").check()
        self.assertEqual(self.id_of("copy"), alpine)
        with tarfile.open(fileobj=io.BytesIO(self.docker("save", name).check().out_bytes)) as archive:
            self.assertEqual(json.load(archive.extractfile("manifest.json"))[0]["RepoTags"], [name + ":latest"])
        self.build(f"FROM {name}\nRUN true\n").check()
        self.assertEqual(self.docker("rmi", name).check().out, f"Untagged: {name}:latest\n")
        self.assertEqual(self.id_of(name), other)

    def test_steps_of_a_build_have_no_short_names(self):
        self.build("FROM alpine\nRUN echo a > /a\nRUN echo b > /b\n").check()
        parent = json.loads(self.docker("image", "inspect", "built").check().out)[0]["Parent"].split(":")[1]
        self.assertIn("No such image", self.docker("image", "inspect", parent[:8]).err)
        self.assertEqual(self.docker("run", "--rm", parent[:12], "cat", "/a").check().out, "a\n")

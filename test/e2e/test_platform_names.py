"""The platforms that a name stands for: tags and digests of pulled images, and a Compose service's platform."""

import json

from registry import Registry
from test_multi_platform import MultiPlatformCase


class PlatformNamesTest(MultiPlatformCase):
    def describe(self, name):
        described = self.host.api("GET", f"/distribution/{name}/json").expect().json
        return described["Descriptor"]["digest"], [platform["architecture"] for platform in described["Platforms"]]

    def test_a_new_name_for_a_pulled_image_offers_only_the_stored_platforms(self):
        registry = Registry(self.host).start()
        self.addCleanup(registry.stop)
        images = [registry.put_image("pulled", name, [{"platform": name.encode()}], architecture=name) for name in ("amd64", "arm64", "s390x")]
        index = registry.put_index("pulled", "1", images)["digest"]
        name, renamed = registry.name + "/pulled:1", registry.name + "/renamed"

        self.panal("pull", name).check()
        self.panal("tag", name, renamed).check()
        self.assertEqual(self.describe(name), (index, ["amd64", "arm64", "s390x"]))
        self.assertEqual(self.describe(renamed), (images[0]["digest"], ["amd64"]))
        self.assertEqual(self.image_id(f"{renamed}@{images[0]['digest']}"), self.image_id(name))

        self.panal("pull", "--platform", "linux/arm64", name).check()
        self.panal("tag", name, renamed).check()
        self.assertEqual(self.describe(renamed), (index, ["amd64", "arm64"]))

    def test_compose_builds_for_the_platform_of_the_service(self):
        compose = json.dumps({"services": {"web": {"image": "composed", "platform": "linux/arm64", "build": "."}}})
        app = self.folder({"Dockerfile": "FROM scratch\nCOPY compose.yaml /\n", "compose.yaml": compose})
        self.panal("compose", "build", cwd=app).check()
        self.assertEqual(self.stored("composed"), ["arm64"])

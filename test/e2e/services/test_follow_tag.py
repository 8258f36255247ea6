"""The label panal.follow-tag updates a service when its tag points to another image."""


from case import SwarmCase
from lab import until


class FollowTagTest(SwarmCase):
    long = True

    def test_the_service_follows_a_moved_tag(self):
        images = {name: self.inspect(name, "image")["Id"] for name in ("alpine", "hostname")}
        self.docker("tag", "alpine", "shop:1").check()
        self.addCleanup(self.docker, "image", "rm", "shop:1")
        old = self.cluster.host(1).api("GET", "/distribution/shop:1/json").expect().json["Descriptor"]["digest"]
        self.docker("tag", "hostname", "shop:1").check()
        self.create("web", "--label", "panal.follow-tag=yes", "--no-resolve-image", "--constraint", "node.hostname==node1", image="shop:1@" + old, command=())
        new = self.cluster.host(1).api("GET", "/distribution/shop:1/json").expect().json["Descriptor"]["digest"]
        until(lambda: self.inspect("web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"] == "shop:1@" + new, "its image follows", 30)
        self.assertNotEqual(images["alpine"], images["hostname"])

"""/dev, /proc and /sys are directories in every container, whatever its layers have there."""

import io
import os
import tarfile
import tempfile

import lab
import test_userns
from case import EngineCase

NAMES = ("dev", "proc", "sys")
CHECK = "test ! -L /dev -a ! -L /proc -a ! -L /sys -a -c /dev/null -a -d /proc/self -a -d /sys/kernel"


class KernelMountPointChecks:
    def setUp(self):
        """The image `linked` has links to empty scratch directories, which exist in it and on the host."""
        super().setUp()
        self.targets = {name: tempfile.mkdtemp(dir=self.host.scratch) for name in NAMES}
        self.create("source", "alpine")
        archive = io.BytesIO()
        with tarfile.open(fileobj=io.BytesIO(self.host.api("GET", "/containers/source/export").body)) as source, tarfile.open(fileobj=archive, mode="w") as tar:
            for member in source:
                if os.path.normpath(member.name).split("/")[0] not in NAMES:
                    tar.addfile(member, source.extractfile(member) if member.isreg() else None)
            self.add_links(tar, NAMES)
        self.host.api("POST", "/images/create?fromSrc=-&repo=linked", archive.getvalue()).expect()

    def add_links(self, tar, names):
        for name in names:
            target = self.targets[name]
            directory, link = tarfile.TarInfo(target[1:]), tarfile.TarInfo(name)
            directory.type, directory.mode, link.type, link.linkname = tarfile.DIRTYPE, 0o755, tarfile.SYMTYPE, target
            tar.addfile(directory)
            tar.addfile(link)

    def create(self, name, image):
        config = {"Image": image, "Cmd": CHECK.split(), "HostConfig": {"NetworkMode": "none"}}
        return self.host.api("POST", f"/containers/create?name={name}", config).expect().json["Id"]

    def assertContained(self, result):
        self.assertEqual([os.listdir(target) for target in self.targets.values()], [[], [], []])
        result.check()

    def test_links_in_the_image_of_a_build_step(self):
        self.assertContained(self.host.run_in(os.path.join(lab.BIN, "panal"), "--host", "unix://" + self.host.socket, "build", "--network", "none", "-",
                                              input=f"FROM linked\nRUN {CHECK}\n"))


class KernelMountPointTest(KernelMountPointChecks, EngineCase):
    def test_links_in_the_image(self):
        self.create("box", "linked")
        self.assertContained(self.docker("start", "-a", "box"))
        self.assertEqual(self.docker("diff", "box").check().out, "")

    def test_a_link_at_dev_in_the_writable_layer(self):
        self.create("box", "alpine")
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            self.add_links(tar, ["dev"])
        self.host.api("PUT", "/containers/box/archive?path=/", archive.getvalue()).expect()
        self.assertContained(self.docker("start", "-a", "box"))

    def test_an_init_layer_that_leaves_the_links_visible(self):
        """Releases up to 0.11.0 created such layers, and their containers keep them."""
        rootfs = os.path.join(self.host.data_root, "containers", self.create("box", "linked"), "rootfs")
        layer = os.path.join(self.host.data_root, "init-layers", "120777.0.0-40755.0.0-120777.0.0-120777.0.0")
        self.host.run_in("sh", "-ec", f"mkdir -p {layer}/etc {rootfs}; ln -sfn {layer} {rootfs}/init").check()
        self.assertContained(self.docker("start", "-a", "box"))


class MappedKernelMountPointTest(KernelMountPointChecks, test_userns.UsernsCase):
    pass

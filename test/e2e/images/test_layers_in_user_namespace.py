"""Layers and overlayfs when the daemon itself runs in a user namespace."""

import os
import tarfile
import unittest

import lab
from case import EngineCase
from images.test_formats import archive, contents, image_archive, member


@unittest.skipIf(lab.IS_DOCKERD, "the wrapper starts panald")
class LayersInUserNamespaceTest(EngineCase):
    @classmethod
    def setUpClass(cls):
        cls.host = lab.Host(cls.images, engine=os.path.join(lab.HERE, "panald_in_user_namespace"))
        cls.addClassCleanup(cls.host.close)
        cls.host.__enter__()

    def files(self, container):
        return contents(self.host.api("GET", f"/containers/{container}/archive?path=/d").expect().body, "d/")

    def test_whiteouts_devices_and_attributes(self):
        lower = archive(*(member(name, data=b"old") for name in ("d/replaced/old", "d/removed", "d/kept/old")))
        device = member("d/null", tarfile.CHRTYPE, devmajor=1, devminor=3)
        forged = {"SCHILY.xattr.user.overlay.opaque": "y", "SCHILY.xattr.trusted.other": "x"}
        upper = archive(member("d/replaced/.wh..wh..opq"), member("d/replaced/new", data=b"new"), member("d/.wh.removed"), device,
                        member("d/same", tarfile.LNKTYPE, linkname="d/null"), member("d/kept", tarfile.DIRTYPE, pax_headers=forged))
        self.docker("load", input=image_archive("layers:1", lower, upper)).check()
        container = self.docker("create", "layers:1").check().line
        self.host.api("PUT", f"/containers/{container}/archive?path=/", archive(device)).expect()
        self.assertEqual(self.files(container), {b"replaced/new": b"new", b"kept/old": b"old"})

    def test_an_owner_outside_the_map_is_named(self):
        layer = archive(member("file", uid=70000))
        self.assertFails(self.docker("load", input=image_archive("owner:1", layer)), "the owner 70000:0 is not mapped")

    def test_a_replaced_directory_is_committed_and_survives_a_restart(self):
        self.docker("build", "-t", "base", "-", input="FROM alpine\nRUN mkdir /d && echo old > /d/old\n").check()
        self.docker("run", "--name", "changed", "base", "sh", "-ec", "rm -r /d; mkdir /d; echo new > /d/new").check()
        self.assertIn("A /d/new", self.docker("diff", "changed").check().lines)
        self.docker("commit", "changed", "committed").check()
        self.assertNotIn(b"user.overlay", self.docker("save", "committed").check().out_bytes)
        self.host.restart()
        self.assertEqual(self.docker("run", "--rm", "committed", "ls", "/d").check().lines, ["new"])
        self.assertEqual(self.docker("run", "--rm", "-v", "volume:/d", "committed", "ls", "/d").check().lines, ["new"])

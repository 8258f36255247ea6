"""A sector that a disk has changed is repaired from the other node, and never replaces good data."""

import fcntl
import os
import random
import struct

from cluster import PATIENCE
from databases import daemon_view, data_directory, wait_replicated
from lab import until
from volumes.test_commands import panal
from volumes.test_streams import StreamCase

FS_IOC_FIEMAP, FIEMAP_FLAG_SYNC = 0xC020660B, 1
CONTENT = random.Random(1).randbytes(300_000)


def read_from_disk(path):
    with open(path, "rb") as file:
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        return file.read()


def device_offset(path, offset):
    """Returns where a byte of the file is on its device."""
    request = bytearray(struct.pack("=QQIIII", offset, 1, FIEMAP_FLAG_SYNC, 0, 1, 0) + bytes(56))
    with open(path, "rb") as file:
        fcntl.ioctl(file, FS_IOC_FIEMAP, request)
    logical, physical = struct.unpack_from("=QQ", request, 32)
    return physical + offset - logical


def pool_image(cluster, node):
    return daemon_view(cluster, node, cluster.host(node).data_root + "/pool/image")


def damage_sector(cluster, node, path, offset, fill=b"!"):
    with open(pool_image(cluster, node), "r+b") as image:
        os.pwrite(image.fileno(), fill * 512, device_offset(path, offset))
        os.fsync(image.fileno())


class DamagedSectorTest(StreamCase):
    def file(self, node):
        return data_directory(self.cluster, "files", primary=1, node=node) + "/ledger"

    def damage(self, node, offset, fill=b"!"):
        damage_sector(self.cluster, node, self.file(node), offset, fill)

    def volume(self, *arguments, **options):
        return panal(self.cluster.host(1), "volume", *arguments, **options)

    def replica_has_checksums(self):
        manifest = os.path.join(os.path.dirname(self.file(2)), "..", "snapshots", ".received")
        return os.path.exists(manifest) and b"ledger" in read_from_disk(manifest)

    def assert_content(self, *contents):
        self.assertEqual([read_from_disk(self.file(node)) == content for node, content in zip((1, 2), contents)], [True, True])

    def replicate_ledger(self):
        primary = self.create_service()
        if not os.path.exists(pool_image(self.cluster, 1)):
            self.skipTest("the data root has reflinks, so the pool has no image")
        with open(primary + "/new", "wb") as file:
            file.write(CONTENT)
        os.rename(primary + "/new", primary + "/ledger")
        wait_replicated(self.cluster, "files", 2)
        return primary

    def test_a_move_neither_hides_a_difference_nor_destroys_a_side(self):
        self.replicate_ledger()
        self.damage(1, 0, b"p")
        self.damage(2, 0, b"r")
        self.assertFails(self.volume("verify", "files"), "/ledger")
        self.assert_content(b"p" * 512 + CONTENT[512:], b"r" * 512 + CONTENT[512:])
        self.volume("move", "files", "node2").check()
        until(lambda: "previous primary had found damaged data" in self.volume("status", "files").out, "the new primary reports it", PATIENCE)
        saved = until(lambda: self.docker("volume", "ls", "-q", "-f", "label=panal.diverged-from").lines, "node1 saves its side", PATIENCE)[0]
        until(lambda: saved in self.volume("inspect", "files").out, "the copy is complete", PATIENCE)
        self.assertEqual(self.docker("run", "--rm", "-v", saved + ":/saved", "alpine", "head", "-c", "4", "/saved/ledger").check().out, "pppp")
        self.docker("volume", "rm", saved).check()
        until(lambda: self.volume("verify", "--trust-primary", "files").code == 0, "a verification accepts the data", PATIENCE)
        until(lambda: self.volume("status", "--check", "files").code == 0, "the volume is healthy", PATIENCE)

    def test_verify_repairs_the_damaged_side_and_keeps_both_if_it_cannot(self):
        primary = self.replicate_ledger()
        self.damage(1, 8192)
        self.assertIn("repaired", self.volume("verify", "files").check().out)
        self.assert_content(CONTENT, CONTENT)

        wait_replicated(self.cluster, "files", 2)
        until(self.replica_has_checksums, "the replica has recorded its checksums", PATIENCE)
        self.damage(2, 204_800)
        self.assertIn("repaired", self.volume("verify", "files").check().out)
        self.assert_content(CONTENT, CONTENT)

        self.damage(1, 0, b"p")
        self.damage(2, 0, b"r")
        self.assertFails(self.volume("verify", "files"), "/ledger")
        self.assert_content(b"p" * 512 + CONTENT[512:], b"r" * 512 + CONTENT[512:])
        self.assertFails(self.volume("backup", "files"), "a backup has read damaged data", "/ledger")
        self.volume("verify", "--trust-primary", "files").check()
        self.assert_content(*[b"p" * 512 + CONTENT[512:]] * 2)
        self.assertEqual(self.volume("verify", "files").check().line, "node2: identical")

        image = self.docker("save", "alpine").check().out_bytes
        self.assertFails(self.volume("restore", "files", input=image), "is an image")
        self.assertEqual(os.listdir(primary), ["ledger"])

"""Image archives that were repacked with `tar --sparse`."""

import io
import tarfile

import lab
from case import EngineCase

TAR_TRAILER_BYTES = 1024  # Every layer ends with this many zeros.


def with_trailing_holes(image, hole_bytes):
    """Returns the image's archive with a hole in place of each layer's trailer."""
    out = io.BytesIO()
    with tarfile.open(lab.image_archive(image)) as source, tarfile.open(fileobj=out, mode="w", format=tarfile.PAX_FORMAT) as target:
        for member in source.getmembers():
            content = source.extractfile(member) if member.isfile() else None
            if member.name.endswith("layer.tar"):
                member.size -= TAR_TRAILER_BYTES
                sparse = {"major": 0, "minor": 1, "numblocks": 1, "map": f"0,{member.size}", "size": member.size + hole_bytes, "name": member.name}
                member.pax_headers = {f"GNU.sparse.{key}": str(value) for key, value in sparse.items()}
            target.addfile(member, content)
    return out.getvalue()


class SparseArchiveTest(EngineCase):
    images = ()

    def test_a_layer_can_end_in_a_hole(self):
        self.docker("load", input=with_trailing_holes("alpine", TAR_TRAILER_BYTES)).check()
        self.assertEqual(self.docker("run", "--rm", "alpine", "echo", "ok").check().out, "ok\n")

    def test_a_trailing_hole_counts_towards_the_expansion_limit(self):
        self.assertFails(self.docker("load", input=with_trailing_holes("alpine", 100 << 30)), "expands to more than 2000 times")

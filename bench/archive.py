"""The image of about 500 MB: the same bytes on every machine, about as compressible as real ones, in five layers; the first
has many small files, the others larger ones."""

import os
import random

import imagekit
import lab

NAME = "bench-500mb"
LAYERS, LAYER_BYTES, SMALL_FILES = 5, 100 << 20, 4000


def _content(source, size):
    return source.randbytes(size // 2).hex().encode()


def _layers():
    source, layers = random.Random(500), []
    for number in range(LAYERS):
        layer = imagekit.Layer(f"bench layer {number}")
        count = SMALL_FILES if number == 0 else 100
        for index in range(count):
            layer.file(f"/data/{number}/{index % 50}/file-{index}", _content(source, LAYER_BYTES // count))
        layers.append(layer)
    return layers


def _cached(name, make_image):
    folder = os.path.join(lab.CACHE, "images")
    path = os.path.join(folder, name + ".tar")
    fingerprint = imagekit.fingerprint_of(__file__, imagekit.__file__)
    if imagekit.up_to_date(path, fingerprint):
        return path
    os.makedirs(folder, exist_ok=True)
    image = make_image()
    image.save(path)
    imagekit.remember_inputs(path, fingerprint, image.sources())
    return path


def big_archive():
    """Its path; made once."""
    return _cached(NAME, lambda: imagekit.Image([NAME + ":latest"], _layers(), Cmd=["/none"]))


def runnable_archive(version):
    """Returns the path of the image NAME:version, which also has a program to run. Versions differ in one file of the last layer."""
    def make_image():
        layers = _layers()
        layers[0].program("/bin/sleep")
        layers[-1].file("/version", version)
        return imagekit.Image([f"{NAME}:{version}"], layers, Cmd=["/bin/sleep", "900"], StopSignal="SIGKILL")
    return _cached(f"{NAME}-{version}", make_image)

"""Measures floors: the time that standard tools need for the work that no engine can avoid with a layer.

`openssl dgst -sha256` hashes each layer, and `tar -x` extracts it. OpenSSL is faster than the `sha256sum` of some distributions. All
commands run at the same time, so they use every CPU, and they read from the page cache. A floor includes no client, no transfer and no
container. Panal also keeps each layer's tar as a blob, so a second floor adds a `cp` of it. Each floor is the fastest of its samples.
"""

import json
import mmap
import os
import shutil
import subprocess
import tarfile
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path

from engines import Failed, lab
from table import Cell, Row

ROUNDS = 2
WARM_BYTES = 2 << 30  # The changed layer takes 0.8 GB of page cache on four nodes.
HEAD = ["what", "floor", "floor / Docker", "Panal / floor", "floor with blobs", "Panal / floor with blobs"]


def warm_memory() -> None:
    """Touches and frees memory, so that the sample that follows gets pages which the machine really has.

    A virtual machine may return free pages to its hypervisor, and the first write to such a page takes about ten times as long. A sample
    would otherwise be fast or slow depending on whether something has just freed memory.
    """
    mmap.mmap(-1, WARM_BYTES, flags=mmap.MAP_PRIVATE | mmap.MAP_POPULATE).close()


def _scratch() -> tempfile.TemporaryDirectory[str]:
    """Returns a directory on the file system of the engines' data."""
    return tempfile.TemporaryDirectory(prefix="floor-", dir=lab.BASE)


def _sample(layers: Sequence[Path], scratch: str, keeps_blobs: bool, syncs: bool, warms: bool) -> float:
    commands: list[list[str | Path]] = []
    for layer in layers:
        target = tempfile.mkdtemp(dir=scratch)
        commands += [["openssl", "dgst", "-sha256", layer], ["tar", "-xf", layer, "-C", target]]
        if keeps_blobs:
            commands.append(["cp", "--reflink=never", layer, target + ".tar"])
    os.sync()
    if warms:
        warm_memory()
    start = time.monotonic()
    processes = [subprocess.Popen(command, stdout=subprocess.DEVNULL) for command in commands]
    failed = [process.args for process in processes if process.wait() != 0]
    if failed:
        raise Failed(f"the floor's command failed: {failed[0]!r}")
    if syncs:
        os.sync()
    return time.monotonic() - start


def _measure(layers: Sequence[Path], scratch: str, is_load: bool = False, warms: bool = False) -> list[Cell]:
    """Like the engines' samples, a load follows the removal of the previous one, and the others do not."""
    def sample(keeps_blobs: bool) -> float:
        target = tempfile.mkdtemp(dir=scratch)
        seconds = _sample(layers, target, keeps_blobs, syncs=is_load, warms=warms)
        if is_load:
            shutil.rmtree(target)
        return seconds

    return [Cell([min(sample(keeps_blobs) for _ in range(ROUNDS))]) for keeps_blobs in (False, True)]


def _extract_layers(archive: str, scratch: str) -> list[Path]:
    with tarfile.open(archive) as source:
        source.extractall(scratch)
    return [Path(scratch, name) for name in json.loads(Path(scratch, "manifest.json").read_text())[0]["Layers"]]


def of_load(archive: str) -> list[Cell]:
    """Covers all layers of the archive, followed by `sync`."""
    with _scratch() as scratch:
        return _measure(_extract_layers(archive, scratch), scratch, is_load=True)


def of_copy(context: str) -> list[Cell]:
    """Covers a finished tar of the context. Like the build, it does not wait for the disk."""
    with _scratch() as scratch:
        layer = Path(scratch, "layer.tar")
        subprocess.run(["tar", "-cf", layer, "-C", context, "."], check=True)
        return _measure([layer], scratch)


def of_last_layer(archive: str, node_count: int) -> list[Cell]:
    """Covers the last layer once for each node. Like the deployment, it starts with warm memory and does not wait for the disk."""
    with _scratch() as scratch:
        return _measure(_extract_layers(archive, scratch)[-1:] * node_count, scratch, warms=True)


def lines(rows: list[Row], peer: str) -> list[list[str]]:
    """Returns the table of the rows that have floors, or nothing. `peer` names the engine that Panal is compared with."""
    def ratio(numerator: Cell, denominator: Cell) -> str:
        return str(Row("", "s", denominator, numerator).ratio)

    body = []
    for row in rows:
        if row.floors:
            title, (floor, with_blobs) = row.floors
            body.append([title, row.show(floor), ratio(floor, row.docker), ratio(row.panal, floor), row.show(with_blobs), ratio(row.panal, with_blobs)])
    return [[name.replace("Docker", peer) for name in HEAD], *body] if body else []

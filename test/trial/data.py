"""Writes the household's rows and photos, and reads them from the live volumes and from saved copies."""

import contextlib
import hashlib
import os
from collections.abc import Iterator

import net
from databases import Postgres, daemon_view, synced_at
from disk import SECTOR_BYTES
from household import DATA_DIR, VOLUMES, Household
from ledger import Ledger, Write
from machines import SERVERS, Machines, number_of
from talk import SLOW

PHOTOS = DATA_DIR + "/photos"
ROWS_PER_WRITE = 3


class Connection(Postgres):
    """Connects from the node's own network."""

    def __init__(self, machines: Machines, node: int) -> None:
        self.socket = net.make_socket(machines.switch, netns=machines.client_netns(node))
        self.reader = self.socket.makefile("rb")
        try:
            self.socket.settimeout(5 * SLOW)
            self.socket.connect((machines.address(node), self.port))
            self.greet()
        except OSError:
            self.close()
            raise


def photo_content(photo: Write) -> bytes:
    """A photo fills one sector."""
    return photo.marker * (SECTOR_BYTES // len(photo.marker))


class Data:
    def __init__(self, household: Household, ledger: Ledger) -> None:
        self.household, self.machines, self.ledger = household, household.machines, ledger

    def database_node(self) -> int | None:
        """Returns the node on which the database accepts requests."""
        for node in SERVERS:
            if self.machines.is_on(node):
                with contextlib.suppress(OSError):
                    Connection(self.machines, node).close()
                    return node
        return None

    @contextlib.contextmanager
    def _database(self) -> Iterator[tuple[int, Connection]]:
        node = self.household.wait(self.database_node, "the database accepts requests")
        with contextlib.closing(Connection(self.machines, node)) as connection:
            connection.socket.settimeout(60 * SLOW)
            yield node, connection

    def write(self) -> Write:
        """Writes a few rows and a photo, and returns the photo."""
        with self._database() as (node, connection):
            photo = self.ledger.new_write("photo")
            script = f'mkdir -p {PHOTOS} && cd {PHOTOS} && printf %s "$1" > {photo.number} && sync {photo.number} . ..'
            self.machines.exec("home_db", "sh", "-c", script, "sh", photo_content(photo).decode(), number=node).check()
            self.ledger.acknowledge(photo)
            for _ in range(ROWS_PER_WRITE):
                row = self.ledger.new_write("row")
                connection.insert(row.number)
                self.ledger.acknowledge(row)
        return photo

    def live_writes(self) -> set[Write]:
        """Returns only intact writes."""
        with self._database() as (node, connection):
            rows = connection.query("select id from committed where hash = md5(id::text)")
            digests = self.machines.exec("home_db", "sh", "-c", f"cd {PHOTOS} && sha256sum *", number=node).lines
        photos = {Write("photo", int(name)): digest for digest, name in map(str.split, digests)}
        intact = {photo for photo, digest in photos.items() if digest == hashlib.sha256(photo_content(photo)).hexdigest()}
        return intact | {Write("row", int(row)) for row in rows}

    def replicated_until(self) -> float:
        """Returns the time before which the status promises that a replica has every write."""
        return min(max(map(synced_at, self.household.volume_status(name).get("Replicas", [])), default=0.0) for name in VOLUMES)

    def record_named_copies(self) -> None:
        for volume in VOLUMES:
            for copy in self.household.volume_status(volume).get("Diverged", []):
                node, name = number_of(copy["Node"]), f"{copy['Node']}/{copy['Volume']}"
                if self.machines.is_on(node) and not self.ledger.has_copy(name):
                    response = self.machines.host(node).api("GET", "/volumes/" + copy["Volume"])
                    if response.status == 200:
                        self.ledger.add_copy(name, read_tree(daemon_view(self.machines, node, response.json["Mountpoint"])))


def read_tree(root: str) -> bytes:
    contents = []
    for directory, _, names in os.walk(root):
        for path in (os.path.join(directory, name) for name in names):
            if not os.path.islink(path) and os.path.isfile(path):
                with open(path, "rb") as file:
                    contents.append(file.read())
    return b"".join(contents)

"""PostgreSQL and Redis as services on cluster volumes, and a client that writes numbered rows and remembers each commit.

node1 is the manager, and the databases run on node2 or node3. The clients are on the cluster's switch.
"""

import datetime
import socket
import struct
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any

import net
from cluster import PATIENCE, Cluster
from talk import until

WORKERS = (2, 3)


class Database:
    """A subclass speaks the database's protocol. Every failure is an OSError."""
    name: str  # of the service and its volume
    image: str
    data_dir: str
    port: int
    options: Sequence[str] = ()
    command: Sequence[str] = ()

    def __init__(self, cluster: Cluster, node: int) -> None:
        self.socket = net.make_socket(cluster.switch, netns="host")
        self.reader = self.socket.makefile("rb")
        try:
            self.socket.settimeout(0.5)  # A node that is off does not respond.
            self.socket.connect((cluster.address(node), self.port))
            self.socket.settimeout(PATIENCE)
            self.greet()
        except OSError:
            self.close()
            raise

    @classmethod
    def create_service(cls, cluster: Cluster, *mount_options: str) -> None:
        mount = ",".join((f"type=volume,src={cls.name},dst={cls.data_dir}", *mount_options))
        cluster.docker("service", "create", "-d", "--name", cls.name, "--mount", mount, "--constraint", "node.role==worker",
                       "-p", f"mode=host,published={cls.port},target={cls.port}", "--stop-grace-period", "1m", *cls.options,
                       cls.image, *cls.command).check()

    def close(self) -> None:
        self.reader.close()
        self.socket.close()

    def read(self, size: int) -> bytes:
        data = self.reader.read(size)
        if len(data) < size:
            raise ConnectionResetError(f"{self.name} closed the connection")
        return data

    def greet(self) -> None:
        """Fails unless the database accepts requests."""
        raise NotImplementedError

    def insert(self, row: int) -> None:
        raise NotImplementedError

    def rows(self) -> set[int]:
        raise NotImplementedError

    def compact(self) -> None:
        """Makes the database rewrite, rename or remove files."""
        raise NotImplementedError


class Postgres(Database):
    name, image, data_dir, port = "postgres", "postgres:15", "/var/lib/postgresql/data", 5432
    # With checksums, PostgreSQL notices a damaged page.
    options: Sequence[str] = ("-e", "POSTGRES_HOST_AUTH_METHOD=trust", "-e", "POSTGRES_INITDB_ARGS=--data-checksums --wal-segsize=1")
    command: Sequence[str] = ("-c", "shared_buffers=8MB", "-c", "min_wal_size=2MB", "-c", "recovery_init_sync_method=syncfs")

    def greet(self) -> None:
        startup = struct.pack("!HH", 3, 0) + b"user\0postgres\0\0"
        self.socket.sendall(struct.pack("!I", 4 + len(startup)) + startup)
        self.read_response()
        self.query("create table if not exists committed (id int primary key, hash text)")

    def query(self, sql: str) -> list[str]:
        """Returns the first column of each row."""
        self.socket.sendall(b"Q" + struct.pack("!I", 5 + len(sql)) + sql.encode() + b"\0")
        return self.read_response()

    def read_response(self) -> list[str]:
        values = []
        while True:
            kind, length = struct.unpack("!cI", self.read(5))
            body = self.read(length - 4)
            if kind == b"E":
                raise OSError("PostgreSQL: " + body.replace(b"\0", b" ").decode())
            if kind == b"D":
                values.append(body[6:6 + struct.unpack_from("!i", body, 2)[0]].decode())
            if kind == b"Z":
                return values

    def insert(self, row: int) -> None:
        self.query(f"insert into committed values ({row}, md5('{row}'))")

    def rows(self) -> set[int]:
        """Counts only rows that are intact and in the index."""
        scan = "set enable_seqscan = off; set enable_bitmapscan = off; select string_agg(id::text, ' ') from committed"
        return {int(row) for row in self.query(scan + " where id > 0 and hash = md5(id::text)")[0].split()}

    def compact(self) -> None:
        self.query("checkpoint")


class Redis(Database):
    name, image, data_dir, port = "redis", "redis:7-alpine", "/data", 6379
    command = ("redis-server", "--appendonly", "yes", "--appendfsync", "always")

    def request(self, line: str) -> Any:
        self.socket.sendall(line.encode() + b"\r\n")
        return self.read_response()

    def read_response(self) -> Any:
        kind, text = self.read(1), self.reader.readline().decode()
        if kind == b"-" or not text.endswith("\n"):
            raise OSError("Redis: " + text)
        if kind == b"*":
            return [self.read_response() for _ in range(int(text))]
        return self.read(int(text) + 2)[:-2] if kind == b"$" else text

    def greet(self) -> None:
        self.request("SCARD committed")

    def insert(self, row: int) -> None:
        self.request(f"SADD committed {row}")

    def rows(self) -> set[int]:
        return set(map(int, self.request("SMEMBERS committed")))

    def compact(self) -> None:
        self.request("BGREWRITEAOF")


class Writer:
    """Inserts a row after each pause, on whichever worker has the database, until it is stopped."""

    def __init__(self, cluster: Cluster, kind: type[Database], pause_seconds: float = 0.04, compact_every: int = 100) -> None:
        self.cluster, self.kind, self.pause_seconds, self.compact_every = cluster, kind, pause_seconds, compact_every
        self.commits: list[tuple[int, float, int]] = []  # the row, the time of its acknowledgement, and the node
        self.last_error = ""
        self._connection: Database | None = None
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def stop(self) -> None:
        self._stopped.set()
        self.reconnect()
        self._thread.join()

    def reconnect(self) -> None:
        """Ends the wait for a node that has lost its power."""
        if connection := self._connection:
            try:
                connection.socket.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass  # The writer has closed it already.

    def wait_for_commits(self, node: int, count: int = 5) -> None:
        start = len(self.commits)
        self.wait(lambda: sum(commit[2] == node for commit in self.commits[start:]) >= count, f"commits on node{node}")

    def wait(self, condition: Callable[[], object], what: str) -> None:
        try:
            until(condition, f"{self.kind.name}: {what}", 2 * PATIENCE)
        except AssertionError as error:
            tasks = self.cluster.docker("service", "ps", "--no-trunc", self.kind.name).out
            logs = self.cluster.service_logs(self.kind.name)[-2000:]
            raise AssertionError(f"{error}\nlast error: {self.last_error}\n{tasks}\n{logs}") from None

    def _run(self) -> None:
        row, attempt = 0, 0
        while not self._stopped.wait(self.pause_seconds):
            node = WORKERS[attempt % len(WORKERS)]
            try:
                self._connection = self._connection or self.kind(self.cluster, node)
                row += 1
                self._connection.insert(row)
                self.commits.append((row, time.time(), node))
                if self.compact_every and row % self.compact_every == 0:
                    self._connection.compact()
            except OSError as error:
                self.last_error = f"node{node}: {error}"
                attempt += 1
                self._disconnect()
        self._disconnect()

    def _disconnect(self) -> None:
        if self._connection:
            self._connection.close()
        self._connection = None


def volume_status(cluster: Cluster, name: str) -> dict[str, Any]:
    status: dict[str, Any] = cluster.host(1).inspect(name, "volume")["Status"]
    return status


def replica_status(cluster: Cluster, name: str, node: int) -> dict[str, Any]:
    """It is empty unless the node has a replica."""
    return next((replica for replica in volume_status(cluster, name)["Replicas"] if replica["Node"] == f"node{node}"), {})


def synced_at(replica: dict[str, Any]) -> float:
    """The replica claims to have every write before this time."""
    return datetime.datetime.fromisoformat(replica["SyncedAt"]).timestamp() if "SyncedAt" in replica else 0


def wait_replicated(cluster: Cluster, name: str, node: int, timeout: float = 2 * PATIENCE) -> None:
    """Waits until the node has every write so far."""
    now = time.time()
    try:
        until(lambda: synced_at(replica_status(cluster, name, node)) > now, f"node{node} has the volume {name}", timeout)
    except AssertionError as error:
        raise AssertionError(f"{error}\n{volume_status(cluster, name)}") from None


def set_availability(cluster: Cluster, node: int, availability: str) -> None:
    cluster.docker("node", "update", "--availability", availability, f"node{node}").check()


def other_worker(node: int) -> int:
    return sum(WORKERS) - node


def daemon_view(cluster: Cluster, node: int, path: str) -> str:
    """Returns the path under which this process sees a file of the node's daemon, such as one in its pool."""
    host = cluster.host(node)
    return f"/proc/{host.init_pid}/root/proc/{host.engine_pid}/root{path}"


def data_directory(cluster: Cluster, name: str, primary: int, node: int) -> str:
    """Returns the volume's directory on the primary or on a replica."""
    mountpoint = cluster.host(primary).inspect(name, "volume")["Mountpoint"]
    return daemon_view(cluster, node, mountpoint.replace(cluster.host(primary).data_root, cluster.host(node).data_root))

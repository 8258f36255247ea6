"""Traffic that runs between the nodes of a SiteCluster while a test changes their network.

The global service `web` has a task on every node. Each ordered pair of tasks holds one TCP connection over an overlay, and
clients send requests to every node's published port. Both kinds of traffic carry a marker that a Capture can search for.
"""

import itertools
import socket
import threading

import net
from lab import Host, until
from talk import SLOW

OVERLAY_MARKER = "overlay-marker-5c1d"  # in the requests between tasks, and in their responses
MESH_MARKER = "mesh-marker-9e4b"  # in the tasks' host names, which they send to clients
PORT, TASK_PORT = 8080, 3000
PAUSE = 0.25 * SLOW  # seconds between two requests of one thread


def deploy(cluster):
    """Creates the service and waits until it runs on every node of the swarm."""
    cluster.docker("network", "create", "--driver", "overlay", "app").check()
    cluster.docker("service", "create", "--detach", "--name", "web", "--mode", "global", "--network", "app", "--publish", f"{PORT}:{TASK_PORT}",
                   "--hostname", MESH_MARKER + "-{{.Node.Hostname}}", "hostname").check()
    cluster.wait_tasks("web", len(cluster.nodes()))


def task_container(cluster, number):
    """Waits for the node's running container of the service, and returns what `docker inspect` shows."""
    host = cluster.host(number)
    return host.inspect(until(lambda: host.containers(all=False), f"the task on node{number} runs")[0]["Id"])


def wait_listening(host: Host, container: dict) -> None:
    """A container counts as running before its server has opened the port."""
    command = ("nsenter", f"--net=/proc/{container['State']['Pid']}/ns/net", "ss", "-Hltn")
    until(lambda: f":{TASK_PORT} " in host.run_in(*command).check().out, f"the task on {host.name} listens")


class Stream:
    """One connection between two tasks. It is never reopened, and each request needs several full-size packets."""

    IP_MTU = 14
    REQUEST = f"GET /{OVERLAY_MARKER} HTTP/1.1\r\nPadding: {'x' * 3000}\r\n\r\n".encode()

    def __init__(self, host, source, target):
        self.sock = net.make_socket(host, netns=f"/proc/{source['State']['Pid']}/ns/net")
        self.sock.settimeout(None)
        self.address = target["NetworkSettings"]["Networks"]["app"]["IPAddress"]
        self.responses, self.error = 0, None

    def run(self, stopping):
        try:
            self.sock.connect((self.address, TASK_PORT))
            while not stopping.is_set():
                self.sock.sendall(self.REQUEST)
                self._read_response()
                self.responses += 1
                stopping.wait(PAUSE)
        except OSError as error:
            self.error = error

    def _read_response(self):
        response = b""
        while not response.endswith(OVERLAY_MARKER.encode()):
            chunk = self.sock.recv(4096)
            if not chunk:
                raise ConnectionError("the task closed the connection")
            response += chunk

    def path_mtu(self):
        """Returns the MTU that the container's kernel uses for this connection."""
        return self.sock.getsockopt(socket.IPPROTO_IP, self.IP_MTU)

    def interrupt(self):
        try:
            self.sock.shutdown(socket.SHUT_RDWR)
        except OSError:
            pass  # The connection has already failed.


class SiteLoad:
    """Runs the traffic between these nodes for the duration of a `with` block, which starts once all of it flows."""

    def __init__(self, cluster, numbers):
        self.cluster, self.numbers = cluster, list(numbers)
        self.containers = {number: task_container(cluster, number) for number in self.numbers}
        for number, container in self.containers.items():
            wait_listening(cluster.host(number), container)
        self.streams = {(source, target): Stream(cluster.host(source), self.containers[source], self.containers[target])
                        for source, target in itertools.permutations(self.numbers, 2)}
        self.mesh_results = {number: [] for number in self.numbers}  # For each request, the node of the task that responded, or None.
        self._stopping = threading.Event()
        self._threads = [threading.Thread(target=stream.run, args=[self._stopping], daemon=True) for stream in self.streams.values()]
        self._threads += [threading.Thread(target=self._request_published_port, args=[number], daemon=True) for number in self.numbers]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        try:
            self.wait_flowing()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._stopping.set()
        for stream in self.streams.values():
            stream.interrupt()
        for thread in self._threads:
            thread.join()
        for stream in self.streams.values():
            stream.sock.close()

    def _request_published_port(self, number):
        while not self._stopping.is_set():
            self.mesh_results[number].append(self._responding_node(number))
            self._stopping.wait(PAUSE / 2)

    def _responding_node(self, number):
        try:
            with net.make_socket(self.cluster.switch, netns=self.cluster.client_netns(number)) as sock:
                sock.settimeout(2 * SLOW)
                sock.connect((self.cluster.address(number), PORT))
                sock.sendall(b"GET / HTTP/1.0\r\n\r\n")
                _, found, node = sock.recv(4096).decode().partition(MESH_MARKER + "-node")
                return int(node.rstrip("!")) if found else None
        except OSError:
            return None

    def wait_streams(self, pairs=None):
        """Waits until each connection, or that of each (source, target), has completed a request that began after this call."""
        streams = {pair: self.streams[pair] for pair in pairs or itertools.permutations(self.numbers, 2)}
        wanted = {pair: stream.responses + 2 for pair, stream in streams.items()}
        for pair, stream in streams.items():
            until(lambda: stream.error or stream.responses >= wanted[pair], "the connection from node%d to node%d carries requests" % pair)
            if stream.error:
                raise AssertionError("the connection from node%d to node%d broke: " % pair + repr(stream.error))

    def wait_mesh(self, reachable):
        """`reachable` is {node: the nodes whose tasks it should use}. Waits until each node has served a series of new
        requests without a failure, from all of those tasks and no other."""
        starts = {number: len(self.mesh_results[number]) for number in reachable}
        for number, targets in reachable.items():
            length = 3 * len(self.cluster.hosts)

            def series():
                return self.mesh_results[number][starts[number]:][-length:]
            try:
                until(lambda: len(series()) == length and set(series()) == set(targets), f"node{number} serves from the tasks on {list(targets)}")
            except AssertionError as error:
                raise AssertionError(f"{error}; the last responses came from {series()}") from None

    def next_mesh_results(self, number, count):
        """Returns the results of the node's next requests. The mesh picks tasks at random, so only a long series shows that
        it avoids one."""
        start = len(self.mesh_results[number])
        until(lambda: len(self.mesh_results[number]) >= start + count, f"node{number} gets {count} requests")
        return self.mesh_results[number][start:start + count]

    def wait_flowing(self):
        """Waits for all connections, and for the routing mesh to use the tasks of all nodes."""
        self.wait_streams()
        self.wait_mesh({number: self.numbers for number in self.numbers})

    def remove(self, number):
        """Stops expecting traffic from and to a node that is about to lose power."""
        self.numbers.remove(number)
        del self.containers[number]

    def restarted_tasks(self):
        """Returns the nodes whose task has been replaced or restarted since the load was created."""
        def identity(container):
            return container["Id"], container["State"]["StartedAt"]
        return [number for number, before in self.containers.items() if identity(task_container(self.cluster, number)) != identity(before)]

"""A service on every node, and clients that count its failed requests."""

import threading
import time

import net
from talk import until

PORTS = {"routing mesh": 8080, "HTTP route": 80}
CALLER = "while :; do timeout 30 wget -qO /dev/null http://web:3000/ && echo ok || echo failed; sleep 0.2; done"


def deploy(manager):
    manager.load("hostname")
    manager.sh("panal network create -d overlay app").check()
    dns_defaults = "--dns-option timeout:5 --dns-option attempts:2"  # Test hosts give up after one second.
    route = "--label 'panal.ingress=site.test tls=off port=3000'"
    manager.sh(f"panal service create -q --name web --mode global --network app -p 8080:3000 {route} hostname", timeout=120).check()
    manager.sh(f"panal service create -q --name caller --mode global --network app {dns_defaults} hostname sh -c '{CALLER}'", timeout=120).check()


def running_tasks(manager):
    return sorted(manager.sh("panal service ps -q -f desired-state=running web caller").check().lines)


class Load:
    """Sends requests to each node's routing mesh and HTTP route. The tasks of the service "caller" add those that need DNS."""

    def __init__(self, systems):
        self.systems, self.failures, self.responses, self.is_stopping = systems, [], 0, False
        self.threads = [threading.Thread(target=self._run, args=(number,), daemon=True) for number in systems.numbers]

    def wait_until_served(self):
        until(lambda: not any(self._request(number, port) for number in self.systems.numbers for port in PORTS.values()), "all nodes serve")
        until(lambda: self._calls()[-1:] == ["ok"], "the tasks reach each other")

    def __enter__(self):
        self.wait_until_served()
        self.failed_calls = self._calls().count("failed")
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, error, *_):
        self.is_stopping = True
        for thread in self.threads:
            thread.join()
        if not error:
            calls = self._calls()
            self.failures += ["a request between tasks"] * (calls.count("failed") - self.failed_calls)
            assert self.responses > 0

    def _calls(self):
        return [line for system in self.systems.hosts for line in system.sh("panal ps -qf name=caller | xargs -r -n1 panal logs").check().lines]

    def _request(self, number, port):
        """Returns the error, if any."""
        try:
            with net.connect(self.systems.switch, self.systems.address(number), port, netns="host") as connection:
                connection.settimeout(30)
                connection.sendall(b"GET / HTTP/1.0\r\nHost: site.test\r\n\r\n")
                response = connection.recv(100)
                return None if b" 200 " in response else repr(response)
        except OSError as error:
            return repr(error)

    def _run(self, number):
        while not self.is_stopping:
            for name, port in PORTS.items():
                if error := self._request(number, port):
                    self.failures.append(f"{time.strftime('%X')} the {name} of node{number}: {error}")
                else:
                    self.responses += 1
            time.sleep(0.05)

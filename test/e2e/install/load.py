"""A service on every node, and clients that count its failed requests."""

import threading
import time

import net
from talk import until

PORTS = {"routing mesh": 8080, "HTTP route": 80}
CALLER = "while :; do error=$(timeout 90 wget -qO /dev/null http://web:3000/ 2>&1) && echo ok || echo failed at $(date +%T): $error; sleep 0.2; done"


def deploy(manager):
    manager.load("hostname")
    manager.sh("panal network create -d overlay app").check()
    # A query waits for the next daemon, whose start has no time limit on a busy machine. The second attempt repeats one that a killed daemon had read.
    dns_options = "--dns-option timeout:30 --dns-option attempts:2"
    route = "--label 'panal.ingress=site.test tls=off port=3000'"
    manager.sh(f"panal service create -q --name web --mode global --network app -p 8080:3000 {route} hostname", timeout=120).check()
    manager.sh(f"panal service create -q --name caller --mode global --network app {dns_options} hostname sh -c '{CALLER}'", timeout=120).check()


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
        self.earlier_failures = set(self._failed_calls())
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, error, *_):
        self.is_stopping = True
        for thread in self.threads:
            thread.join()
        if not error:
            self.failures += [f"a request between tasks {line}" for line in self._failed_calls() if line not in self.earlier_failures]
            assert self.responses > 0

    def _calls(self):
        return [line for system in self.systems.hosts for line in system.sh("panal ps -qf name=caller | xargs -r -n1 panal logs").check().lines]

    def _failed_calls(self):
        return [line for line in self._calls() if line != "ok"]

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

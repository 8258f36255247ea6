"""The log of a service has one writer for each task, and they share the client's TLS connection."""

import http.client
import os
import re
import socket
import ssl

import lab
import net
import test_tls
from lab import until

TASKS, LINES = 3, 400
# The lines differ in length, and together exceed the buffers of a socket.
PROGRAM = f'BEGIN {{ for (i = 0; i < {LINES}; i++) printf "%" (i * 37 % 9000) "s<%d>\\n", "", i }}'


class LogsOverTlsTest(test_tls.TlsCase):
    def test_a_slow_client_gets_every_line(self) -> None:
        self.docker("swarm", "init", "--advertise-addr", lab.HOST_ADDRESS).check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        self.docker("service", "create", "-d", "--name", "talk", "--replicas", str(TASKS), "--restart-condition", "none", "alpine", "awk", PROGRAM).check()
        until(lambda: self.docker("service", "logs", "--tail", "1", "talk").out.count(f"<{LINES - 1}>") == TASKS, "all tasks have logged", 60)

        context = ssl.create_default_context(cafile=os.path.join(self.certs, "ca.pem"))
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.load_cert_chain(os.path.join(self.certs, "cert.pem"), os.path.join(self.certs, "key.pem"))
        self.host.run_in("sh", "-c", "echo 4096 16384 16384 > /proc/sys/net/ipv4/tcp_wmem").check()
        plain = self.enterContext(net.make_socket(self.host))
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        plain.connect((lab.HOST_ADDRESS, test_tls.PORT))
        connection = http.client.HTTPConnection(lab.HOST_ADDRESS)
        self.addCleanup(connection.close)
        connection.sock = context.wrap_socket(plain, server_hostname=lab.HOST_ADDRESS)
        connection.request("GET", "/services/talk/logs?stdout=1&follow=1")
        response = connection.getresponse()

        numbers = []
        for _ in range(TASKS * LINES):
            line = response.read(int.from_bytes(response.read(8)[4:], "big"))
            match = re.fullmatch(rb" *<(\d+)>\n", line)
            assert match, line[:100]
            numbers.append(int(match[1]))
        self.assertEqual(sorted(numbers), sorted(list(range(LINES)) * TASKS))

"""The routes of a lab, as a browser on its host reaches them through `panal lab ui`."""

import json
import re
import subprocess

from case import _Case
from lab import until
from labs.test_sites import PANAL, lab_host
from talk import Stream

UI = "http://127.0.0.1:8811"


class LabRoutesTest(_Case):
    long = True
    deadline = 180

    def test_any_host_opens_through_the_loopback_address(self):
        host = self.enterContext(lab_host())
        host.run_in(PANAL, "lab", "up", "--managers", "1", "--workers", "0").check()
        self.addCleanup(host.run_in, PANAL, "lab", "down")
        host.run_in(PANAL, "lab", "exec", "node1", "panal", "service", "create", "-d", "--label", "panal.ingress=hello.localhost,shop.example.org port=3000", "saludos:1").check()
        command = ["nsenter", "-t", str(host.init_pid), "-m", "-n", "-p", "--", PANAL, "lab", "ui", "--no-browser", "--port", "8811"]
        host.streams.append(Stream(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE), "panal lab ui"))
        code = re.search(r"Code: +(\w{8})\n", host.streams[-1].read_until("\n\n"))[1]

        def curl(*arguments):
            return host.run_in("curl", "-sS", "--noproxy", "*", "--max-time", "20", *arguments)

        def post(path, body, *options):
            return json.loads(curl("-H", "Content-Type: application/json", "-d", json.dumps(body), *options, UI + path).check().out)

        token = post("/session", {"code": code})["token"]
        port = post("/lab/ports", {"port": 80, "shown": True}, "-H", "X-Panal-Session: " + token)["port"]
        until(lambda: "Saludos" in curl(f"http://hello.localhost:{port}/").out, "the route is served")
        # curl keeps its connection for the second request if the first response allows that.
        alias = f"http://shop.example.org.lab.localhost:{port}/"
        self.assertEqual(curl(alias, alias).check().out.count("Saludos"), 2)
        self.assertIn("404", curl(f"http://other.example.org.lab.localhost:{port}/").out)

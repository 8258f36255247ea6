"""`panal ui`: what it serves, to whom, and which changes the daemon sends to it."""

import http.client
import json
import os
import re
import socket
import stat
import subprocess
import tempfile
import time
import urllib.parse

from case import EngineCase, SwarmCase
from lab import BIN, HOST_ADDRESS, until
from talk import LONGEST_WAIT, SLOW, Stream
from test_attach import WebSocket
from test_tls import PORT, TlsCase
from web_ui.client import Changes, Page

PANAL = os.path.join(BIN, "panal")


class AccessTest(EngineCase):
    """Each request goes to a server that the test itself has started."""

    def test_entering(self):
        page = Page(self.host, "--no-browser")
        self.assertEqual(page.ask("GET", "/engine/info").status, 401)
        self.assertEqual(page.ask("POST", "/session", {"code": "AAAAAAAA"}).status, 403)
        typed = page.code[:4].lower() + "-" + page.code[4:]
        page.token = page.ask("POST", "/session", {"code": typed}).expect().json["token"]
        self.assertEqual(page.ask("GET", "/engine/info").expect().json["Name"], "testhost")
        self.assertEqual(page.ask("POST", "/session", {"code": page.code}).status, 410, "a code counts once")
        self.assertEqual(page.ask("GET", "/engine/info", X_Panal_Session=page.token[:-1] + "x").status, 401)
        other = Page(self.host, "--no-browser").enter()
        self.assertEqual(other.ask("GET", "/engine/info", X_Panal_Session=page.token).status, 401, "a token is of one server")

    def test_five_wrong_codes(self):
        page = Page(self.host, "--no-browser")
        self.assertEqual([page.ask("POST", "/session", {"code": "AAAAAAAA"}).status for _ in range(5)], [403, 403, 403, 403, 410])
        refused = page.ask("POST", "/session", {"code": page.code})
        self.assertEqual((refused.status, refused.message), (410, "the access code has expired: press Enter in the terminal of panal ui to get a new one"))
        page.stream.read_until("wrong attempts. Press Enter to get a new one.\n")
        page.stream.send("\n")
        page.code = page.next_code()
        self.assertEqual(page.enter().ask("GET", "/engine/_ping").status, 200)

    def test_other_sites_and_names(self):
        page = Page(self.host, "--no-browser").enter()
        own = f"http://127.0.0.1:{page.port}"
        self.assertEqual(page.ask("GET", "/engine/info", Origin=own).status, 200)
        self.assertEqual(page.ask("GET", "/engine/info", Host=f"localhost:{page.port}").status, 200)
        for headers in ({"Origin": "http://example.com"}, {"Origin": "null"}, {"Origin": f"http://127.0.0.1:{page.port + 1}"}, {"Origin": f"https://127.0.0.1:{page.port}"},
                        {"Host": "example.com"}, {"Host": f"example.com:{page.port}"}, {"Host": "127.0.0.1"}, {"Host": None}):
            with self.subTest(headers):
                for path in ("/", "/engine/info"):
                    self.assertEqual(page.ask("GET", path, **headers).status, 403)
                self.assertEqual(page.ask("POST", "/session", {"code": page.code}, **headers).status, 403)
        self.assertEqual(page.socket("/engine/panal/changes", Origin="http://example.com").status, 403)
        for protocol in ("panal", "panal, " + "0" * 64):
            self.assertEqual(page.socket("/engine/panal/changes", Sec_WebSocket_Protocol=protocol).receive(),
                             (8, (4401).to_bytes(2, "big") + b"not logged in: enter the access code that panal ui printed"))

    def test_headers_of_every_answer(self):
        page = Page(self.host, "--no-browser").enter()
        index = page.ask("GET", "/", X_Panal_Session=None)
        self.assertIn(b'<meta name="session" content="">', index.body)
        again = page.ask("GET", "/", If_None_Match=index.headers["ETag"])
        self.assertEqual((again.status, again.body), (304, b""))
        answers = [index, again, page.ask("GET", "/nosuch.js"), page.ask("GET", "/engine/info"), page.ask("GET", "/engine/nosuch"), page.ask("GET", "/engine/info", X_Panal_Session=""),
                   page.ask("GET", "/", Host="example.com"), page.ask("GET", "/session")]
        self.assertEqual([answer.status for answer in answers], [200, 304, 404, 200, 404, 401, 403, 404])
        for answer in answers:
            self.assertIn("default-src 'none'; script-src 'self';", answer.headers["Content-Security-Policy"])
            self.assertEqual([answer.headers[name] for name in ("X-Content-Type-Options", "Referrer-Policy", "Cross-Origin-Resource-Policy", "Cache-Control")],
                             ["nosniff", "no-referrer", "same-origin", "no-cache"])

    def test_the_file_that_opens_the_browser(self):
        browser, seen = os.path.join(self.host.scratch, "browser"), os.path.join(self.host.scratch, "seen")
        with open(browser, "w") as file:
            file.write(f'#!/bin/sh\ncp -p "$1" {seen}.part && echo "$1" > {seen}.name && mv {seen}.part {seen}\n')
        os.chmod(browser, 0o755)
        page = Page(self.host, BROWSER=browser, XDG_RUNTIME_DIR=self.host.scratch)
        until(lambda: os.path.exists(seen), "the browser was started")
        self.assertEqual(stat.S_IMODE(os.stat(seen).st_mode), 0o600)
        with open(seen) as file:
            text = file.read()
        self.assertIn(f'action="http://127.0.0.1:{page.port}/session"', text)
        key = re.search(r'value="(\w+)"', text).group(1)

        def post(code):
            return page.ask("POST", "/session", urllib.parse.urlencode({"code": code}), Origin="null", Content_Type="application/x-www-form-urlencoded")
        self.assertEqual(post(page.code).status, 403, "any site can send such a form")
        page.token = re.search(rb'<meta name="session" content="(\w+)">', post(key).expect().body).group(1).decode()
        self.assertEqual(page.ask("GET", "/engine/_ping").status, 200)
        self.assertEqual(post(key).status, 403)
        with open(seen + ".name") as file:
            self.assertFalse(os.path.exists(file.read().strip()), "the file is gone once it was used")

    def test_everything_of_the_engine_passes(self):
        page = Page(self.host, "--no-browser").enter()
        created = page.ask("POST", "/engine/v1.51/containers/create?name=box", {"Image": "alpine", "Cmd": ["sh"], "OpenStdin": True})
        page.ask("POST", f"/engine/containers/{created.expect(201).json['Id']}/start").expect(204)
        shell = page.socket("/engine/containers/box/attach/ws?stream=1&stdin=1&stdout=1")
        self.assertIn("Sec-WebSocket-Protocol: panal\r\n", shell.head)
        shell.send(b"echo hi-$((20+3))\n")
        shell.read_until(b"hi-23\n")
        logs = page.socket("/engine/containers/box/logs?follow=1&stdout=1")
        logs.read_until(b"hi-23\n")
        shell.send(b"exit\n")
        self.assertEqual(until(lambda: logs.receive()[0] == 8, "the end of the logs is said"), True)
        refused = page.socket("/engine/containers/nosuch/logs?stdout=1")
        self.assertEqual(refused.receive(), (8, (4404).to_bytes(2, "big") + b"No such container: nosuch"))

    def test_an_engine_behind_ssh(self):
        program = os.path.join(self.host.scratch, "ssh")
        with open(program, "w") as file:
            file.write(f"#!/bin/sh\nexport DOCKER_HOST=unix://{self.host.socket} PATH={BIN}:/bin\nfor last; do :; done\nexec sh -c \"$last\"\n")
        os.chmod(program, 0o755)
        page = Page(self.host, "--no-browser", DOCKER_HOST="ssh://somebody@far", PATH=self.host.scratch + ":" + os.environ["PATH"]).enter()
        self.assertEqual(page.ask("GET", "/engine/info").expect().json["Name"], "testhost")
        self.assertEqual(page.changes().first["swarm"], "none")

    def test_an_engine_without_a_swarm(self):
        changes = Page(self.host, "--no-browser").enter().changes()
        self.assertEqual((changes.first["swarm"], [row["name"] for row in changes.tables["nodes"].values()]), ("none", ["testhost"]))
        self.docker("run", "-d", "--name", "box", "-v", "kept:/data", "alpine", "sleep", "1000").check()
        self.docker("run", "-d", "--name", "one", "--label", "com.docker.compose.project=shop", "--label", "com.docker.compose.service=web", "alpine", "false").check()
        changes.until(lambda c: c.tasks("box") and c.tasks("web", "failed"))
        self.assertEqual(changes.named("services", "web")["stack"], "shop")
        self.assertTrue(changes.named("volumes", "kept"))
        self.docker("rm", "-f", "box").check()
        changes.until(lambda c: not c.named("services", "box"))
        self.docker("swarm", "init", "--advertise-addr", "127.0.0.1").check()
        self.addCleanup(self.docker, "swarm", "leave", "--force")
        with self.assertRaises(EOFError):  # the page asks again, and then it is a manager's cluster
            while True:
                changes.next()

    def test_the_engine_comes_back(self):
        page = Page(self.host, "--no-browser").enter()
        self.host.stop()
        self.assertIn("cannot connect to the daemon", page.ask("GET", "/engine/info").message)
        self.host.start()
        self.assertEqual(page.ask("GET", "/engine/info").status, 200)
        page.stream.process.terminate()
        self.assertIn("The web UI has stopped.", page.stream.finish().check().out)


class ViewerTest(EngineCase):
    def test_the_address_stays_with_a_file_that_keeps_its_key(self) -> None:
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            port = free.getsockname()[1]
        kept = os.path.join(self.host.scratch, "show.key")

        def shown(*flags: str) -> str:
            page = Page(self.host, "--no-browser", "--show", f"127.0.0.1:{port}", *flags)
            address = re.search(r"http://127\S+#\w{16}\n", page.stream.read_until("settings.\n")).group()
            page.stream.process.terminate()
            page.stream.finish()
            return address
        first = shown("--show-key", kept)
        self.assertEqual(stat.S_IMODE(os.stat(kept).st_mode), 0o600)
        self.assertEqual(shown("--show-key", kept), first)
        self.assertNotEqual(shown(), first)

    def test_what_is_refused(self) -> None:
        with open(os.path.join(self.host.scratch, "other"), "w") as file:
            file.write("no key\n")
        for flags, words in ((["--show", "0.0.0.0"], "use the IP address that viewers will connect to"), (["--show", "wall"], "use the IP address"),
                             (["--show-key", "a"], "requires --show"), (["--show", "127.0.0.1", "--show-key", file.name], "does not contain a key")):
            with self.subTest(flags):
                refused = subprocess.run([PANAL, "ui", "--no-browser", *flags], env=self.host.environment(), capture_output=True, text=True, timeout=LONGEST_WAIT * SLOW)
                self.assertNotEqual(refused.returncode, 0)
                self.assertIn(words, refused.stderr)


class RemoteDaemonTest(TlsCase):
    def test_an_engine_behind_tls(self):
        """All of it runs on the client's machine, which reaches the engine by TLS alone."""
        settings = [f"DOCKER_HOST=tcp://{HOST_ADDRESS}:{PORT}", "DOCKER_TLS_VERIFY=1", f"DOCKER_CERT_PATH={self.certs}"]
        inside = ["nsenter", "-t", str(self.host.init_pid), "-m", "-n", "-p", "--", "ip", "netns", "exec", "client", "env", *settings]
        process = subprocess.Popen([*inside, PANAL, "ui", "--no-browser", "--port", "8811"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.host.streams.append(Stream(process, "panal ui"))
        code = re.search(r"Code: +(\w{8})\n", self.host.streams[-1].read_until("\n\n")).group(1)

        def ask(*arguments):
            return self.host.run_in("curl", "-sS", "--max-time", "20", *arguments, netns="client").check().out
        token = json.loads(ask("-H", "Content-Type: application/json", "-d", json.dumps({"code": code}), "http://127.0.0.1:8811/session"))["token"]
        self.assertEqual(json.loads(ask("-H", f"X-Panal-Session: {token}", "http://127.0.0.1:8811/engine/info"))["Name"], "testhost")


class ChangesTest(SwarmCase):
    def test_what_happens_is_told(self):
        for node in (1, 2):
            with self.subTest(manager=node):
                name = f"web{node}"
                changes = Page(self.cluster.host(node), "--no-browser").enter().changes()
                self.assertEqual(changes.tables["nodes"][changes.first["me"]]["name"], f"node{node}")
                roles = sorted((row["name"], row["role"], row["state"]) for row in changes.tables["nodes"].values())
                self.assertEqual(roles, [(f"node{k}", "manager" if k < 4 else "worker", "ready") for k in range(1, 6)])
                self.assertEqual(sum(row.get("leader", False) for row in changes.tables["nodes"].values()), 1)
                self.create(name, "--replicas", "2", "--label", "a=<b>", "--publish", f"80{node}0:3000")
                changes.until(lambda c: len(c.tasks(name)) == 2 and c.named("services", name).get("running") == 2)
                service = changes.named("services", name)
                self.assertEqual((service["mode"], service["wanted"], service["labels"]), ("replicated", 2, {"a": "<b>"}))
                self.assertEqual(service["ports"], [{"published": 8000 + 10 * node, "target": 3000, "protocol": "tcp", "mode": "ingress"}])
                self.docker("service", "rm", name).check()
                changes.until(lambda c: not c.named("services", name))

    def test_who_may_only_look_gets_no_text_of_users(self) -> None:
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            port = free.getsockname()[1]
        page = Page(self.cluster.host(1), "--no-browser", "--show", f"127.0.0.1:{port}")
        key = re.search(r"#(\w{16})\n", page.stream.read_until("settings.\n")).group(1)
        self.docker("service", "create", "-d", "--name", "web", "--label", "a=geheim", "--env", "B=geheim", "--restart-condition", "none", "hostname", "geheim").check()
        ws = WebSocket(port, "/engine/panal/changes", {"Host": f"127.0.0.1:{port}", "Sec-WebSocket-Protocol": f"panal, {key}"})
        seen = Changes(ws).until(lambda c: any(row["state"] in ("failed", "rejected") for row in c.tables["tasks"].values()))
        self.assertEqual(seen.named("services", "web")["image"], "hostname:latest")
        self.assertNotIn("geheim", json.dumps(seen.tables))
        page.enter()
        self.assertIn("geheim", json.dumps(page.changes().tables))
        page.port = port
        for token in (key, page.token):
            self.assertEqual(page.ask("GET", "/engine/services", X_Panal_Session=token).status, 403)

    def test_why_a_task_waits_and_how_an_update_goes(self):
        changes = Page(self.cluster.host(3), "--no-browser").enter().changes()
        self.create("web", "--replicas", "3", "--constraint", "node.labels.disk==ssd")
        waiting = changes.until(lambda c: len([row for row in c.tasks("web", "pending") if "why" in row]) == 3).tasks("web", "pending")[0]["why"]
        self.assertEqual((waiting["code"], len(waiting["nodes"])), ("no-node", 5))
        self.assertEqual((waiting["nodes"][0]["reason"], waiting["nodes"][0]["what"]), ("constraint", "node.labels.disk==ssd"))
        command = waiting["help"][0]["command"]
        self.assertRegex(command, r"^docker node update --label-add disk=ssd node\d$")
        self.docker(*command.split()[1:]).check()
        self.addCleanup(self.docker, "node", "update", "--label-rm", "disk", command.split()[-1])
        changes.until(lambda c: len(c.tasks("web")) == 3)
        self.docker("service", "update", "-d", "--env-add", "A=1", "--update-delay", "100ms", "--update-monitor", "100ms", "web").check()
        changes.until(lambda c: c.named("services", "web").get("update", {}).get("done", 0) in (1, 2))
        update = changes.until(lambda c: c.named("services", "web")["update"]["state"] == "completed").named("services", "web")["update"]
        self.assertEqual((update["done"], update["total"]), (3, 3))

    def test_what_any_node_has(self):
        page = Page(self.cluster.host(2), "--no-browser").enter()
        changes = page.changes()
        self.create("agent", "--mode", "global", "--mount", "type=volume,source=kept,target=/data")
        tasks = changes.until(lambda c: len(c.tasks("agent")) == 5).tasks("agent")
        images = page.ask("GET", "/engine/panal/images").expect().json
        held = next(row for row in images if "hostname:latest" in row["tags"])
        self.assertEqual((held["nodes"], held["services"]), (sorted(changes.tables["nodes"]), [tasks[0]["service"]]))
        volumes = page.ask("GET", "/engine/panal/volumes").expect().json
        self.assertEqual(sorted(row["node"] for row in volumes if row["name"] == "kept"), sorted(changes.tables["nodes"]))
        figures = page.socket(f"/engine/panal/figures?service={tasks[0]['service']}")
        lines = [json.loads(figures.read_until(b"\n")) for _ in range(2)]
        self.assertEqual(sorted(lines[1]["tasks"]), sorted(row["id"] for row in tasks))
        self.assertTrue(all(row["memory"] > 0 for row in lines[1]["tasks"].values()))

    def test_a_terminal_on_any_node(self):
        page = Page(self.cluster.host(1), "--no-browser").enter()
        self.docker("service", "create", "-d", "--name", "box", "--constraint", "node.hostname==node5", "--stop-grace-period", "100ms", "alpine", "sleep", "1000").check()
        container = page.changes().until(lambda c: c.tasks("box")).tasks("box")[0]["container"]
        wish = {"AttachStdin": True, "AttachStdout": True, "AttachStderr": True, "Tty": True, "Cmd": ["sh"]}
        name = page.ask("POST", f"/engine/containers/{container}/exec", wish).expect(201).json["Id"]
        shell = page.socket(f"/engine/exec/{name}/ws")
        shell.send(b'{"rows":33,"cols":101}', opcode=1)
        shell.send(b"\x10stty size; echo hi-$((20+3))\n")  # ctrl-p is the shell's
        shell.read_until(b"hi-23\r\n")
        shell.send(b"stty size\n")
        shell.read_until(b"33 101\r\n")
        shell.sock.close()
        until(lambda: not page.ask("GET", f"/engine/exec/{name}/json").json["Running"], "a terminal that is closed ends its shell")

    def test_the_preview_shows_which_configs_can_be_updated(self):
        page = Page(self.cluster.host(1), "--no-browser").enter()
        text = ("services: {web: {image: hostname, deploy: {replicas: 0}, configs: [plain, versioned]}}\n"
                "configs: {plain: {content: old}, versioned: {content: old, labels: {panal.versions: '2'}}}\n")
        self.assertIn(b'"done":true', page.ask("POST", "/stacks/deploy", {"stack": "app", "text": text}).expect().body)
        self.addCleanup(page.ask, "POST", "/engine/panal/projects/app/remove", {})
        self.docker("config", "create", "foreign", "-", input="old").check()
        text = text.replace("configs: {", "configs: {foreign: {name: foreign, content: old}, ").replace("[plain,", "[foreign, plain,")
        preview = page.ask("POST", "/engine/panal/projects/app/preview", {"Files": [{"Name": "compose.yaml", "Text": text.replace("old", "new")}]}).expect()
        plan = json.loads(preview.body.splitlines()[-1])["Result"]["Plan"]
        self.assertEqual({entry["name"]: entry["act"] for entry in plan if entry["kind"] == "config"}, {"foreign": "stuck", "app_plain": "update", "app_versioned": "update"})

    def test_a_stack_from_the_page_sees_no_file_and_no_variable_of_this_machine(self) -> None:
        page = Page(self.cluster.host(1), "--no-browser", SECRET="of panal ui").enter()
        web = "services:\n  web:\n    image: hostname\n"
        with tempfile.NamedTemporaryFile("w", suffix=".env") as file:
            file.write("KEY=of-this-machine\n")
            file.flush()
            texts = [web + f"    env_file: {file.name}\n", web + f"    env_file: [{{path: {file.name}, required: false}}]\n", web + f"    extends: {{file: {file.name}, service: x}}\n",
                     f"include: [{file.name}]\n" + web, web + f"    configs: [c]\nconfigs: {{c: {{file: {file.name}}}}}\n", web + f"    secrets: [c]\nsecrets: {{c: {{file: {file.name}}}}}\n"]
            for text in texts:
                with self.subTest(text=text):
                    answer = page.ask("POST", "/stacks/deploy", {"stack": "sent", "text": text}).expect()
                    self.assertIn("the web UI cannot read files", json.loads(answer.body.splitlines()[-1])["fault"]["message"])
                    self.assertNotIn(b"of-this-machine", answer.body)
        unset = page.ask("POST", "/stacks/deploy", {"stack": "sent", "text": web + "    hostname: ${SECRET}\n"}).expect()
        self.assertIn(b"required variables are not set: SECRET", unset.body)
        sent = {"stack": "sent", "text": web + "    environment: [SECRET, 'B=${SECRET:-none}']\n"}
        for headers, status in (({"X_Panal_Session": None}, 401), ({"Origin": "http://example.com"}, 403)):
            self.assertEqual(page.ask("POST", "/stacks/deploy", sent, **headers).status, status)
        self.assertEqual(self.docker("service", "ls", "-q", "--filter", "label=com.docker.stack.namespace=sent").out, "")
        self.assertIn(b'"done":true', page.ask("POST", "/stacks/deploy", sent).expect().body)
        self.addCleanup(page.ask, "POST", "/engine/panal/projects/sent/remove", {})
        environment = page.ask("GET", "/engine/services/sent_web").expect().json["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"]
        self.assertEqual(environment, ["B=none", "SECRET"])

    def test_a_deployment_survives_a_closed_page(self) -> None:
        page = Page(self.cluster.host(1), "--no-browser").enter()
        text = ("services:\n  first: {image: hostname, deploy: {placement: {constraints: [node.labels.late==yes]}}}\n"
                "  second: {image: hostname, depends_on: {first: {condition: service_healthy}}}\n")
        connection = http.client.HTTPConnection("127.0.0.1", page.port, timeout=LONGEST_WAIT * SLOW)
        connection.request("POST", "/stacks/deploy", json.dumps({"stack": "late", "text": text}), {"X-Panal-Session": page.token})
        self.addCleanup(page.ask, "POST", "/engine/panal/projects/late/remove", {})
        answer = connection.getresponse()
        while b"late_first" not in answer.readline():
            pass
        answer.close()
        connection.close()
        time.sleep(1 * SLOW)  # it looks five times a second whether somebody still wants it
        self.docker("node", "update", "--label-add", "late=yes", "node2").check()
        self.addCleanup(self.docker, "node", "update", "--label-rm", "late", "node2")
        until(lambda: page.ask("GET", "/engine/services/late_second").status == 200, "the leader creates the second service")

    def test_an_idle_cluster_says_nothing(self):
        changes = Page(self.cluster.host(2), "--no-browser").enter().changes()
        changes.ws.sock.settimeout(1)
        with self.assertRaises(TimeoutError):
            while True:  # what the last test has left comes first
                changes.next()

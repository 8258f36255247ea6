"""Client against client: closed pipes, signals, broken connections, proxies and plugins."""

import http.server
import os
import pathlib
import signal
import stat
import tempfile
import threading

from clients import ClientSuite, exit_status
from proxy import Cut, Reply
from talk import until

CHATTY = "while :; do echo line; sleep 0.05; done"
PROGRESS = b'{"status":"Pulling","id":"a"}\r\n' * 4
PLUGIN = """#!/usr/bin/python3
import os, signal, socket, sys
if sys.argv[1] == "docker-cli-plugin-metadata":
    print('{"SchemaVersion": "0.1.0", "Vendor": "test"}')
    sys.exit(1 if "broken" in sys.argv[0] else 0)
signal.signal(signal.SIGINT, lambda *_: print("signalled", flush=True))
connection = socket.socket(socket.AF_UNIX)
connection.connect(os.environ["DOCKER_CLI_PLUGIN_SOCKET"].replace("@", "\\0"))
print("ready", flush=True)
connection.recv(1)
print("cancelled", flush=True)
while "stubborn" in sys.argv:
    signal.pause()
sys.exit(7)
"""


def failure(done):
    return {"code": exit_status(done.returncode), "explains": bool(done.stderr.strip())}


def is_idle(process):
    return all("State:\tS" in status.read_text() for status in pathlib.Path(f"/proc/{process.pid}/task").glob("*/status"))


class Streams(ClientSuite):
    name = "streams"

    def set_up(self, stack):
        super().set_up(stack)
        self.host.docker("run", "-d", "--name", "chatty", "--init", "--health-cmd", "true", "--health-interval", "200ms", "alpine", "sh", "-c", CHATTY).check()

    def reset(self):
        super().reset()
        for container in self.host.containers():
            if container["Names"] != ["/chatty"]:
                self.host.api("DELETE", f"/containers/{container['Id']}?force=1")

    def case_closed_output(self, check):
        for arguments in (["run", "--rm", "alpine", "sh", "-c", CHATTY], ["exec", "chatty", "sh", "-c", CHATTY], ["logs", "-f", "chatty"], ["attach", "--no-stdin", "chatty"],
                          ["events"], ["stats", "chatty"], ["save", "alpine"], ["export", "chatty"], ["cp", "chatty:/bin", "-"]):
            self.compare(check, f"closed/{arguments[0]}", lambda side: self.close_output(side, arguments))

    def case_closed_input(self, check):
        for arguments in (["run", "--rm", "-i", "alpine", "wc", "-c"], ["exec", "-i", "chatty", "wc", "-c"], ["exec", "-i", "chatty", "sh", "-c", "head -c 3; exit 4"]):
            def observe(side):
                done = self.run(side, arguments, input="x" * 1_000_000)
                return [done.returncode, done.stdout]
            self.compare(check, f"input/{arguments[0]}", observe)

    def case_truncated_responses(self, check):
        target = os.path.join(self.host.scratch, "output")
        for line, suffix, length in (("save alpine", "/get", 5000), ("save -o output alpine", "/get", 5000), ("export -o output chatty", "/export", 5000), ("cp chatty:/bin -", "/archive", 5000),
                                     ("logs chatty", "/logs", 10), ("events", "/events", 10), ("ps", "/containers/json", 10), ("inspect chatty", "/json", 10)):
            def observe(side):
                self.write("output", "before")
                self.proxy.intercept = lambda exchange: Cut(length) if exchange.method == "GET" and exchange.path.endswith(suffix) else None
                done = self.run(side, line.split())
                with open(target, "rb") as file:
                    return {**failure(done), "file": file.read(10).decode(errors="replace"), "directory": os.listdir(self.host.scratch)}
            self.compare(check, "truncated/" + line.replace("/", " "), observe)

    def case_truncated_progress(self, check):
        def cut_off(exchange):
            if exchange.method != "POST":
                return None
            threading.Thread(target=lambda: (until(lambda: exchange.response, "the reply"), self.proxy.break_connections())).start()
            return Reply(200, PROGRESS, {"Content-Length": len(PROGRESS) + 1})
        self.proxy.intercept = cut_off
        for line in ("pull alpine", "push alpine", "load", "import -"):
            self.compare(check, f"truncated/{line}", lambda side: failure(self.run(side, line.split(), input="archive")))

    def case_broken_connections(self, check):
        for arguments in (["run", "alpine", "sh", "-c", CHATTY], ["exec", "chatty", "sh", "-c", CHATTY], ["logs", "-f", "chatty"], ["attach", "--no-stdin", "chatty"], ["events"]):
            def observe(side):
                with self.started(side, arguments) as stream:
                    stream.next_line()
                    self.proxy.break_connections()
                    done = stream.finish()
                    return {"code": exit_status(done.code), "explains": bool(done.err.strip())}
            self.compare(check, f"broken/{arguments[0]}", observe)

    def case_special_output_files(self, check):
        device, pipe = os.path.join(self.host.scratch, "device"), os.path.join(self.host.scratch, "pipe")
        os.mknod(device, stat.S_IFCHR | 0o600, os.makedev(1, 3))
        os.mkfifo(pipe)
        for command in (["save", "alpine"], ["export", "chatty"]):
            for path in (device, pipe, self.host.scratch):
                self.compare(check, f"special/{command[0]}", lambda side: {**failure(self.run(side, [*command, "-o", path])), "type": stat.S_IFMT(os.lstat(path).st_mode)})
        os.unlink(device)
        os.unlink(pipe)

    def case_copied_symlinks(self, check):
        self.host.docker("run", "--name", "links", "alpine", "sh", "-ec", "mkdir /dir; touch /dir/file; ln -s dir /to-dir; ln -s /dir/file /to-file; ln -s to-file /to-link").check()
        for flags in ([], ["-L"]):
            for source in ("/to-file", "/to-link", "/to-dir", "/to-dir/", "/to-dir/."):
                for destination in ("", "/new"):
                    def observe(side):
                        with tempfile.TemporaryDirectory(dir=self.host.scratch) as directory:
                            done = self.run(side, ["cp", *flags, f"links:{source}", directory + destination])
                            return [done.returncode, sorted([str(path.relative_to(directory)), path.is_symlink()] for path in pathlib.Path(directory).rglob("*"))]
                    self.compare(check, "cp/" + " ".join([*flags, source, destination]).replace("/", "_"), observe)

    def case_signals(self, check):
        trap = "trap 'echo caught; exit 9' INT TERM; " + CHATTY
        for arguments, first in ((["run", "--rm", "alpine", "sh", "-c", trap], "line"), (["logs", "-f", "chatty"], "line"), (["exec", "chatty", "sh", "-c", CHATTY], "line"), (["container", "prune"], "[y/N]")):
            for number in (signal.SIGINT, signal.SIGTERM):
                def observe(side):
                    with self.started(side, arguments) as stream:
                        stream.read_until(first)
                        stream.process.send_signal(number)
                        done = stream.finish()
                        return {"code": exit_status(done.code), "forwarded": "caught" in done.out}
                self.compare(check, f"signal/{arguments[0]}/{number.name}", observe)

    def case_plugins(self, check):
        config = os.path.join(self.host.folder, "plugin-config")
        for name in ("working", "broken"):
            self.write(f"{config}/cli-plugins/docker-{name}", PLUGIN, 0o755)

        def broken(side):
            done = self.run(side, ["broken"], DOCKER_CONFIG=config)
            return [done.returncode, "unknown command" in done.stderr]
        self.compare(check, "plugin/broken", broken)
        for arguments in (["working"], ["working", "stubborn"]):
            def observe(side):
                with self.started(side, arguments, DOCKER_CONFIG=config) as stream:
                    stream.read_until("ready\n")
                    # Docker's client installs its signal handler and accepts the connection on other threads.
                    until(lambda: is_idle(stream.process), "the client waits for the plugin")
                    stream.process.send_signal(signal.SIGINT)
                    output = stream.read_until("cancelled\n")
                    if "stubborn" in arguments:  # Signals that arrive together count once, so they are repeated.
                        until(lambda: stream.process.send_signal(signal.SIGINT) or stream.process.poll() is not None, "the client gives up")
                    done = stream.finish()
                    return [output, done.code == 7]
            self.compare(check, f"plugin/{arguments[-1]}", observe)

    def case_http_proxy(self, check):
        seen = set()

        class Recorder(http.server.BaseHTTPRequestHandler):
            def respond(self):
                seen.add(f"{self.path if self.command == 'CONNECT' else self.path.split('/')[2]} {self.headers['Proxy-Authorization']}")
                self.send_response(403 if self.command == "CONNECT" else 200)
                self.send_header("Content-Length", "2")
                self.end_headers()
                self.wfile.write(b"" if self.command == "HEAD" else b"[]")
            do_GET = do_HEAD = do_CONNECT = respond

            def log_message(self, *_):
                pass

        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Recorder) as server:
            threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
            url = f"http://user:secret@127.0.0.1:{server.server_port}"
            # Loopback addresses bypass a proxy. A client that wrongly connects to this one directly reaches the same server.
            daemon = f"tcp://0.0.0.0:{server.server_port}"
            for flags, variable in (([], "HTTP_PROXY"), (["--tlsverify=false", "--tlscacert="], "HTTPS_PROXY")):
                def observe(side):
                    seen.clear()
                    done = self.run(side, [*flags, "ps", "-q"], DOCKER_HOST=daemon, NO_PROXY="other.test", **{variable: url})
                    return [done.returncode, sorted(seen)]
                self.compare(check, variable, observe)
            server.shutdown()

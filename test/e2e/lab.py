"""A test host: one engine alone in namespaces of its own, and the stock docker CLI to talk to it.

    with Host(images=["alpine"]) as host:
        host.docker("run", "--rm", "alpine", "echo", "hi").out

Owns: the host's processes, namespaces, cgroup and folder, and their removal. A host ends with the process that made it, even
by kill -9 (see init.py); the folder and the empty cgroups such a death leaves are removed by the next run, which knows them by
their state file and by the lock nobody holds any more.
Never touches what it did not make. Nothing in here waits for a fixed time; waits end with the test's deadline.

Environment: PANAL_BIN folder of panald (default <repo>/build/bin); PANAL_E2E_ENGINE another engine's program with the same
flags, to try the tests themselves against Docker (see oracle); PANAL_E2E_CLIENT another command line in the place of the stock one,
such as a link named docker to panal; PANAL_E2E_CLIENTS=current the newest stock clients instead of Debian's;
PANAL_E2E_PROGRAMS=debian-13 gives every host Debian 13's keepalived, restic, OpenSSH, HAProxy, nft, crun and conmon;
PANAL_E2E_DIR where hosts live (default /var/tmp/panal-e2e); PANAL_E2E_SLOW by what all deadlines are multiplied (default 1).
"""

import atexit
import fcntl
import functools
import http.client
import json
import os
import re
import secrets
import shutil
import signal
import subprocess
import sys
import time
import urllib.parse

import cpu_usage
from talk import LONGEST_WAIT, SLOW, Response, Result, Stream, Terminal, UnixConnection, until

HERE = os.path.dirname(os.path.realpath(__file__))
REPO = os.path.dirname(os.path.dirname(HERE))
BIN = os.environ.get("PANAL_BIN", os.path.join(REPO, "build", "bin"))
ENGINE = os.environ.get("PANAL_E2E_ENGINE", os.path.join(BIN, "panald"))
BASE = os.environ.get("PANAL_E2E_DIR", "/var/tmp/panal-e2e")
CACHE = os.environ.get("PANAL_TEST_CACHE", "/var/cache/panal-test")
CLIENTS = os.path.join(REPO, "build", "clients", "usr")  # today's stock clients, as test/clients unpacks them; else the machine's own
CURRENT_CLIENTS = os.path.join(REPO, "build", "clients-current", "usr")  # from conda-forge; absent without micromamba
if os.environ.get("PANAL_E2E_CLIENTS") == "current":
    CLIENTS = CURRENT_CLIENTS
DOCKER = os.environ.get("PANAL_E2E_CLIENT") or (os.path.join(CLIENTS, "bin", "docker") if os.path.exists(CLIENTS) else shutil.which("docker") or "/usr/local/bin/docker")
REFERENCE_CLI = DOCKER  # for tests that compare the output of `panal` with that of the stock client
FAST_CLI = os.path.join(REPO, "build", "clients-fast", "bin", "docker")  # see test/clients
if os.environ.get("PANAL_E2E_CLIENTS") == "fast" and os.path.exists(FAST_CLI):
    DOCKER = os.environ.get("PANAL_E2E_CLIENT") or FAST_CLI
# The CLI lives for some milliseconds: a collector and threads for every processor cost it a quarter of its time.
QUICK_GO = {"GOMAXPROCS": "1", "GOGC": "off", "GOMEMLIMIT": "256MiB"}
NO_CURRENT_CLIENTS = "the current Docker clients need micromamba"
PLUGINS = os.path.join("libexec", "docker", "cli-plugins")
DOCKERD = os.path.join(REPO, "build", "peer", "usr", "sbin", "dockerd")  # bench/peer unpacks it
DOCKERD_WRITES = ("/var/lib", "/opt")  # dockerd and containerd write here whatever the data root is
USER_DIRECTORIES = ("/srv", "/home", "/mnt", "/opt")  # Each host has its own, as users' machines do.
IS_DOCKERD = os.path.basename(ENGINE) == "dockerd"
HOST_ADDRESS, CLIENT_ADDRESS, OTHER_CLIENT_ADDRESS = "192.0.2.1", "192.0.2.100", "192.0.2.101"


class LabError(Exception):
    pass


class Host:
    has_debian_13_programs = os.environ.get("PANAL_E2E_PROGRAMS") == "debian-13"  # A test may set it on a host before it boots.

    def __init__(self, images=(), engine_flags=(), name="testhost", engine=ENGINE, wired=True, name_server=CLIENT_ADDRESS, private=()):
        """wired: with a client on a wire of its own; else without any link (cluster.py lays them).
        private: directories of the machine that the host replaces with empty ones of its own."""
        self.private = tuple(dict.fromkeys((*USER_DIRECTORIES, *private, *(DOCKERD_WRITES if os.path.basename(engine) == "dockerd" else ()))))
        self.client, self.client_plugins = DOCKER, os.path.join(CLIENTS, PLUGINS)
        self.images, self.engine, self.engine_flags, self.name = images, engine, list(engine_flags), name
        self.wired, self.name_server = wired, name_server
        self.engine_environment, self.panal_environment = {}, {}
        self.streams, self.cgroups, self.engine_pid = [], [], 0
        self.process = None

    # --- life of the host
    def __enter__(self):
        sweep()
        try:
            self._make_folder()
            self._start_init()
            self.start()
            for image in self.images:
                self.load(image)
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_):
        self.close()

    def _make_folder(self):
        self.id = "panal-e2e-" + secrets.token_hex(4)
        self.folder = os.path.join(BASE, self.id)
        with base_lock():
            os.mkdir(self.folder, mode=0o711)
            self.lock = open(os.path.join(self.folder, "lock"), "w")
            fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        self.socket = os.path.join(self.folder, "docker.sock")
        self.data_root = os.path.join(self.folder, "data")
        self.exec_root = os.path.join(self.folder, "exec")
        self.log = os.path.join(self.folder, "engine.log")
        self.scratch = os.path.join(self.folder, "scratch")
        for path in (self.scratch, os.path.join(self.folder, "docker-config")):
            os.mkdir(path)
        os.symlink(self.client_plugins, os.path.join(self.folder, "docker-config", "cli-plugins"))
        with open(os.path.join(self.folder, "resolv.conf"), "w") as file:
            file.write(f"nameserver {self.name_server}\noptions timeout:1 attempts:1\n")
        open_hosts.append(self)

    def _start_init(self):
        controllers = cgroup_controllers()
        roots = [f"/sys/fs/cgroup/{name}" for name in controllers] or ["/sys/fs/cgroup"]
        self.cgroups = [os.path.join(root, self.id) for root in roots]
        self._write_state()  # before they exist: a kill between the two must leave nothing unknown
        for root in roots:
            make_cgroup(root, self.id)
        joined = " ".join(self.cgroups)
        enter = f'for group in {joined}; do echo $$ > $group/cgroup.procs || exit 1; done; exec "$@"'
        command = ["sh", "-c", enter, "sh", "unshare", "--mount", "--net", "--uts", "--ipc", "--pid", "--cgroup", "--fork",
                   "--kill-child", "--mount-proc", sys.executable, "-I", "-S", os.path.join(HERE, "init.py")]
        with open(os.path.join(self.folder, "init.log"), "w") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, start_new_session=True)
        self._write_state()
        if not controllers:  # version 2: a group with processes of its own may not hand controllers down
            until(lambda: children_of(self.process.pid) or self.process.poll() is not None, "the test host has its namespaces")
            os.mkdir(self.cgroups[0] + "/init")
            with open(self.cgroups[0] + "/init/cgroup.procs", "w") as file:
                file.write(str(self.process.pid))
        setup = {"hostname": self.name, "controllers": controllers, "wired": self.wired, "binds": {self.folder + "/resolv.conf": "/etc/resolv.conf"}}
        setup["shared"] = [REPO, BIN, BASE, CACHE, *os.environ["PATH"].split(":")]  # They may be below a private directory.
        for path in self.private:
            os.makedirs(self.folder + "/private" + path, exist_ok=True)
            setup["binds"][self.folder + "/private" + path] = path
        if not self._ask(setup).get("ready"):
            raise LabError("the test host did not come up: " + self._tail("init.log"))
        self.init_pid = children_of(self.process.pid)[0]
        self._write_state()
        if self.has_debian_13_programs:
            self.run_in("mount", "-t", "overlay", "-o", f"lowerdir={debian_13_programs()}/usr:/usr", "debian-13", "/usr").check()

    def path(self, path):
        """Returns the name under which the test process finds a file of the running host."""
        return f"/proc/{self.init_pid}/root{path}"

    def _write_state(self):
        pid = self.process.pid if self.process else 0
        state = {"cgroups": self.cgroups, "pid": pid, "started": start_time(pid)}
        partial = os.path.join(self.folder, "state.partial")
        with open(partial, "w") as file:
            json.dump(state, file)
        os.rename(partial, os.path.join(self.folder, "state.json"))

    def _ask(self, request):
        try:
            self.process.stdin.write(json.dumps(request).encode() + b"\n")
            self.process.stdin.flush()
            line = self.process.stdout.readline()
        except BrokenPipeError:
            line = b""
        if not line:
            raise LabError("process 1 of the test host ended: " + self._tail("init.log"))
        reply = json.loads(line)
        if reply.get("error"):
            raise LabError(reply["error"])
        return reply

    def close(self):
        for stream in self.streams:
            stream.stop()
        self.streams = []
        self.power_off()
        if self in open_hosts:
            open_hosts.remove(self)
            cpu_usage.log_host(self.id)
            remove_remains(self.folder, self.cgroups)
            self.lock.close()

    def power_off(self):
        """Everything that runs ends at once, as when the plug is pulled; the folder stays, its disk."""
        if not self.process:
            return
        self.process.stdin.close()  # process 1 ends, and with it everything
        for _ in range(20):  # a snapshot or the volume watchdog may freeze a container again before it is killed
            thaw(self.cgroups)
            try:
                self.process.wait(0.5)
                break
            except subprocess.TimeoutExpired:
                pass
        else:
            self.process.kill()
            self.process.wait()
        self.process.stdout.close()
        self.process, self.engine_pid = None, 0

    def power_on(self):
        """After power_off: the machine boots. What only lives in memory, the exec root, is gone; the engine is not started."""
        cpu_usage.log_host(self.id)
        remove_cgroups(self.cgroups)
        shutil.rmtree(self.exec_root, ignore_errors=True)
        if os.path.exists(self.socket):
            os.unlink(self.socket)
        self._start_init()

    # --- the engine
    def start(self):
        """Starts the engine and waits until it answers."""
        environment = {"HOME": "/root", "PATH": os.environ["PATH"], **self.engine_environment}
        flags = ["--data-root", self.data_root, "--exec-root", self.exec_root, "-H", "unix://" + self.socket]
        if os.path.basename(self.engine) == "dockerd":
            oracle = os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(self.engine))))
            flags += ["--pidfile", "/run/dockerd.pid", "--userland-proxy-path", oracle + "/usr/sbin/docker-proxy", "--init-path", "/usr/bin/tini-static"]
            environment.update(PATH=f"{oracle}/bin:{oracle}/usr/sbin:{oracle}/usr/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                               LD_LIBRARY_PATH=oracle + "/usr/lib/x86_64-linux-gnu", DOCKER_RAMDISK="yes",
                               DOCKER_SERVICE_PREFER_OFFLINE_IMAGE="1",  # a test host reaches no registry
                               XTABLES_LIBDIR=oracle + "/usr/lib/x86_64-linux-gnu/xtables")
        request = {"op": "spawn", "argv": [self.engine] + flags + self.engine_flags, "env": environment, "log": self.log}
        self.engine_pid = self._ask(request)["pid"]
        until(self._answers, f"{self.engine} does not answer; its log ends with:\n" + self._tail("engine.log"), 60)

    def _answers(self):
        code = self._ask({"op": "status", "pid": self.engine_pid})["ended"]
        if code is not None:
            raise LabError(f"{self.engine} ended with {code}:\n" + self._tail("engine.log"))
        try:
            return self.api("GET", "/_ping", timeout=5).status == 200
        except (OSError, http.client.HTTPException):
            return False

    def engine_is_alive(self):
        return self._ask({"op": "status", "pid": self.engine_pid})["ended"] is None

    def _signal_engine(self, number):
        self._ask({"op": "kill", "pid": self.engine_pid, "signal": number})
        until(lambda: not self.engine_is_alive(), "the engine did not end")

    def kill9(self):
        """The engine is gone at once; containers are not told."""
        self._signal_engine(signal.SIGKILL)

    def stop(self):
        """The engine is asked to end."""
        self._signal_engine(signal.SIGTERM)

    def restart(self):
        if self.engine_is_alive():
            self.stop()
        self.start()

    def load(self, image):
        path = image_archive(image)
        with open(path, "rb") as archive:
            headers = {"Content-Type": "application/x-tar", "Content-Length": str(os.path.getsize(path))}
            answer = self.api("POST", "/images/load?quiet=1", archive, headers).expect()
        if b'"errorDetail"' in answer.body or b'"error"' in answer.body:
            raise LabError(f"{path}: {answer.body.decode(errors='replace')}")

    def engine_log(self, lines=25):
        return self._tail("engine.log", lines)

    def _tail(self, name, lines=25):
        try:
            with open(os.path.join(self.folder, name), errors="replace") as file:
                return "".join(file.readlines()[-lines:])
        except OSError:
            return ""

    # --- the client's side
    def use_clients(self, prefix):
        """Switches to the docker CLI and its plugins under `prefix`: CLIENTS or CURRENT_CLIENTS."""
        self.client, self.client_plugins = os.path.join(prefix, "bin", "docker"), os.path.join(prefix, PLUGINS)
        link = os.path.join(self.folder, "docker-config", "cli-plugins")
        os.unlink(link)
        os.symlink(self.client_plugins, link)

    def environment(self):
        clean = {key: value for key, value in os.environ.items() if not key.startswith("DOCKER_")}
        path = os.path.dirname(self.client) + ":" + os.environ["PATH"]  # docker-compose 1.29 starts `docker`
        return {**clean, "PATH": path, "DOCKER_HOST": "unix://" + self.socket, "DOCKER_CONFIG": os.path.join(self.folder, "docker-config"),
                "DOCKER_BUILDKIT": "0", "DOCKER_CLI_HINTS": "false", "TERM": "xterm", "LC_ALL": "C.UTF-8", **QUICK_GO}

    def docker(self, *arguments, input=None, timeout=LONGEST_WAIT, **options):
        """One command of the stock CLI. input: text or bytes for its standard input (default: none, /dev/null)."""
        command = [self.client, *map(str, arguments)]
        data = input.encode() if isinstance(input, str) else input
        source = {"stdin": subprocess.DEVNULL} if data is None else {"input": data}
        try:
            done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=self.environment(),
                                  timeout=timeout * SLOW, **source, **options)
        except subprocess.TimeoutExpired as error:
            raise AssertionError(f"$ {' '.join(command)}: no end in {timeout * SLOW:g} s; stdout {error.stdout!r}, stderr {error.stderr!r}") from None
        return Result(command, done.returncode, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace"), done.stdout)

    def stream(self, *arguments, stdin=False):
        command = [self.client, *map(str, arguments)]
        process = subprocess.Popen(command, stdin=subprocess.PIPE if stdin else subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, env=self.environment())
        self.streams.append(Stream(process, " ".join(command)))
        return self.streams[-1]

    def terminal(self, *arguments, rows=24, columns=80):
        self.streams.append(Terminal([self.client, *map(str, arguments)], self.environment(), rows, columns))
        return self.streams[-1]

    def api(self, method, path, body=None, headers=None, timeout=LONGEST_WAIT):
        """One request as it stands; body: bytes, text or an open file as it is, anything else as JSON."""
        connection = UnixConnection(self.socket, timeout)
        try:
            all_headers = dict(headers or {})
            if body is not None and not isinstance(body, (bytes, str)) and not hasattr(body, "read"):
                body = json.dumps(body)
                all_headers.setdefault("Content-Type", "application/json")
            connection.request(method, path, body, all_headers)
            response = connection.getresponse()
            taken_over = response.status == 101  # the connection is the container's from here on
            return Response(response.status, dict(response.getheaders()), response.fp.read() if taken_over else response.read())
        finally:
            connection.close()

    def run_in(self, *command, netns=None, input=None, timeout=LONGEST_WAIT):
        """A program of this machine inside the host's namespaces."""
        inside = ["ip", "netns", "exec", netns] if netns else []
        full = ["nsenter", "-t", str(self.init_pid), "-m", "-n", "-u", "-i", "-p", "-C", "--", *inside, *command]
        done = subprocess.run(full, input=input, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=timeout * SLOW,
                              stdin=subprocess.DEVNULL if input is None else None)
        return Result(list(command), done.returncode, done.stdout, done.stderr)

    def spare_monitors(self):
        """Ids of containers that are not made yet, whose monitor waits: of ones just created, and of the engine's spare one."""
        found = [re.search(r" create .*\b([0-9a-f]{64})$", line.strip()) for line in self.run_in("ps", "-ww", "-eo", "args").lines]
        return sorted(match[1] for match in found if match)

    # --- what a user can see of a container: by the API, which the harness asks hundreds of times a minute
    def inspect(self, name, kind="container"):
        """What `docker KIND inspect NAME` prints."""
        return self.api("GET", f"/{kind}s/{quoted(name)}{INSPECTED_BY.get(kind, '/json')}").expect().json

    def containers(self, all=True):
        """What `docker ps` has a row for, newest first."""
        return self.api("GET", f"/containers/json?all={int(all)}").expect().json

    def is_running(self, name):
        return self.inspect(name)["State"]["Running"]

    def wait_running(self, name):
        until(lambda: self.is_running(name), f"{name} runs")

    def wait_exited(self, name):
        return until(lambda: (lambda state: state if state["Status"] == "exited" else None)(self.inspect(name)["State"]), f"{name} exits")

    def logs(self, name):
        """(stdout, stderr) of the container so far; of one with a terminal all is stdout."""
        answer = self.api("GET", f"/containers/{quoted(name)}/logs?stdout=1&stderr=1")
        if answer.status != 200:
            return "", answer.message
        raw = answer.headers.get("Content-Type") == "application/vnd.docker.raw-stream"
        return (answer.body.decode(errors="replace"), "") if raw else answer.output

    def wait_logs(self, name, text):
        until(lambda: text in "".join(self.logs(name)), f"logs of {name} hold {text!r}")

    def exec(self, name, *command):
        """The Result of `docker exec NAME COMMAND...`."""
        request = {"AttachStdout": True, "AttachStderr": True, "Cmd": list(command)}
        identity = self.api("POST", f"/containers/{quoted(name)}/exec", request).expect().json["Id"]
        answer = self.api("POST", f"/exec/{identity}/start", {"Detach": False, "Tty": False}, {"Connection": "Upgrade", "Upgrade": "tcp"})
        if answer.status not in (101, 200):
            return Result(["exec", name, *command], 126, "", answer.message)
        code = self.api("GET", f"/exec/{identity}/json").expect().json["ExitCode"]
        return Result(["exec", name, *command], code, *answer.output)

    def remove_images(self, keep=()):
        """All images but those whose id or one of whose names is among `keep`; of these, all other names."""
        for image in self.api("GET", "/images/json?all=1").json:
            names = image["RepoTags"] or []
            if image["Id"] in keep:
                continue
            wanted = set(names) & set(keep)
            for reference in [name for name in names if name not in wanted] if wanted else [image["Id"]]:
                self.api("DELETE", f"/images/{quoted(reference)}?force=1")

    def cgroup_value(self, container_id, v1, v2):
        """A limit as the kernel has it. v1: controller/file, v2: file; None when the container has no group there."""
        for root in self.cgroups:
            version_2 = os.path.exists(os.path.join(root, "cgroup.controllers"))
            if not version_2 and not root.startswith(f"/sys/fs/cgroup/{v1.split('/')[0]}/"):
                continue
            for folder, names, _ in os.walk(root):
                if container_id in os.path.basename(folder):
                    path = os.path.join(folder, v2 if version_2 else v1.split("/")[1])
                    if os.path.exists(path):
                        with open(path) as file:
                            return file.read().strip()
        return None

    def remove_everything(self):
        """Containers, networks and volumes of a test, so that the next one begins with none."""
        for stream in self.streams:
            stream.stop()
        self.streams = []
        for container in self.api("GET", "/containers/json?all=1").json:
            self.api("DELETE", f"/containers/{container['Id']}?force=1&v=1")
        for network in self.api("GET", "/networks").json:
            if network["Name"] not in ("bridge", "host", "none", "ingress", "docker_gwbridge"):
                self.api("DELETE", "/networks/" + network["Id"])
        for volume in self.api("GET", "/volumes").json.get("Volumes") or []:
            self.api("DELETE", f"/volumes/{volume['Name']}?force=1")


# How the path of an object ends when it is looked at; what is not here ends with /json.
INSPECTED_BY = {"network": "", "volume": "", "service": "?insertDefaults=false", "node": "", "task": "", "secret": "", "config": ""}


def quoted(name):
    return urllib.parse.quote(name, safe="/:@")


@functools.cache
def debian_13_programs():
    return subprocess.check_output([os.path.join(REPO, "test", "roots"), "programs"], text=True).strip()


# --- images
@functools.cache
def image_archive(name):
    folder = os.path.join(CACHE, "images")
    done = subprocess.run([sys.executable, os.path.join(REPO, "test", "images", "assemble"), name, folder], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    if done.returncode != 0:
        raise LabError(done.stderr.strip())
    return done.stdout.strip()


# --- what a host leaves to remove
open_hosts = []


def close_all():
    for host in list(open_hosts):
        try:
            host.close()
        except Exception as error:  # the others must still be closed
            print(f"lab: {host.id}: {error}", file=sys.stderr)


atexit.register(close_all)


def cgroup_controllers():
    """Names of the version 1 controllers mounted here; empty where only version 2 is."""
    names = []
    with open("/proc/self/mounts") as file:
        for line in file:
            _, path, kind, *_ = line.split()
            if kind == "cgroup" and path.startswith("/sys/fs/cgroup/"):
                names.append(path.rpartition("/")[2])
    return sorted(names)


def make_cgroup(root, name):
    path = os.path.join(root, name)
    os.mkdir(path)
    for file in ("cpuset.cpus", "cpuset.mems"):  # version 1: a new group has none, and then takes no process
        if root.endswith("/cpuset"):
            with open(os.path.join(root, file)) as source, open(os.path.join(path, file), "w") as target:
                target.write(source.read())
    return path


def start_time(pid):
    try:
        with open(f"/proc/{pid}/stat") as file:
            return file.read().rpartition(")")[2].split()[19]
    except OSError:
        return ""


def children_of(parent):
    with open(f"/proc/{parent}/task/{parent}/children") as file:
        return [int(pid) for pid in file.read().split()]


def thaw(cgroups):
    """Version 1: what a paused container runs cannot even be killed."""
    for group in cgroups:
        for path, _, files in os.walk(group):
            if "freezer.state" in files:
                with open(path + "/freezer.state", "w") as file:
                    file.write("THAWED")


def remove_cgroups(cgroups):
    for group in cgroups:
        end = time.monotonic() + 10
        while os.path.isdir(group):
            for path, _, _ in os.walk(group, topdown=False):
                try:
                    os.rmdir(path)
                except OSError:
                    pass
            if os.path.isdir(group):
                if time.monotonic() > end:
                    raise LabError(f"{group} cannot be removed")
                time.sleep(0.02)


def remove_remains(folder, cgroups):
    remove_cgroups(cgroups)
    remove = ["rm", "-rf", "--one-file-system", "--", folder]  # rmtree() recurses: a test makes folders thousands deep
    if subprocess.run(remove, stderr=subprocess.DEVNULL).returncode != 0:
        subprocess.run(["chattr", "-R", "-i", folder], stderr=subprocess.DEVNULL)
        subprocess.run(remove, check=True)


def base_lock():
    """Held while a folder is made or swept, so that a new one is never taken for a remainder."""
    os.makedirs(BASE, mode=0o711, exist_ok=True)
    file = open(os.path.join(BASE, ".lock"), "w")
    fcntl.flock(file, fcntl.LOCK_EX)
    return file


def sweep():
    """Removes what runs that were killed left behind: hosts whose lock nobody holds."""
    with base_lock():
        for name in os.listdir(BASE):
            if name.startswith("panal-e2e-"):
                sweep_one(os.path.join(BASE, name))


def sweep_one(folder):
    try:
        lock = open(os.path.join(folder, "lock"), "a")
    except FileNotFoundError:  # its owner is just removing it
        return
    with lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return
        try:
            with open(os.path.join(folder, "state.json")) as file:
                state = json.load(file)
        except (OSError, ValueError):
            state = {"cgroups": [], "pid": 0, "started": ""}
        if state["pid"] and state["started"] and start_time(state["pid"]) == state["started"]:
            os.kill(state["pid"], signal.SIGKILL)  # unshare --kill-child takes process 1 with it
        thaw(state["cgroups"])
        remove_remains(folder, state["cgroups"])

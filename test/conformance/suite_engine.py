"""One engine against one engine: containers, images, networks and volumes, driven by the stock client."""

import base64
import json
import urllib.parse

import engine_commands
import engine_sequence
from engine_state import by_name, inspect, snapshot
from engines import EngineSuite
from normalize import shape
from suite import current_clients

IDLE = engine_commands.IDLE
RUN_OPTIONS = (
    "",
    "--network none --read-only --tmpfs /run --tmpfs /scratch:size=1m,mode=1777,exec --shm-size 8m",
    "--network front --hostname web --domainname example.test --add-host db:192.0.2.9 --add-host gw:host-gateway --network-alias shop --mac-address 02:11:22:33:44:55",
    "--dns 192.0.2.53 --dns-search example.test --dns-option ndots:2 -p 8080:80 -p 127.0.0.1::53/udp --expose 90",
    "-u guest --group-add daemon -w /new/directory -e B= --cap-drop ALL --cap-add NET_RAW --security-opt no-new-privileges",
    "-v data:/data -v /anonymous --mount type=volume,src=other,dst=/etc/other,readonly --mount type=tmpfs,dst=/t,tmpfs-size=2m -v ./:/bound:ro",
    "-m 64m --cpus 0.5 --pids-limit 50 --ulimit nofile=200 --ulimit sigpending=100:200 -e A=1 --oom-score-adj 100 --sysctl net.core.somaxconn=77 --restart unless-stopped -l a=b --stop-signal SIGUSR1 -t",
    "--network host --uts host --ipc none",
    "--network container:c0 --ipc private --pid container:c0",
)
INVALID_REQUESTS = (
    ("GET", "/containers/none/json"), ("POST", "/containers/none/start"), ("DELETE", "/containers/none"), ("GET", "/images/none/json"), ("GET", "/images/UPPER/json"),
    ("GET", "/networks/missing"), ("GET", "/volumes/none"), ("GET", "/exec/none/json"), ("GET", "/nothing"), ("GET", "/services"), ("GET", "/swarm"), ("POST", "/swarm/leave"),
    ("POST", "/containers/create", {}), ("POST", "/containers/create", {"Image": "none"}), ("POST", "/containers/create?name=up", {"Image": "alpine"}),
    ("POST", "/containers/create?name=a/b", {"Image": "alpine"}), ("POST", "/containers/create", {"Image": "alpine", "Cmd": 5}),
    ("POST", "/containers/create", {"Image": "alpine", "WorkingDir": "relative"}), ("POST", "/containers/create", {"Image": "alpine", "StopSignal": "NOSUCH"}),
    *(("POST", "/containers/create", {"Image": "alpine", "HostConfig": options}) for options in (
        {"Memory": 1000}, {"CapAdd": ["NOSUCH"]}, {"RestartPolicy": {"Name": "sometimes"}}, {"AutoRemove": True, "RestartPolicy": {"Name": "always"}},
        {"Binds": ["a:b:c:d"]}, {"Binds": ["one:/x", "two:/x"]}, {"Mounts": [{"Type": "bind", "Source": "/missing", "Target": "/x"}]}, {"OomScoreAdj": 5000},
        {"PortBindings": {"80/tcp": [{"HostPort": "99999"}]}}, {"ExtraHosts": ["nocolon"]}, {"Runtime": "nosuch"}, {"NanoCpus": 10**9, "CpuQuota": 1000},
        {"IpcMode": "nosuch"}, {"PidMode": "container:none"}, {"VolumesFrom": ["none"]}, {"Links": ["none:x"]}, {"ShmSize": -1})),
    ("POST", "/containers/up/start"), ("POST", "/containers/down/stop"), ("POST", "/containers/down/kill"), ("POST", "/containers/up/kill?signal=NOSUCH"),
    ("POST", "/containers/down/pause"), ("POST", "/containers/up/unpause"), ("DELETE", "/containers/up"), ("POST", "/containers/up/rename?name=down"),
    ("POST", "/containers/up/rename?name=up"), ("GET", "/containers/down/top"), ("GET", "/containers/up/logs"), ("POST", "/containers/up/wait?condition=never"),
    ("POST", "/containers/down/exec", {"Cmd": ["true"]}), ("POST", "/containers/up/exec", {"Cmd": []}), ("POST", "/containers/up/exec", {"Cmd": ["true"], "User": "nosuch"}),
    ("GET", "/containers/up/archive?path=/missing"), ("GET", "/containers/up/archive"), ("POST", "/containers/down/resize?h=1&w=1"), ("POST", "/containers/up/update", {"Memory": 1}),
    ("GET", "/containers/json?filters=nonsense"), ("GET", '/containers/json?filters={"nosuch":["x"]}'), ("GET", '/containers/json?filters={"status":["nosuch"]}'),
    ("GET", '/images/json?filters={"nosuch":["x"]}'), ("GET", '/volumes?filters={"nosuch":["x"]}'), ("GET", '/networks?filters={"nosuch":["x"]}'),
    ("DELETE", "/images/alpine"), ("POST", "/images/alpine/tag?repo=UPPER"), ("POST", "/images/none/tag?repo=x"), ("POST", "/commit?container=none"),
    ("POST", "/networks/create", {"Name": "bridge"}), ("POST", "/networks/create", {"Name": "taken"}), ("POST", "/networks/create", {"Name": "o", "Driver": "overlay"}),
    ("POST", "/networks/create", {"Name": "s", "IPAM": {"Config": [{"Subnet": "nonsense"}]}}), ("POST", "/networks/create", {"Name": "s", "IPAM": {"Config": [{"Subnet": "172.17.0.0/24"}]}}),
    ("DELETE", "/networks/bridge"), ("DELETE", "/networks/taken"), ("POST", "/networks/taken/connect", {"Container": "up"}), ("POST", "/networks/taken/connect", {"Container": "none"}),
    ("POST", "/networks/host/connect", {"Container": "up"}), ("POST", "/networks/bridge/disconnect", {"Container": "up"}),
    ("POST", "/volumes/create", {"Name": "a/b"}), ("POST", "/volumes/create", {"Name": "opts", "DriverOpts": {"nosuch": "1"}}), ("DELETE", "/volumes/used"), ("DELETE", "/volumes/none?force=1"),
)
INFO_MEASUREMENTS = ("ID", "NFd", "NGoroutines", "NEventsListener")


class Engine(EngineSuite):
    name = "engine"
    short_seeds = 4

    def generate(self, rng, check):
        commands = engine_commands.generate(rng)
        check.note("\n".join("docker " + command for command, _ in commands))
        self.compare(check, lambda side: engine_sequence.play(side, commands))

    def scenario_system(self, side):
        headers = side.hosts[0].api("GET", "/_ping").headers
        side.record("ping", {name.lower(): value for name, value in headers.items() if name.lower() not in ("date", "content-length")})
        side.api("GET", "/version")
        side.api("GET", "/info", arrange=lambda info: {**info, **{key: shape(info.get(key)) for key in INFO_MEASUREMENTS}})
        side.docker(f"run -d --name app -v data:/data alpine {IDLE}")
        side.api("GET", "/system/df", arrange=lambda usage: {**usage, "BuildCache": []})
        snapshot(side)
        side.docker("system prune -f", output=None)

    def scenario_lifecycle(self, side):
        for command in (f"create --name app -p 8080:80 -v data:/data alpine {IDLE}", "start app", "pause app", "unpause app", "update -m 32m --memory-swap 64m --restart on-failure:2 app",
                        "restart app", "stop app", "start app", "kill app", "wait app", "rename app other", "rename other app"):
            side.docker(command)
            inspect(side, "app")
            side.api("GET", "/containers/json?all=1", arrange=by_name)
        side.docker("rm app")
        side.events()

    def scenario_unknown_own_name_with_ndots(self, side):
        side.docker("network create n")
        side.docker(f"run -d --name app --network n --dns-option ndots:3 alpine {IDLE}")
        side.docker("network disconnect n app")
        side.look_inside("app", without=["resolv.conf"])

    def scenario_restart_count(self, side):
        side.docker("run -d --name app --restart on-failure alpine sh -c 'test -e /ran || { touch /ran; exit 1; }; echo again; exec sleep 600'")
        side.wait_for(lambda: b"again" in side.run("logs app").stdout, "the container runs for the second time")
        side.wait_for(lambda: side.get("/containers/app/json")["State"]["Status"] == "running", "the engine reports the second run")
        for command in ("start app", "pause app", "start app", "unpause app", "stop -t 0 app", "start app"):
            side.attempt(command)
            side.api("GET", "/containers/app/json", arrange=lambda body: [body["RestartCount"], body["State"]["Status"]])

    def scenario_exit_during_a_health_probe(self, side):
        side.docker("run -d --name app --health-cmd 'touch /probing; sleep 600' --health-interval 50ms --health-timeout 1h alpine sleep 600")
        side.wait_for(lambda: side.hosts[0].api("HEAD", "/containers/app/archive?path=/probing").status == 200, "the probe runs")
        side.docker("kill app")
        side.docker("wait app")
        side.wait_until_consistent()
        side.api("GET", "/containers/app/json", arrange=lambda body: [body["State"]["Status"], body["State"]["Health"]["Status"]])
        side.record("kill and die", [event["Action"] for event in side.take_events() if event["Action"] in ("kill", "die")])

    def scenario_last_users_of_a_device_volume(self, side):
        side.docker("volume create -o type=tmpfs -o device=tmpfs shared")
        for name in ("one", "two"):
            side.docker(f"run -d --name {name} -v shared:/v alpine sleep 600")
        side.docker("exec one touch /v/file")
        side.docker("exec two ls /v")
        side.docker("kill one two")  # The client sends both requests concurrently.
        host, path = side.hosts[0], side.get("/volumes/shared")["Mountpoint"]
        side.wait_for(lambda: path not in host.run_in("cat", f"/proc/{host.engine_pid}/mounts").check().out, "the volume is unmounted")
        side.docker("run --rm -v shared:/v alpine ls /v")

    def scenario_bind_propagation(self, side):
        host = side.hosts[0]
        shared, private = f"{host.scratch}/shared mount", f"{host.scratch}/shared mount/private mount"

        def mount(path, propagation):
            host.run_in("sh", "-c", 'mkdir "$1" && mount -t tmpfs "--make-$2" none "$1" && touch "$1/$2"', "sh", path, propagation).check()

        mount(shared, "shared")
        try:
            mount(private, "private")
            for path in (shared, private):
                for propagation in ("rshared", "rslave", "rprivate"):
                    side.attempt(f"run --rm -v '{path}:/m:{propagation}' alpine ls /m")
            for propagation in ("rslave", "rprivate"):
                side.docker(f"run -d --name {propagation} -v '{shared}:/m:{propagation}' alpine sleep 600")
            mount(f"{shared}/later mount", "shared")
            for name in ("rslave", "rprivate"):
                side.docker(f"exec {name} ls '/m/later mount'")
        finally:
            host.run_in("umount", "--lazy", shared).check()

    def scenario_event_fields(self, side):
        side.docker("network create -d bridge n")
        side.attempt("run --name app --network n -l k=v -v data:/data alpine sh -c 'exit 3'")
        side.docker("tag alpine other:1")
        side.docker("rmi other:1")
        side.docker("rm app")
        side.record("event fields", {f"{event['Type']} {event['Action']}": event for event in side.take_events()})

    def scenario_inside(self, side):
        side.docker("network create front")
        for number, options in enumerate(RUN_OPTIONS):
            side.docker(f"run -d --name c{number} {options} alpine {IDLE}")
            inspect(side, f"c{number}")
            side.look_inside(f"c{number}")

    def scenario_exit_codes_and_streams(self, side):
        for command in ("true", "sh -c 'exit 7'", "nosuch", "/etc", "/etc/passwd", "sh -c 'echo out; echo err >&2'", "test -f /.dockerenv"):
            side.attempt(f"run --rm alpine {command}")
        for options in ("-u nosuch", "-u 1234:5678", "--network nosuch", "-w /etc/passwd", "--init", "-t", "--entrypoint ''", "-v data:/etc/passwd"):
            side.attempt(f"run --rm {options} alpine id")
        side.docker("run --rm -i alpine cat", input=b"one\ntwo\n")
        side.docker("run --name app alpine sh -c 'for i in 1 2 3; do echo line $i; done; printf partial'")
        for options in ("", "--tail 2", "--tail 0", "-t", "--details", "--since 1h", "--until 1h", "-f"):
            side.docker(f"logs {options} app")
        side.docker("start -a app")
        side.docker("create --name failed alpine nosuch")
        side.attempt("start failed")
        inspect(side, "failed")

    def scenario_exec(self, side):
        side.docker(f"run -d --name app -e FROM=container alpine {IDLE}")
        for command in ("app sh -c 'exit 5'", "app nosuch", "app /etc", "-u nosuch app true", "-u guest app id", "-w /tmp app pwd", "-w /missing app pwd", "-e FROM=exec app sh -c 'echo $FROM'", "-t app tty"):
            side.attempt(f"exec {command}", output=lambda lines: [line for line in lines if "OCI runtime" not in line and line])
        side.docker("exec -i app cat", input=b"piped\n")
        identity = side.api("POST", "/containers/app/exec", {"Cmd": ["echo", "x"], "AttachStdout": True})["Id"]
        side.api("GET", f"/exec/{identity}/json")
        side.hosts[0].api("POST", f"/exec/{identity}/start", {})
        side.wait_for(lambda: side.get(f"/exec/{identity}/json")["ExitCode"] is not None, "the exec exits")
        side.api("GET", f"/exec/{identity}/json")
        side.api("GET", "/containers/app/top", arrange=lambda top: top["Titles"])
        side.api("GET", "/containers/app/stats?stream=0&one-shot=1", arrange=shape)

    def scenario_health(self, side):
        side.docker(f"run -d --name good --health-cmd 'echo fine' --health-interval 1h --health-start-period 1h --health-start-interval 50ms alpine {IDLE}")
        side.docker(f"run -d --name bad --health-cmd 'echo broken; exit 1' --health-interval 100ms --health-retries 1 alpine {IDLE}")
        for name, status in (("good", "healthy"), ("bad", "unhealthy")):
            side.wait_for(lambda: side.get(f"/containers/{name}/json")["State"]["Health"]["Status"] == status, f"{name} is {status}")
            side.api("GET", f"/containers/{name}/json", arrange=lambda body: {"Healthcheck": body["Config"]["Healthcheck"], "Probe": body["State"]["Health"]["Log"][0]})
        side.docker("ps --filter health=healthy --format '{{.Names}} {{.Status}}'")

    def scenario_inherited_health_settings(self, side):
        side.docker("build -q -t checked -", input=b"FROM alpine\nHEALTHCHECK --interval=1h --retries=9 CMD true\n")
        for number, options in enumerate(("--health-cmd false checked", "--health-retries 2 checked", "--no-healthcheck checked", "--health-retries 2 alpine")):
            side.docker(f"run -d --name app{number} {options} {IDLE}")
            side.api("GET", f"/containers/app{number}/json", arrange=lambda body: [body["Config"].get("Healthcheck"), "Health" in body["State"]])

    def scenario_files(self, side):
        side.write("up/file", "content\n")
        side.docker("run --name app alpine sh -c 'echo x > /new; rm /etc/group; mkdir -p /d/e; ln -s /new /link'")
        side.docker("diff app", sorted)
        for command in ("up app:/tmp", "up/. app:/d", "up/file app:/missing/file", "up app:/new", "app:/missing .", "app:/d out", "-L app:/link out/link"):
            side.attempt(f"cp {command}")
        side.docker("diff app", sorted)
        for path in ("/new", "/d", "/link"):
            header = side.hosts[0].api("HEAD", f"/containers/app/archive?path={path}").headers["X-Docker-Container-Path-Stat"]
            side.record("path stat", json.loads(base64.b64decode(header)))
        side.docker("commit -m message -a author -c 'ENV A=1' -c 'CMD id' app committed:1")
        side.api("GET", "/images/committed:1/json")
        side.docker("run --rm committed:1 find /d /tmp /new", sorted)

    def scenario_diff_of_replaced_directory(self, side):
        side.docker("build -q -t tree -", input=b"FROM alpine\nRUN mkdir -p /a/b/c && touch /a/old /a/b/old /a/b/c/old\n")
        side.docker("run --name app tree sh -c 'rm -r /a; mkdir -p /a/b/c; touch /a/b/new'")
        side.docker("diff app", sorted)

    def scenario_images(self, side):
        side.api("GET", "/images/alpine/json")
        side.api("GET", "/images/alpine/history")
        for command in ("tag alpine example.test:5000/a/b:1", "tag alpine second", "save -o saved.tar second", "rmi second", "load -i saved.tar", "rmi nosuch", "create --name app second",
                        "export -o exported.tar app", "import -m imported -c 'CMD id' exported.tar imported:1", "run --rm imported:1", "rmi imported:1", "image prune -f"):
            side.attempt(command, output=lambda lines: [line for line in lines if not line.startswith("Total")])
        for filters in ({"reference": ["sec*"]}, {"dangling": ["true"]}, {"label": ["nosuch"]}):
            side.api("GET", "/images/json?filters=" + urllib.parse.quote(json.dumps(filters)), arrange=by_name)

    def scenario_networks(self, side):
        for command in ("network create front", "network create --internal --label a=b back", "network create --subnet 10.9.0.0/24 --ip-range 10.9.0.128/25 --gateway 10.9.0.254 -o com.docker.network.driver.mtu=1400 fixed",
                        "network create --ipv6 --subnet fd00:9::/64 six", f"run -d --name web --hostname www --network name=front,alias=shop --network back alpine {IDLE}",
                        f"run -d --name db --network back --network-alias store alpine {IDLE}", f"run -d --name old alpine {IDLE}", f"run -d --name linked --link old:peer alpine {IDLE}",
                        f"run -d --name v6 --network six --ip6 fd00:9::9 alpine {IDLE}", "network connect --ip 10.9.0.7 --alias pinned fixed db", "network disconnect front web"):
            side.docker(command)
        for name in ("web", "db", "linked", "v6"):
            inspect(side, name)
            side.look_inside(name)
        for asker, name in (("db", "web"), ("db", "www"), ("db", "shop"), ("db", "web.back"), ("db", "WEB"), ("web", "store"), ("web", "pinned"), ("db", "pinned"), ("db", "old")):
            side.resolve(asker, name)
        side.resolve("v6", "v6", kind="AAAA")
        side.resolve("db", "10.9.0.7", kind="PTR")
        for name in ("bridge", "front", "back", "fixed", "six", "host", "none"):
            side.api("GET", f"/networks/{name}")
        side.docker("network prune -f")
        side.events()

    def scenario_internal_network_from_an_sdk(self, side):
        side.docker("network create --internal closed")
        side.api("POST", "/containers/create?name=app", {"Image": "alpine", "Cmd": ["sleep", "600"], "NetworkingConfig": {"EndpointsConfig": {"closed": {}}}})
        side.api("POST", "/containers/app/start")
        inspect(side, "app")
        side.look_inside("app")

    def scenario_volumes(self, side):
        for command in ("volume create --label a=b named", "volume create named", "volume create -o type=tmpfs -o device=tmpfs -o o=size=1m memory", "run --rm -v named:/etc alpine true",
                        "run --rm -v named:/v alpine ls /v/passwd", "run --rm -v empty:/etc:nocopy alpine ls /etc", "run --name app -v memory:/m -v /anonymous alpine true",
                        "run --rm --volumes-from app:ro alpine touch /anonymous/x", "run --rm --mount src=named,dst=/v,volume-subpath=missing alpine true", "volume rm memory",
                        "volume ls -q -f dangling=true", "volume ls -q -f label=a", "rm -v app"):
            side.attempt(command, sorted)
        side.docker("create --name owner -v named:/v alpine")
        side.docker("create --name borrower --volumes-from owner alpine")
        inspect(side, "borrower")
        side.api("GET", "/volumes/named")
        side.api("GET", "/volumes/memory")
        side.api("POST", "/volumes/prune")
        side.api("POST", '/volumes/prune?filters={"all":["true"]}', arrange=lambda body: sorted(body["VolumesDeleted"]))

    def scenario_invalid_requests(self, side):
        side.docker("network create taken")
        side.docker(f"run -d --name up --network taken -v used:/v alpine {IDLE}")
        side.docker("create --name down alpine")
        for request in INVALID_REQUESTS:
            side.api(*request)

    def scenario_old_api_versions(self, side):
        side.docker(f"run -d --name app -p 8080:80 alpine {IDLE}")
        for version in ("1.24", "1.41", "1.44"):
            side.api("GET", f"/v{version}/containers/app/json")
            side.api("GET", f"/v{version}/containers/json", arrange=by_name)
            side.api("GET", f"/v{version}/images/json", arrange=by_name)
            side.api("GET", f"/v{version}/images/alpine/json")
        side.api("GET", "/v1.99/info")

    def scenario_cache_of_similar_steps(self, side):
        steps = ('RUN ["touch", "/a b"]', 'RUN ["touch", "/a", "b"]', "ENV A=1 B=2", 'ENV A="1 B=2"', "LABEL a=1 b=2", 'LABEL a="1 b=2"', 'VOLUME ["/$N"]', 'VOLUME ["/$N"]')
        for number, step in enumerate(steps):
            argument = "ARG N\n" if "$N" in step else ""
            side.docker(f"build -q -t app{number} --build-arg N={number} -", input=f"FROM alpine\n{argument}{step}\n".encode())
            side.docker(f"inspect -f '{{{{json .Config.Env}}}} {{{{with index .Config \"Labels\"}}}}{{{{json .}}}}{{{{end}}}}' app{number}")
            side.docker(f"run --rm --network none app{number} ls /")

    def scenario_build(self, side):
        side.write("app/Dockerfile", 'FROM alpine AS base\nARG V=1\nRUN echo $V > /v\nFROM alpine\nCOPY --from=base /v /v\nCOPY --chown=guest config /etc/app/\nWORKDIR /srv/\n'
                   'ENV A=1\nLABEL l=1\nEXPOSE 80 53/udp\nVOLUME /data\nHEALTHCHECK --interval=1h CMD true\nUSER guest\nCMD cat /v /etc/app/config\n')
        side.write("app/config", "from app\n")
        side.docker("build -q -t app --build-arg V=2 app")
        side.docker("run --rm app")
        side.api("GET", "/images/app/json")
        side.docker("history --no-trunc --format '{{.CreatedBy}}' app")
        side.attempt("build -q -", input=b"FROM alpine\nRUN exit 3\n")
        for project in ("shop", "blog"):  # The two files have the same name, size and modification time.
            side.write(f"{project}/Dockerfile", "FROM alpine\nCOPY config /\n")
            side.write(f"{project}/config", project)
            side.docker(f"build -q -t {project} {project}")
            side.docker(f"run --rm {project} cat /config")

    def scenario_current_clients(self, side):
        side.use_clients(current_clients())
        side.write("new/Dockerfile", "FROM alpine\nCOPY --from=extra file /\n")
        side.write("extra/file", "extra\n")
        side.write("new/compose.yaml", f"services:\n  web:\n    build: {{context: ., additional_contexts: {{extra: ../extra}}}}\n    command: {IDLE}\n    ports: ['8080:80']\n")
        side.docker("build -q -t new --build-context extra=extra new")
        side.docker("build -q -o type=image,name=packed,unpack=false --build-context extra=extra new")
        side.docker("run --rm new cat /file")
        side.docker("compose -f new/compose.yaml up -d --wait", output=None)
        side.docker("compose -f new/compose.yaml exec -T web cat /file")
        side.docker("ps --format '{{.Names}} {{.Image}} {{.Ports}}'")
        side.docker("compose -f new/compose.yaml down", output=None)

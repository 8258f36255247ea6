"""What the source documents on Swarm have people type, every command block in its order, on one playground: a MacBook and a
Raspberry Pi, the first steps, and a course of several hours. The commands run in a shell on the node. Every line is typed with `panal` in the
place of docker. What only asks, and what is refused, is typed with the stock client, too; with PANAL_E2E_STOCK=1 it types all of it alone.

Placeholders are filled in, images are look-alikes, Traefik stays on a manager, since only there the socket knows services, and `ping`,
which ignores SIGTERM as the first process, gets a short grace period.
Where a document has a typing error, that error must be answered with words that help, and the line is typed again without it.

`ssh` to the Raspberry Pi is the number of its node, and a Mac's `ifconfig` is said by a function. For the address that Play with Docker gives to
a published port stands a node's own. `docker push` to Docker Hub is in test_registry_auth.py, where a registry has its name.
A small proxy stands in for Traefik; test/ecosystem runs the real one.
"""

import os
import re
import subprocess

import lab
import net
from case import _ClusterCase
from cli.test_commands import called_docker
from cluster import CLIENT, Cluster
from guides.typed import STOCK_ONLY, Typed, lines_of

NAMES = ("macbook-pro", "raspberry-pi", "manager3", "worker1", "worker2")
HOSTS_OF_THE_WORLD = ("wwww.google.com", "www.google.com", "www.google.com.ar", "www.amazon.com", "amazon.com.ar", "www.facebook.com")

# The number of a node, a command, and what it must say (typed.py).
# $JOIN, $TOKEN: what the last `swarm init` or `join-token` said.
# The stock client polls, so it prints no reason for a rollback that completes between two polls.
MACBOOK = r"""
1 ifconfig() { printf '\tinet6 fe80::1\n\tinet 10.77.0.1 netmask 0xffffff00\n'; }; ip=$(ifconfig en0 | grep inet | awk '$1=="inet" {print $2}'); echo $ip; \
  docker swarm init --advertise-addr $ip --dispatcher-heartbeat 2s => ^10\.77\.0\.1\nSwarm initialized: current node \(\w{25}\) is now a manager.*docker swarm join --token SWMTKN-1-\S+ 10\.77\.0\.1:2377$
2 docker swarm join --token $TOKEN 10.77.0.1:2377 => ^This node joined a swarm as a worker\.$
1 docker node ls => \* +macbook-pro +Ready +Active +Leader .* raspberry-pi +Ready +Active  +\d
1 docker network create --driver overlay traefik-public => ^\w{25}$
1 docker service create --name traefik --network traefik-public --publish 80:80 --publish 8080:8080 --mount type=bind,source=/var/run/docker.sock,destination=/var/run/docker.sock \
  --constraint node.role==manager traefik:v2.9 --providers.docker.swarmMode=true --providers.docker.exposedByDefault=false --providers.docker.network=traefik-public --api.insecure=true ~> 1 out of 1 tasks
1 docker service create --name webapp --network traefik-public --replicas 3 --label "traefik.enable=true" --label 'traefik.http.routers.webapp.rule=Host(`webapp.local`)' \
  --label "traefik.http.services.webapp.loadbalancer.server.port=80" nginx:latest ~> 3 out of 3 tasks
C curl -s -H 'Host: webapp.local' http://10.77.0.1/ => Welcome to nginx!
C curl -s http://10.77.0.2:8080/ => webapp\.[123] nginx:latest
1 docker node ls -q | xargs docker node inspect -f '{{ .Description.Hostname }} {{ .Description.Platform.Architecture }}' | sort => ^macbook-pro (\w+)\nraspberry-pi \1$
1 docker service create --name rpi-app --constraint 'node.hostname==raspberry-pi' arm32v7/nginx:latest ~> 1 out of 1 tasks
1 docker service create --name mac-app --constraint 'node.hostname==macbook-pro' nginx:latest ~> 1 out of 1 tasks
1 docker service ps rpi-app mac-app --format '{{.Name}} {{.Node}}' => ^mac-app.1 macbook-pro\nrpi-app.1 raspberry-pi$
1 docker service create --name lightweight-app --limit-cpu 0.5 --limit-memory 256M nginx:latest ~> 1 out of 1 tasks
1 docker service inspect --pretty lightweight-app => CPU:\s+0\.5\s+Memory:\s+256MiB

1 docker node ls => raspberry-pi
1 docker service ls => traefik +replicated +1/1 +traefik:v2\.9 +\*:80->80/tcp, \*:8080->8080/tcp.* webapp +replicated +3/3 +nginx:latest
1 docker service ps webapp => webapp\.1 +nginx:latest +(macbook-pro|raspberry-pi) +Running +Running
1 docker service scale webapp=5 ~> webapp scaled to 5.* 5 out of 5 tasks
1 docker service update --image nginx:alpine webapp ~> 5 out of 5 tasks
1 docker network inspect traefik-public => "Driver": "overlay"
1 docker service rm webapp => ^webapp$
2 docker swarm leave => ^Node left the swarm\.$
1 until docker node ls | grep 'raspberry-pi *Down'; do sleep .2; done; docker node rm raspberry-pi => ^raspberry-pi$
1 docker swarm leave --force => ^Node left the swarm\.$
"""

FIRST_STEPS = r"""
1 docker swarm init => ^Swarm initialized: current node \(\w{25}\) is now a manager
2 docker swarm join --token $TOKEN 10.77.0.1 => ^This node joined a swarm as a worker\.$
1 docker swarm join-token manager => ^To add a manager to this swarm, run the following command:
3 $JOIN => ^This node joined a swarm as a manager\.$
1 docker node ls => manager3 +Ready +Active +Reachable .* raspberry-pi +Ready
1 docker node inspect self => "Hostname": "macbook-pro"
2 docker swarm leave --force => ^Node left the swarm\.$
3 docker swarm leave --force => ^Node left the swarm\.$
1 docker swarm leave --force => ^Node left the swarm\.$

1 docker swarm init => is now a manager
1 docker service create --name pinger alpine ping wwww.google.com => overall progress: 1 out of 1 tasks.*verify: Service \w+ converged$
1 docker service ls => pinger +replicated +1/1 +alpine:latest
1 docker service ps pinger => pinger\.1 +alpine:latest +macbook-pro +Running +Running
1 docker service inspect pinger => "Args": \[\s+"ping",\s+"wwww\.google\.com"\s+\]
1 docker service logs -f pinger ~> pinger\.1\.\w{12}@macbook-pro +\| 64 bytes from 10\.77\.0\.100: seq=1 ttl=\d+
1 docker service rm pinger => ^pinger$
1 docker swarm leave --force => ^Node left the swarm\.$
"""

COURSE = r"""
1 docker => ^Usage: +docker .*^  run +\w
1 docker --version => ^(Docker|Panal) version
1 docker swarm init => ^Swarm initialized: current node \(\w{25}\) is now a manager\.\n\nTo add a worker to this swarm, run the following command:.*run 'docker swarm join-token manager' and follow the instructions\.$
1 docker node ls => \* +macbook-pro +Ready +Active +Leader
1 docker node inspect $(docker node ls -q | cut -c-3) => "TLSInfo": \{\s+"TrustRoot": "-----BEGIN CERTIFICATE-----
1 docker node inspect self => "Availability": "active"
1 docker node inspect --pretty self => ^Hostname: +\s*macbook-pro$
1 docker swarm leave => You are attempting to leave the swarm on a node that is participating as a manager\..*[Uu]se `--force`
1 docker swarm leave --force => ^Node left the swarm\.$
1 docker info => Swarm: inactive
1 docker swarm init && docker info => Swarm: active\n +NodeID: \w{25}\n +Is Manager: true
1 docker service create --name pinger --stop-grace-period 10ms alpine ping www.google.com.ar ~> 1 out of 1 tasks
1 docker service ls => pinger +replicated +1/1 +alpine:latest
1 docker ps => alpine:latest +"ping www\.google\.com….* pinger\.1\.\w{25}$
1 docker service ps pinger => DESIRED STATE +CURRENT STATE.*pinger\.1 .* Running +Running 
1 docker service inspect pinger => "TaskTemplate": \{\s+"ContainerSpec": \{\s+"Image": "alpine:latest
1 docker service logs -f pinger ~> 64 bytes from 10\.77\.0\.100: seq=1
1 docker service rm pinger => ^pinger$
1 until [ -z "$(docker ps -q)" ]; do sleep .1; done; docker swarm leave --force => left

1 ip link add lan1 type bridge; ip addr add 192.168.0.18/24 dev lan1; ip link set lan1 up; docker swarm init => could not choose an IP address to advertise since this system has multiple addresses on different interfaces \(10\.77\.0\.1 on eth0 and 192\.168\.0\.18 on lan1\) - specify one with --advertise-addr$
1 docker swarm init --advertise-addr 10.77.0.1 => docker swarm join --token SWMTKN-1-\S+ 10\.77\.0\.1:2377$
4 $JOIN => as a worker
5 $JOIN => as a worker
1 docker node ls => \* +macbook-pro +Ready +Active +Leader .* worker1 +Ready +Active  +\d.* worker2 +Ready +Active  +\d
1 docker service create --name pinger ping www.google.com ~> No such image: ping:latest
1 docker service rm pinger; docker service create -d --name pinger --stop-grace-period 10ms alpine ping www.google.com => ^\w{25}$
1 docker service scale pinger=5 ~> pinger scaled to 5.*5 out of 5 tasks
1 docker service scale -d pinger=5 => ^pinger scaled to 5$
1 docker service ps pinger --format '{{.Node}}' | sort -u => ^macbook-pro\nworker1\nworker2$
1 docker service logs -f pinger ~> pinger\.5\.\w+@\S+ +\| 64 bytes
1 docker service inspect pinger => "Replicas": 5
1 docker service update --args "ping www.amazon.com" pinger ~> 5 out of 5 tasks
1 docker service update -d --args "ping www.amazon.com" pinger => ^pinger$
1 docker service inspect pinger => "PreviousSpec": \{.*"www\.google\.com"
1 docker service rollback pinger ~> rollback: (manually requested rollback|rolling back).*5 out of 5 tasks
1 docker service ps pinger => pinger\.1 .*\\_ pinger\.1 .* Shutdown +Shutdown

1 docker service scale pinger=20 ~> 20 out of 20 tasks
1 docker service update --replicas=20 => requires (exactly )?1 argument
1 docker service update -d --replicas=20 => requires (exactly )?1 argument
1 docker service update -d --replicas=20 pinger => ^pinger$
1 docker service update --args="ping amazon.com.ar" pinger ~> [1-9] out of 20 tasks
1 docker service inspect pinger => "UpdateConfig": \{\s+"Parallelism": 1,\s+"FailureAction": "pause",\s+"Monitor": 5000000000,\s+"MaxFailureRatio": 0,\s+"Order": "stop-first"\s+\},\s+"RollbackConfig": \{\s+"Parallelism": 1,\s+"FailureAction": "pause",\s+"Monitor": 5000000000,\s+"MaxFailureRatio": 0,\s+"Order": "stop-first"
1 docker service update --update-pararellism 4 --update-order start-first pinger => unknown flag: --update-pararellism
1 docker service update -d --update-parallelism 4 --update-order start-first pinger => ^pinger$
1 docker service inspect pinger => "UpdateConfig": \{\s+"Parallelism": 4,.*?"Order": "start-first"
1 docker service update --args "ping www.facebook.com" pinger ~> 20 out of 20 tasks
1 docker service update --update-failure-action rollback --update-max-failure-ratio 0.5 => requires (exactly )?1 argument
1 docker service update -d --update-failure-action rollback --update-max-failure-ratio 0.5 pinger => ^pinger$
1 docker service update --rollback-pararellism 0 pinger => unknown flag: --rollback-pararellism
1 docker service update -d --rollback-parallelism 0 pinger => ^pinger$
1 docker service update --args "ping asdasd;asdas" pinger ~> rollback: update rolled back due to failure or early termination of task \w+.*20 out of 20 tasks|rolling back update: 20 out of 20 tasks.*rollback completed$
1 docker service inspect pinger => "ping",\s+"www\.facebook\.com"
1 docker service rm pinger => ^pinger$

1 docker build -t juaneme8/swarm-hostname . => naming to docker\.io/juaneme8/swarm-hostname
1 docker swarm join-token manager => SWMTKN
2 $JOIN => as a manager
3 $JOIN => as a manager
1 docker node ls => macbook-pro .* Leader .*manager3 .* Reachable .*raspberry-pi .* Reachable .*worker1 .*worker2
1 docker service create -d --name app --publish 3000:3000 --replicas=3 juaneme8/swarm-hostname => ^\w{25}$
1 until docker service ls | grep 3/3; do sleep .1; done; docker service ps app => app\.1 +juaneme8/swarm-hostname:latest .* Running +Running
C for i in $(seq 60); do curl -s http://10.77.0.$((i%5+1)):3000/; echo; done | sort -u => ^(Saludos desde \w{12}!\n?){3}$
1 docker scale app=6 => (unknown command: docker scale|'scale' is not a docker command)
1 docker service scale app=6 ~> 6 out of 6 tasks
1 docker ps => 3000/tcp .* app\.\d
1 docker network ls => ingress +overlay +swarm
1 docker service create -d --name other -p 3000:3000 juaneme8/swarm-hostname => port '3000' is already in use by service 'app' \(\w+\) as an ingress port$
1 docker service create -d --name viz -p 8080:8080 --constraint=node.role=manager --mount=type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock dockersamples/visualizer => (constraint expected one operator from ==, !=|did you mean "node.role==manager"\?)$
1 docker service create -d --name viz -p 8080:8080 --constraint=node.role==manager --mount=type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock dockersamples/visualizer => ^\w{25}$
1 until docker service ps viz | grep Running.*Running; do sleep .1; done => viz\.1 +dockersamples/visualizer:latest +(macbook-pro|raspberry-pi|manager3) 
C curl -s --retry 20 --retry-connrefused http://10.77.0.5:8080/ => worker2: .*app\.\d
1 docker service update --constrant-add node.role==worker --update-parallellism=0 app => unknown flag: --constrant-add
1 docker service update --constraint-add node.role==worker --update-parallelism=0 app ~> 6 out of 6 tasks
1 docker service ps -f desired-state=running --format '{{.Node}}' app | sort -u => ^worker1\nworker2$
1 docker node ls => worker2 +Ready +Active
1 docker node inspect --pretty worker2 => ^ Availability:\s+Active$
1 docker node update --availability drain worker2 => ^worker2$
1 docker node ls => worker2 +Ready +Drain
1 until docker service ls -f name=app | grep 6/6; do sleep .1; done; docker service ps -f desired-state=running --format '{{.Node}}' app | sort -u => \nworker1$
1 docker node update --availability active worker2 => ^worker2$
1 docker node ls => worker2 +Ready +Active
1 docker service ps -f desired-state=running --format '{{.Node}}' app | sort -u => ^worker1$
1 docker service update -d --env-add UNA_VARIABLE=de-entorno --update-pararellism=0 app => unknown flag: --update-pararellism
1 docker service update -d --env-add UNA_VARIABLE=de-entorno --update-parallelism=0 app => ^app$
1 until docker service ls -f name=app | grep 6/6 && docker service ps -f desired-state=running app | grep worker2; do sleep .1; done => worker2
"""

# What stands for Traefik and the visualizer: it has what they need of an engine. A request for the host of a service's rule goes to one
# of its tasks; any other is answered with the nodes and what runs on them.
DASHBOARD = r"""
import http.client, http.server, json, re, socket, threading

class Engine(http.client.HTTPConnection):
    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect("/var/run/docker.sock")

def ask(path):
    engine = Engine("engine")
    engine.request("GET", path)
    return json.loads(engine.getresponse().read())

class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        services = {service["ID"]: service["Spec"] for service in ask("/services")}
        tasks = [task for task in ask("/tasks") if task["Status"]["State"] == "running" and task["ServiceID"] in services]
        text = ""
        for service, spec in services.items():
            labels = spec["Labels"]
            rule = [value for key, value in labels.items() if key.endswith(".rule")]
            if rule and rule[0] == f"Host(`{self.headers['Host']}`)":
                task = next(task for task in tasks if task["ServiceID"] == service)
                address = task["NetworksAttachments"][0]["Addresses"][0].split("/")[0]
                port = next(value for key, value in labels.items() if key.endswith(".server.port"))
                there = http.client.HTTPConnection(address, int(port))
                there.request("GET", self.path)
                text = there.getresponse().read().decode()
        if not text:
            for node in ask("/nodes"):
                mine = [task for task in tasks if task["NodeID"] == node["ID"]]
                names = [f"{services[task['ServiceID']]['Name']}.{task.get('Slot', 0)} {task['Spec']['ContainerSpec']['Image'].split('@')[0]}" for task in mine]
                text += node["Description"]["Hostname"] + ": " + ", ".join(names) + "\n"
        self.send_response(200)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

threading.Thread(target=http.server.ThreadingHTTPServer(("", 80), Page).serve_forever).start()
http.server.ThreadingHTTPServer(("", 8080), Page).serve_forever()
"""
LOOK_ALIKES = """FROM python:3.11-slim
COPY dashboard.py /
EXPOSE 80 8080
ENTRYPOINT ["python3", "/dashboard.py"]
"""


ASKS = re.compile(r"docker (--version|info|ps|network (ls|inspect)|node (ls|inspect)|service (ls|ps|inspect|logs)|swarm join-token)\b")
CHANGES = re.compile(r"docker (\w+ )?(init|join|leave|create|update|scale|rm|rollback|build|run) ")
REFUSED = re.compile(r"unknown flag|unknown command|requires|expected one operator|is already in use|could not choose|You are attempting")


def who_types(line):
    """0 is the stock client, 1 Panal's. What changes something can be done only once."""
    if STOCK_ONLY:
        return (0,)
    only_asks = REFUSED.search(line.expected.pattern) or (ASKS.search(line.command) and not CHANGES.search(line.command))
    return (0, 1) if only_asks else (1,)


class SwarmTutorialsTest(_ClusterCase):
    long = True
    images = ("alpine", "hostname", "nginx", "python")

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, 2, cls.images, ["-H", "unix:///run/docker.sock"])
        for host, name in zip(cls.cluster.hosts, NAMES):
            host.engine_flags[1] = name
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.__enter__()
        for host in cls.cluster.hosts:
            with open(os.path.join(host.folder, "resolv.conf"), "w") as file:  # a task whose name is not answered in time ends
                file.write(f"nameserver {CLIENT}\noptions timeout:5 attempts:3\n")
        outside = net.name_server(cls.cluster.switch, dict.fromkeys(HOSTS_OF_THE_WORLD, CLIENT), netns="host", address=CLIENT)
        outside.__enter__()
        cls.addClassCleanup(outside.__exit__, None, None, None)
        first = cls.cluster.host(1)
        cls.panal = called_docker(first.folder)
        for name, text in (("dashboard.py", DASHBOARD), ("Dockerfile", LOOK_ALIKES)):
            with open(os.path.join(first.scratch, name), "w") as file:
                file.write(text)
        first.docker("build", "-t", "traefik:v2.9", "-t", "dockersamples/visualizer", first.scratch).check()
        for name in ("arm32v7/nginx", "nginx:alpine"):
            first.docker("tag", "nginx", name).check()
        with open(os.path.join(first.scratch, "Dockerfile"), "w") as file:  # of the course's own project
            file.write("FROM hostname\n")

    def setUp(self):
        self.docker = self.cluster.docker
        self.said = {}

    def shell(self, where, command, program):
        """The command in a shell on this node, or on the client's machine; `program`: what docker is there."""
        host = self.cluster.switch if where == "C" else self.cluster.host(int(where))
        environment = {key: value for key, value in host.environment().items() if key not in ("DOCKER_HOST", "DOCKER_BUILDKIT")} if where != "C" else os.environ
        environment = {**environment, "PATH": os.path.dirname(program) + ":" + environment["PATH"]}
        folder = self.cluster.host(1).scratch
        process = subprocess.Popen(["nsenter", "-t", str(host.init_pid), "-m", "-n", "-u", "--", "bash", "-c", f"cd {folder}; exec 2>&1; {command}"],
                                   env={**environment, **self.said}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, start_new_session=True)
        typed = Typed(process, command)
        host.streams.append(typed)
        return typed

    def follow(self, document):
        for line in lines_of(document):
            where, _, command = line.command.partition(" ")
            for who in who_types(line):
                with self.subTest(command, client=("docker", "panal")[who]):
                    output = self.shell(where, command, (lab.DOCKER, self.panal)[who]).answer(line)
                    self.assertRegex(output, line.expected)
                    join = re.search(r"docker swarm join --token (\S+) \S+", output)
                    if join:
                        self.said = {"JOIN": join[0], "TOKEN": join[1]}

    def test_1_macbook_and_raspberry_pi(self):
        self.follow(MACBOOK)

    def test_2_first_steps(self):
        self.follow(FIRST_STEPS)

    def test_3_course(self):
        self.follow(COURSE)

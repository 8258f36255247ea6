"""The command blocks of the documents on images between nodes and on image processing, with `panal` in the place of docker, each in its
order. Placeholders are filled in, images are look-alikes. test_swarm_tutorials.py has the documents on Swarm, test_compose_tutorial.py the project itself.
With PANAL_E2E_STOCK=1, the stock clients run the commands instead."""

import os
import subprocess

import lab
from case import EngineCase
from cli.test_commands import PANAL, called_docker
from guides.typed import STOCK_ONLY, Line, Typed, lines_of

# What each line must say: typed.py.
PROCESSING = r"""
docker-compose up -d --build => Container image-worker-1 +Started
docker-compose logs -f ~> worker-1 waits
docker-compose logs -f worker-1 ~> worker-1 waits
chmod 777 output/ => ^$
python demos/demo_send_tasks.py => Conectado a Redis.* 5\. output/thumbnail\.jpg: thumbnail.*Pendientes: \d
python demos/demo_monitor.py ~> Completadas: 5.*WORKERS ACTIVOS:.*worker-1: \d tareas
docker-compose up -d --scale worker=5 => Container image-worker-5 +Started
python demos/demo_full_test.py => Completadas: 10/10\n.*test_0\.jpg \(14 B\).*test_9\.jpg \(14 B\).*worker-1: \d+ tareas
docker-compose up -d --scale worker=10 => Container image-worker-10 +Started
docker-compose ps => image-processing-redis .*\(healthy\).*image-worker-10
docker stats ~> image-processing-redis +\d
docker inspect image-worker-1 => "WORKER_ID=laptop"
echo 'echo I am $((6 * 7)); exit' | script -qec 'docker exec -it image-worker-1 /bin/bash' /dev/null => ^I am 42\r$
docker-compose ps redis => image-processing-redis .*\(healthy\)
docker inspect image-processing-redis | grep Health => "Health": \{
docker-compose logs redis => Ready to accept connections
docker inspect image-worker-1 | grep -A 5 Mounts => "Type": "bind",\s+"Source": "\S+/images"
docker-compose --profile broken up -d broken => Container image-broken-1 +Started
until docker-compose ps | grep Restarting; do sleep .1; done => image-broken-1 .* Restarting \(1\)
docker-compose --profile broken rm -sf broken => Container image-broken-1 +Removed
docker-compose logs worker-1 => worker-1 waits
docker inspect image-worker-1 | grep -A 10 Health => "Healthcheck"
docker-compose run --rm worker-1 ~> ^worker-1 waits
until [ -z "$(docker ps -aq --filter name=-run-)" ]; do sleep .1; done => ^$
docker-compose stop => Container image-worker-1 +Stopped
docker-compose down => Container image-worker-1 +Removed
docker-compose build --no-cache => worker
docker-compose up -d --build => Container image-worker-1 +Started
docker-compose down -v => Volume image_redis_data +Removed
docker-compose ps -q => ^$
docker system prune -a --volumes => WARNING! This will remove:
echo y | docker system prune -a --volumes => untagged: image-worker-1:latest$.*^Total reclaimed space: [1-9]
docker images -q => \A\Z
"""
COMPOSE = """name: image
services:
  redis:
    image: redis:7-alpine
    container_name: image-processing-redis
    ports: ["6379:6379"]
    volumes: [redis_data:/data]
    command: redis-server --appendonly yes
    healthcheck: {test: [CMD, redis-cli, ping], interval: 200ms}
  worker-1: &worker
    build: {context: ., dockerfile: Dockerfile}
    environment: [WORKER_ID=worker-1, REDIS_HOST=redis]
    volumes: ["./images:/app/images:ro", "./output:/app/output"]
    depends_on: {redis: {condition: service_healthy}}
    stop_grace_period: 10ms
  worker:
    <<: *worker
    build: .
    environment: ["WORKER_ID=${HOSTNAME}", REDIS_HOST=redis]
  broken: {image: "redis:7-alpine", command: "false", restart: always, profiles: [broken]}
volumes:
  redis_data:
"""
DOCKERFILE = """FROM python:3.11-slim AS builder
RUN echo built > /built
FROM python:3.11-slim
COPY --from=builder /built /built
COPY core/ /app/core/
COPY workers/ /app/workers/
USER nobody
WORKDIR /app
HEALTHCHECK CMD true
CMD ["python", "-m", "workers.worker"]
"""
QUEUE = """import os, socket

class Redis:
    def __init__(self):
        self.socket = socket.create_connection((os.environ.get("REDIS_HOST", "localhost"), 6379))
        self.file = self.socket.makefile("rb")

    def __call__(self, *words):
        texts = [str(word).encode() for word in words]
        self.socket.sendall(b"*%d\\r\\n" % len(texts) + b"".join(b"$%d\\r\\n%s\\r\\n" % (len(text), text) for text in texts))
        return self.answer()

    def answer(self):
        kind, rest = self.file.read(1), self.file.readline().decode().strip()
        if kind == b"*":
            return [self.answer() for _ in range(int(rest))]
        return self.file.read(int(rest) + 2)[:-2].decode() if kind == b"$" else rest
"""
WORKER = """import os
from core.queue import Redis
queue = Redis()
print(os.environ["WORKER_ID"], "waits", flush=True)
while True:
    _, name = queue("BLPOP", "tasks", 0)
    with open("images/sample.jpg") as picture, open("output/" + name, "w") as result:
        result.write(picture.read())
    queue("HINCRBY", "workers", os.environ["WORKER_ID"], 1)
    queue("RPUSH", "done", name)
"""
# They speak to Redis from outside the containers, by its published port.
DEMO = """import os, sys, time
sys.path.insert(0, ".")
from core.queue import Redis
queue = Redis()

def workers():
    counts = queue("HGETALL", "workers")
    for name, count in zip(counts[::2], counts[1::2]):
        print(f"  {name}: {count} tareas", flush=True)

"""
SEND = """print("Conectado a Redis")
for number, name in enumerate(("blur", "brightness", "grayscale", "resize", "thumbnail"), 1):
    queue("RPUSH", "tasks", name + ".jpg")
    print(f"  {number}. output/{name}.jpg: {name}")
print("Pendientes:", queue("LLEN", "tasks"))
"""
MONITOR = """while True:
    print("Completadas:", queue("LLEN", "done"))
    print("WORKERS ACTIVOS:")
    workers()
    time.sleep(0.1)
"""
FULL_TEST = """queue("FLUSHALL")
queue("RPUSH", "tasks", *(f"test_{number}.jpg" for number in range(10)))
while int(queue("LLEN", "done")) < 10:
    time.sleep(0.01)
print("Completadas: 10/10")
for name in sorted(queue("LRANGE", "done", 0, -1)):
    print(f"  {name} ({os.path.getsize('output/' + name)} B)")
workers()
"""
PROJECT = {
    "Dockerfile": DOCKERFILE, "docker-compose.yml": COMPOSE, "images/sample.jpg": "a photograph\n\n", "core/queue.py": QUEUE, "workers/worker.py": WORKER,
    "demos/demo_send_tasks.py": DEMO + SEND, "demos/demo_monitor.py": DEMO + MONITOR, "demos/demo_full_test.py": DEMO + FULL_TEST}
NODES = r"""
docker run -d -p 5000:5000 --restart=always --name registry registry:2 => ^[0-9a-f]{64}$
docker build -t scrapper-server . => naming to docker.io/library/scrapper-server
docker save -o server.tar scrapper-server && docker load -i server.tar => Loaded image: scrapper-server:latest
docker images | grep scrapper => ^scrapper-server(:| +)latest +[0-9a-f]{12}
curl -s --noproxy '*' --retry 30 --retry-delay 1 --retry-all-errors http://localhost:5000/v2/ => ^\{\}$
docker tag scrapper-server localhost:5000/scrapper-server && docker push localhost:5000/scrapper-server => ^latest: digest: sha256:[0-9a-f]{64} size: \d+$
docker swarm init --advertise-addr 127.0.0.1 && docker service create -d --name scrapper-server scrapper-server => \w{25}$
docker service create -d --name scrapper-client scrapper-server => ^\w{25}$
docker service ps scrapper-server => scrapper-server\.1 +\w+
docker service ps scrapper-client => scrapper-client\.1 +\w+
docker swarm leave --force => Node left the swarm
"""


class ImageTutorialsTest(EngineCase):
    long = True
    deadline = 150
    images = ("redis", "python")

    def setUp(self) -> None:
        super().setUp()
        self.program = called_docker(self.host.folder)
        self.compose = self.program + "-compose"
        if not os.path.lexists(self.compose):
            os.symlink(PANAL, self.compose)
        self.project = os.path.join(self.host.scratch, "image")
        os.makedirs(os.path.join(self.project, "output"), exist_ok=True)
        for name, text in PROJECT.items():
            os.makedirs(os.path.dirname(os.path.join(self.project, name)), exist_ok=True)
            with open(os.path.join(self.project, name), "w") as file:
                file.write(text)

    def type(self, line: Line) -> str:
        environment = {**self.host.environment(), "PATH": os.path.dirname(lab.DOCKER if STOCK_ONLY else self.program) + ":" + os.environ["PATH"], "HOSTNAME": "laptop"}
        del environment["DOCKER_BUILDKIT"]
        process = subprocess.Popen(["nsenter", "-t", str(self.host.init_pid), "-n", "--", "bash", "-c", "exec 2>&1; " + line.command], cwd=self.project, env=environment, stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, start_new_session=True)
        typed = Typed(process, line.command)
        self.host.streams.append(typed)
        return typed.answer(line)

    def follow(self, document: str) -> None:
        if STOCK_ONLY:  # Docker Compose sends bind mounts in the random order of a map.
            document = document.replace(r'"Source": "\S+/images"', r'"Source": "\S+/(images|output)"')
        for line in lines_of(document):
            with self.subTest(line.command):
                self.assertRegex(self.type(line), line.expected)

    def test_image_processing(self) -> None:
        self.addCleanup(self.host.load, "redis")  # The last commands remove all images.
        self.follow(PROCESSING)

    def test_docker_compose_has_flags_of_the_engine_among_its_own(self) -> None:
        environment = {**self.host.environment(), "HOSTNAME": "laptop"}
        engine = environment.pop("DOCKER_HOST")
        words = [self.compose, "-p", "other", "-H", engine, "--file=docker-compose.yml", "--tls=false", "up", "-d", "redis"]
        subprocess.run(words, cwd=self.project, env=environment, check=True)
        self.assertEqual(self.docker("ps", "--format", '{{.Label "com.docker.compose.project"}}').lines, ["other"])

    def test_images_between_nodes(self) -> None:
        with open(os.path.join(self.project, "Dockerfile"), "w") as file:
            file.write("FROM alpine\nSTOPSIGNAL KILL\nCMD sleep 1000\n")
        for image in ("alpine", "registry"):
            self.host.load(image)
        self.follow(NODES)

"""A Docker user's first day: everyday commands as Docker's manual shows them, in a shell, one after the other on one machine; then
the machine loses power, and what ran and should run is back."""

import os
import re
import subprocess

import lab
import net
from case import OwnHostCase
from lab import until

DOCKERFILE = """\
FROM alpine AS build
WORKDIR /src
COPY . .
RUN cat greeting.txt > /out.txt

FROM alpine
COPY --from=build /out.txt /out.txt
CMD ["cat", "/out.txt"]
"""

# A command as typed, and what its output must match (a regular expression; "" for anything).
COMMANDS = r"""
docker version                                                                  => Server:[^$]*Engine:[^$]*API version: +1\.55
docker info --format '{{.ServerVersion}} {{.Driver}} {{.OSType}}'               => ^\d+\.\d+\.\d+ overlay2 linux$
docker run alpine echo hello world                                              => ^hello world$
docker run --name test -e FOO=bar --rm alpine env                               => ^FOO=bar$
docker run -d -p 8080:80 --name web --restart unless-stopped nginx              => ^[0-9a-f]{64}$
docker run -d -p 127.0.0.1:8081:80/tcp --name local --restart always nginx      => ^[0-9a-f]{64}$
docker ps                                                                       => nginx +"/docker-entrypoint\.…" .* 0\.0\.0\.0:8080->80/tcp.* web
docker ps -a --filter 'exited=0' --format 'table {{.Image}}\t{{.Status}}'       => ^alpine +Exited \(0\)
docker port web 80/tcp                                                          => ^0\.0\.0\.0:8080$
docker exec -d web touch /tmp/execWorks                                         => ^$
docker exec -w /tmp -e VAR=1 web sh -c 'pwd; echo $VAR; ls'                     => ^/tmp\n1\nexecWorks$
docker logs --tail 5 --timestamps web                                           =>
docker top web                                                                  => nginx
docker stats --no-stream --format '{{.Name}}: {{.CPUPerc}}' web                 => ^web: [\d.]+%$
docker inspect --format='{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' web => ^172\.17\.0\.\d+$
docker cp web:/etc/hostname here && docker cp here web:/tmp/there && docker exec web cat /tmp/there => ^[0-9a-f]{12}$
docker diff web                                                                 => ^A /tmp/execWorks$
docker commit -a "A Person" -m "with a file" -c "ENV DEBUG=true" web web:v2     => ^sha256:[0-9a-f]{64}$
docker inspect -f "{{ .Config.Env }}" web:v2                                    => DEBUG=true
docker tag web:v2 fedora/httpd:version1.0                                       => ^$
docker images --filter=reference='fedora/*' --format '{{.Repository}}:{{.Tag}}' => ^fedora/httpd:version1\.0$
docker history web:v2                                                           => with a file
docker save web:v2 | gzip > web.tar.gz && docker rmi web:v2 fedora/httpd:version1.0 => ^Untagged: web:v2
docker load < web.tar.gz                                                        => ^Loaded image: web:v2$
docker export web | docker import --change "CMD true" - flat:1                  => ^sha256:
docker build -t app:latest .                                                    => ^Successfully tagged app:latest$
docker run --rm app                                                             => ^good day$
docker build -q --build-arg V=3 -t app:arg - <<< $'FROM alpine\nARG V\nRUN echo $V > /v' && docker run --rm app:arg cat /v => ^3$
docker volume create hello                                                      => ^hello$
docker run -d --name db --restart always -v hello:/world alpine sh -c 'date +%s%N >> /world/starts; exec sleep 10000' => ^[0-9a-f]{64}$
docker run --rm --mount type=volume,src=hello,dst=/w,readonly alpine wc -l /w/starts => ^1 /w/starts$
docker run --rm --mount type=bind,source="$(pwd)",target=/app -w /app alpine cat greeting.txt => ^good day$
docker volume ls -f name=hello -q                                               => ^hello$
docker network create --driver=bridge --subnet=172.28.0.0/16 --ip-range=172.28.5.0/24 --gateway=172.28.5.254 br0 => ^[0-9a-f]{64}$
docker network connect --ip 172.28.5.5 --alias database br0 db                  => ^$
docker run --rm --network br0 alpine ping -c 1 database                         => 1 packets received
docker create --name later -m 64m --cpus .5 --ulimit nofile=100 --restart on-failure:3 alpine sh -c 'ulimit -n; sleep 10000' => ^[0-9a-f]{64}$
docker start later && until docker logs later | grep 100; do sleep .1; done     => ^100$
docker update --memory 128m --memory-swap 128m --restart=always later           => ^later$
docker pause later && docker ps -f name=later --format '{{.Status}}' && docker unpause later => \(Paused\)
docker rename later renamed                                                     => ^$
docker restart -t 1 renamed db                                                  => ^renamed\ndb$
docker stop -t 1 local && docker start local                                    => ^local\nlocal$
docker run -d --name gone --restart unless-stopped alpine sleep 10000 && docker kill -s KILL gone && docker wait gone => ^137$
docker run -d --name once alpine sleep 10000                                    => ^[0-9a-f]{64}$
docker run -d --name sidecar --restart always --network container:db alpine sleep 10000 => ^[0-9a-f]{64}$
docker events --since 10m --until 0s --filter event=rename --format '{{.Actor.Attributes.name}}' => ^renamed$
docker system df                                                                => ^Local Volumes +1 +1
docker container prune -f --filter until=1s                                     => ^Total reclaimed space
docker rm -f $(docker ps -aq -f status=exited -f name=none) 2>&1 | head -1      => requires at least 1 argument
docker image prune -f && docker network ls -f driver=bridge --format '{{.Name}}' => ^br0$
docker compose -p shop up -d --wait && docker compose -p shop ps --format '{{.Service}} {{.State}}' => ^cache running\nfront running$
"""

COMPOSE = """\
services:
  front:
    image: nginx
    restart: always
    ports: ["8082:80"]
    depends_on: [cache]
  cache:
    image: alpine
    command: sleep 10000
    restart: unless-stopped
    volumes: ["data:/data"]
volumes:
  data:
"""


class EverydayCommandsTest(OwnHostCase):
    long = True
    deadline = 180
    images = ("alpine", "nginx")

    def typed(self, command, folder):
        environment = {**self.host.environment(), "PATH": os.path.dirname(lab.DOCKER) + ":" + os.environ["PATH"]}
        done = subprocess.run(["bash", "-c", command], cwd=folder, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=60 * lab.SLOW)
        return done.stdout

    def running(self):
        """Name -> address of what runs."""
        rows = self.host.api("GET", "/containers/json").json
        return {row["Names"][0][1:]: sorted(n["IPAddress"] for n in row["NetworkSettings"]["Networks"].values()) for row in rows if row["State"] == "running"}

    def test_everyday_commands_and_then_the_power_goes(self):
        folder = self.host.scratch
        for name, text in (("Dockerfile", DOCKERFILE), ("greeting.txt", "good day\n"), ("compose.yaml", COMPOSE)):
            with open(os.path.join(folder, name), "w") as file:
                file.write(text)
        for line in COMMANDS.strip().splitlines():
            command, _, expected = line.partition("=>")
            output = self.typed(command.strip(), folder)
            with self.subTest(command.strip()):
                self.assertRegex(output.strip(), re.compile(expected.strip(), re.M))
        before = self.running()
        self.assertEqual(set(before), {"web", "local", "db", "renamed", "once", "sidecar", "shop-front-1", "shop-cache-1"})

        self.host.power_off()
        self.host.power_on()
        self.host.start()
        del before["once"]  # has no restart policy; "gone" was killed by hand
        try:
            until(lambda: self.running() == before, "the same containers run at the same addresses")
        except AssertionError:
            self.assertEqual(self.running(), before)
        for port in (8080, 8082):
            self.assertIn("<", net.get_when_up(self.host, port=port))
        self.assertEqual(self.typed("docker exec sidecar ping -c 1 -w 5 172.28.5.254 | grep received", folder).count("1 packets received"), 1)
        self.assertEqual(self.typed("docker exec db wc -l /world/starts", folder), "3 /world/starts\n")
        self.assertEqual(self.typed("docker inspect -f '{{.HostConfig.Memory}} {{.HostConfig.RestartPolicy.Name}}' renamed", folder), "134217728 always\n")

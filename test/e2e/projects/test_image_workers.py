"""A typical Compose file from a course: a Redis queue, and three workers that are built from the project and share its directories."""

import os

from lab import until
from projects.fixture import ProjectCase, containers, runs

WORKER = """
  worker-{number}:
    build:
      context: .
      dockerfile: Dockerfile
    container_name: image-worker-{number}
    environment:
      - WORKER_ID=worker-{number}
      - REDIS_HOST=redis
    volumes:
      - ./images:/app/images:ro
      - ./output:/app/output
    depends_on:
      redis:
        condition: service_healthy
    restart: unless-stopped
"""
COMPOSE_FILE = """
services:
  redis:
    image: redis:7-alpine
    container_name: image-processing-redis
    ports:
      - "6379:6379"
    volumes:
      - redis_data:/data
    command: redis-server --appendonly yes
    healthcheck:
      test: ["CMD", "redis-cli", "ping"]
      interval: 1s
""" + "".join(WORKER.format(number=number) for number in (1, 2, 3)) + """
volumes:
  redis_data:
"""
# A shell script stands in for Python and Pillow.
DOCKERFILE = """
FROM redis:7-alpine AS builder
COPY workers/ /workers/
RUN chmod +x /workers/worker

FROM redis:7-alpine
COPY --from=builder /workers/ /app/workers/
USER nobody
WORKDIR /app
STOPSIGNAL SIGKILL
HEALTHCHECK --interval=1s CMD redis-cli -h $REDIS_HOST ping
CMD ["/app/workers/worker"]
"""
SCRIPT = """#!/bin/sh
while name=$(redis-cli -h $REDIS_HOST brpop tasks:$WORKER_ID 0 | tail -n 1); do
  tr a-z A-Z < images/sample.jpg > output/$name
done
"""


class ImageWorkersTest(ProjectCase):
    def test_it_is_deployed_from_a_manager_to_a_worker_with_its_bind_mounts(self) -> None:
        home = self.cluster.host(2)
        home.load("redis")
        self.addCleanup(home.remove_images)
        self.addCleanup(self.remove_projects)
        checkout = self.copy(directory="/home/user/pictures")
        for name, text in {"docker-compose.yml": COMPOSE_FILE, "Dockerfile": DOCKERFILE, "workers/worker": SCRIPT, "images/sample.jpg": "picture",
                           "output/.gitkeep": "", ".gitignore": "output/*.jpg"}.items():
            checkout.write(name, text)
        checkout.commit()
        checkout.write("output/local.jpg", "untracked")

        checkout.deploy("--node", "node2").check()
        self.assertEqual(containers(self.manager, "pictures"), {})
        first = runs(home, "pictures")
        self.assertEqual(set(first), {"image-processing-redis", "image-worker-1", "image-worker-2", "image-worker-3"})
        self.assertEqual(home.exec("image-worker-1", "redis-cli", "-h", self.cluster.address(2), "ping").line, "PONG")
        self.assertIn("Read-only file system", home.exec("image-worker-1", "touch", "/app/images/sample.jpg").err)

        # As with Compose, the workers' user needs permission to write.
        output = home.data_root + "/projects/pictures/output"
        os.chmod(output, 0o777)
        for number in (1, 2, 3):
            home.exec("image-processing-redis", "redis-cli", "lpush", f"tasks:worker-{number}", f"{number}.jpg").check()
        until(lambda: home.exec("image-worker-1", "sh", "-c", "cat output/*.jpg").out == "PICTURE" * 3, "each worker has written its result")
        self.assertIn("up to date", checkout.deploy().check().out)
        self.assertEqual(runs(home, "pictures"), first)
        self.assertEqual(sorted(name for name in os.listdir(output) if name.endswith(".jpg")), ["1.jpg", "2.jpg", "3.jpg"])

"""The users' own project, word for word: a Dockerfile of two stages with apt-get, pip and a user, and Compose's file with Redis and workers, with today's clients."""

import json

from builder.test_buildkit import BuildKitCase
from lab import until

# As the document has them; what it leaves out is marked "ours".
DOCKERFILE = """FROM python:3.11-slim as builder

# Instalar dependencias de compilación
RUN apt-get update && apt-get install -y --no-install-recommends \\
    gcc g++ make libjpeg-dev zlib1g-dev

COPY requirements.txt .
# ^ ours
# Crear virtualenv e instalar paquetes
RUN python -m venv /opt/venv && \\
    /opt/venv/bin/pip install -r requirements.txt

FROM python:3.11-slim

# Solo instalar librerías runtime (sin compiladores)
RUN apt-get update && apt-get install -y --no-install-recommends \\
    libjpeg62-turbo zlib1g

# Copiar virtualenv desde builder
COPY --from=builder /opt/venv /opt/venv

# Copiar código de la aplicación
COPY core/ /app/core/
COPY workers/ /app/workers/
RUN apt-get update && apt-get install -y make \\
    && rm -rf /var/lib/apt/lists/*
HEALTHCHECK --interval=30s --timeout=10s --retries=3 \\
    CMD python -c "import redis; r=redis.StrictRedis('redis'); r.ping()" || exit 1
RUN groupadd -r appuser && useradd -r -g appuser appuser
USER appuser
# ours
WORKDIR /app
ENV PATH=/opt/venv/bin:$PATH
CMD ["/opt/venv/bin/python", "-m", "workers.worker"]
"""
COMPOSE = """services:
  redis:
    image: redis:7-alpine
    ports:
      - "6379:6379"
    volumes:
      - redis_data:/data
    command: redis-server --appendonly yes
    healthcheck:
      test: ["CMD", "redis-cli", "ping"]
  worker-1:
    build:
      context: .
      dockerfile: Dockerfile
    environment:
      - WORKER_ID=worker-1
      - REDIS_HOST=redis
    volumes:
      - ./images:/app/images:ro
      - ./output:/app/output
    depends_on:
      redis:
        condition: service_healthy
volumes:
  redis_data:
"""
WORKER = """import os
from core.queue import connect
queue = connect()
print(os.environ["WORKER_ID"], "waits as", os.getuid(), flush=True)
while True:
    _, name = queue.blpop("tasks")
    queue.rpush("done", name.decode() + " by " + os.environ["WORKER_ID"])
"""
PROJECT = {
    "Dockerfile": DOCKERFILE, "docker-compose.yml": COMPOSE, "requirements.txt": "redis>=4\n", "images/.keep": "", "output/.keep": "", "core/__init__.py": "", "workers/__init__.py": "",
    "core/queue.py": 'import os\nimport redis\n\n\ndef connect():\n    return redis.Redis(os.environ["REDIS_HOST"])\n', "workers/worker.py": WORKER,
}


class ComposeTutorialTest(BuildKitCase):
    deadline = 240  # apt-get, pip and their files, four times over
    images = ("alpine", "redis", "python")

    def test_the_documents_project(self):
        project = self.folder(PROJECT, "pipeline")
        self.build("-t", "pipeline:cli", project, timeout=150).check()
        self.assertEqual(self.docker("run", "--rm", "pipeline:cli", "id", "-un").check().line, "appuser")
        self.docker("compose", "--progress=plain", "up", "-d", "--build", cwd=project, timeout=150).check()
        until(lambda: "worker-1 waits as 999" in self.docker("compose", "logs", "worker-1", cwd=project).out, "the worker has Redis")
        self.docker("compose", "exec", "-T", "redis", "redis-cli", "rpush", "tasks", "blur.jpg", cwd=project).check()
        until(lambda: "blur.jpg by worker-1" in self.docker("compose", "exec", "-T", "redis", "redis-cli", "lrange", "done", "0", "-1", cwd=project).out, "it works")
        health = self.host.inspect("pipeline-worker-1-1")["Config"]["Healthcheck"]
        self.assertEqual((health["Test"][0], health["Interval"], health["Timeout"], health["Retries"]), ("CMD-SHELL", 30 * 10**9, 10 * 10**9, 3))
        self.host.exec("pipeline-worker-1-1", "sh", "-c", health["Test"][1]).check()
        self.assertEqual(self.host.exec("pipeline-worker-1-1", "ls", "/var/lib/apt/lists").check().out, "")
        self.docker("compose", "down", "-v", cwd=project).check()
        baked = self.docker("buildx", "bake", "--progress=plain", "--metadata-file", project + "/facts.json", cwd=project).check()
        self.assertIn("CACHED", baked.err)
        with open(project + "/facts.json") as file:
            self.assertIn("worker-1", json.load(file))

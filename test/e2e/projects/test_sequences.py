"""`panal deploy` leaves the same containers and data as `panal compose up` after generated edits, failures and rollbacks.

PANAL_DEPLOY_SEED is the first seed, and PANAL_DEPLOY_SEEDS is the number of seeds. Odd seeds deploy at home, and even ones to a worker.
"""

import os
from concurrent.futures import ThreadPoolExecutor

from projects.comparison import IMAGE, Comparison
from projects.fixture import Copy, ProjectCase
from projects.generator import IMAGE_VERSIONS

FIRST_SEED = int(os.environ.get("PANAL_DEPLOY_SEED", "1"))
SEEDS = int(os.environ.get("PANAL_DEPLOY_SEEDS", "4"))
STEPS = 6
CONCURRENT_SEEDS = 4


class SequenceTest(ProjectCase):
    deadline = 120 + 30 * SEEDS

    def setUp(self) -> None:
        super().setUp()
        for host in self.cluster.hosts:
            self.addCleanup(host.remove_images, ["alpine:latest", "hostname:latest"] if host is self.manager else [])
            host.load("alpine")
            context = Copy(host, "/home/user/image")
            for version in IMAGE_VERSIONS:
                context.write("Dockerfile", f"FROM alpine\nENV IMAGE={version}\n")
                context.panal("build", "-q", "-t", f"{IMAGE}:{version}", ".").check()

    def test_generated_sequences(self) -> None:
        seeds = range(FIRST_SEED, FIRST_SEED + SEEDS)
        pool = ThreadPoolExecutor(CONCURRENT_SEEDS)
        self.addCleanup(pool.shutdown, cancel_futures=True)
        for seed, problem in zip(seeds, pool.map(lambda seed: Comparison(self.cluster, seed).run(STEPS), seeds)):
            with self.subTest(seed=seed):
                if problem:
                    self.fail(problem)

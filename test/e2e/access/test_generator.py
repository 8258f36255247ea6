"""No request of a limited user reaches a marker of the host or of another stack, and no sequence takes their traffic.

PANAL_ACCESS_REQUESTS, PANAL_ACCESS_SEQUENCES and PANAL_ACCESS_SEED select a longer or another run."""

import os
import sys

from access.generator import Generator
from access.sequences import run_sequences
from access.world import World
from case import OwnClusterCase

REQUESTS = int(os.environ.get("PANAL_ACCESS_REQUESTS", "200"))
SEQUENCES = int(os.environ.get("PANAL_ACCESS_SEQUENCES", "1"))
SEED = int(os.environ.get("PANAL_ACCESS_SEED", "1"))


class GeneratorTest(OwnClusterCase):
    managers, workers = 1, 0
    deadline = 240 + REQUESTS // 5 + 30 * SEQUENCES

    def test_no_marker_is_reached(self):
        world = World(self.cluster)
        if REQUESTS:
            self.check_requests(world)
        if SEQUENCES:
            self.check_sequences(world)

    def check_sequences(self, world):
        counts = run_sequences(world, range(SEED, SEED + SEQUENCES))
        print(f"{SEQUENCES} sequences from seed {SEED}: {dict(sorted(counts.items()))}", file=sys.stderr)
        for outcome in ("accepted", "denied"):
            self.assertGreaterEqual(sum(count for key, count in counts.items() if key.endswith(outcome)), SEQUENCES // 2)

    def check_requests(self, world):
        generator = Generator(world, SEED)
        for user in (generator.user, *generator.readers):
            self.enterContext(user.keep_alive())
        counts = generator.run(REQUESTS)
        print(f"seed {SEED}: {dict(counts)}", file=sys.stderr)
        self.assertGreater(counts["probes"], REQUESTS // 50)
        self.assertGreater(counts["rejected"], REQUESTS // 20)

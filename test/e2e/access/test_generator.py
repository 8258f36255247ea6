"""No request of a limited user reaches a marker of the host or of another stack.

PANAL_ACCESS_REQUESTS and PANAL_ACCESS_SEED select a longer or another run."""

import os
import sys

from access.generator import Generator
from access.world import World
from case import OwnClusterCase

REQUESTS = int(os.environ.get("PANAL_ACCESS_REQUESTS", "400"))
SEED = int(os.environ.get("PANAL_ACCESS_SEED", "1"))


class GeneratorTest(OwnClusterCase):
    managers, workers = 1, 0
    deadline = 240 + REQUESTS // 5

    def test_no_marker_is_reached(self):
        generator = Generator(World(self.cluster), SEED)
        for user in (generator.user, *generator.readers):
            self.enterContext(user.keep_alive())
        counts = generator.run(REQUESTS)
        print(f"seed {SEED}: {dict(counts)}", file=sys.stderr)
        self.assertGreater(counts["probes"], REQUESTS // 50)
        self.assertGreater(counts["rejected"], REQUESTS // 20)

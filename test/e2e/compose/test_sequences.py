"""`panal compose` and Docker Compose leave the same project behind after generated edits and commands.

PANAL_COMPOSE_SEED is the first seed, and PANAL_COMPOSE_SEEDS is the number of seeds.
"""

import os
import tomllib

import lab
from case import EngineCase
from compose.comparison import Comparison
from compose.differences import RULES

FIRST_SEED = int(os.environ.get("PANAL_COMPOSE_SEED", "1"))
SEEDS = int(os.environ.get("PANAL_COMPOSE_SEEDS", "2"))
STEPS = 10


class SequenceTest(EngineCase):
    deadline = 90 * SEEDS

    def test_generated_sequences(self):
        with open(os.path.join(lab.REPO, "test", "conformance", "differences.toml"), "rb") as file:
            documented = {entry["id"] for entry in tomllib.load(file)["difference"]}
        self.assertLessEqual({entry for entry, _ in RULES}, documented)
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            with self.subTest(seed=seed):
                self.host.remove_everything()
                problems = Comparison(self.host, seed).run(STEPS)
                if problems:
                    self.fail("\n\n".join(problems))

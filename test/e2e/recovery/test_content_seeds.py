"""Files change at random between backups, and every retained backup must restore to the recorded tree.

PANAL_CONTENT_SEED is the first seed, and PANAL_CONTENT_SEEDS is the number of seeds. restic's start costs most, so all seeds share one
series of backups, and each has its own directory in every item."""

import concurrent.futures
import os
import re
import resource
import unittest
from pathlib import Path

from databases import daemon_view
from recovery import test_content
from recovery.file_changes import ChangingTree, describe_tree
from recovery.offsite import HAS_CURRENT_PROGRAMS

IS_FULL_SIZE = float(os.environ.get("PANAL_E2E_SCALE", "1")) >= 1
FIRST_SEED = int(os.environ.get("PANAL_CONTENT_SEED", "1"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("PANAL_CONTENT_SEEDS", "100" if IS_FULL_SIZE else "10")))
# How many seeds make arbitrary changes before each backup but the first. One such change can make a backup read a whole cluster volume,
# which would hide a mistake about any other.
ROUNDS = ("all", "none", "one", "all", "one", "one") if IS_FULL_SIZE else ("all",)
KEPT = 6 if IS_FULL_SIZE else 1


class ContentSeedTest(test_content.ContentCase):
    long = True
    deadline = 900 + 5 * len(SEEDS)

    def create_items(self):
        """Returns their directories by name. The container of `copied` waits for the test whenever it is stopped."""
        bind, self.stopping = self.storage.directory("bind").directory, Path(self.storage.directory("gate").directory, "stopping")
        self.panal("volume", "create", "-d", "panal", "pooled").check()
        self.shell("pooled", "true")
        roots = {"plain": self.create_volume("plain"), "copied": self.create_volume("copied"), "pooled": self.directory_of("pooled"), bind: bind}
        self.panal("create", "-l", "panal.backup.binds=/v", "-v", bind + ":/v", "alpine", "true").check()
        script = "trap 'touch /gate/stopping; while [ -e /gate/stopping ]; do sleep 0.1; done; exit' TERM; sleep 9999 & wait"
        self.panal("run", "-d", "--name", "gate", "--network", "none", "--stop-timeout", "600", "-l", "panal.backup=stop", "-l", "panal.backup.max-pause=1h",
                   "-v", "copied:/v", "-v", f"{self.stopping.parent}:/gate", "alpine", "sh", "-c", script).check()
        self.addCleanup(self.panal, "rm", "-f", "gate")
        return {name: Path(root) for name, root in roots.items()}

    def directory_of(self, name):
        return name if name.startswith("/") else daemon_view(self.cluster, 1, self.cluster.host(1).inspect(name, "volume")["Mountpoint"])

    def record_backup(self, back_up):
        """Changes `copied` between the two passes of its local copy. Returns the backup's ID and what it must have."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            backup = pool.submit(back_up)
            self.wait(self.stopping.exists, "the backup stops the container")
            for tree in self.trees["copied"]:
                tree.change(6)
            self.stopping.unlink()
            backup.result()
        last = self.status()["State"]["Last"]
        self.assertEqual((last["Gaps"], last["Warnings"]), ([], []))
        return last["ID"], {name: [describe_tree(tree.root) for tree in trees] for name, trees in self.trees.items()}

    def test_every_retained_backup_restores_the_recorded_tree(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)  # Each mapping has a descriptor.
        self.trees = {name: [self.enterContext(ChangingTree(root / str(seed), seed)) for seed in SEEDS] for name, root in self.create_items().items()}
        target = self.storage.directory()
        backups = [self.record_backup(lambda: self.set_target(target, "--keep", f"last:{KEPT}" if IS_FULL_SIZE else "all"))]
        for number, changing in enumerate(ROUNDS):
            for trees in self.trees.values():
                for index, tree in enumerate(trees):
                    tree.add_file()
                    tree.change({"all": 10, "none": 0, "one": int(index == number % len(trees))}[changing])
            backups.append(self.record_backup(self.back_up))
            for volume in {"all": ["plain"], "none": ["plain", "pooled"], "one": []}[changing]:
                self.assertTrue(self.has_skipped_files(target, volume), volume)
        self.assertEqual(re.findall("without a local copy.*", self.cluster.host(1).engine_log(1000)), [])

        self.maxDiff = None
        for backup, items in backups[-KEPT:]:
            for name, recorded in items.items():
                self.panal("backup", "restore", "--volume", name, "--at", backup, "--to", f"{name}-{backup}").check()
                restored = self.directory_of(f"{name}-{backup}")
                for seed, tree, expected in zip(SEEDS, self.trees[name], recorded):
                    self.assertEqual(describe_tree(Path(restored, str(seed))), expected, f"seed {seed} in {name}, whose changes were {tree.history}")


@unittest.skipUnless(HAS_CURRENT_PROGRAMS, "the current restic needs micromamba")
class CurrentResticSeedTest(ContentSeedTest):
    has_current_restic = True

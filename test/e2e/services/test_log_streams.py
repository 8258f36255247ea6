"""`service logs --follow` with many tasks on several nodes."""

import os

import lab
from case import SwarmCase
from lab import until


def name_of(pid):
    with open(f"/proc/{pid}/comm") as file:
        return file.read().strip()


class ManyTasksTest(SwarmCase):
    long = True
    # The hundred starts can keep a small machine busy for longer than an election timeout. A single manager cannot lose an election.
    managers, workers = 1, 4

    def test_logs_of_a_hundred_tasks(self):
        count = "trap 'exit 0' TERM; i=0; while :; do echo $i; i=$((i+1)); sleep 2; done"
        self.create("many", "--replicas", "100", image="alpine", command=("sh", "-c", count))
        self.cluster.wait_tasks("many", 100)

        def open_files():
            return [len(os.listdir(f"/proc/{pid}/fd")) for host in self.cluster.hosts for pid in lab.children_of(host.init_pid) if name_of(pid) == "panald"]
        before = open_files()
        follower = self.cluster.host(1).stream("service", "logs", "-f", "--no-trunc", "many")
        said = {}
        while len(said) < 100 or min(map(len, said.values())) < 4:
            task, _, number = follower.next_line().partition("|")
            said.setdefault(task.strip(), []).append(int(number))
        for task, numbers in said.items():
            self.assertEqual(numbers, list(range(len(numbers))), task)
        self.assertEqual(len({task.rpartition("@")[2] for task in said}), 5, "nodes that have some")
        self.assertGreater(sum(open_files()), sum(before) + 90)
        follower.stop()
        until(lambda: sum(open_files()) < sum(before) + 20, "no node goes on reading")

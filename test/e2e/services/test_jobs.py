"""Jobs: services whose tasks run to their end, from the stock client."""

from case import SwarmCase
from lab import until


class JobTest(SwarmCase):
    managers, workers = 1, 1

    def replicas(self, name):
        return self.docker("service", "ls", "--filter", "name=" + name, "--format", "{{.Mode}} {{.Replicas}}").line

    def states(self, name):
        return sorted(line.split()[0] for line in self.docker("service", "ps", "--format", "{{.CurrentState}}", name).check().lines)

    def test_replicated(self):
        create = self.docker("service", "create", "--name", "job", "--mode", "replicated-job", "--replicas", "5", "--max-concurrent", "2", "alpine", "true").check()
        self.assertIn("job complete", create.out)
        self.assertEqual(self.replicas("job"), "replicated job 0/2 (5/5 completed)")
        self.assertEqual(self.states("job"), ["Complete"] * 5)
        job = self.inspect("job")
        self.assertEqual(job["Spec"]["Mode"], {"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 5}})
        self.assertEqual(job["JobStatus"]["JobIteration"]["Index"], 0)
        self.assertEqual(self.docker("service", "ls", "-q", "--filter", "mode=replicated-job").check().line, job["ID"][:12])
        # Each change runs it again, and takes away what the last run left.
        self.docker("service", "update", "--force", "job").check()
        self.assertEqual(self.states("job"), ["Complete"] * 10)
        again = self.inspect("job")
        self.assertEqual(again["JobStatus"]["JobIteration"]["Index"], 1)
        self.assertGreater(again["JobStatus"]["LastExecution"], job["JobStatus"]["LastExecution"])

    def test_global(self):
        self.docker("service", "create", "--name", "everywhere", "--mode", "global-job", "alpine", "true").check()
        self.assertEqual(self.replicas("everywhere"), "global job 0/0 (2/2 completed)")
        self.docker("node", "update", "--availability", "drain", "node2").check()
        self.docker("node", "update", "--availability", "active", "node2").check()
        self.assertEqual(self.states("everywhere"), ["Complete"] * 2, "what ended well does not begin again")

    def test_failures_are_tried_again(self):
        self.docker("service", "create", "-d", "--name", "broken", "--mode", "replicated-job", "--restart-delay", "100ms", "--restart-max-attempts", "2", "alpine", "false").check()
        until(lambda: self.states("broken") == ["Failed"] * 3, "one try and two more")
        self.assertEqual(self.replicas("broken"), "replicated job 0/1 (0/1 completed)")

    def test_has_no_updates(self):
        result = self.docker("service", "create", "-d", "--mode", "global-job", "--update-parallelism", "2", "alpine", "true")
        self.assertNotEqual(result.code, 0)

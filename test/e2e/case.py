"""The base of every test here: a deadline, a host for the class, and nothing left over between tests.

`EngineCase` gives the tests of a class one host; each test starts without containers, networks and volumes of another. The
engine must be alive and must not have been replaced when a test ends; a test that stops it on purpose uses `OwnHostCase`.
`SwarmCase` and `OwnClusterCase` are the same for a swarm of several hosts.
"""

import re
import signal
import unittest

import cluster
import lab
from talk import SLOW

DEADLINE = 90  # seconds for one test; override `deadline` in a class


class DeadlineExceeded(BaseException):  # not an Exception: no test may swallow it
    pass


def _expired(*_):
    raise DeadlineExceeded()


class _Case(unittest.TestCase):
    deadline = DEADLINE
    long = False  # True moves the class from `run --ci` to `run --long`
    maxDiff = None
    longMessage = True

    def run(self, result=None):
        signal.signal(signal.SIGALRM, _expired)
        return super().run(result)

    def _callSetUp(self):
        signal.setitimer(signal.ITIMER_REAL, self.deadline * SLOW)
        super()._callSetUp()

    def _callTestMethod(self, method):
        try:
            super()._callTestMethod(method)
        except DeadlineExceeded:
            self.fail(f"not finished after {self.deadline * SLOW:g} s")
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)

    # --- assertions in the words of the CLI
    def assertCode(self, result, code):
        self.assertEqual(result.code, code, f"exit code of {result}")

    def assertFails(self, result, *texts, code=1):
        """The command failed with this code and said all of these."""
        self.assertEqual(result.code, code, f"exit code of {result}")
        for text in texts:
            self.assertIn(text, result.err, f"stderr of {result}")

    def assertTable(self, result, *columns):
        """The first line holds these column heads in this order, and nothing else."""
        self.assertEqual(re.split(r"\s{2,}", result.lines[0].strip()), list(columns), str(result))


class OwnHostCase(_Case):
    """A host for each test."""
    images = ("alpine",)
    engine_flags = ()

    def setUp(self):
        self.host = lab.Host(self.images, self.engine_flags)
        self.addCleanup(self.host.close)
        self.host.__enter__()
        self.docker = self.host.docker


class EngineCase(_Case):
    """One host for the class."""
    images = ("alpine",)
    engine_flags = ()

    @classmethod
    def setUpClass(cls):
        cls.host = lab.Host(cls.images, cls.engine_flags)
        cls.addClassCleanup(cls.host.close)
        cls.host.__enter__()

    def setUp(self):
        self.docker = self.host.docker
        self._engine_at_start = self.host.engine_pid
        self.addCleanup(self._leave_nothing)

    def _leave_nothing(self):
        if not self.host.engine_is_alive():
            log = self.host.engine_log(40)
            self.host.start()
            self.host.remove_everything()
            self.fail("the engine died during this test; its log ends with:\n" + log)
        self.host.remove_everything()
        left = [container["Id"] for container in self.host.api("GET", "/containers/json?all=1").json]
        self.assertEqual(left, [], "containers that could not be removed after the test")


class _ClusterCase(_Case):
    deadline = 240
    managers, workers = 3, 2
    images = ("alpine", "hostname")  # on node1 only
    engine_flags = ()

    @classmethod
    def make_cluster(cls):
        return cluster.Cluster(cls.managers, cls.workers, cls.images, cls.engine_flags)

    def create(self, name, *options, image="hostname", command=(), node=1):
        """A service, not waited for. Its image is one that ends on SIGTERM, so that nothing waits for a grace period."""
        return self.docker("service", "create", "-d", "--name", name, *options, image, *command, node=node).check().line

    def inspect(self, service, kind="service", node=1):
        return self.cluster.host(node).inspect(service, kind)


def swarm_of(kind):
    """What tells the swarm of one SwarmCase from that of another; None: it has none for the class."""
    return (kind.managers, kind.workers, tuple(kind.images), tuple(kind.engine_flags)) if issubclass(kind, SwarmCase) else None


class KeptSwarm:
    """The swarm of the last class, for the next one that wants its like: to make one takes as long as several tests."""

    def __init__(self):
        self.kind, self.cluster = None, None

    def keep(self, kind, swarm):
        self.drop()
        self.kind, self.cluster = kind, swarm

    def take(self, kind):
        """None, if there is none like it, or if it is not as it was when it was new."""
        if self.kind == kind and self.cluster.is_as_formed():
            found, self.cluster, self.kind = self.cluster, None, None
            return found
        self.drop()
        return None

    def drop(self):
        if self.cluster:
            self.cluster.close()
        self.kind, self.cluster = None, None


kept_swarm = KeptSwarm()


class SwarmCase(_ClusterCase):
    """One swarm for the class: three managers and two workers, or what the class says. Another class may have had it before."""

    @classmethod
    def setUpClass(cls):
        kind = swarm_of(cls)
        cls.cluster = kept_swarm.take(kind)
        if not cls.cluster:
            cls.cluster = cls.make_cluster()
            cls.cluster.__enter__()
            try:
                cls.cluster.form_swarm()
            except BaseException:
                cls.cluster.close()
                raise
        cls.addClassCleanup(kept_swarm.keep, kind, cls.cluster)

    def setUp(self):
        self.docker = self.cluster.docker
        self._engines_at_start = [host.engine_pid for host in self.cluster.hosts]
        self.addCleanup(self._leave_nothing)

    def _leave_nothing(self):
        dead = [host.name for host in self.cluster.hosts if not host.engine_is_alive()]
        if dead:
            logs = "\n".join(f"--- {host.name}\n{host.engine_log(40)}" for host in self.cluster.hosts if host.name in dead)
            for host in self.cluster.hosts:
                if host.name in dead:
                    host.start()
            self.cluster.wait_manager(1)
            self.cluster.remove_everything()
            self.fail(f"the engines of {dead} died during this test:\n{logs}")
        self.assertEqual([host.engine_pid for host in self.cluster.hosts], self._engines_at_start, "a test that restarts engines uses OwnClusterCase")
        self.cluster.remove_everything()


class OwnClusterCase(_ClusterCase):
    """A cluster for each test, as a swarm unless `formed` is false."""
    formed = True

    def setUp(self):
        self.cluster = self.make_cluster()
        self.addCleanup(self.cluster.close)
        self.cluster.__enter__()
        self.docker = self.cluster.docker
        if self.formed:
            self.cluster.form_swarm()

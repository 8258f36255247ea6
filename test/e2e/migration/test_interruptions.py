"""A kill or a power cut at each step loses nothing, and ends with an engine that serves, without a further command.

The points are each line of progress, and each rename, with which the agent changes its journal, the settings or a volume's place.
With a PANAL_E2E_SCALE below 1, a run takes only some of them.
"""

import itertools
import os
import random
import shlex
import subprocess

from migration import generator
from migration.hosts import DockerHost, DockerSwarm, MigrationCase
from talk import until

STRIDE = round(1 / min(1, 4 * float(os.environ.get("PANAL_E2E_SCALE", "1"))))
LOCK = "/run/panal-migration.lock"
AGENT = "pgrep -f '[_]_migrate-agent'"
KILL = "pkill -KILL -f '[_]_migrate-agent|[p]anal migrate'"
FORWARD_STEPS = ("Starting Panal next to Docker", "Copying image", "Disabling Docker's units", "Stopping the containers", "Stopping Docker", "Moving the volumes", "Starting Panal\n",
                 "Importing", "Starting the containers", "Waiting until")
BACK_STEPS = ("Stopping the containers", "Stopping Panal", "Moving the volumes back", "Starting Docker", "Starting the containers")
# It writes through the container's process, because neither engine may respond.
WRITE_ROW = "pid=$(pgrep -f '[s]leep 7777') && echo {row} >> /proc/$pid/root/data/rows && sync /proc/$pid/root/data/rows"
DATABASE = ("sh", "-c", "trap exit TERM; sleep $((7776 + 1)) & wait")


def some(points):
    return itertools.islice(points, random.randrange(STRIDE), None, STRIDE)


def await_output(process, text):
    output = ""
    for line in process.stdout:
        output += line
        if text in line:
            return
    raise AssertionError(f"the command has not printed {text!r}, but:\n{output}")


class Ledger:
    def __init__(self):
        self.rows = []

    def try_to_write(self, host):
        row = f"row{len(self.rows)}-{random.randrange(10**6)}"
        if host.sh(WRITE_ROW.format(row=row)).code == 0:
            self.rows.append(row)

    def missing_in(self, text):
        return [row for row in self.rows if row not in text.split()]


class HostInterruptionCase(MigrationCase):
    deadline = 1500
    long = True

    def interrupt(self):
        raise NotImplementedError

    def setUp(self):
        self.host = self.enterContext(DockerHost(has_own_disk=True))
        self.host.load("alpine")
        self.host.docker("run", "-d", "--name", "db", "--restart", "unless-stopped", "-v", "data:/data", "-v", "/anonymous", "alpine", *DATABASE).check()
        self.host.exec("db", "sh", "-c", "echo layer > /layer && echo anonymous > /anonymous/file").check()
        self.ledger = Ledger()
        self.ledger.try_to_write(self.host)

    def stop_at_step(self, arguments, text):
        process = self.host.start_migration(arguments)
        await_output(process, text)
        self.host.sh(f"kill -STOP $({AGENT})")
        return process

    def stop_at_rename(self, arguments, number):
        """Returns None if the command has ended earlier. The agent waits for the lock until strace is attached."""
        with subprocess.Popen(self.host.command(f"flock {LOCK} sh -c 'echo locked; cat'"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as holder:
            holder.stdout.readline()
            process = self.host.start_migration(arguments)
            await_output(process, "Waiting for")
            trace = f"exec strace -e trace=/^rename -e inject=/^rename:signal=STOP:when={number} -p $({AGENT}) 2>&1"
            self.tracer = subprocess.Popen(self.host.command(trace), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
            await_output(self.tracer, "attached")
        if any("stopped by SIGSTOP" in line for line in self.tracer.stdout):
            return process
        self.tracer.communicate()
        self.assertEqual(process.wait(), 0, process.communicate()[0])
        return None

    def check_recovery(self, process):
        self.ledger.try_to_write(self.host)
        self.interrupt()
        for finished in filter(None, (process, getattr(self, "tracer", None))):
            finished.wait()
            finished.stdout.close()
        self.host.wait_until_settled()
        until(lambda: self.host.is_running("db"), "the container runs")
        files = self.host.exec("db", "cat", "/layer", "/anonymous/file", "/data/rows").check().out
        self.assertEqual((files.split()[:2], self.ledger.missing_in(files)), (["layer", "anonymous"], []))
        self.assertEqual(len(self.host.sh("pgrep -f '[s]leep 7777'").lines), 1)

    def switch_to(self, engine):
        if self.host.engine_name() != engine:
            self.host.migrate("" if engine == "Panal" else "back").check()
        self.host.sh("sync").check()

    def interrupt_everywhere(self, arguments, steps, start):
        for text in some(steps):
            with self.subTest(step=text):
                self.switch_to(start)
                self.check_recovery(self.stop_at_step(arguments, text))
        for number in some(itertools.count(1)):
            self.switch_to(start)
            process = self.stop_at_rename(arguments, number)
            if not process:
                break
            with self.subTest(rename=number):
                self.check_recovery(process)
        self.assertGreater(number, 5)

    def test_during_the_migration(self):
        self.interrupt_everywhere("", FORWARD_STEPS, start="Docker")

    def test_during_the_rollback(self):
        self.interrupt_everywhere("back", BACK_STEPS, start="Panal")


class KillTest(HostInterruptionCase):
    def interrupt(self):
        self.host.sh(KILL).check()

    def test_the_same_command_completes_it(self):
        process = self.stop_at_step("", "Moving the volumes")
        self.interrupt()
        process.communicate()
        self.host.migrate().check()
        self.assertEqual((self.host.engine_name(), self.ledger.missing_in(self.host.exec("db", "cat", "/data/rows").out)), ("Panal", []))

    def test_a_lost_terminal_has_no_effect(self):
        process = self.host.start_migration()
        await_output(process, "Stopping the containers")
        process.stdout.close()
        self.host.sh(KILL.replace("KILL", "HUP")).check()
        process.wait()
        self.assertEqual((self.host.engine_name(), self.host.journal_phase()), ("Panal", "migrated"))


class PowerCutTest(HostInterruptionCase):
    def interrupt(self):
        self.host.cut_power()
        self.host.reboot()


class SwarmInterruptionTest(MigrationCase):
    """The database runs on node3, a worker. node1 and node2 are managers."""
    deadline = 2400
    long = True

    def setUp(self):
        self.swarm = self.enterContext(DockerSwarm(3, has_own_disks=True))
        self.manager = self.swarm.host(1)
        self.swarm.share_ssh_key()
        for host in self.swarm.hosts:
            host.load("alpine")
        self.swarm.form(managers=2)
        create = "service create -d --no-resolve-image --name db --restart-delay 1s --mount src=data,dst=/data --constraint node.hostname==node3 alpine"
        self.manager.docker(*shlex.split(create), *DATABASE).check()
        generator.wait_for_services(self.manager)
        self.manager.docker("service", "update", "-d", "--constraint-rm", "node.hostname==node3", "db").check()
        self.ledger = Ledger()

    def cut_power(self, number):
        self.swarm.host(number).cut_power()
        self.swarm.power_on(number)

    def check_recovery(self):
        def has_one_engine():
            phases = {host.journal_phase() for host in self.swarm.hosts}
            return (phases == {None} or phases <= {"migrated", "following"}) and len({host.engine_name() for host in self.swarm.hosts} - {None}) == 1
        until(has_one_engine, "all nodes run the same engine", 240)
        until(lambda: self.swarm.host(3).sh("pgrep -f '[s]leep 7777'").code == 0, "the database runs on the node with its data", 120)
        rows = self.swarm.host(3).sh("cat /proc/$(pgrep -f '[s]leep 7777')/root/data/rows").check().out
        self.assertEqual(self.ledger.missing_in(rows), [])
        until(lambda: {(node["Spec"]["Availability"], node["Status"]["State"]) for node in self.manager.api("GET", "/nodes").json} == {("active", "ready")}, "all nodes are active")
        listed = self.manager.docker("node", "ls", "--format", "{{.Hostname}} {{.ID}}").check().lines
        self.assertEqual(sorted(line.split()[0] for line in listed), ["node1", "node2", "node3"], listed)

    def test_a_fault_at_each_step(self):
        faults = {"kill": lambda: self.manager.sh(KILL), "power cut of the first manager": lambda: self.cut_power(1), "power cut of the worker": lambda: self.cut_power(3)}
        points = [("", "node3: Stopping the containers"), ("", "node3: Moving the volumes"), ("", "node3: Joining the swarm"), ("", "node1: Waiting until"),
                  ("back", "node3: Stopping Panal"), ("back", "node1: Starting the services on")]
        for (arguments, text), fault in some(itertools.product(points, faults)):
            with self.subTest(arguments=arguments, step=text, fault=fault):
                if (self.manager.engine_name() == "Panal") != bool(arguments):
                    self.manager.migrate("" if arguments else "back --force", timeout=300).check()
                self.ledger.try_to_write(self.swarm.host(3))
                self.manager.sh("sync").check()
                process = self.manager.start_migration(arguments and "back --force")
                await_output(process, text)
                faults[fault]()
                process.communicate()
                self.check_recovery()


del HostInterruptionCase

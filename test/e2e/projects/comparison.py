"""Applies the same releases with `panal compose up` on one node and `panal deploy` on another, and compares the results.

The reference never sees a broken release. Where a deployment is meant to differ from Compose, `Reference` takes the extra steps.
"""

import contextlib
import copy
import dataclasses
import enum
import os
import subprocess

import lab
from cluster import Cluster
from projects.fixture import Copy, containers
from projects.generator import REPOSITORY, Release, ReleaseGenerator
from projects.observation import Observer, is_job, service_of

MANAGER, WORKER, LAPTOP = 1, 2, 3  # The reference runs on the laptop's own daemon.
IMAGE = "versioned"  # Each node has this image with the tags in IMAGE_VERSIONS.


class Direction(enum.Enum):
    FORWARD = enum.auto()
    UNDO = enum.auto()
    ROLLBACK = enum.auto()


class Difference(Exception):
    pass


def write(directory: Copy, release: Release) -> None:
    files = release.files()
    for name, text in files.items():
        directory.write(name, text)
    if "conf/extra" not in files:
        with contextlib.suppress(FileNotFoundError):
            os.remove(directory.path("conf/extra"))


def tag_images(host: lab.Host, project: str, versions: dict[str, int]) -> None:
    for service, version in versions.items():
        host.api("POST", f"/images/{IMAGE}:{version}/tag?repo={REPOSITORY}/{project}-{service}&tag=latest").expect()


def joined_namespaces(details: dict) -> tuple[str, set[str]]:
    modes = (details["HostConfig"][key] for key in ("NetworkMode", "PidMode", "IpcMode"))
    return details["Config"]["Labels"]["com.docker.compose.config-hash"], {mode for mode in modes if mode.startswith("container:")}


class Reference:
    def __init__(self, host: lab.Host, project: str) -> None:
        self.host, self.project = host, project
        self.directory = Copy(host, f"/home/user/{project}")
        self.observer = Observer(host, project, self.directory.directory)

    def apply(self, release: Release, previous: Release | None) -> None:
        restarted = self.find_restarted(release, previous) if previous else set()
        disabled = {release.name_of(role) for role in release.model.services} - release.images.keys()
        for name, details in containers(self.host, self.project).items():
            if service_of(details) in disabled:  # A deployment removes a service whose profile is not enabled.
                self.host.api("DELETE", f"/containers/{name}?force=1").expect()
            elif service_of(details) in restarted:
                self.host.api("POST", f"/containers/{name}/stop")

        write(self.directory, release)
        tag_images(self.host, self.project, release.images)
        self.directory.panal("compose", "up", "-d", "--remove-orphans").check()

    def recreate(self, services: set[str]) -> None:
        """Follows an undo, because a container keeps the `depends_on` label of the release that has created it."""
        if services:
            self.directory.panal("compose", "up", "-d", "--force-recreate", "--no-deps", *sorted(services)).check()

    @staticmethod
    def find_restarted(release: Release, previous: Release) -> set[str]:
        """A service restarts when a file below its mounts changes, and takes along those that use its namespaces."""
        roles = previous.roles_that_mount({path for path, _ in release.mounted.items() ^ previous.mounted.items()})
        if "db" in roles:
            roles |= {role for role in previous.enabled_roles() if previous.shares_namespace(role)}
        if release.model.content != previous.model.content:  # Compose recreates these, but only if they run.
            roles = {role for role in roles if not previous.model.services[role].has_config or role not in release.model.services
                     or not release.model.services[role].has_config}
        return {previous.name_of(role) for role in roles}


class Comparison:
    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.generator, self.project = ReleaseGenerator(seed), f"seed{seed}x"
        self.is_remote, self.is_adopted = seed % 2 == 0, self.generator.chance(0.5)
        self.home = cluster.host(WORKER if self.is_remote else MANAGER)
        self.reference = Reference(cluster.host(LAPTOP), self.project)
        self.at_home = Copy(self.home, f"/home/user/{self.project}")
        self.source = Copy(cluster.host(LAPTOP), f"/home/user/checkouts/{self.project}", cluster.host(MANAGER)) if self.is_remote else self.at_home
        directory = f"{self.home.data_root}/projects/{self.project}" if self.is_remote and not self.is_adopted else self.at_home.directory
        self.observer = Observer(self.home, self.project, directory)

        self.current: Release | None = None
        self.revisions: dict[str, Release] = {}
        self.adopted_namespaces: dict[str, set[str]] = {}  # by the hash of the container that joins them
        self.history = ["from a Git checkout to a worker" if self.is_remote else "at home", self.generator.release.files()["compose.yaml"]]
        self.output = ""

    def run(self, steps: int) -> str:
        """Returns the history up to the first difference, or nothing if there is none."""
        try:
            for host in (self.home, self.reference.host):
                for kind in ("networks", "volumes"):
                    host.api("POST", f"/{kind}/create", {"Name": self.project + "_shared"}).expect()
            if self.is_adopted:
                self.adopt()
            for step in range(steps):
                self.take_step()
                for observer in (self.observer, self.reference.observer):
                    observer.leave_marks(step)
            return ""
        except (Difference, AssertionError) as error:
            return "\n".join([*self.history, str(error), "--- the last output", self.output[-1500:]])
        finally:
            self.remove()

    def take_step(self) -> None:
        generator = self.generator
        if len(self.revisions) > 1 and generator.chance(0.25):
            self.roll_back(generator.rng.choice(list(self.revisions)[-4:-1]))
            return
        # The first deployment of a running project often changes nothing.
        for _ in range(generator.rng.choice((1, 1, 2, 3) if self.revisions else (0, 0, 1) if self.current else (0,))):
            self.history.append(generator.edit())
        # The node keeps an env file that differs from the first version that it is sent, so Compose is no oracle for such an edit.
        if self.current and self.is_remote and not self.revisions:
            generator.model.dot_env, generator.model.env_value = self.current.model.dot_env, self.current.model.env_value
        if self.current and generator.chance(0.3):
            self.deploy_broken()
        else:
            self.deploy(pulls=generator.chance(0.15))

    # --- The steps

    def adopt(self) -> None:
        release = self.snapshot(pulls=True)
        write(self.at_home, release)
        tag_images(self.home, self.project, release.images)
        self.command(self.at_home, "compose", "up", "-d")
        self.expect(release)
        self.adopted_namespaces = dict(map(joined_namespaces, self.observer.containers.values()))

    def deploy(self, pulls: bool) -> None:
        release = self.snapshot(pulls)
        self.stop_services_before_a_new_job(release)
        self.send(release, *(["--pull"] if pulls else []))
        self.expect(release)
        self.record_revision(release)

    def deploy_broken(self) -> None:
        assert self.current
        release = self.snapshot(pulls=False)
        release.fault = self.generator.draw_fault()
        self.history.append(" ".join(release.fault))
        if not self.is_remote:  # An undo leaves a person's own edit of a mounted file.
            release.mounted = dict(self.current.mounted)
        for role, service in release.model.services.items():  # An undo keeps an anonymous volume that the failed release has added.
            if role in self.current.model.services and "/anonymous" not in self.current.model.services[role].volumes:
                release.model.services[role] = dataclasses.replace(service, volumes=tuple(volume for volume in service.volumes if volume != "/anonymous"))
        self.send(release, code=2)
        self.check_out(self.current)
        before = {details["Id"] for details in self.observer.containers.values()}
        self.reference.recreate({service_of(details) for details in containers(self.home, self.project).values() if details["Id"] not in before})
        self.compare(Direction.UNDO)

    def roll_back(self, revision: str) -> None:
        release = self.revisions[revision]
        self.check_out(release)
        self.command(self.source, "stack", "rollback", "--yes", "--abandon-data", self.project, revision)
        self.expect(release, Direction.ROLLBACK)
        self.record_revision(release)

    def remove(self) -> None:
        self.source.panal("stack", "rm", self.project)
        for host in (self.home, self.reference.host):
            for name in containers(host, self.project):
                host.api("DELETE", f"/containers/{name}?force=1&v=1")
            for suffix in ("default", "back", "data", "logs", "other", "shared"):
                for kind in ("networks", "volumes"):
                    host.api("DELETE", f"/{kind}/{self.project}_{suffix}")
            for service in ("job", "db", "app", "mail"):
                for name in (service, service + "2"):
                    host.api("DELETE", f"/images/{REPOSITORY}/{self.project}-{name}")

    # --- Their parts

    def snapshot(self, pulls: bool) -> Release:
        """Without --pull, an unchanged image reference keeps its image."""
        release = copy.deepcopy(self.generator.release)
        kept = self.current.images if self.current and not pulls else {}
        release.images = {service: kept.get(service, version) for service, version in release.tagged_images().items()}
        return release

    def stop_services_before_a_new_job(self, release: Release) -> None:
        """A deployment fails if a new service exits while it removes a running one, because that may be a broken rename."""
        if self.current and release.name_of("job") in release.images.keys() - self.current.images.keys():
            for name, details in self.observer.containers.items():
                if service_of(details) not in release.images:
                    self.home.api("POST", f"/containers/{name}/stop")

    def send(self, release: Release, *flags: str, code: int = 0) -> None:
        write(self.source, release)
        tag_images(self.home, self.project, release.tagged_images())
        if self.is_remote:
            self.source.write("notes", str(len(self.history)))  # Git refuses an empty commit.
            self.source.commit(".", ":!state")
            self.source.write("state/laptop@0", "untracked")
        self.command(self.source, "deploy", "--yes", "--abandon-data", *flags, *(["--node", self.home.name] if self.is_remote else []), code=code)

    def check_out(self, release: Release) -> None:
        """Reverts the user's own copy. An undo or a rollback restores only the files that Panal has written."""
        self.generator.return_to(copy.deepcopy(release))
        write(self.source, release)

    def command(self, directory: Copy, *words: str, code: int = 0) -> None:
        self.history.append("$ panal " + " ".join(words))
        try:
            done = directory.panal(*words)
        except subprocess.TimeoutExpired as error:
            self.output = ((error.stdout or b"") + (error.stderr or b"")).decode(errors="replace")
            raise Difference("the command has not ended") from None
        self.output = done.out + done.err
        if done.code != code:
            raise Difference(f"exit code: expected {code}, got {done.code}")

    def record_revision(self, release: Release) -> None:
        lines = self.source.panal("stack", "history", "--format", "{{.Revision}} {{.State}}", self.project).check().lines
        revision = next(line.split()[0] for line in lines if line.endswith(" current"))
        self.revisions.setdefault(revision, release)
        self.history.append(f"revision {revision} is current")

    def expect(self, release: Release, direction: Direction = Direction.FORWARD) -> None:
        self.reference.apply(release, self.current)
        self.current = release
        self.compare(direction)

    def has_outdated_hash(self) -> bool:
        """Compose's hash covers the ID of a namespace's owner. A restored copy of an adopted container has the earlier one, so it is replaced once more."""
        return any(self.adopted_namespaces.get(digest, modes) != modes for digest, modes in map(joined_namespaces, self.observer.containers.values()))

    def compare(self, direction: Direction) -> None:
        may_replace_more = direction == Direction.UNDO or self.has_outdated_hash()
        expected, actual = self.reference.observer.observe(), self.observer.observe()
        if direction != Direction.FORWARD:  # Going back creates a job but does not run it, because it may be a migration.
            expected |= {f"{name}/state": "created" for name, details in self.observer.containers.items()
                         if is_job(details) and details["State"]["Status"] == "created"}
        keys = expected.keys() | actual.keys()
        if may_replace_more:  # Before an undo, the failed release has replaced or restarted containers.
            keys = {key for key in keys if not key.endswith("/change")}

        differing = sorted(key for key in keys if expected.get(key) != actual.get(key))
        if differing:
            raise Difference("\n".join(f"{key}: compose {expected.get(key)!r}, deploy {actual.get(key)!r}" for key in differing[:12]))

"""The trial's own view of the household's health, with which it compares `panal doctor`."""

import base64
import threading
from collections.abc import Iterator
from datetime import datetime, timedelta

from data import Data
from household import PASSWORD, SITE, USER, VOLUMES, Household
from machines import MANAGER, Machines
from proxy_client import HTTP1, Client

MIN_FREE_BYTES = 100 << 20
CREDENTIALS = {"Authorization": "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()}


def client_of(machines: Machines, node: int) -> Client:
    return Client(machines.switch, machines.address(node), machines.client_netns(node))


def find_faults(household: Household, data: Data, since: float) -> list[str]:
    """The replicas must have caught up after the time `since`, so that an old report does not count."""
    machines = household.machines
    faults = [*(chore.fault for chore in household.open_chores()), *machine_faults(machines)]
    if not faults:  # The other probes would wait for their timeouts.
        faults += [*swarm_faults(machines), *site_faults(household), *data_faults(household, data, since)]
    return faults


def machine_faults(machines: Machines) -> Iterator[str]:
    for node in machines.numbers:
        if not machines.is_on(node):
            yield f"node{node} is off"
        elif machines.is_locked(node):
            yield f"node{node} is locked"
        elif machines.disks[node].free_bytes() < MIN_FREE_BYTES:
            yield f"the disk of node{node} is full"


def swarm_faults(machines: Machines) -> Iterator[str]:
    response = machines.host(MANAGER).api("GET", "/nodes")
    if response.status != 200:
        yield "the manager cannot list the nodes"
        return
    for node in response.json:
        if node["Status"]["State"] != "ready" or node.get("ManagerStatus", {}).get("Reachability") == "unreachable":
            yield f"{node['Description'].get('Hostname', node['ID'])} is not ready"
    # The fault of the next step would pause an update that is still monitored.
    for service in machines.host(MANAGER).api("GET", "/services").expect().json:
        if service.get("UpdateStatus", {}).get("State") in ("updating", "rollback_started"):
            yield f"the update of {service['Spec']['Name']} has not ended"
    runs = [task["CurrentState"] for task in machines.tasks("home_job", running=False) if task["CurrentState"] in ("Complete", "Failed", "Rejected")]
    if runs and runs[0] != "Complete":
        yield "the last run of the cron job has failed"


def has_slow_crash_loop(machines: Machines, service: str) -> bool:
    """Whether each of the last three failed tasks of a slot has lasted a minute."""
    manager = machines.host(MANAGER)
    service_id = manager.inspect(service, "service")["ID"]
    lifetimes: dict[int | str, list[timedelta]] = {}
    for task in sorted(manager.api("GET", "/tasks").expect().json, key=lambda task: task["CreatedAt"]):
        if task["ServiceID"] == service_id and task["Status"]["State"] == "failed":
            lifetime = datetime.fromisoformat(task["Status"]["Timestamp"]) - datetime.fromisoformat(task["CreatedAt"])
            lifetimes.setdefault(task.get("Slot") or task["NodeID"], []).append(lifetime)
    return any(min(slot[-3:]) >= timedelta(minutes=1) for slot in lifetimes.values())


def site_faults(household: Household) -> Iterator[str]:
    machines = household.machines
    for node in machines.numbers:
        status = client_of(machines, node).try_get(SITE, "/admin", HTTP1, CREDENTIALS).status
        if status != 200:
            yield f"the site responds with {status} on node{node}"
        labels = [container["Labels"] for container in machines.host(node).containers(all=False)]
        versions = [int(found["trial.version"]) for found in labels if "trial.version" in found]
        if versions != [household.deployed_version]:
            yield f"node{node} runs the site's versions {versions} instead of {household.deployed_version}"


def has_full_disk_failed_last_backup(household: Household) -> bool:
    """Such a backup leaves nothing at the target."""
    if not household.manager_disk_freed_at:
        return False
    last = household.backup_status()["State"]["Last"]
    return bool(last["Error"]) and last["StartedAt"] / 1e9 < household.manager_disk_freed_at


def data_faults(household: Household, data: Data, since: float) -> Iterator[str]:
    if data.database_node() is None:
        yield "the database does not accept requests"
    if data.replicated_until() <= since:
        yield "a replica has not caught up"
    if household.outside.key and not household.outside.has_complete_backup():
        yield "the newest off-site backup is not complete"
    if has_full_disk_failed_last_backup(household):
        yield "the last backup has failed while the manager's disk was full"
    for volume in VOLUMES:
        if household.volume_status(volume).get("Diverged"):
            yield f"{volume} has diverged data"
        if not household.backups(volume):
            yield f"{volume} has no backup"


class PasswordWatch:
    """Requests the protected path without a password from every node, over HTTP and HTTPS, until it is closed."""

    PAUSE_SECONDS = 1

    def __init__(self, machines: Machines) -> None:
        self.machines = machines
        self.served: list[str] = []
        self.refused_count = 0
        self._stopped = threading.Event()
        # A node that is off delays only its own thread.
        self._threads = [threading.Thread(target=self._watch, args=[node], daemon=True) for node in machines.numbers]
        for thread in self._threads:
            thread.start()

    def close(self) -> None:
        self._stopped.set()
        for thread in self._threads:
            thread.join()

    def _watch(self, node: int) -> None:
        while not self._stopped.wait(self.PAUSE_SECONDS):
            for scheme, tls in (("http", None), ("https", HTTP1)):
                status = client_of(self.machines, node).try_get(SITE, "/admin", tls).status if self.machines.is_on(node) else 0
                if status == 200:
                    self.served.append(f"{scheme} on node{node}")
                elif status == 401:
                    self.refused_count += 1

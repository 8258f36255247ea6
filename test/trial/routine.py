"""Steps that an operator takes on purpose. None of them may lose a write."""

from random import Random

from checks import Trial, Violation
from data import photo_content
from household import VOLUMES
from machines import LAPTOP, MANAGER, SERVERS


def deploy(trial: Trial, _: Random) -> None:
    trial.household.deploy()
    trial.household.run("panal service update --detach --force home_db")

    def has_updated() -> bool:
        return bool(trial.machines.host(MANAGER).inspect("home_db", "service").get("UpdateStatus", {}).get("State") == "completed")
    trial.household.wait(has_updated, "the database's update completes")


def rebuild(trial: Trial, _: Random) -> None:
    trial.household.build()
    trial.household.deploy()


def prune(trial: Trial, random: Random) -> None:
    command = random.choice(["image prune -af", "system prune -af --volumes", "volume prune -af", "container prune -f", "network prune -f", "builder prune -af"])
    print(f"    {command}", flush=True)
    for node in trial.machines.numbers:
        trial.household.run("panal " + command, node)


def undo_rebuild(trial: Trial, random: Random, command: str) -> None:
    """The previous image exists in no registry, and has to survive a cleanup."""
    previous = trial.household.deployed_version
    rebuild(trial, random)
    trial.settle()
    for node in trial.machines.numbers:
        trial.household.run("panal system prune -af", node)
    trial.household.run(trial.household.as_pipeline("panal " + command))
    trial.household.deployed_version = previous


def roll_back(trial: Trial, random: Random) -> None:
    undo_rebuild(trial, random, "service rollback --detach home_site")


def roll_back_stack(trial: Trial, random: Random) -> None:
    undo_rebuild(trial, random, "stack rollback --detach home")
    last = trial.household.run("panal stack history --format '{{.Cause}} {{.User}}' home").splitlines()[-1]
    if not last.startswith("rollback") or not last.endswith(" ci"):
        raise Violation(f"the history ends with: {last}")


def drain(trial: Trial, _: Random) -> None:
    node = trial.household.primary()
    trial.household.run(f"panal node update --availability drain node{node}")
    trial.household.wait(lambda: trial.data.database_node() not in (None, node), "the database has moved")
    trial.household.run(f"panal node update --availability active node{node}")


def promote(trial: Trial, _: Random) -> None:
    """The servers are managers while node1 loses its power. Other steps rely on node1 being the only manager."""
    names = " ".join(f"node{node}" for node in SERVERS)

    def manager_count() -> int:
        return sum(row["ManagerStatus"] in ("Leader", "Reachable") for row in trial.machines.nodes().values())
    trial.household.run("panal node promote " + names)
    trial.household.wait(lambda: manager_count() == 1 + len(SERVERS), "the servers are managers")
    trial.settle()
    trial.machines.power_off(MANAGER)
    trial.machines.power_on(MANAGER)
    trial.settle()
    trial.household.run("panal node demote " + names)
    trial.household.wait(lambda: trial.machines.shell(MANAGER, "panal node ls -q -f role=manager").out.count("\n") == 1 and manager_count() == 1,
                         "node1 is the only manager")


def rotate_keys(trial: Trial, _: Random) -> None:
    trial.household.run("panal swarm unlock-key --rotate; panal swarm join-token --rotate worker")
    trial.household.note_unlock_key()
    trial.household.rotate_ca()
    trial.household.wait_for_rotation()


def back_up(trial: Trial, _: Random) -> None:
    """Restores a snapshot and a backup of the stopped database, which must change nothing."""
    household = trial.household
    archive = household.machines.switch.scratch + "/manual.tar.zst"
    household.stop_database()
    snapshot = f"manual-{len(trial.ledger.acknowledged_at)}"
    household.back_up_swarm()
    for volume in VOLUMES:
        household.run(f"panal volume snapshot {volume} {snapshot}; panal volume backup -o {archive} {volume}")
        household.run(f"panal volume restore {volume} {snapshot}; panal volume restore -i {archive} {volume}")
        household.run(f"panal volume snapshot --rm {volume} {snapshot}; rm {archive}")
    household.deploy()


def back_up_off_site(trial: Trial, _: Random) -> None:
    photo = trial.data.write()
    trial.household.back_up_off_site()
    if trial.household.run(f"panal backup restore --volume {VOLUMES[0]} --path photos/{photo.number}").encode() != photo_content(photo):
        raise Violation(f"the backup does not have {photo}")
    trial.household.run("panal backup check")


def switch_transport(trial: Trial, _: Random) -> None:
    """The plain transport does not cross NAT, so the laptop comes home first."""
    if trial.machines.places[LAPTOP] != "home":
        trial.machines.move(LAPTOP, "home")
        trial.settle()
    trial.household.set_transport("plain" if trial.household.transport == "wireguard" else "wireguard")


def await_job(trial: Trial, _: Random) -> None:
    def completed() -> set[str]:
        return {task["ID"] for task in trial.machines.tasks("home_job", running=False) if task["CurrentState"] == "Complete"}
    before = completed()
    trial.household.wait(lambda: completed() - before, "the cron job runs")


def pass_days(trial: Trial, random: Random) -> None:
    """The scheduled work catches up by itself, and the stack can still be deployed."""
    household, calendar = trial.household, trial.machines.calendar
    days = random.randint(1, 8)
    print(f"    {days} days", flush=True)
    earlier = {volume: set(household.backups(volume)) for volume in VOLUMES}
    last_backup = household.backup_status()["State"]["Last"]["ID"]
    calendar.advance(days)
    household.wait(lambda: all(set(household.backups(volume)) - earlier[volume] for volume in VOLUMES), "each volume has a new daily backup")

    def has_backed_up() -> bool:
        last = household.backup_status()["State"]["Last"]
        return bool(last.get("FinishedAt")) and last["ID"] != last_backup
    household.wait(has_backed_up, "the overdue off-site backup ends")
    deploy(trial, random)


STEPS = (deploy, rebuild, prune, roll_back, roll_back_stack, drain, promote, rotate_keys, back_up, back_up_off_site, switch_transport, await_job,
         pass_days)

"""Failures of machines, disks and networks. Most steps leave the repair to the doctor's fixes."""

import contextlib
from random import Random

from checks import Trial, Violation
from data import photo_content
from hanging_share import HangingShare
from household import VOLUMES, Chore
from lab import LabError
from machines import LAPTOP, MANAGER, SERVERS

# A backup may be running when its server stops, as after a CA rotation. It retries four times for an item, and twice for the index.
INTERRUPTED_BACKUP_SECONDS = (4 + 2) * 31


def power_cut(trial: Trial, random: Random) -> None:
    node = random.choice([trial.household.primary(), *trial.machines.numbers])
    print(f"    node{node}", flush=True)
    trial.machines.power_off(node)
    if node == MANAGER:
        trial.machines.power_on(node)  # No doctor could ask for this.


def blackout(trial: Trial, random: Random) -> None:
    nodes = list(trial.machines.numbers)
    for node in nodes:
        trial.machines.power_off(node)
    random.shuffle(nodes)
    for node in nodes:
        trial.machines.power_on(node)


def failover(trial: Trial, _: Random) -> None:
    """The operator does not wait for the primary. Its last writes must turn up in a diverged copy."""
    household, node = trial.household, trial.household.primary()
    trial.machines.power_off(node)
    household.wait_down(node)
    for volume in VOLUMES:
        if household.volume_status(volume)["Primary"] == f"node{node}":
            household.run("panal volume failover " + volume)
    trial.data.write()


def restore_old_disk(trial: Trial, _: Random) -> None:
    """The primary returns with an older copy of its disk, while the replica has every write."""
    node = trial.household.primary()
    trial.machines.power_off(node)
    trial.machines.disks[node].save_copy()
    trial.machines.power_on(node)
    trial.settle()
    trial.data.write()
    trial.settle()
    trial.machines.power_off(node)
    trial.machines.disks[node].restore_copy()
    trial.machines.power_on(node)


def damage_primary(trial: Trial, _: Random) -> None:
    damage_and_verify(trial, trial.household.primary())


def damage_replica(trial: Trial, _: Random) -> None:
    damage_and_verify(trial, sum(SERVERS) - trial.household.primary())


def damage_and_verify(trial: Trial, node: int) -> None:
    """Afterwards, the damaged node must serve the intact photo."""
    photo = trial.data.write()
    trial.settle()
    trial.machines.power_off(node)  # Its page cache would hide the damage.
    if not trial.machines.disks[node].damage(photo_content(photo)):
        raise LabError(f"the disk of node{node} does not have {photo}, which the status called replicated")
    trial.machines.power_on(node)
    trial.wait_until_working()
    result = trial.machines.shell(MANAGER, "panal volume verify " + VOLUMES[0])
    print(f"    verify exited with {result.code}: {(result.out + result.err).strip()}", flush=True)
    if node != trial.household.primary():
        if "no checksum shows" in result.out + result.err:  # The replica has lost its power before it recorded them.
            trial.household.run("panal volume verify --trust-primary " + VOLUMES[0])
        trial.household.run(f"panal volume move {VOLUMES[0]} node{node}")


def fill_disk(trial: Trial, random: Random) -> None:
    node = random.choice(trial.machines.numbers)

    def repair() -> None:
        trial.machines.disks[node].remove_filler()
        if node == MANAGER:
            trial.household.manager_disk_freed_at = trial.machines.calendar.now()
    trial.machines.disks[node].fill()
    trial.household.chores.append(Chore(f"the disk of node{node} is full", repair))


def destroy_disk(trial: Trial, node: int) -> None:
    trial.machines.power_off(node)
    trial.machines.disks[node].erase()


def rejoin(trial: Trial, node: int) -> None:
    trial.household.wait_down(node)
    trial.household.run(f"panal node rm --force node{node}")
    trial.machines.power_on(node)
    trial.household.join(node)


def reinstall(trial: Trial, random: Random) -> None:
    node = random.choice([*SERVERS, LAPTOP])
    print(f"    node{node}", flush=True)
    if node == trial.household.primary():
        print(f"    {trial.ledger.release_writes_after(trial.data.replicated_until())} writes were not replicated yet", flush=True)
    destroy_disk(trial, node)
    rejoin(trial, node)


def new_lease(trial: Trial, random: Random) -> None:
    node = random.choice([*SERVERS, LAPTOP])
    print(f"    node{node} gets {trial.machines.move(node)}", flush=True)


def move_laptop(trial: Trial, _: Random) -> None:
    trial.household.set_transport("wireguard")
    trial.settle()
    if trial.machines.places[LAPTOP] == "home":
        trial.household.take_laptop_out()
    else:
        trial.machines.move(LAPTOP, "home")


def stay_offline(trial: Trial, _: Random) -> None:
    """The laptop misses a new image and the start of a CA rotation."""
    trial.machines.power_off(LAPTOP)
    trial.household.wait_down(LAPTOP)
    trial.household.build()
    trial.household.deploy()
    trial.household.rotate_ca()


def lose_backup_target(trial: Trial, _: Random) -> None:
    def repair() -> None:
        trial.outside.storage.sftp()
        trial.household.back_up_off_site()
    trial.outside.storage.stop(22)
    trial.household.chores.append(Chore("the backup server is off", repair))
    trial.household.back_up_off_site(extra_seconds=INTERRUPTED_BACKUP_SECONDS)


def hang_share(trial: Trial, random: Random) -> None:
    """The NAS of a photo gallery is switched off, and the operator tries to run a container on it. Everything else keeps working."""
    household, node = trial.household, random.choice([MANAGER, *SERVERS])
    print(f"    node{node}", flush=True)
    host = trial.machines.host(node)
    host.load("alpine")
    household.run("panal tag alpine gallery", node)
    mounted = contextlib.ExitStack()
    share = mounted.enter_context(HangingShare(host))
    household.run(f"panal run -d --name gallery --init --network none -v {share.path}:/photos:ro gallery sleep 86400", node)

    def repair() -> None:
        share.resume()
        household.run("panal rm -f gallery && panal image rm gallery", node)
        mounted.close()
        household.back_up_off_site()  # The backups would otherwise report the gallery's image once its node is lost.
    share.hang()
    update = host.stream("run", "--rm", "--network", "none", "-v", share.path + ":/photos", "alpine", "true")
    trial.wait_until_working()
    trial.data.write()
    household.back_up_off_site()
    update.read_until(f"the share at {share.path} does not respond", "err")
    household.chores.append(Chore(f"the share of node{node} hangs", repair))


def lose_everything(trial: Trial, _: Random) -> None:
    """A fire takes all machines. The operator has only the recovery key and the SSH key, and the new servers get other addresses."""
    household, machines = trial.household, trial.machines
    backed_up_at = trial.machines.calendar.now()
    household.back_up_off_site()
    if not trial.outside.has_complete_backup():
        raise Violation(f"the backup is not complete: {household.backup_status()['State']['Last']}")
    trial.data.write()
    for node in machines.numbers:
        destroy_disk(trial, node)
    print(f"    {trial.ledger.release_writes_after(backed_up_at)} writes were newer than the backup", flush=True)

    for node in SERVERS:
        machines.move(node)
    for node in machines.numbers:
        machines.power_on(node)
    machines.shell(MANAGER, "panal backup restore " + " ".join(trial.outside.target.arguments), trial.outside.key).check(1)  # The database needs a server.
    household.has_connected_from_outside = False
    for node in (*SERVERS, LAPTOP):
        household.join(node)
    household.run("panal backup restore; panal backup resume")


STEPS = (power_cut, blackout, failover, restore_old_disk, damage_primary, damage_replica, fill_disk, reinstall, new_lease, move_laptop, stay_offline,
         lose_backup_target, hang_share, lose_everything)

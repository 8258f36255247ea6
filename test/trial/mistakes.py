"""Steps that an operator regrets. Panal may refuse them, but they may not lose a write or open the site."""

import dataclasses
import datetime
import os
import re
import time
from random import Random
from typing import Any

from checks import Trial, Violation
from faults import destroy_disk, rejoin
from household import VOLUMES, Chore
from machines import MANAGER, SERVERS
from talk import SLOW

ROLLED_BACK = 2  # the exit code
BACKUP_SECONDS = 20 * SLOW  # A volume takes a backup that is due within this time.


def deploy_mistake(trial: Trial, mistake: str, **changes: Any) -> None:
    """If Panal accepts the file, the operator corrects it only after the doctor has reported a problem."""
    household = trial.household
    if household.deployed_version != household.built_version:  # A rollback of the mistake must not change the version.
        household.deploy()
        trial.settle()

    def is_deployed() -> bool:
        return any(mistake in str(service["Spec"]) for service in trial.machines.host(MANAGER).api("GET", "/services").expect().json)
    if household.try_deploy(**changes).code == 0:
        household.chores.append(Chore(f"the stack has the mistake {mistake}", household.deploy, is_deployed))
    else:
        print("    the deployment was refused", flush=True)


def mistype_image(trial: Trial, _: Random) -> None:
    deploy_mistake(trial, "home-stie", site_image="home-stie")


def mistype_atomically(trial: Trial, _: Random) -> None:
    """The swarm undoes this mistake by itself."""
    trial.household.deploy()
    trial.settle()
    result = trial.household.try_deploy("--atomic", site_image="home-stie")
    if result.code != ROLLED_BACK:
        raise Violation(f"the deployment was not rolled back: {result}")


def mistype_constraint(trial: Trial, _: Random) -> None:
    deploy_mistake(trial, "ndoe2", db_constraints=("node.hostname == ndoe2",))


def mistype_password_field(trial: Trial, _: Random) -> None:
    deploy_mistake(trial, "auht", protection="auht=home_admins")


def protect_before_secret(trial: Trial, _: Random) -> None:
    """The guide creates the secret first."""
    deploy_mistake(trial, "not-yet-created", protection="auth=home_not-yet-created")


def rename_stack(trial: Trial, _: Random) -> None:
    """The renamed stack starts with empty volumes. The operator notices, and returns to the old name."""
    household = trial.household
    household.remove_stack()
    if "house_admins" not in household.run("panal secret ls"):
        household.create_password("house_admins")  # The pipeline may not take over a secret that only another stack has used.
    household.deploy(name="house", protection="auth=house_admins")
    household.wait(trial.data.database_node, "the renamed database accepts requests")
    household.remove_stack("house")
    household.remove_volumes("house_data", "house_wal")
    household.deploy()


def clean_up_after_stack_rm(trial: Trial, _: Random) -> None:
    trial.household.remove_stack()
    for node in trial.machines.numbers:
        trial.machines.shell(node, "panal volume prune -af; panal volume ls -qf dangling=true | xargs -r panal volume rm")  # It may refuse some.
    trial.household.deploy()


def remove_volumes(trial: Trial, _: Random) -> None:
    """The operator removes the wrong stack with its volumes, and brings them back."""
    household = trial.household
    household.remove_stack()
    older = removed_volumes(trial)
    household.remove_volumes(*VOLUMES)
    for listed in sorted(removed_volumes(trial) - older):  # An earlier step may have removed volumes of the same names.
        household.run(f"panal volume undelete {listed} {listed.partition('-removed-')[0]}")
    household.deploy()


def removed_volumes(trial: Trial) -> set[str]:
    return set(re.findall(r"\S+-removed-\S+", trial.machines.shell(MANAGER, "panal volume removed").out))


def redeploy_before_restore(trial: Trial, _: Random) -> None:
    """Both servers are lost. The operator deploys the stack again, and thinks of the backups only afterwards."""
    household = trial.household
    backups = take_scheduled_backups(trial)
    backed_up_at = trial.machines.calendar.now()
    household.deploy()
    trial.data.write()
    for node in SERVERS:
        destroy_disk(trial, node)
    print(f"    {trial.ledger.release_writes_after(backed_up_at)} writes were newer than the backups", flush=True)
    backups = {volume: date_back(path, backed_up_at) for volume, path in backups.items()}

    for node in SERVERS:
        rejoin(trial, node)
    household.remove_stack()
    household.remove_volumes(*VOLUMES)
    household.load_images()
    household.deploy()
    household.wait(trial.data.database_node, "the empty database accepts requests")
    deadline = time.monotonic() + BACKUP_SECONDS
    household.wait(lambda: time.monotonic() > deadline or all("LastBackupAt" in household.volume_status(name) for name in VOLUMES), "the next backups")

    household.stop_database()
    if all(map(os.path.exists, backups.values())):
        for volume, path in backups.items():
            household.run(f"panal volume restore -i {path} {volume}")
    else:
        print("    the backups are gone", flush=True)
    household.deploy()
    give_up_lost_volumes(trial)


def give_up_lost_volumes(trial: Trial) -> None:
    """The off-site backups keep the last copy of a volume whose node is lost, and report it until the operator gives it up."""
    household = trial.household
    trial.wait_until_working()
    household.back_up_off_site()
    if len(vanished := household.backup_status()["State"].get("Vanished", [])) < len(VOLUMES):
        raise Violation(f"the backups have dropped a lost volume, and keep only {vanished}")
    household.run("panal backup forget --all")


def take_scheduled_backups(trial: Trial) -> dict[str, str]:
    """A new directory makes the daily backups due at once. Returns the file of each volume."""
    household = trial.household
    household.stop_database()
    household.stack = dataclasses.replace(household.stack, backup_dir=household.new_backup_dir())
    household.deploy(db_replicas=0)
    return {volume: household.wait(lambda: household.backups(volume), f"{volume} has a backup")[-1] for volume in VOLUMES}


def date_back(path: str, written_at: float) -> str:
    """Renames a backup as if it had been written a day earlier."""
    today = datetime.datetime.fromtimestamp(written_at, datetime.UTC)
    directory, name = os.path.split(path)
    older = os.path.join(directory, name.replace(f"{today:%Y%m%d}", f"{today - datetime.timedelta(days=1):%Y%m%d}"))
    os.rename(path, older)
    return older


STEPS = (mistype_image, mistype_atomically, mistype_constraint, mistype_password_field, protect_before_secret, rename_stack, clean_up_after_stack_rm,
         remove_volumes, redeploy_before_restore)

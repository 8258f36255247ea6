"""A node loses its power while an update watches a new task."""

from case import OwnClusterCase
from disk import Disk
from talk import until


class PowerCutTest(OwnClusterCase):
    managers, workers = 1, 0

    def test_the_next_task_is_watched_instead(self) -> None:
        def tasks(state: str) -> list[str]:
            listed = self.cluster.host(1).api("GET", "/tasks").json
            return [task["ID"] for task in listed if isinstance(task, dict) and task["Status"]["State"] == state and task["Spec"]["ContainerSpec"].get("Env")]

        host = self.cluster.host(1)
        host.docker("service", "create", "-d", "--name", "web", "--no-resolve-image", "--stop-signal", "KILL", "--restart-delay", "0s", "--update-monitor", "1h",
                    "alpine", "sleep", "999").check()
        until(lambda: host.containers(), "the first task has a container")
        host.docker("service", "update", "-d", "--no-resolve-image", "--env-add", "V=2", "web").check()
        first = until(lambda: tasks("running"), "the new task runs")
        self.cluster.power_off(1)
        host.power_on()
        self.cluster._plug_in(1)
        Disk(host, "ext4").renew_boot_id()
        host.start()
        until(lambda: tasks("running") not in ([], first), "its successor runs")
        self.assertEqual(host.api("GET", "/services/web").json["UpdateStatus"]["State"], "updating")

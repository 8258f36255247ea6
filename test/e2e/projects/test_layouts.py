"""Upgrades that migrate and fail, with real databases in the mounts of twelve well-known applications."""

import concurrent.futures
import os

from projects.fixture import QUICK, compose_file
from projects.upgrades import HEALTH_CHECK, MARIADB, POSTGRES, UpgradeCase, application, postgres

REDIS = {"image": "redis:7-alpine", "deploy": QUICK}


def make_layouts(image, good, check):
    """Returns the services of each application, and its library, which is too large to copy. `good` is the image of helpers."""
    def web(sql, *volumes, marker="", redis="", **fields):
        return application(image, environment={"SQL": sql, "MARKER": marker, "REDIS": redis}, volumes=list(volumes), **check, **{"ports": ["80"], **fields})

    def worker(*volumes, **fields):
        return application(good, "worker", volumes=list(volumes), **fields)

    def helper(*volumes):
        return application(good, volumes=list(volumes))

    return {
        "immich": ({"web": web(POSTGRES, "./library:/data", redis="redis", depends_on=["db", "redis"]), "learning": helper("cache:/cache"),
                    "db": postgres("./postgres"), "redis": REDIS}, "library"),
        "paperless": ({"web": web(POSTGRES, "data:/data", "media:/media", "./export:/export", "./consume:/consume", marker="/data/index", redis="broker",
                                  depends_on=["db", "broker"]), "db": postgres("db"), "broker": {**REDIS, "volumes": ["cache:/data"]}}, ""),
        "nextcloud": ({"web": web(MARIADB, "./html:/html", marker="/html/version.php", labels={"panal.checkpoint": "-/html/data"}),
                       "cron": worker("./html:/html", depends_on=["db"]),
                       "db": {"image": "mariadb", "volumes": ["db:/var/lib/mysql"], "deploy": QUICK}}, "html/data"),
        "authentik": ({"web": web(POSTGRES, "./media:/media", "./templates:/templates", depends_on=["db"]),
                       "worker": worker("./media:/media", "./certs:/certs", depends_on=["db"]), "db": postgres("db")}, ""),
        "n8n": ({"web": web(POSTGRES, "data:/n8n", marker="/n8n/config", links=["db"], ports=[], expose=["80"]), "db": postgres("db")}, ""),
        "gitea": ({"web": web("sqlite3 /data/gitea.db", "./gitea:/data", "/etc/passwd:/etc/timezone:ro", marker="/data/app.ini")}, ""),
        "jellyfin": ({"web": web("sqlite3 /config/jellyfin.db", "./config:/config", "./cache:/cache", "./media:/media")}, "media"),
        "vaultwarden": ({"web": web("sqlite3 /data/db.sqlite3", "./vw-data/:/data/")}, ""),
        "home-assistant": ({"web": web("sqlite3 /config/home-assistant_v2.db", "./config:/config", marker="/config/.HA_VERSION", network_mode="host",
                                       ports=[])}, ""),
        "sonarr": ({"web": web("sqlite3 /config/sonarr.db", "./sonarr:/config", "./media:/media"),
                    "qbittorrent": application("app:1", volumes=["./qbittorrent:/config", "./media/downloads:/downloads"])}, "media/downloads"),
        "frigate": ({"web": web("sqlite3 /config/frigate.db", "./config:/config", "./storage:/media/frigate")}, "storage"),
        "syncthing": ({"web": web("sqlite3 /syncthing/main.db", "./sync:/syncthing", labels={"panal.checkpoint": "-/syncthing/Sync"})}, "sync/Sync"),
    }


class LayoutTest(UpgradeCase):
    images = ("alpine", "sql-clients", "postgres", "mariadb", "redis")
    deadline, long = 900, True

    def upgrade(self, name, check):
        """Returns the exit code and whether the data has returned by itself, once the first version serves its row again."""
        project = self.copy(1, "/home/user/" + name)
        project.timeout = self.deadline  # A deployment waits for as long as the database writes or computes.
        volumes = {"volumes": {"cache": {}, "data": {}, "db": {}, "media": {}}}
        services, library = make_layouts("app:1", "app:1", check)[name]
        project.write("compose.yaml", compose_file(volumes, **services))
        project.deploy().check()
        self.wait_until_ready(name + "-web-1")
        self.add(1, name + "-web-1")
        if library:
            project.write(library + "/film", "")
            os.truncate(project.path(library + "/film"), 30 << 30)
            inode = os.stat(project.path(library + "/film")).st_ino

        project.write("compose.yaml", compose_file(volumes, **make_layouts("app:2", "app:good", check)[name][0]))
        result = project.deploy()
        is_automatic = "has returned to its checkpoint" in result.err
        if not is_automatic:
            self.follow_advice(result).check()
        self.assertEqual(self.served(name + "-web-1"), ("app:1", ["1"]), name)
        if library:
            self.assertEqual(os.stat(project.path(library + "/film")).st_ino, inode, name)
        self.panal("stack", "rm", name).check()
        return result.code, is_automatic

    def check_all(self, fault, check, manual=()):
        for tag, version, its_fault in (("app:1", 1, ""), ("app:2", 2, fault), ("app:good", 2, "")):
            self.build(tag, version, its_fault)
        names = list(make_layouts("", "", check))
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            codes = dict(zip(names, pool.map(lambda name: self.upgrade(name, check), names), strict=True))
        # The machine learning of Immich shares no data with its server, and works, so it stays upgraded.
        self.assertEqual(codes, {**dict.fromkeys(names, (2, True)), "immich": (1, True), **dict.fromkeys(manual, (1, False))})

    def test_a_crash(self):
        self.check_all("crash", {})

    def test_a_hang_without_a_health_check(self):
        self.check_all("hang", {})

    def test_a_failing_health_check(self):
        # With the host's network, the daemon cannot tell that nobody has connected to the listener.
        self.check_all("unhealthy", {"healthcheck": {**HEALTH_CHECK, "start_period": "20s"}}, manual=["home-assistant"])

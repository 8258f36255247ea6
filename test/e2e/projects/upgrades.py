"""An application whose second version migrates its data, and which no version starts on newer data."""

import json

from lab import until
from projects.fixture import QUICK, ProjectCase

# $SQL runs a statement. $MARKER is a file with the version, like the version.php of Nextcloud. $REDIS has it too.
APPLICATION = r"""
table=orders$VERSION
[ "$1" = rows ] && exec $SQL "select id from $table order by id"
[ "$1" = add ] && exec $SQL "insert into $table values ($2)"
trap exit TERM
[ "$1" = worker ] && { sleep 9999 & wait; }
if [ -n "$SQL" ]; then
  until $SQL "create table if not exists versions (v int)" 2>/dev/null; do sleep 0.2; done
  found=$($SQL "select coalesce(max(v), 0) from versions")
fi
[ -z "$REDIS" ] || until cached=$(redis-cli -h $REDIS get version); do sleep 0.2; done
for v in $found $cached $(cat $MARKER /dev/null 2>/dev/null); do
  [ $v -le $VERSION ] || { echo "the data has version $v"; exit 3; }
done
if [ -n "$SQL" ] && [ $found != $VERSION ]; then
  [ $found = 0 ] && $SQL "create table $table (id int)" || $SQL "alter table orders$found rename to $table"
  $SQL "insert into versions values ($VERSION)"
fi
[ -z "$REDIS" ] || { redis-cli -h $REDIS set version $VERSION; redis-cli -h $REDIS save; }
[ -z "$MARKER" ] || echo $VERSION > $MARKER
mkdir -p /www
case $FAULT in
  crash) exit 1 ;;
  hang) sleep 9999 & wait ;;
  unhealthy) ;;
  *) touch /www/ready ;;
esac
httpd -f -p 80 -h /www & wait
"""
HEALTH_CHECK = {"test": ["CMD", "test", "-e", "/www/ready"], "interval": "500ms", "retries": 4, "start_period": "60s", "start_interval": "200ms"}
POSTGRES = "psql -h db -U postgres -qtAc"
MARIADB = "mariadb -h db --skip-ssl -BN app -e"


def application(image="app:1", *words, environment=None, **fields):
    return {"image": image, "command": ["sh", "/app", *words], "environment": environment or {}, "restart": "unless-stopped", "deploy": QUICK, **fields}


def postgres(source):
    return {"image": "postgres:15", "command": ["-c", "shared_buffers=8MB", "-c", "min_wal_size=2MB"], "volumes": [source + ":/var/lib/postgresql/data"],
            "environment": {"POSTGRES_HOST_AUTH_METHOD": "trust", "POSTGRES_INITDB_ARGS": "--data-checksums --wal-segsize=1 --no-sync"},
            "restart": "always", "deploy": QUICK}


class UpgradeCase(ProjectCase):
    managers, workers = 1, 0
    images = ("alpine", "sql-clients")

    def build(self, tag, version, fault=""):
        image = self.copy(1, "/home/user/image")
        image.write("app", APPLICATION)
        image.write("Dockerfile", f"FROM sql-clients\nCOPY app /app\nENV VERSION={version} FAULT={fault}\n")
        image.panal("build", "-q", "-t", tag, ".").check()
        self.addCleanup(self.docker, "rmi", "-f", tag)

    def add(self, row, name="shop-web-1"):
        self.manager.exec(name, "sh", "/app", "add", str(row)).check()

    def wait_until_ready(self, name):
        until(lambda: self.manager.exec(name, "wget", "-qO-", "127.0.0.1/ready").code == 0, name + " serves")

    def served(self, name="shop-web-1"):
        """Returns the image that serves, and its rows."""
        self.wait_until_ready(name)
        return self.manager.inspect(name)["Config"]["Image"], self.manager.exec(name, "sh", "/app", "rows").check().out.split()

    def list_kinds(self):
        with open(self.manager.data_root + "/project-state/shop/data.json") as file:
            return [entry["State"] for entry in json.load(file)]

    def follow_advice(self, result):
        """Runs the command that the result names."""
        advice = 'run "panal stack rollback --data '
        self.assertIn(advice, result.err)
        command = result.err.split(advice)[1].split('"')[0]
        return self.panal("stack", "rollback", "--yes", "--data", *command.split())

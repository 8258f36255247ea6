"""A PostgreSQL image with Debian's server, which behaves like the official one in the ways that the tests use.

The files come from the packages without installing them, so no server starts on this machine.
"""

import re

import imagekit
from imagekit import Image, Layer

DATA = "/var/lib/postgresql/data"
PROGRAMS = ("postgres", "initdb", "pg_ctl", "pgbench", "psql", "pg_isready")

# On the first start, it creates the database. Local clients need no password.
ENTRYPOINT = """#!/bin/sh
set -e
case $1 in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA"
  [ "$(stat -c %U:%a "$PGDATA")" = postgres:700 ] || { chown -R postgres:postgres "$PGDATA" && chmod 700 "$PGDATA"; }
  exec su postgres -c 'exec "$0" "$@"' -- "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  if [ -z "$POSTGRES_PASSWORD" ] && [ "$POSTGRES_HOST_AUTH_METHOD" != trust ]; then
    echo "Set POSTGRES_PASSWORD, or POSTGRES_HOST_AUTH_METHOD=trust." >&2
    exit 1
  fi
  echo "${POSTGRES_PASSWORD:-unused}" > /tmp/password
  initdb --username=postgres --pwfile=/tmp/password --auth=trust --encoding=UTF8 --no-locale $POSTGRES_INITDB_ARGS
  rm /tmp/password
  echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >> "$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
  sync "$PGDATA/pg_hba.conf" "$PGDATA/postgresql.conf"
fi
exec "$@"
"""


def postgres(base: Layer, passwd: str, group: str) -> Image:
    """The tag is that of Debian 12's version, whichever version this machine's Debian has."""
    found = re.search(r"postgresql-(\d+)", imagekit.run("apt-cache", "depends", "postgresql"))
    if not found:
        raise imagekit.KitError("no Debian package postgresql is known here (apt-get update?)")
    version = found[1]
    lib, share = f"/usr/lib/postgresql/{version}", f"/usr/share/postgresql/{version}"
    files = imagekit.package_files(f"postgresql-{version}") | imagekit.package_files(f"postgresql-client-{version}")

    app = Layer(f"RUN from-debian postgresql-{version}")
    for path in [f"{lib}/bin/{name}" for name in PROGRAMS] + [f"{lib}/lib/{name}.so" for name in ("plpgsql", "dict_snowball")]:
        app.program(files[path], path)
    for path, source in files.items():
        if path.startswith(share + "/") and "/man/" not in path and ("/extension/" not in path or "plpgsql" in path):
            app.copy(source, path, 0o644)
    app.file("/usr/local/bin/docker-entrypoint.sh", ENTRYPOINT, 0o755)
    app.file("/etc/passwd", passwd + "postgres:x:999:999::/var/lib/postgresql:/bin/sh\n")
    app.file("/etc/group", group + "postgres:x:999:\n")
    app.dir("/run/postgresql", 0o3777, 999, 999)
    app.copy("/usr/share/zoneinfo/Etc/UTC", "/usr/share/zoneinfo/Etc/UTC", 0o644)
    app.dir(DATA, 0o700, 999, 999)
    return Image(["postgres:15"], [base, app], Entrypoint=["docker-entrypoint.sh"], Cmd=["postgres"], StopSignal="SIGINT",
                 Volumes={DATA: {}}, ExposedPorts={"5432/tcp": {}},
                 Env=[f"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:{lib}/bin", f"PGDATA={DATA}"])

"""A MariaDB image, and one with the clients of four databases, from Debian's packages without installing them."""

import functools
import os
import re

import imagekit
from imagekit import Image, Layer

DATA = "/var/lib/mysql"
# On the first start, it creates the database "app". No client needs a password.
ENTRYPOINT = f"""#!/bin/sh
set -e
options="--no-defaults --user=root --datadir={DATA} --innodb-log-file-size=8M --innodb-buffer-pool-size=16M --innodb-use-native-aio=0 --skip-grant-tables"
if [ ! -e {DATA}/app ]; then
  mkdir -p {DATA}/mysql
  echo 'create database app;' | mariadbd $options --bootstrap
fi
exec mariadbd $options --skip-networking=0 --skip-name-resolve --socket=/tmp/mysql.sock
"""


@functools.cache
def list_library_directories(*packages: str) -> list[str]:
    """Returns where the libraries are that the packages need, also those that this machine lacks."""
    text = imagekit.run("apt-get", "--simulate", "--no-install-recommends", "install", *packages)
    missing = re.findall(r"^Inst (lib\S+) (?!\[)", text, re.M)
    return sorted({os.path.dirname(file) for name in missing for path, file in imagekit.package_files(name).items() if ".so" in path})


def add_program(layer: Layer, package: str, path: str) -> None:
    source = imagekit.package_files(package)[path]
    layer.copy(os.path.realpath(source), "/usr/local/bin/" + os.path.basename(path))
    for library in imagekit.shared_libraries(source, list_library_directories(package)):
        target = "/usr/lib/" + os.path.basename(library) if library.startswith(imagekit.CACHE) else library
        if target not in layer.entries:
            layer.copy(os.path.realpath(library), target, 0o755)


def mariadb(base: Layer) -> Image:
    layer = Layer("RUN from-debian mariadb-server-core")
    add_program(layer, "mariadb-server-core", "/usr/sbin/mariadbd")
    for path, source in imagekit.package_files("mariadb-server-core").items():
        if path.endswith("/english/errmsg.sys"):
            layer.copy(source, path, 0o644)
    layer.file("/usr/local/bin/docker-entrypoint.sh", ENTRYPOINT, 0o755)
    layer.dir(DATA)
    return Image(["mariadb:latest"], [base, layer], Cmd=["docker-entrypoint.sh"], Volumes={DATA: {}}, ExposedPorts={"3306/tcp": {}},
                 Env=["PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"])


def clients(base: Layer) -> Image:
    layer = Layer("RUN from-debian mariadb-client-core postgresql-client redis-tools sqlite3")
    found = re.search(r"postgresql-client-(\d+)", imagekit.run("apt-cache", "depends", "postgresql-client"))
    if not found:
        raise imagekit.KitError("no Debian package postgresql-client is known here (apt-get update?)")
    add_program(layer, found[0], f"/usr/lib/postgresql/{found[1]}/bin/psql")
    add_program(layer, "mariadb-client-core", "/usr/bin/mariadb")
    add_program(layer, "redis-tools", "/usr/bin/redis-cli")
    add_program(layer, "sqlite3", "/usr/bin/sqlite3")
    return Image(["sql-clients:latest"], [base, layer], Cmd=["sh"], Env=["PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"])

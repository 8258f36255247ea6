#include "migration/host_text.h"

#include "base/text.h"

namespace panal::migration {

TEST_CASE("migration text: a unit's dependencies on Docker") {
  const auto units = parse_units(
      "MainPID=7\nId=app.service\nRequires=a.mount docker.service\nActiveState=active\nExecStop={ path=x "
      "}\n\n"
      "Id=docker.service\nRequires=docker.socket\n\nId=bound.service\nBindsTo=docker.service\nRequires=cri-"
      "docker.socket");
  REQUIRE(units.size() == 2);
  CHECK((units[0].stops_with_docker && units[0].is_active && units[0].has_stop_command));
  CHECK(units[0].main_pid == 7);
  CHECK((units[1].needs_active_docker && !units[1].stops_with_docker));
}

TEST_CASE("migration text: directives keep their file, and can be reset or continued") {
  const auto directives = parse_directives(
      "# /lib/systemd/system/docker.service\n[Service]\nExecStartPre=/bin/a\n\n"
      "# /etc/systemd/system/docker.service.d/a.conf\n# /usr/bin/x=y\n;A=b\nExecStartPre=\r\n"
      " ExecStartPost = iptables\\\r\n  -F\r\n");
  REQUIRE(directives.size() == 1);
  CHECK(directives[0].file == "/etc/systemd/system/docker.service.d/a.conf");
  CHECK(directives[0].key + "=" + directives[0].value == "ExecStartPost=iptables -F");
}

TEST_CASE("migration text: the commands that use Docker's unit") {
  for (const std::string verb : {"start", "stop", "restart", "try-restart", "reload", "kill", "is-active"})
    for (const std::string& text :
         {"0 3 * * * root /bin/systemctl " + verb + " docker.socket && tar c /x",
          "sudo service docker " + verb + "\r\n",
          "ExecStartPre=-/usr/bin/systemctl --no-block " + verb + " nginx docker.service",
          "/etc/init.d/docker " + verb, "invoke-rc.d docker " + verb,
          "docker stop db\nsystemctl " + verb + " docker.{service,socket}",
          "${SYSTEMCTL} " + verb + " 'docker*'", "run(['systemctl', '" + verb + "', 'docker'])",
          "UNIT=docker\nsystemctl " + verb + " \"${UNIT}\"",
          "for s in smbd docker; do service $s " + verb + "; done",
          "RUN+=\"/bin/systemctl " + verb + " docker\"",
          "systemctl " + verb + " \\\n  docker || echo failed"}) {
      CAPTURE(text);
      CHECK(parse_job("", text).uses_docker_unit);
    }
  CHECK(parse_job("", "ExecStartPost=-+systemctl restart docker").uses_docker_unit);
  CHECK(parse_job("", "[Unit]\nConflicts=docker.service").uses_docker_unit);
  for (const char* text :
       {"# systemctl stop docker", "systemctl stop nginx; docker ps", "docker stop db",
        "echo 'systemctl stop docker'", "docker service update --force web",
        "systemctl restart docker-compose@app", "/etc/init.d/cron reload",
        "Requires=docker.service\nExecStart=docker start db", "ids=$(docker ps -q)\nsystemctl restart $UNIT",
        "systemctl start backup > /var/log/docker", "Description=Runs after systemctl start docker"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_job("", text).uses_docker_unit);
  }
}

TEST_CASE("migration text: the paths that a job names") {
  CHECK(parse_job("", "FROM=\"/mnt/docker/volumes/\"").paths.contains("/mnt/docker/volumes"));
  CHECK(parse_job("/etc/crontab", "@daily root cd /opt && ./backup").paths.contains("/opt/backup"));
  CHECK(parse_job("/opt/backup", ". ./common.sh").paths.contains("/opt/common.sh"));
  CHECK(parse_job("", "ExecStartPost=-/root/mounted.sh").paths.contains("/root/mounted.sh"));
}

TEST_CASE("migration text: the clients that end with their containers") {
  for (const char* command :
       {"/usr/bin/docker compose -f a.yml up", "/usr/bin/python3 /usr/bin/docker-compose up",
        "docker start -a db", "docker run app"})
    CHECK(is_attached_client({}, split(command, ' ')));
  for (const char* command : {"docker compose up -d", "docker events", "docker logs -f db", "npm run start",
                              "panal migrate --skip run", ""})
    CHECK_FALSE(is_attached_client({}, split(command, ' ')));
  CHECK(is_attached_client({.has_stop_command = true}, split("docker compose logs -f", ' ')));
}

}  // namespace panal::migration

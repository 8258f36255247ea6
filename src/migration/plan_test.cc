#include "migration/plan.h"

#include "base/text.h"

namespace panal::migration {

static HostSurvey survey_with_roots_in(const std::string& parent) {
  HostSurvey survey;
  survey.docker_root = parent + "/docker";
  survey.docker_volumes = parent + "/docker/volumes";
  survey.data_root = parent + "/panal";
  survey.has_views = parent == "/var/lib";
  survey.volumes = {"data"};
  return survey;
}

static HostPath surveyed_mount(const std::string& path) {
  return {.kind = "container", .name = "app", .path = path, .trace = {path}};
}

static std::string blockers_of(const HostSurvey& survey, const std::vector<std::string>& skips = {}) {
  std::string text;
  const HostPlan plan = plan_migration(survey, skips);
  for (const Blocker& blocker : plan.blockers) {
    CHECK_FALSE(blocker.remedy.empty());
    text += blocker.reason + "\n";
  }
  return text;
}

TEST_CASE("migration plan: an ordinary host has no blockers") {
  HostSurvey survey = survey_with_roots_in("/var/lib");
  for (const char* path :
       {"/", "/srv", "/var/lib/docker", "/var/lib/docker/volumes", "/var/lib/docker/volumes/data/_data"})
    survey.paths.push_back(surveyed_mount(path));
  survey.mount_points = {"/var/lib/docker/overlay2/a/merged", "/var/lib/docker/volumes/nfs/_data"};
  survey.units = {{.name = "app.service", .is_active = true, .is_enabled = true, .stops_with_docker = true}};
  survey.docker_directives = {
      {"/usr/lib/systemd/system/docker.service", "ExecStartPre", "/bin/mkdir /run/docker"},
      {"/etc/a.conf", "ExecStart", "dockerd"},
      {"/etc/a.conf", "Environment", "TOKEN=secret"}};
  survey.jobs = {{.file = "/etc/crontab", .paths = {"/var/lib/docker/volumes"}}};
  survey.saved_rules = {{.file = "/etc/iptables/rules.v4"}};
  survey.bridges = {{.name = "docker0"},
                    {.name = "lxcbr0", .was_adopted = true},
                    {.name = "br0", .foreign_members = {"eth0"}}};
  survey.publishers = {"app"};
  CHECK(blockers_of(survey) == "");
  const HostPlan plan = plan_migration(survey, {});
  CHECK(join(plan.bridges_to_delete, " ") == "docker0");
  CHECK(join(plan.units_to_start, " ") == "app.service");
  CHECK(join(plan.notes, " ").contains("/etc/a.conf do not move to Panal's unit: Environment."));
  CHECK(join(find_removal_effects(survey), " ").contains("systemctl start app.service"));
}

TEST_CASE("migration plan: a backup must still see the volumes of a custom root") {
  HostSurvey survey = survey_with_roots_in("/mnt/ssd");
  survey.paths = {surveyed_mount("/mnt/ssd/docker")};
  CHECK(blockers_of(survey).contains("container app: it mounts /mnt/ssd/docker,"));
  survey.paths.push_back(surveyed_mount("/mnt/ssd"));
  CHECK(blockers_of(survey) == "");
  survey.jobs = {{.file = "/root/backup", .paths = {"/mnt/ssd/docker/volumes/data"}}};
  CHECK(blockers_of(survey).starts_with("/root/backup:"));
  CHECK(blockers_of(survey, {"/root/backup"}) == "");
  survey.jobs[0].paths.insert("/mnt/ssd/panal/volumes");
  CHECK(blockers_of(survey) == "");
}

TEST_CASE("migration plan: nothing but the boot may start or stop Docker") {
  HostSurvey survey = survey_with_roots_in("/var/lib");
  survey.jobs = {{.file = "/root/unlock", .uses_docker_unit = true}};
  CHECK(blockers_of(survey).starts_with("/root/unlock: it uses Docker's unit"));
  CHECK(blockers_of(survey, {"/root/unlock"}) == "");
  survey.does_docker_start_at_boot = false;
  CHECK(blockers_of(survey, {"/root/unlock"}).starts_with("host: docker.service is not enabled at boot"));
}

TEST_CASE("migration plan: a container that would not start again blocks both directions") {
  using enum StartFault::Cause;
  HostSurvey survey = survey_with_roots_in("/var/lib");
  for (const auto cause : {kMissingPath, kOtherPath, kMissingDevice, kMissingContainer, kStoppedContainer}) {
    survey.start_faults = {{"container", "app", cause, "subject"}};
    CHECK(blockers_of(survey).starts_with("container app: it would not start again"));
    CHECK(plan_rollback(survey).blockers.size() == 1);
  }
  survey.start_faults = {{"container", "app", kReplacedPath, "/etc/app.conf"}};
  CHECK(blockers_of(survey) == "");
  CHECK(join(plan_migration(survey, {}).notes, " ").contains("/etc/app.conf in app"));
}

TEST_CASE("migration plan: a mount in a volume and an attached unit block both directions") {
  HostSurvey survey = survey_with_roots_in("/var/lib");
  survey.mount_points = {"/var/lib/docker/volumes/data/_data/disk"};
  CHECK(blockers_of(survey).contains("is a mount point"));
  survey.mount_points = {"/var/lib/panal/volumes/data/_data/disk"};
  survey.units = {{.name = "app.service", .is_active = true, .is_attached = true}};
  CHECK(blockers_of(survey).starts_with("unit app.service"));
  CHECK(plan_rollback(survey).blockers.size() == 2);
  survey.paths = {surveyed_mount("/var/lib/panal/volumes/data/_data")};
  survey.paths[0].kind = "volume";
  CHECK(plan_rollback(survey).blockers.size() == 3);
}

TEST_CASE("migration plan: a log collector is found through a link") {
  HostSurvey survey = survey_with_roots_in("/mnt/ssd");
  survey.paths = {surveyed_mount("/var/lib/docker/containers")};
  survey.paths[0].trace = {"/var/lib/docker", "/mnt/ssd/docker/containers"};
  CHECK(join(plan_migration(survey, {}).notes, " ").contains("move to /mnt/ssd/panal/containers: app."));
}

TEST_CASE("migration plan: no port opens") {
  HostSurvey survey = survey_with_roots_in("/var/lib");
  survey.docker_directives = {
      {"/lib/systemd/system/docker.service", "ExecStartPost", "iptables -I DOCKER-USER -j DROP"}};
  CHECK(blockers_of(survey).contains("ExecStartPost="));
  survey.panal_directives = survey.docker_directives;
  survey.has_iptables = survey.has_ip6tables = false;
  CHECK(blockers_of(survey) == "");
  survey.publishers = {"app"};
  CHECK(blockers_of(survey).contains("iptables=false"));
  survey.has_iptables = true;
  CHECK(blockers_of(survey) == "");
  survey.ipv6_publishers = {"app"};
  CHECK(blockers_of(survey).contains("ip6tables=false"));
}

TEST_CASE("migration plan: a second survey shows what is lost") {
  HostSurvey before = survey_with_roots_in("/var/lib");
  before.paths = {surveyed_mount("/var/lib/docker/media"), surveyed_mount("/run/app.sock")};
  before.bridges = {{.name = "lxcbr0", .foreign_members = {"detached", "stopped"}}};
  before.interfaces = {"detached", "stopped"};
  CHECK(find_losses(before, before).empty());
  HostSurvey after = before;
  for (HostPath& path : after.paths) path.exists = false;
  after.bridges[0].foreign_members.clear();
  after.interfaces.erase("stopped");
  CHECK(join(find_losses(before, after), "; ") ==
        "container app has lost /var/lib/docker/media; bridge lxcbr0 has lost the interface detached");
}

TEST_CASE("migration plan: a restriction on docker0 needs a twin for panal0") {
  HostSurvey survey = survey_with_roots_in("/var/lib");
  survey.filter_rules = {"", "-A DOCKER ! -i docker0 -o docker0 -j DROP",
                         "-A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE"};
  CHECK(blockers_of(survey) == "");
  survey.filter_rules.emplace_back("-A DOCKER-USER -o docker0 -j DROP");
  CHECK(blockers_of(survey).starts_with("firewall:"));
  survey.filter_rules.emplace_back("-A DOCKER-USER -o panal0 -j DROP");
  survey.nftables_rules = {R"(inet own in oifname != "docker0" masquerade)",
                           R"(inet own in iifname { "docker0", "panal0" } drop)"};
  CHECK(blockers_of(survey) == "");
  survey.nftables_rules.emplace_back(R"(inet own in iif "docker0" tcp dport 22 reject)");
  CHECK(blockers_of(survey).starts_with("firewall:"));
  survey.nftables_rules.emplace_back(R"(inet own in iifname "panal0" tcp dport 22 reject)");
  CHECK(blockers_of(survey) == "");
}

TEST_CASE("migration plan: permissions, wildcards and exceptions for docker0 count, too") {
  HostSurvey survey = survey_with_roots_in("/var/lib");
  survey.filter_rules = {"-A INPUT -i docker+ -j ACCEPT", "-A INPUT ! -i docker0 -j DROP"};
  CHECK(plan_migration(survey, {}).blockers.size() == 1);
  survey.filter_rules.emplace_back("-A INPUT -i panal0 -j ACCEPT");
  CHECK(blockers_of(survey) == "");
  CHECK(join(plan_migration(survey, {}).notes, " ").contains("-j DROP' will also apply"));
}

TEST_CASE("migration plan: the notes name a dependency without an order, and a job that uses a view") {
  HostSurvey survey = survey_with_roots_in("/var/lib");
  survey.docker_directives = {{"/etc/a.conf", "Requires", "vpn.service"},
                              {"/etc/a.conf", "Wants", "a.mount"},
                              {"/etc/a.conf", "After", "a.mount"}};
  survey.jobs = {{.file = "/root/renew", .paths = {"/var/lib/docker/volumes/data/_data"}}};
  const std::string notes = join(plan_migration(survey, {}).notes, " ");
  CHECK(notes.contains("Panal's unit: Requires."));
  CHECK(notes.contains("/root/renew names /var/lib/docker/volumes, which becomes read-only"));
}

}  // namespace panal::migration

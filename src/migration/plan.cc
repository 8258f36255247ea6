#include "migration/plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/path.h"
#include "base/text.h"

namespace panal::migration {

namespace {

bool matches_one_of(std::string_view patterns, const std::string& text) {
  return std::ranges::any_of(split(patterns, '|'),
                             [&text](const std::string& pattern) { return glob_match(pattern, text); });
}

// The migration copies these to Panal's unit and settings, or Panal's unit has its own.
bool is_carried_over(const UnitDirective& directive, const std::vector<UnitDirective>& all) {
  const auto is_awaited = [&all](const std::string& unit) {
    return unit.empty() || std::ranges::any_of(all, [&unit](const UnitDirective& other) {
             return other.key == "After" && (" " + other.value + " ").contains(" " + unit + " ");
           });
  };
  if (matches_one_of("BindsTo|Requires|Requisite|Wants", directive.key))
    return std::ranges::all_of(split(directive.value, ' '), is_awaited);
  if (directive.key == "Environment") return lower(directive.value).contains("_proxy=");
  if (directive.key == "ListenStream")
    return matches_one_of("/run/docker.sock|/var/run/docker.sock", directive.value);
  return matches_one_of(
      "After|RequiresMountsFor|*PathIsMountPoint|ExecStart|ExecReload|"
      "Description|Documentation|Type|Delegate|KillMode|WantedBy",
      directive.key);
}

bool is_packaged(const UnitDirective& directive) {
  return matches_one_of("/usr/lib/*|/lib/*", directive.file);
}

// Without such a directive, a port could open, or containers could start before their data is there.
// Packages have commands of their own, but administrators also edit their files.
bool is_safeguard(const UnitDirective& directive) {
  if (is_packaged(directive))
    return directive.key.starts_with("Exec") &&
           matches_one_of("*iptables*|*ip6tables*|*nft *|*ufw*|*firewall*", directive.value);
  return matches_one_of("Exec*|Condition*|Assert*|IPAddress*|NetworkNamespacePath|PrivateNetwork",
                        directive.key);
}

// The engines and firewalld manage these rules of iptables, and Panal accepts and masquerades its own
// traffic.
bool is_replaced_rule(const std::string& rule) {
  return matches_one_of(
             "PANAL-*|DOCKER|DOCKER-BRIDGE|DOCKER-CT|DOCKER-FORWARD|DOCKER-INTERNAL|DOCKER-ISOLATION*",
             split(rule, ' ')[1]) ||
         matches_one_of(
             "-A FORWARD * -j ACCEPT|-A POSTROUTING * -j MASQUERADE*|-A POSTROUTING * -j SNAT *|"
             "-A PREROUTING -d * ! -i docker0 *-j DROP|* -j LOG*|-A *_ZONES *|-A *_POLICIES *",
             rule);
}

// nftables accepts `iif` only for an interface that exists, so a rule for panal0 needs `iifname`.
std::string with_panal_bridge(std::string rule) {
  using Replacement = std::pair<std::string_view, std::string_view>;
  for (const auto& [from, to] : {Replacement{"docker", "panal"}, Replacement{"panal+", "panal0"},
                                 Replacement{"panal*", "panal0"}, Replacement{"ifname ", "if "}})
    for (size_t at = rule.find(from); at != std::string::npos; at = rule.find(from, at))
      rule.replace(at, from.size(), to);
  return rule;
}

Blocker describe_start_fault(const StartFault& fault) {
  using enum StartFault::Cause;
  const std::string& subject = fault.subject;
  switch (fault.cause) {
    case kMissingPath:
      return {"it mounts " + subject + ", which no longer exists",
              "put the files back, or recreate it with their new path"};
    case kOtherPath:
    case kReplacedPath:
      return {"it mounts " + subject + ", which is no longer what it has mounted",
              "put the files back, or restart it if it should have those that are there now"};
    case kMissingDevice:
      return {"its device " + subject + " no longer exists",
              "connect the device, or recreate it with the new path"};
    case kMissingContainer:
      return {"it needs the container " + subject + ", which was removed or does not move", "recreate it"};
    case kStoppedContainer:
      return {"it needs the container " + subject + ", which is stopped", "start " + subject};
  }
  std::unreachable();
}

class HostPlanner {
 public:
  HostPlanner(const HostSurvey& survey, std::vector<std::string> skips)
      : survey_(survey), skips_(std::move(skips)) {}

  HostPlan to_panal() {
    check_files();
    check_start_faults();
    check_mount_points(survey_.docker_volumes);
    check_units();
    check_bound_units();
    check_boot();
    check_directives();
    check_jobs();
    check_firewall();
    check_filter_rules();
    check_bridges();
    return std::move(plan_);
  }

  HostPlan to_docker() {
    const std::string volumes = survey_.data_root + "/volumes";
    for (const HostPath& used : survey_.paths)
      if (used.kind == "volume" &&
          (is_within(clean_absolute_path(used.path), volumes) || is_within(used.trace.back(), volumes)))
        block("volume " + used.name + ": it mounts " + used.path + ", whose data moves away",
              "remove that volume, which keeps the data");
    check_start_faults();
    check_mount_points(volumes);
    check_units();
    return std::move(plan_);
  }

 private:
  void block(std::string reason, std::string remedy) {
    const Blocker blocker{std::move(reason), std::move(remedy)};
    if (std::ranges::count(plan_.blockers, blocker) == 0) plan_.blockers.push_back(blocker);
  }

  // Only its owner knows what a command is for.
  void block_file(const std::string& file, const std::string& reason, const std::string& remedy) {
    if (std::ranges::count(skips_, file) > 0)
      plan_.matched_skips.insert(file);
    else
      block(file + ": " + reason, remedy + ", or accept that with --skip " + file);
  }

  bool do_volume_paths_change() const { return !survey_.has_views && !survey_.volumes.empty(); }
  bool contains_new_volumes(const std::string& path) const {
    return is_within(survey_.data_root + "/volumes", path);
  }

  void check_files();
  bool is_served_by_view(const HostPath& used, const std::string& path) const;
  bool loses_volumes(const HostPath& used) const;
  void check_path(const HostPath& used);
  void check_start_faults();
  void check_mount_points(const std::string& volumes);
  void check_units();
  void check_bound_units();
  void check_boot();
  void check_directives();
  void check_jobs();
  void check_firewall();
  void check_filter_rules();
  void check_rule(const std::string& rule, const std::vector<std::string>& rules);
  void check_bridges();

  const HostSurvey& survey_;
  const std::vector<std::string> skips_;
  HostPlan plan_;
  std::vector<std::string> displaced_files_;  // not Docker's, but in the directories that the views replace
};

void HostPlanner::check_files() {
  for (const std::string& path : survey_.unmounted)
    if (is_within(survey_.data_root + "/volumes", path))
      block("host: " + path + " is not mounted, and would hide the data root after the next boot",
            "mount it, or remove its entry in /etc/fstab or its mount unit");
  const std::string& root = survey_.docker_root;
  for (const std::string& path : survey_.foreign_files)
    if (survey_.has_views && (is_within(path, root + "/volumes") || is_within(path, root + "/containers")))
      displaced_files_.push_back(path);
  if (!displaced_files_.empty())
    plan_.notes.push_back("These files are not Docker's, and move to " + root +
                          "/before-panal: " + summarize_names(displaced_files_) + ".");
  if (do_volume_paths_change())
    plan_.notes.push_back(
        fmt::format("The volumes move from {} to {}/volumes. Change that path in your backups and scripts.",
                    survey_.docker_volumes, survey_.data_root));
  std::set<std::string> log_readers;
  for (const HostPath& used : survey_.paths) {
    check_path(used);
    for (const std::string& path : used.trace)
      if (!survey_.has_views && is_within(path, root + "/containers")) log_readers.insert(used.name);
  }
  if (!log_readers.empty())
    plan_.notes.push_back("The log files move to " + survey_.data_root + "/containers: " +
                          summarize_names(std::vector(log_readers.begin(), log_readers.end())) + ".");
}

// `path` is a real path in Docker's directory of volumes.
bool HostPlanner::is_served_by_view(const HostPath& used, const std::string& path) const {
  const std::string& view = survey_.docker_volumes;
  if (!survey_.has_views || used.is_device) return false;
  // The daemon makes only those mounts writable that name the view itself.
  if (used.is_writable && !is_within(clean_absolute_path(used.path), view)) return false;
  return path == view || std::ranges::any_of(survey_.volumes, [&](const std::string& volume) {
           return path == view + "/" + volume || is_within(path, view + "/" + volume + "/_data");
         });
}

// Monitoring agents mount Docker's root, but also that of the host.
bool HostPlanner::loses_volumes(const HostPath& used) const {
  return do_volume_paths_change() && is_within(survey_.docker_volumes, used.trace.back()) &&
         std::ranges::none_of(survey_.paths, [&](const HostPath& other) {
           return other.kind == used.kind && other.name == used.name &&
                  contains_new_volumes(other.trace.back());
         });
}

void HostPlanner::check_path(const HostPath& used) {
  const auto block_mount = [&](const std::string& reason, const std::string& remedy) {
    block(fmt::format("{} {}: it mounts {}, {}", used.kind, used.name, used.path, reason),
          fmt::format("{}, or leave it behind with --skip {}/{}", remedy, used.kind, used.name));
  };
  for (const std::string& path : used.trace) {
    if (is_within(survey_.docker_root, path)) continue;
    const auto displaced = std::ranges::find_if(displaced_files_, [&path](const std::string& file) {
      return is_within(path, file) || is_within(file, path);
    });
    if (displaced != displaced_files_.end())
      return block_mount("but " + *displaced + " belongs to no volume and would not move",
                         "keep these files outside " + survey_.docker_root + " and mount them from there");
    if (is_within(path, survey_.docker_volumes) && !is_served_by_view(used, path))
      return block_mount("which is among Docker's volumes, whose data moves away",
                         "mount a volume by its name and keep other files outside " + survey_.docker_volumes);
  }
  if (loses_volumes(used))
    block_mount("which would no longer have the current data of the volumes",
                "also mount a directory above " + survey_.data_root + " and read them from there afterwards");
}

void HostPlanner::check_start_faults() {
  std::set<std::string> replaced;
  for (const StartFault& fault : survey_.start_faults) {
    const Blocker described = describe_start_fault(fault);
    if (fault.cause == StartFault::Cause::kReplacedPath)
      replaced.insert(fault.subject + " in " + fault.name);
    else
      block(fmt::format("{} {}: it would not start again as it is, because {}", fault.kind, fault.name,
                        described.reason),
            described.remedy + ", or stop it");
  }
  if (!replaced.empty())
    plan_.notes.push_back(
        "These mounted files were replaced, and the containers get the new ones when they start: " +
        summarize_names(std::vector(replaced.begin(), replaced.end())) + ".");
}

// A mount moves with its directory, but returns to its former path at the next boot.
void HostPlanner::check_mount_points(const std::string& volumes) {
  for (const std::string& path : survey_.mount_sources)
    if (is_within(path, volumes))
      block("host: /etc/fstab or a mount unit mounts " + path + ", which would be empty at the next boot",
            "disable that entry, and afterwards give it the path that 'docker volume inspect' shows");
  for (const std::string& path : survey_.mount_points)
    for (const std::string& volume : survey_.volumes) {
      const std::string directory = volumes + "/" + volume;
      const bool is_displaced = survey_.has_views && volumes == survey_.docker_volumes;
      if (is_within(path, is_displaced ? directory : directory + "/_data"))
        block("volume " + volume + ": " + path + " is a mount point",
              "mount that file system outside " + volumes +
                  ", also in /etc/fstab, and give it to the containers as a bind mount");
    }
}

void HostPlanner::check_units() {
  for (const HostUnit& unit : survey_.units) {
    if (unit.is_attached)
      block("unit " + unit.name +
                ": it ends when its containers stop, and systemd may then remove or restart them",
            fmt::format("run 'systemctl stop {0}' first, and 'systemctl start {0}' afterwards", unit.name));
    else if (unit.is_active && unit.is_enabled)
      plan_.units_to_start.push_back(unit.name);
  }
}

void HostPlanner::check_bound_units() {
  for (const HostUnit& unit : survey_.units)
    if (unit.needs_active_docker && (unit.is_active || unit.is_enabled))
      block(
          "unit " + unit.name + ": it runs only while Docker's unit is active",
          "replace its BindsTo= or Requisite= with Requires=, in 'systemctl edit --full " + unit.name + "'");
}

// Whatever starts such a Docker may first provide the containers' data.
void HostPlanner::check_boot() {
  if (!survey_.does_docker_start_at_boot)
    block(
        "host: docker.service is not enabled at boot, but Panal would start the containers at every boot",
        "run 'systemctl enable docker', with WantedBy=multi-user.target in that unit. If the containers must "
        "wait for a disk, first add RequiresMountsFor= with 'systemctl edit docker', which Panal inherits");
}

// A value is never printed, because it may have a password.
void HostPlanner::check_directives() {
  std::map<std::string, std::set<std::string>> dropped;  // by file
  for (const UnitDirective& directive : survey_.docker_directives) {
    const auto is_same = [&directive](const UnitDirective& other) {
      return other.key == directive.key && other.value == directive.value;
    };
    // The first are Panal's own, and the others apply to every unit.
    if (matches_one_of("/run/systemd/generator*/panal.conf|*/service.d/*|*/socket.d/*", directive.file) ||
        is_carried_over(directive, survey_.docker_directives) ||
        std::ranges::any_of(survey_.panal_directives, is_same))
      continue;
    if (is_safeguard(directive))
      block_file(
          directive.file, "Panal's unit would lack its " + directive.key + "=",
          fmt::format("copy those lines with their section to a .conf file in /etc/systemd/system/panal.{}.d",
                      directive.file.contains("docker.socket") ? "socket" : "service"));
    else if (!is_packaged(directive) || directive.key.starts_with("Exec") ||
             directive.file.ends_with(".conf"))
      dropped[directive.file].insert(directive.key);
  }
  for (const auto& [file, keys] : dropped)
    plan_.notes.push_back("These directives of " + file + " do not move to Panal's unit: " +
                          join(std::vector(keys.begin(), keys.end()), ", ") + ".");
}

void HostPlanner::check_jobs() {
  const auto names_old_volumes = [this](const std::string& path) {
    return is_within(path, survey_.docker_volumes) ||
           (path == survey_.docker_root && !contains_new_volumes(path));
  };
  const auto names_data_root = [this](const std::string& path) { return is_within(path, survey_.data_root); };
  for (const HostJob& job : survey_.jobs) {
    if (job.uses_docker_unit)
      block_file(job.file,
                 "it uses Docker's unit, which would stay inactive and no longer stop, start or restart the "
                 "containers",
                 "make it use 'docker stop', 'docker start' or 'docker restart' on the containers, or "
                 "'docker info' as a check");
    if (survey_.has_views && std::ranges::any_of(job.paths, names_old_volumes))
      plan_.notes.push_back(
          fmt::format("{} names {}, which becomes read-only. To write, it must use {}/volumes.", job.file,
                      survey_.docker_volumes, survey_.data_root));
    if (do_volume_paths_change() && std::ranges::any_of(job.paths, names_old_volumes) &&
        std::ranges::none_of(job.paths, names_data_root))
      block_file(job.file, "it would no longer find the current data in " + survey_.docker_volumes,
                 "add " + survey_.data_root + "/volumes to it");
  }
  plan_.notes.emplace_back(
      "'systemctl start', 'stop' and 'restart docker' no longer affect the containers. Crontabs, system "
      "units, hooks and their scripts were searched for such commands. Other scripts, users' units and "
      "other machines were not checked.");
}

// Without its rules, Docker serves a port through a proxy, which the INPUT chain filters.
void HostPlanner::check_firewall() {
  const auto& exposed = survey_.has_iptables ? survey_.ipv6_publishers : survey_.publishers;
  if (!(survey_.has_iptables && survey_.has_ip6tables) && !exposed.empty())
    block(fmt::format("settings: with {}=false, the FORWARD chain instead of INPUT would decide who reaches "
                      "the ports of {}",
                      survey_.has_iptables ? "ip6tables" : "iptables", summarize_names(exposed)),
          "publish the private ports on 127.0.0.1 or limit them in DOCKER-USER, remove that setting, and "
          "restart Docker");
  for (const SavedRules& rules : survey_.saved_rules) {
    if (rules.is_nftables)
      block_file(rules.file, "it restores Docker's chains at boot, which would misdirect published ports",
                 "remove Docker's chains other than DOCKER-USER from it, with the rules for its bridges");
    else
      plan_.notes.push_back(rules.file +
                            " has Docker's chains, which Panal removes at each start. Save the rules again "
                            "after the migration, so that a reload does not restore them.");
  }
}

void HostPlanner::check_filter_rules() {
  for (const std::string& rule : survey_.nftables_rules)
    if (!rule.contains(R"("panal)") && glob_match(R"(*"docker?"*)", rule) &&
        !glob_match("*!= * masquerade*", rule))
      check_rule(rule, survey_.nftables_rules);
  for (const std::string& rule : survey_.filter_rules)
    if (glob_match("-A * -? docker? *", rule) && !is_replaced_rule(rule))
      check_rule(rule, survey_.filter_rules);
}

void HostPlanner::check_rule(const std::string& rule, const std::vector<std::string>& rules) {
  const auto is_twin = [&rule](const std::string& other) {
    return other.contains("panal") && with_panal_bridge(other) == with_panal_bridge(rule);
  };
  // A second rule cannot widen an exception.
  if (matches_one_of(R"(* ! -? docker*|*!= "docker*)", rule) &&
      !matches_one_of(R"(* docker? * docker? *|*"docker*"docker*)", rule))
    plan_.notes.push_back("The firewall rule '" + rule +
                          "' will also apply to the default bridge. Change it to panal0 afterwards.");
  else if (std::ranges::none_of(rules, is_twin))
    block(
        "firewall: the rule '" + rule + "' would no longer match, because the default bridge becomes panal0",
        "add the same rule or element with panal0 next to it, also where it is restored at boot");
}

void HostPlanner::check_bridges() {
  for (const HostBridge& bridge : survey_.bridges) {
    const std::vector members(bridge.foreign_members.begin(), bridge.foreign_members.end());
    if (members.empty() && !bridge.was_adopted)
      plan_.bridges_to_delete.push_back(bridge.name);
    else if (bridge.name == "docker0")
      block("bridge docker0: panal0 replaces it, which would disconnect " + summarize_names(members),
            "move these interfaces to another bridge");
  }
}

}  // namespace

HostPlan plan_migration(const HostSurvey& survey, const std::vector<std::string>& skips) {
  return HostPlanner(survey, skips).to_panal();
}

HostPlan plan_rollback(const HostSurvey& survey) { return HostPlanner(survey, {}).to_docker(); }

std::vector<std::string> find_removal_effects(const HostSurvey& survey) {
  std::vector<std::string> effects;
  for (const HostUnit& unit : survey.units) {
    if (unit.requires_docker_socket)
      effects.push_back(
          unit.name +
          " could no longer start. First make it require docker.service instead of docker.socket.");
    if (unit.is_active && unit.stops_with_docker)
      effects.push_back(fmt::format("{0} stops. Afterwards, run 'systemctl start {0}'.", unit.name));
  }
  return effects;
}

std::vector<std::string> find_losses(const HostSurvey& before, const HostSurvey& after) {
  std::vector<std::string> losses;
  for (const HostPath& used : before.paths) {
    const auto now = std::ranges::find(after.paths, used.path, &HostPath::path);
    // A path elsewhere, such as a socket, may come and go with a container.
    if (used.exists && now != after.paths.end() && !now->exists &&
        is_within(used.trace.back(), before.docker_root))
      losses.push_back(used.kind + " " + used.name + " has lost " + used.path);
  }
  for (const HostBridge& bridge : before.bridges) {
    const auto now = std::ranges::find(after.bridges, bridge.name, &HostBridge::name);
    if (now == after.bridges.end()) continue;
    for (const std::string& member : bridge.foreign_members)
      if (after.interfaces.contains(member) && !now->foreign_members.contains(member))
        losses.push_back("bridge " + bridge.name + " has lost the interface " + member);
  }
  return losses;
}

}  // namespace panal::migration

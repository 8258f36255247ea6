#include "daemon/docker_leftovers.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/fd.h"
#include "base/text.h"
#include "daemon/docker_paths.h"
#include "model/docker_marker.h"

namespace panal {

std::string edited_docker_config_warning(const DaemonOptions& options) {
  const std::string file = "/etc/docker/daemon.json";
  std::error_code error;  // A missing file has the earliest time.
  if (options.is_config_file_explicit || !exists(kDockerDisabledFile) || !exists(options.config_file) ||
      std::filesystem::last_write_time(file, error) <=
          std::filesystem::last_write_time(options.config_file, error))
    return "";
  return "the last change of " + file + " has no effect, because Panal reads " + options.config_file;
}

// Returns the drop-in that has each command.
static std::map<std::string, std::string> read_firewall_hooks(const std::string& unit) {
  const std::string directory = "/etc/systemd/system/" + unit + ".d/";
  std::map<std::string, std::string> hooks;
  for (const std::string& name : list_dir_or_empty(directory)) {
    if (!name.ends_with(".conf")) continue;
    for (const std::string& line : split(read_file(directory + name, 1 << 20).value_or(""), '\n'))
      for (const char* program : {"iptables", "ip6tables", "nft ", "ufw", "firewall"})
        if (trim(line).starts_with("ExecStartP") && line.contains(program))
          hooks.emplace(trim(line), directory + name);
  }
  return hooks;
}

static bool has_open_file(const std::string& pid, const std::string& file) {
  std::error_code error;  // The process may close a file at any time.
  const std::string directory = "/proc/" + pid + "/fd/";
  const auto real = std::filesystem::canonical(file, error);
  return !error && std::ranges::any_of(list_dir_or_empty(directory), [&](const std::string& name) {
    return std::filesystem::read_symlink(directory + name, error) == real;
  });
}

static void check_second_engine(const DaemonOptions& options, std::vector<Problem>& problems) {
  const std::string pid =
      std::to_string(parse_int(trim(read_file("/run/docker.pid", 64).value_or(""))).value_or(0));
  if (read_file("/proc/" + pid + "/comm").value_or("") != "dockerd\n") return;
  if (has_open_file(pid, options.data_root + "/volumes/metadata.db"))
    problems.push_back(
        {.kind = ProblemKind::kDockerLeftover,
         .message = "dockerd uses Panal's data root " + options.data_root + ", and can delete its volumes.",
         .fix = "Disable Docker, and reboot.",
         .commands = {std::string("touch ") + kDockerDisabledFile, "reboot"},
         .object = "dockerd"});
  // While a migration stops Docker's containers, Panal runs without its bridge.
  else if (exists(kDockerDisabledFile) && options.bridge != "none")
    problems.push_back({.kind = ProblemKind::kDockerLeftover,
                        .message = "dockerd runs on this migrated host, so it can take Docker's socket and "
                                   "start containers a second time.",
                        .fix = "Stop it, and restart Panal.",
                        .commands = {"kill " + pid, "systemctl restart panal.socket panal"},
                        .object = "dockerd"});
}

static void check_docker_mounts(const DaemonOptions& options, std::vector<Problem>& problems) {
  const std::vector<std::string> lost = find_lost_docker_mounts(options);
  if (lost.empty()) return;
  std::string fix = "Restart the daemon.";
  for (const std::string& path : lost)
    if (!list_dir_or_empty(path).empty())
      fix =
          "Move the files in " + path +
          " elsewhere, change what has created them, such as an entry in /etc/fstab, and restart the daemon.";
  problems.push_back({.kind = ProblemKind::kDockerLeftover,
                      .message = "Panal's data is not mounted at " + join(lost, " and ") +
                                 ", so backups and log collectors do not find it there.",
                      .fix = fix + " If nothing needs that, set docker-mounts to false.",
                      .commands = {"systemctl restart panal"},
                      .object = "mounts"});
}

// Releases before 0.12.0 set the source of a bind mount aside with Docker's volumes. The container then
// created it again among Panal's.
static void check_displaced_files(const DaemonOptions& options, std::vector<Problem>& problems) {
  const std::string aside = "/var/lib/docker/before-panal/volumes/";
  for (const std::string& volume : list_dir_or_empty(aside))
    for (const std::string& name : list_dir_or_empty(aside + volume)) {
      const std::string now = options.data_root + "/volumes/" + volume;
      if (name.starts_with("_data") || name == "opts.json" || !exists(now) ||
          (exists(now + "/_data") && !exists(now + "/" + name)))
        continue;
      problems.push_back({.kind = ProblemKind::kDockerLeftover,
                          .message = "A bind mount of /var/lib/docker/volumes/" + volume +
                                     " lacks its files from before the migration.",
                          .fix = "Merge " + aside + volume + "/" + name + " with the newer files in " + now +
                                 " in a directory outside both, and mount that.",
                          .object = "files/" + volume});
      break;
    }
}

std::vector<Problem> find_docker_leftovers(const DaemonOptions& options) {
  std::vector<Problem> problems;
  if (options.is_config_file_explicit) return problems;
  check_second_engine(options, problems);
  if (!exists(kDockerDisabledFile)) return problems;
  check_docker_mounts(options, problems);
  check_displaced_files(options, problems);
  if (const std::string warning = edited_docker_config_warning(options); !warning.empty())
    problems.push_back({.kind = ProblemKind::kDockerLeftover,
                        .message = "Until the migration is finished, " + warning + ".",
                        .fix = "Make the same change in Panal's file, and restart the daemon.",
                        .commands = {"sudoedit " + options.config_file, "systemctl restart panal"},
                        .object = "settings"});
  // Once Panal provides docker.service, its drop-ins apply again.
  if (exists("/run/systemd/generator.late/docker.service")) return problems;
  const auto own = read_firewall_hooks("panal.service"), dockers = read_firewall_hooks("docker.service");
  const auto lost =
      std::ranges::find_if(dockers, [&own](const auto& hook) { return !own.contains(hook.first); });
  if (lost != dockers.end())
    problems.push_back({.kind = ProblemKind::kDockerLeftover,
                        .message = "A firewall command in " + lost->second +
                                   " no longer runs at boot, so ports may be open.",
                        .fix = "Move it to Panal's unit and restart the daemon, or delete it.",
                        .commands = {"systemctl edit panal", "systemctl restart panal"},
                        .object = "unit"});
  return problems;
}

}  // namespace panal

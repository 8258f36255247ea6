#include "daemon/docker_leftovers.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/fd.h"
#include "base/text.h"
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
  for (const std::string& name : list_dir(directory)) {
    if (!name.ends_with(".conf")) continue;
    for (const std::string& line : split(read_file(directory + name, 1 << 20).value_or(""), '\n'))
      for (const char* program : {"iptables", "ip6tables", "nft ", "ufw", "firewall"})
        if (trim(line).starts_with("ExecStartP") && line.contains(program))
          hooks.emplace(trim(line), directory + name);
  }
  return hooks;
}

std::vector<Problem> find_docker_leftovers(const DaemonOptions& options) {
  std::vector<Problem> problems;
  if (options.is_config_file_explicit || !exists(kDockerDisabledFile)) return problems;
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

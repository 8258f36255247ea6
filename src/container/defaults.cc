#include "container/defaults.h"

#include <algorithm>

namespace panal {

void apply_defaults(HostConfig& host, const ContainerDefaults& defaults, const std::string& runtime) {
  if (host.log_config.type.empty()) host.log_config.type = defaults.log.type;
  // The default options belong to the default driver, so a container with another driver gets none of them.
  if (host.log_config.type == defaults.log.type)
    host.log_config.config.insert(defaults.log.config.begin(), defaults.log.config.end());
  for (const auto& [name, limit] : defaults.ulimits)
    if (std::ranges::find(host.ulimits, name, &Ulimit::name) == host.ulimits.end())
      host.ulimits.push_back(limit);
  if (host.shm_size == 0) host.shm_size = defaults.shm_size_bytes;
  if (host.cgroup_parent.empty()) host.cgroup_parent = defaults.cgroup_parent;
  if (host.runtime.empty()) host.runtime = runtime;
  if (host.ipc_mode.empty()) host.ipc_mode = defaults.ipc_mode;
  if (host.cgroupns_mode.empty())
    host.cgroupns_mode = host.privileged ? defaults.privileged_cgroupns_mode : defaults.cgroupns_mode;
  const auto sets_no_new_privileges = [](const std::string& option) {
    return option.starts_with("no-new-privileges");
  };
  if (defaults.no_new_privileges && std::ranges::none_of(host.security_opt, sets_no_new_privileges))
    host.security_opt.push_back("no-new-privileges");
  if (host.dns_options.empty()) host.dns_options = defaults.dns_options;
  if (host.dns_search.empty()) host.dns_search = defaults.dns_search;
}

}  // namespace panal

// Lists the Compose fields that swarm services cannot express, and decides for each whether a deployment
// rejects it, warns about it or ignores it.
#include <algorithm>

#include "compose/spec/map_index.h"
#include "compose/stack/host_ips.h"
#include "compose/stack/privileges.h"
#include "compose/stack/stack.h"
#include "model/loopback_ports.h"

namespace panal::compose {
namespace {

struct FieldRestriction {
  std::string_view field;
  std::string_view reason;
};

constexpr FieldRestriction kRejectedFields[] = {
    {"blkio_config", "tasks cannot have block I/O limits"},
    {"cgroup", "each task has its own cgroup"},
    {"cgroup_parent", "each task has its own cgroup"},
    {"cpu_count", "use deploy.resources.limits.cpus"},
    {"cpu_percent", "use deploy.resources.limits.cpus"},
    {"cpu_period", "use deploy.resources.limits.cpus"},
    {"cpu_quota", "use deploy.resources.limits.cpus"},
    {"cpu_rt_period", "tasks cannot use real-time CPU scheduling"},
    {"cpu_rt_runtime", "tasks cannot use real-time CPU scheduling"},
    {"cpu_shares", "use deploy.resources.reservations.cpus"},
    {"cpuset", "tasks cannot be pinned to CPUs"},
    {"external_links", "attach both services to the same network"},
    {"ipc", "tasks cannot share namespaces"},
    {"mac_address", "the swarm assigns MAC addresses"},
    {"models", "AI models are not supported"},
    {"oom_kill_disable", "tasks cannot disable the OOM killer"},
    {"pid", "tasks cannot share namespaces"},
    {"post_start", "tasks cannot have lifecycle hooks"},
    {"pre_start", "tasks cannot have lifecycle hooks"},
    {"pre_stop", "tasks cannot have lifecycle hooks"},
    {"provider", "provider services are not supported"},
    {"runtime", "set default-runtime in each node's daemon settings instead"},
    {"storage_opt", "tasks cannot have storage options"},
    {"use_api_socket", "mount the API socket as a volume instead"},
    {"userns_mode", "tasks follow the userns-remap setting of their node"},
    {"uts", "tasks cannot share namespaces"},
    {"volumes_from", "mount the same named volume in both services"},
};

// `docker stack deploy` deploys the service without these fields, so the stack dialect only warns about them.
constexpr FieldRestriction kUnsupportedInStacks[] = {
    {"cgroup_parent", "each task has its own cgroup"},
    {"external_links", "attach both services to the same network"},
    {"ipc", "tasks cannot share namespaces"},
    {"mac_address", "the swarm assigns MAC addresses"},
    {"oom_score_adj", "deploy with `panal compose up --swarm` to apply it"},
    {"pid", "tasks cannot share namespaces"},
    {"security_opt",
     "deploy with `panal compose up --swarm` to apply no-new-privileges, seccomp and apparmor"},
    {"shm_size", "mount a volume of type tmpfs at /dev/shm"},
    {"tmpfs",
     "deploy with `panal compose up --swarm` to apply it, or use a volume of type tmpfs, which is noexec"},
    {"userns_mode", "tasks follow the userns-remap setting of their node"},
};

constexpr std::string_view kIgnoredFields[] = {
    "annotations", "attach",         "container_name", "credential_spec", "domainname",        "expose",
    "links",       "mem_swappiness", "memswap_limit",  "pull_policy",     "pull_refresh_after"};
constexpr std::string_view kIgnoredInNetworks[] = {"gw_priority",  "interface_name", "ipv4_address",
                                                   "ipv6_address", "link_local_ips", "mac_address"};

// Returns whether `network_mode` has a value that a swarm service cannot have, such as "service:db". Only
// "host" and "none" are supported.
bool has_unsupported_network_mode(const YamlNode& service) {
  const std::string mode = service.text_of("network_mode");
  return !mode.empty() && mode != "host" && mode != "none";
}

std::string_view network_mode_advice(const std::string& mode) {
  if (mode == "host")
    return "to use the host's network, attach a network with `external: true` and `name: host`";
  if (mode == "none") return "deploy with `panal compose up --swarm` to apply it";
  if (mode.contains(':')) return "tasks cannot share namespaces; attach both services to the same network";
  return "remove it, because the service is attached to the stack's networks instead";
}

bool is_ignored_by_dialect(const Project& project, std::string_view field) {
  return project.dialect == Dialect::kStack &&
         std::ranges::find(kUnsupportedInStacks, field, &FieldRestriction::field) !=
             std::end(kUnsupportedInStacks);
}

// Returns the first host address of a port that a service cannot bind, or an empty string.
std::string unsupported_host_ip(const YamlNode& service) {
  for (const YamlNode& port : field_or_empty(service, "ports").items)
    if (std::string address = port_host_ip(port); !address.empty() && !is_service_host_ip(address))
      return address;
  return "";
}

}  // namespace

std::vector<std::string> unsupported_stack_field_warnings(const Project& project) {
  std::vector<std::string> out;
  if (project.dialect != Dialect::kStack) return out;
  for (const YamlEntry& service : project.section("services").entries) {
    const auto report = [&](std::string_view field, std::string_view advice) {
      out.push_back("Ignoring unsupported option services." + service.key + "." + std::string(field) + ": " +
                    std::string(advice));
    };
    for (const FieldRestriction& restriction : kUnsupportedInStacks) {
      if (service.value.find(restriction.field)) report(restriction.field, restriction.reason);
    }
    if (service.value.find("network_mode"))
      report("network_mode", network_mode_advice(service.value.text_of("network_mode")));
    // A service that others wait for becomes a job, which is not restarted, so it needs no warning.
    if (service.value.text_of("restart") == "no" && !find_path(service.value, {"deploy", "restart_policy"}) &&
        !project.awaited_services.contains(service.key))
      report("restart", "tasks are restarted unless deploy.restart_policy.condition is none");
    const auto has_mode = [](const YamlNode& mount) {
      return find_path(mount, {"tmpfs", "mode"}) != nullptr;
    };
    if (std::ranges::any_of(field_or_empty(service.value, "volumes").items, has_mode))
      report("volumes.tmpfs.mode", "deploy with `panal compose up --swarm` to apply it");
  }
  return out;
}

std::vector<std::string> rejected_service_fields(const Project& project, const YamlNode& service) {
  std::vector<std::string> out;
  for (const FieldRestriction& restriction : kRejectedFields) {
    if (service.find(restriction.field) && !is_ignored_by_dialect(project, restriction.field))
      out.push_back(std::string(restriction.field) + ": " + std::string(restriction.reason));
  }
  if (const std::string address = unsupported_host_ip(service); !address.empty())
    out.push_back(std::string("ports: ") + kHostIpRule + ", not to " + address +
                  "; without an address, the port is open on every address of every node");
  // The stack dialect only warns about `security_opt` and `network_mode`.
  if (project.dialect == Dialect::kStack) return out;
  if (const auto privileges = stack_privileges(project, service); !privileges)
    out.push_back("security_opt: " + privileges.error().message);
  if (const std::string mode = service.text_of("network_mode"); has_unsupported_network_mode(service))
    out.push_back(
        std::string("network_mode: ") +
        (mode.contains(':') ? "tasks cannot share namespaces" : "remove it to use the project's networks") +
        "; only \"host\" and \"none\" are supported");
  return out;
}

std::vector<std::string> ignored_service_fields(const YamlNode& service) {
  std::vector<std::string> out;
  const auto report = [&](const YamlNode& node, std::string_view field, const std::string& path = "") {
    if (node.find(field)) out.push_back(path + std::string(field));
  };
  for (const std::string_view field : kIgnoredFields) report(service, field);
  // `isolation: default` is passed on to the service, so only other values are reported.
  if (service.text_of("isolation") != "default") report(service, "isolation");
  for (const YamlEntry& network : field_or_empty(service, "networks").entries) {
    for (const std::string_view field : kIgnoredInNetworks)
      report(network.value, field, "networks." + network.key + ".");
  }
  return out;
}

std::vector<std::string> rejected_stack_fields(const Project& project) {
  std::vector<std::string> out;
  for (const YamlEntry& service : project.section("services").entries)
    for (const std::string& text : rejected_service_fields(project, service.value))
      out.push_back("services." + service.key + "." + text);
  return out;
}

std::vector<std::string> ignored_stack_fields(const Project& project) {
  std::vector<std::string> out;
  for (const YamlEntry& service : project.section("services").entries)
    for (const std::string& field : ignored_service_fields(service.value))
      out.push_back("services." + service.key + "." + field);
  return out;
}

}  // namespace panal::compose

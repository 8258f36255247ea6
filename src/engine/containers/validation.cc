#include "engine/containers/validation.h"

#include <algorithm>

#include "base/path.h"
#include "base/text.h"
#include "container/devices/devices.h"
#include "container/links.h"
#include "container/logs/log_drivers.h"
#include "container/oci_spec.h"
#include "container/security.h"
#include "container/signals.h"
#include "engine/containers/mount_requests.h"
#include "network/endpoint_options.h"
#include "network/ignored_options.h"
#include "network/ipv4.h"
#include "network/subnet.h"

namespace panal {

Result<> check_container_name(const std::string& name) {
  if (is_valid_name(name)) return {};
  return fail(Code::kInvalid,
              "Invalid container name (" + name + "), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed");
}

Result<> check_restart_policy(const RestartPolicy& policy) {
  const auto& name = policy.name;
  if (!name.empty() && name != "no" && name != "always" && name != "unless-stopped" && name != "on-failure")
    return fail(Code::kInvalid, "invalid restart policy: unknown policy '" + name +
                                    "'; use one of 'no', 'always', 'on-failure', or 'unless-stopped'");
  if (policy.maximum_retry_count < 0)
    return fail(Code::kInvalid, "invalid restart policy: maximum retry count cannot be negative");
  if (name != "on-failure" && policy.maximum_retry_count != 0)
    return fail(Code::kInvalid,
                "invalid restart policy: maximum retry count can only be used with 'on-failure'");
  return {};
}

// A container that joins another container's network cannot have network settings of its own.
static Result<> check_shared_network(const ContainerConfig& config, const HostConfig& host) {
  const bool joins = host.network_mode.starts_with("container:");
  const auto conflict = [](const char* what) {
    return fail(Code::kInvalid, std::string("conflicting options: ") + what);
  };
  if (host.network_mode == "container" || host.network_mode == "container:")
    return fail(Code::kInvalid, "invalid container format container:<name|id>");
  if (!joins) return {};
  if (!config.hostname.empty()) return conflict("hostname and the network mode");
  if (!host.dns.empty()) return conflict("dns and the network mode");
  if (!host.extra_hosts.empty()) return conflict("custom host-to-IP mapping and the network mode");
  if (host.publish_all_ports || !host.port_bindings.empty())
    return conflict("port publishing and the container type network mode");
  if (!config.exposed_ports.empty()) return conflict("port exposing and the container type network mode");
  return {};
}

// Validates "name:IP" or "name=IP", which becomes a line of /etc/hosts.
static Result<> check_extra_host(const std::string& text) {
  const size_t separator = text.find_first_of("=:");
  if (separator == std::string::npos || separator == 0 || text.find_first_of(" \t\n\r#") < separator)
    return fail(Code::kInvalid, "bad format for add-host: \"" + text + "\"");
  std::string ip = text.substr(separator + 1);
  if (ip.starts_with('[') && ip.ends_with(']')) ip = ip.substr(1, ip.size() - 2);
  if (ip != "host-gateway" && !parse_ip(ip))
    return fail(Code::kInvalid, "invalid IP address in add-host: \"" + text.substr(separator + 1) + "\"");
  return {};
}

static bool names_container(const std::string& mode) {
  return mode.starts_with("container:") && mode != "container:";
}

static Result<> check_namespaces(const ContainerConfig& config, const HostConfig& host) {
  const std::string &ipc = host.ipc_mode, &pid = host.pid_mode, &uts = host.uts_mode;
  if (!ipc.empty() && ipc != "private" && ipc != "shareable" && ipc != "host" && ipc != "none" &&
      !names_container(ipc))
    return fail(Code::kInvalid, "invalid IPC mode: " + ipc);
  if (!pid.empty() && pid != "host" && !names_container(pid))
    return fail(Code::kInvalid, "invalid PID mode: " + pid);
  if (uts == "host" && !config.hostname.empty())
    return fail(Code::kInvalid, "conflicting options: hostname and the UTS mode");
  if (!uts.empty() && uts != "host") return fail(Code::kInvalid, "invalid UTS mode: " + uts);
  return {};
}

static Result<> check_links(const HostConfig& host) {
  for (const auto& text : host.links) TRYV(parse_link(text));
  if (!host.links.empty() && host.network_mode == "host")
    return fail(Code::kInvalid,
                "conflicting options: host type networking can't be used with links. This would result in "
                "undefined behavior");
  if (!host.links.empty() && names_container(host.network_mode))
    return fail(Code::kInvalid,
                "conflicting options: container type network can't be used with links. This would result in "
                "undefined behavior");
  return {};
}

Result<> check_container_port(const std::string& port) {
  const size_t slash = port.find('/');
  const auto number = parse_int(port.substr(0, slash));
  const std::string protocol = slash == std::string::npos ? "tcp" : lower(port.substr(slash + 1));
  if (!number || *number < 1 || *number > 65535)
    return fail(Code::kInvalid, "invalid port specification: \"" + port + "\"");
  if (protocol != "tcp" && protocol != "udp" && protocol != "sctp")
    return fail(Code::kInvalid, "invalid proto: " + protocol);
  return {};
}

static Result<> check_ports(const HostConfig& host) {
  for (const auto& [port, bindings] : host.port_bindings) {
    TRYV(check_container_port(port));
    if (bindings)
      for (const auto& b : *bindings) {
        if (!b.host_port.empty() && !parse_port_range(b.host_port))
          return fail(Code::kInvalid, "invalid port specification: \"" + b.host_port + "\"");
        if (!b.host_ip.empty() && !parse_ip(b.host_ip))
          return fail(Code::kInvalid, "invalid IP address: " + b.host_ip);
      }
  }
  return {};
}

// The durations are nanoseconds, and 0 means that a duration is not set.
static Result<> check_health(const HealthConfig& health) {
  for (const auto& [name, ns] : {std::pair{"Interval", health.interval},
                                 {"Timeout", health.timeout},
                                 {"StartPeriod", health.start_period},
                                 {"StartInterval", health.start_interval}})
    if (ns != 0 && ns < 1'000'000)
      return fail(Code::kInvalid, std::string(name) + " in Healthcheck cannot be less than 1ms");
  if (health.retries < 0) return fail(Code::kInvalid, "Retries in Healthcheck cannot be negative");
  if (!health.test.empty() && health.test[0] != "NONE" && health.test[0] != "CMD" &&
      health.test[0] != "CMD-SHELL")
    return fail(Code::kInvalid, "unknown type in Healthcheck: " + health.test[0]);
  return {};
}

Result<> validate_container(const ContainerConfig& config, const HostConfig& host,
                            const HostFeatures& machine) {
  TRYV(check_restart_policy(host.restart_policy));
  const auto& policy = host.restart_policy.name;
  if (host.auto_remove && !policy.empty() && policy != "no")
    return fail(Code::kInvalid, "can't create 'AutoRemove' container with restart policy");
  TRYV(check_resources(host, machine));
  for (const auto& extra : host.extra_hosts) TRYV(check_extra_host(extra));
  if (host.shm_size < 0) return fail(Code::kInvalid, "SHM size can not be less than 0");
  if (host.oom_score_adj < -1000 || host.oom_score_adj > 1000)
    return fail(Code::kInvalid, "Invalid value " + std::to_string(host.oom_score_adj) +
                                    ", range for oom score adj is [-1000, 1000].");
  for (const auto* list : {&host.cap_add, &host.cap_drop})
    for (const auto& name : *list)
      if (!is_known_capability(name))
        return fail(Code::kInvalid, std::string("invalid Cap") + (list == &host.cap_add ? "Add" : "Drop") +
                                        ": unknown capability: \"" + name + "\"");
  TRYV(check_namespaces(config, host));
  // The plan is built only to validate the log driver and its options.
  if (!host.log_config.type.empty()) TRYV(make_log_plan(host.log_config));
  TRY(const SecurityOptions security, parse_security_options(host.security_opt));
  if (!security.apparmor.empty() && security.apparmor != "unconfined" && !machine.apparmor)
    return fail(Code::kInvalid,
                "AppArmor profile " + security.apparmor + " cannot be applied: this kernel has no AppArmor");
  for (const auto& d : host.devices)
    if (!d.cgroup_permissions.empty() && !is_valid_device_access(d.cgroup_permissions))
      return fail(Code::kInvalid, "bad mode specified: " + d.cgroup_permissions);
  for (const auto& rule : host.device_cgroup_rules) TRYV(parse_device_rule(rule));
  if (!host.userns_mode.empty() && host.userns_mode != "host")
    return fail(Code::kInvalid, "invalid USER mode: " + host.userns_mode);
  if (host.cgroup_parent.size() > 255 || host.cgroup_parent.find("..") != std::string::npos)
    return fail(Code::kInvalid, "invalid cgroup parent: " + host.cgroup_parent);
  TRYV(check_shared_network(config, host));
  TRYV(check_links(host));
  TRYV(check_ports(host));
  if (config.healthcheck) TRYV(check_health(*config.healthcheck));
  if (!host.isolation.empty() && lower(host.isolation) != "default")
    return fail(Code::kInvalid, "invalid isolation (" + host.isolation + "): linux only supports 'default'");
  if (host.cgroupns_mode != "" && host.cgroupns_mode != "host" && host.cgroupns_mode != "private")
    return fail(Code::kInvalid, "invalid cgroup namespace mode: " + host.cgroupns_mode);
  if (!config.stop_signal.empty()) TRYV(parse_signal(config.stop_signal));
  if (!config.working_dir.empty() && config.working_dir[0] != '/')
    return fail(Code::kInvalid, "the working directory '" + config.working_dir +
                                    "' is invalid, it needs to be an absolute path");
  for (const auto& e : config.env)
    if (e.empty() || e[0] == '=') return fail(Code::kInvalid, "invalid environment variable: " + e);
  if (host.annotations.contains(""))
    return fail(Code::kInvalid,
                "invalid Annotations: the empty string is not permitted as an annotation key");
  if (config.hostname.size() > 64) return fail(Code::kInvalid, "invalid hostname: " + config.hostname);
  return {};
}

Result<> validate_imported_container(const Container& c, bool has_apparmor) {
  if (c.id.size() != 64 || c.id.find_first_not_of("0123456789abcdef") != std::string::npos)
    return fail(Code::kInvalid, "the ID must have 64 hexadecimal digits");
  TRYV(check_container_name(c.name));
  // Docker has filled in these two, so they do not conflict with a shared namespace.
  ContainerConfig requested = c.config;
  requested.hostname.clear();
  requested.exposed_ports.clear();
  constexpr const char* kAnyCpu = "0-4095";
  TRYV(validate_container(
      requested, c.host,
      {.cpus = 4096, .cpuset_cpus = kAnyCpu, .cpuset_mems = kAnyCpu, .apparmor = has_apparmor}));
  TRY(const auto requests, imported_mount_requests(c));
  for (const MountRequest& request : requests) TRYV(check_mount(request.mount));
  for (const auto& [name, endpoint] : c.networks)
    TRYV(parse_endpoint_options(effective_endpoint_options(endpoint.driver_opts)));
  return {};
}

Result<> normalize_endpoint(Endpoint& endpoint) {
  TRYV(parse_endpoint_options(effective_endpoint_options(endpoint.driver_opts)));
  for (const auto& ip : endpoint.ipam.link_local_ips) {
    const auto address = parse_ip(ip);
    if (!address || ip == "0.0.0.0" || ip == "::")
      return fail(Code::kInvalid, "invalid link-local IP address: " + ip.substr(0, 64));
  }
  if (endpoint.mac_address.empty()) return {};
  const auto mac = normalize_mac(endpoint.mac_address);
  if (!mac) return fail(Code::kInvalid, "invalid MAC address " + endpoint.mac_address.substr(0, 64));
  endpoint.mac_address = *mac;
  endpoint.requested_mac = *mac;
  return {};
}

Result<> check_endpoint_on(const Network& network, const Endpoint& endpoint) {
  // Only host and none have no pools, so this condition matches the user-defined networks.
  if (network.name != "bridge" && !network.pools.empty()) return {};
  if (!endpoint.ipam.ipv4_address.empty() || !endpoint.ipam.ipv6_address.empty())
    return fail(Code::kInvalid, "user specified IP address is supported on user defined networks only");
  // Only the default bridge rejects aliases. The networks host and none ignore them.
  if (!endpoint.aliases.empty() && !network.pools.empty())
    return fail(Code::kInvalid,
                "network-scoped alias is supported only for containers in user defined networks");
  return {};
}

Result<> check_user_namespace_options(const HostConfig& host, const IdMap& ids) {
  // `ids` is empty without userns-remap. The option conflicts whenever it is set, even to false.
  if (!ids.empty() && writable_cgroups(host.security_opt))
    return fail(Code::kInvalid, "option WritableCgroups conflicts with user namespaces and rootless mode");
  if (ids.empty() || host.userns_mode == "host") return {};
  if (host.privileged)
    return fail(Code::kInvalid,
                "privileged mode is incompatible with user namespaces.  You must run the container in the "
                "host namespace when running privileged mode");
  if (host.network_mode == "host")
    return fail(Code::kInvalid, "cannot share the host's network namespace when user namespaces are enabled");
  if (host.pid_mode == "host")
    return fail(Code::kInvalid, "cannot share the host PID namespace when user namespaces are enabled");
  return {};
}

}  // namespace panal

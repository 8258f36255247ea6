#include "sim/engine/kernel_network.h"

#include "engine/networks/options.h"

namespace panal::engine_sim {

Task<Result<>> SimKernelNetwork::create_namespace(std::string path, std::optional<NamespaceOwner>) {
  CO_TRYV(co_await io_.slow_call("create namespace", path, IoGate::Kind::kAcquire));
  machine_.namespaces.insert(path);
  co_return Result<>{};
}

Task<Result<>> SimKernelNetwork::remove_namespace(std::string path) {
  CO_TRYV(io_.call("remove namespace", path));
  machine_.namespaces.erase(path);
  // The interfaces stay if a process that has joined the namespace keeps it alive.
  const auto is_inside = [&](const auto& entry) {
    return path.ends_with(NamespacePaths{}.container(entry.second.network_owner));
  };
  if (std::ranges::none_of(machine_.processes, is_inside))
    std::erase_if(machine_.interfaces, [&](const auto& entry) { return entry.second.ns_path == path; });
  co_return Result<>{};
}

Task<Result<>> SimKernelNetwork::ensure_bridge(BridgePlan plan) {
  if (machine_.faults.slow_bridges) co_await io_.delay(2s);
  CO_TRYV(co_await io_.slow_call("create bridge", plan.name));
  machine_.bridges[plan.name] = plan;
  co_return Result<>{};
}

Result<SimKernelNetwork::Names> SimKernelNetwork::bridge_addresses(const std::string& name) {
  const auto it = machine_.bridges.find(name);
  return it == machine_.bridges.end() ? Names{} : it->second.gateways;
}

Task<Result<>> SimKernelNetwork::attach(AttachPlan plan) {
  CO_TRYV(co_await io_.slow_call("create interface", plan.host_interface, IoGate::Kind::kAcquire));
  if (!machine_.namespaces.contains(plan.ns_path)) co_return fail(sys_error(ENOENT, "open", plan.ns_path));
  for (const auto& [name, other] : machine_.interfaces)
    if (name != plan.host_interface && (other.addresses == plan.addresses || other.mac == plan.mac))
      machine_.violate("interfaces " + name + " and " + plan.host_interface + " have the same address");
  machine_.interfaces[plan.host_interface] = plan;
  co_return Result<>{};
}

Task<Result<>> SimKernelNetwork::detach(std::string ns_path, std::string name) {
  CO_TRYV(io_.call("remove interface", name));
  std::erase_if(machine_.interfaces, [&](const auto& entry) {
    const auto& [host_interface, plan] = entry;
    return ns_path.empty() ? host_interface == name : plan.ns_path == ns_path && plan.name == name;
  });
  co_return Result<>{};
}

Task<Result<>> SimKernelNetwork::detach_all(std::string ns_path) {
  if (!machine_.namespaces.contains(ns_path)) co_return Result<>{};
  CO_TRYV(co_await io_.slow_call("remove interfaces", ns_path));
  std::erase_if(machine_.interfaces, [&](const auto& entry) { return entry.second.ns_path == ns_path; });
  co_return Result<>{};
}

bool SimKernelNetwork::interface_exists(const std::string& name) {
  return machine_.interfaces.contains(name) || machine_.bridges.contains(name);
}

Result<SimKernelNetwork::Names> SimKernelNetwork::list_interfaces(const std::string& prefix) {
  Names names;
  for (const auto& [name, plan] : machine_.interfaces)
    if (name.starts_with(prefix)) names.push_back(name);
  return names;
}

static bool belong_to_one_container(const Machine& machine, const std::string& a, const std::string& b) {
  const auto namespace_of = [&](const std::string& ip) -> std::string {
    for (const auto& [name, plan] : machine.interfaces)
      if (plan.addresses.at(0).starts_with(ip + "/")) return plan.ns_path;
    return "no namespace has " + ip;
  };
  return namespace_of(a) == namespace_of(b);
}

// As in the real kernel network, a rule replaces one for the same host port. That is a violation unless it
// leads to the same container, whose change of networks an earlier daemon could not record.
Task<Result<>> SimKernelNetwork::publish(std::vector<PublishedPort> ports) {
  CO_TRYV(co_await io_.slow_call("publish", std::to_string(ports.at(0).host_port)));
  for (const auto& port : ports) {
    const std::string replaced = std::exchange(machine_.port_rules[port.host_port], port.container_ip);
    if (!replaced.empty() && !belong_to_one_container(machine_, replaced, port.container_ip))
      machine_.violate("port " + std::to_string(port.host_port) + " is published twice");
  }
  co_return Result<>{};
}

Task<Result<>> SimKernelNetwork::unpublish(std::vector<PublishedPort> ports) {
  if (ports.empty()) co_return Result<>{};
  CO_TRYV(co_await io_.slow_call("unpublish", std::to_string(ports[0].host_port)));
  for (const auto& port : ports) machine_.port_rules.erase(port.host_port);
  co_return Result<>{};
}

}  // namespace panal::engine_sim

#include "engine/networks/port_allocator.h"

#include <algorithm>

#include "base/log.h"
#include "engine/networks/lan_reservation.h"
#include "network/subnet.h"

namespace panal {

// Linux's default ip_local_port_range, which Docker also uses.
static constexpr uint16_t kFirstEphemeralPort = 32768;
static constexpr uint16_t kEphemeralPortCount = 28232;
static constexpr int kRandomPortAttempts = 256;

static bool is_dynamic(const PortRequest& request) {
  return request.first != request.last || request.first == 0;
}

static bool is_unspecified(const std::string& ip) { return ip.empty() || ip == "0.0.0.0" || ip == "::"; }

static std::string host_endpoint(const PublishedPort& port) {
  return (is_ipv6_address(port.host_ip) ? "[" + port.host_ip + "]" : port.host_ip) + ":" +
         std::to_string(port.host_port);
}

PortTarget PortAllocator::target_of(const Container& container) const {
  PortTarget out;
  for (const auto& name : registry_.gateway_order(container)) {
    const Network* network = registry_.find(name).value_or(nullptr);
    const Endpoint& endpoint = container.networks.at(name);
    // A negative index means that the container has no interface on the network.
    if (!network || network->driver != "bridge" || network->internal || endpoint.index < 0) continue;
    const BridgeOptions options = bridge_options_of(*network);
    if (out.ipv4.empty() && !endpoint.ip_address.empty()) {
      out.ipv4 = endpoint.ip_address;
      out.routed4 = options.is_routed(/*ipv6=*/false);
      out.host_binding = options.host_binding;
    }
    if (out.ipv6.empty() && !endpoint.ip6_address.empty()) {
      out.ipv6 = endpoint.ip6_address;
      out.routed6 = options.is_routed(/*ipv6=*/true);
      if (out.ipv4.empty() && is_ipv6_address(options.host_binding)) out.host_binding = options.host_binding;
    }
    for (const auto& address : {endpoint.ip_address, endpoint.ip6_address})
      if (!address.empty() && options.is_routed(is_ipv6_address(address)))
        out.routed_addresses.push_back(address);
  }
  if (out.host_binding.empty()) out.host_binding = "0.0.0.0";
  return out;
}

// Returns true if the host port is reserved on an address of the same IP version that overlaps with that of
// `port`. An unspecified address overlaps with all others.
bool PortAllocator::is_reserved(const PublishedPort& port) const {
  for (auto it = reserved_.lower_bound({port.protocol, port.host_port, ""}); it != reserved_.end(); ++it) {
    const auto& [protocol, host_port, ip] = *it;
    if (protocol != port.protocol || host_port != port.host_port) break;
    if (is_ipv6_address(ip) == is_ipv6_address(port.host_ip) &&
        (is_unspecified(ip) || is_unspecified(port.host_ip) || ip == port.host_ip))
      return true;
  }
  return false;
}

// For a port that leads to an IPv6 address, returns the IPv4 address of the same interface, if it has one.
std::string PortAllocator::fallback_ip(const PublishedPort& port) const {
  if (!is_ipv6_address(port.container_ip)) return "";
  const std::string prefix = port.container_ip + "/";
  for (const auto& [id, network] : registry_.all()) {
    if (network.driver != "bridge") continue;
    for (const auto& [container_id, member] : registry_.members(id))
      if (member.address6_cidr.starts_with(prefix))
        return member.address_cidr.substr(0, member.address_cidr.find('/'));
  }
  return "";
}

static const char* floating_address_hint(const LanReservation* lan, const std::string& ip) {
  if (!lan || ip.empty() || lan->reserved_lan_address() != ip) return "";
  return " (only its holder can bind the swarm's floating address: publish the port without an address)";
}

Result<> PortAllocator::acquire(const PublishedPort& port) {
  if (is_reserved(port))
    return fail(Code::kInternal, "Bind for " + host_endpoint(port) + " failed: port is already allocated");
  if (auto bound = kernel_.bind_host_port(port, fallback_ip(port)); !bound)
    return fail(Code::kInternal,
                "failed to bind host port for " + host_endpoint(port) + ":" + port.container_ip + ":" +
                    std::to_string(port.port) + "/" + port.protocol + ": " + bound.error().message +
                    floating_address_hint(dynamic_cast<const LanReservation*>(hooks_.swarm), port.host_ip));
  reserved_.insert({port.protocol, port.host_port, port.host_ip});
  return {};
}

void PortAllocator::release(const PublishedPort& port) {
  // A routed port is reached directly at the container's address and has no host port.
  if (port.routed) return;
  kernel_.release_host_port(port);
  reserved_.erase({port.protocol, port.host_port, port.host_ip});
}

// Gives all bindings the same host port, or acquires none of them.
Result<> PortAllocator::acquire_all(std::vector<PublishedPort>& bindings, uint16_t host_port) {
  for (size_t i = 0; i < bindings.size(); ++i) {
    bindings[i].host_port = host_port;
    if (auto acquired = acquire(bindings[i]); !acquired) {
      while (i-- > 0) release(bindings[i]);
      return acquired;
    }
  }
  return {};
}

// Acquires one host port for all `bindings`: the requested one, the first free one of the requested range, or
// a random ephemeral one. The last two skip `static_ports`, which containers have requested explicitly.
Result<> PortAllocator::choose_host_port(const PortRequest& request, std::vector<PublishedPort>& bindings,
                                         const std::set<MeshPorts::Key>& static_ports) {
  if (!is_dynamic(request)) return acquire_all(bindings, request.first);

  const auto try_port = [&](uint16_t host_port) {
    return !static_ports.contains({request.protocol, host_port}) && acquire_all(bindings, host_port);
  };
  if (request.first == 0) {
    for (int attempt = 0; attempt < kRandomPortAttempts; ++attempt)
      if (try_port(static_cast<uint16_t>(kFirstEphemeralPort + entropy_.number() % kEphemeralPortCount)))
        return {};
  } else {
    for (int host_port = request.first; host_port <= request.last; ++host_port)
      if (try_port(static_cast<uint16_t>(host_port))) return {};
  }
  return fail(Code::kInternal, "all ports are allocated");
}

// Turns one request into a published port for each host address, and acquires their host port. Without a host
// IP, the same port is bound on IPv4 and IPv6. The daemon relays IPv6 traffic to a container that has no IPv6
// address, except for SCTP.
Result<std::vector<PublishedPort>> PortAllocator::allocate(const PortRequest& request,
                                                           const PortTarget& target,
                                                           const std::set<MeshPorts::Key>& static_ports) {
  std::vector<PublishedPort> bindings;
  const auto add_binding = [&](const std::string& host_ip) {
    const bool ipv6 = is_ipv6_address(host_ip);
    // In the gateway mode "routed", clients reach the container's address directly, so no host port is
    // needed.
    if (ipv6 ? target.routed6 : target.routed4) return;
    PublishedPort port;
    port.protocol = request.protocol;
    port.port = request.port;
    port.host_ip = host_ip;
    port.container_ip = ipv6 && !target.ipv6.empty() ? target.ipv6 : target.ipv4;
    bindings.push_back(std::move(port));
  };
  if (!request.host_ip.empty()) {
    add_binding(request.host_ip);
  } else if (is_ipv6_address(target.host_binding)) {
    add_binding(target.host_binding);
  } else {
    if (!target.ipv4.empty()) add_binding(target.host_binding);
    // A container with an IPv4 address also gets "::" only if the network binds all addresses, and if the
    // container has an IPv6 address too or the daemon can relay the traffic to its IPv4 address.
    if ((target.ipv4.empty() || target.host_binding == "0.0.0.0") && kernel_.has_ipv6() &&
        (!target.ipv6.empty() || (request.protocol != "sctp" && !target.routed4)))
      add_binding("::");
  }

  for (const auto& port : bindings)
    if (is_ipv6_address(port.host_ip) && !is_ipv6_address(port.container_ip) && port.protocol == "sctp")
      return fail(Code::kUnsupported, "publishing a " + port.protocol + " port on " + port.host_ip +
                                          " is not supported yet for a container without IPv6");
  for (const auto& port : bindings)
    if (!is_ipv6_address(port.host_ip) && target.ipv4.empty())
      return fail(Code::kUnsupported, "publishing a port on " + port.host_ip +
                                          " is not supported yet for a container without IPv4");

  if (!bindings.empty()) TRYV(choose_host_port(request, bindings, static_ports));
  return bindings;
}

MeshPorts::Deps PortAllocator::mesh_port_deps() {
  return {[this](const PublishedPort& port) { return acquire(port); },
          [this](const PublishedPort& port) { release(port); },
          [this](const PublishedPort& port) { return is_reserved(port); },
          [this] { return kernel_.has_ipv6(); }};
}

Result<std::vector<PublishedPort>> PortAllocator::reserve(const Container& container,
                                                          const PortTarget& target,
                                                          const std::vector<PortRequest>& requests) {
  std::set<MeshPorts::Key> static_ports;
  // A dynamic port must not take one that a container requests by number.
  if (hooks_.static_allocations && std::ranges::any_of(requests, is_dynamic))
    static_ports = hooks_.static_allocations->static_ports();

  std::vector<PublishedPort> reserved;
  for (const auto& request : requests) {
    auto acquired = allocate(request, target, static_ports);
    if (!acquired) {
      for (const auto& port : reserved) release(port);
      return fail(
          wrap("failed to set up container networking: driver failed programming external connectivity on "
               "endpoint " +
                   container.name + " (" + container.id.substr(0, 12) + ")",
               acquired.error()));
    }
    reserved.insert(reserved.end(), acquired->begin(), acquired->end());
  }
  return reserved;
}

Task<void> PortAllocator::unpublish(std::vector<PublishedPort> ports) {
  if (ports.empty()) co_return;
  if (auto done = co_await kernel_.unpublish(ports); !done)
    log::warn("failed to remove the rules for published ports", {{"error", done.error().message}});
  for (const auto& port : ports) release(port);
}

void PortAllocator::adopt(const std::vector<PublishedPort>& ports) {
  for (const auto& port : ports) {
    if (port.routed) continue;
    reserved_.insert({port.protocol, port.host_port, port.host_ip});
    if (auto bound = kernel_.bind_host_port(port, fallback_ip(port)); !bound)
      log::warn(
          "a host process bound a published port while the daemon was stopped; traffic to the port still "
          "goes to the container",
          {{"port", fmt::format("{}:{}/{}", port.host_ip, port.host_port, port.protocol)},
           {"error", bound.error().message}});
  }
}

}  // namespace panal

// Allocates the host ports of published container ports.
#include <algorithm>

#include "base/log.h"
#include "engine/networks/networks.h"

namespace panal {

static bool is_ipv6(const std::string& address) { return address.find(':') != std::string::npos; }
static bool is_unspecified(const std::string& ip) { return ip.empty() || ip == "0.0.0.0" || ip == "::"; }
static std::string host_endpoint(const PublishedPort& p) {
  return (is_ipv6(p.host_ip) ? "[" + p.host_ip + "]" : p.host_ip) + ":" + std::to_string(p.host_port);
}

Networks::PortTarget Networks::port_target(const Container& container) const {
  PortTarget out;
  for (const auto& name : gateway_order(container)) {
    const auto n = find(name);
    const Endpoint& endpoint = container.networks.at(name);
    if (!n || (*n)->driver != "bridge" || (*n)->internal || endpoint.index < 0) continue;
    const BridgeOptions options = bridge_options_of(**n);
    if (out.ipv4.empty() && !endpoint.ip_address.empty()) {
      out.ipv4 = endpoint.ip_address;
      out.routed4 = options.is_routed(false);
      out.host_binding = options.host_binding;
    }
    if (out.ipv6.empty() && !endpoint.ip6_address.empty()) {
      out.ipv6 = endpoint.ip6_address;
      out.routed6 = options.is_routed(true);
    }
  }
  if (out.host_binding.empty()) out.host_binding = "0.0.0.0";
  return out;
}

bool Networks::is_port_reserved(const PublishedPort& p) const {
  for (auto it = ports_.lower_bound({p.protocol, p.host_port, ""}); it != ports_.end(); ++it) {
    const auto& [protocol, port, ip] = *it;
    if (protocol != p.protocol || port != p.host_port) break;
    if (is_ipv6(ip) == is_ipv6(p.host_ip) &&
        (is_unspecified(ip) || is_unspecified(p.host_ip) || ip == p.host_ip))
      return true;
  }
  return false;
}

Result<> Networks::acquire_port(const PublishedPort& p) {
  if (is_port_reserved(p))
    return fail(Code::kInternal, "Bind for " + host_endpoint(p) + " failed: port is already allocated");
  if (auto bound = kernel_.bind_host_port(p); !bound)
    return fail(Code::kInternal, "failed to bind host port for " + host_endpoint(p) + ":" + p.container_ip +
                                     ":" + std::to_string(p.port) + "/" + p.protocol + ": " +
                                     bound.error().message);
  ports_.insert({p.protocol, p.host_port, p.host_ip});
  return {};
}

void Networks::release_port(const PublishedPort& p) {
  if (p.routed) return;
  kernel_.release_host_port(p);
  ports_.erase({p.protocol, p.host_port, p.host_ip});
}

// Without a host IP, the same port is bound on IPv4 and IPv6. The daemon relays IPv6 traffic to a container
// that has no IPv6 address, except for SCTP.
Result<std::vector<PublishedPort>> Networks::allocate_ports(const PortRequest& request,
                                                            const PortTarget& target,
                                                            const std::set<MeshPorts::Key>& fixed) {
  std::vector<PublishedPort> routed_ports, bindings;
  const auto add_binding = [&](const std::string& host_ip) {
    const bool ipv6 = is_ipv6(host_ip), routed = ipv6 ? target.routed6 : target.routed4;
    PublishedPort p;
    p.protocol = request.protocol;
    p.port = request.port;
    p.host_ip = host_ip;
    p.routed = routed;
    p.container_ip = ipv6 && !target.ipv6.empty() ? target.ipv6 : target.ipv4;
    (routed ? routed_ports : bindings).push_back(std::move(p));
  };
  if (!request.host_ip.empty()) {
    add_binding(request.host_ip);
  } else {
    if (!target.ipv4.empty()) add_binding(target.host_binding);
    if ((target.ipv4.empty() || target.host_binding == "0.0.0.0") && kernel_.has_ipv6() &&
        (!target.ipv6.empty() || (request.protocol != "sctp" && !target.routed4)))
      add_binding("::");
  }
  for (const auto& p : bindings)
    if (is_ipv6(p.host_ip) && !is_ipv6(p.container_ip) && p.protocol == "sctp")
      return fail(Code::kUnsupported, "publishing a " + p.protocol + " port on " + p.host_ip +
                                          " is not supported yet for a container without IPv6");
  for (const auto& p : bindings)
    if (!is_ipv6(p.host_ip) && target.ipv4.empty())
      return fail(Code::kUnsupported,
                  "publishing a port on " + p.host_ip + " is not supported yet for a container without IPv4");
  const auto acquire_all = [&](uint16_t port) -> Result<> {
    for (size_t i = 0; i < bindings.size(); ++i) {
      bindings[i].host_port = port;
      if (auto acquired = acquire_port(bindings[i]); !acquired) {
        while (i-- > 0) release_port(bindings[i]);
        return acquired;
      }
    }
    return {};
  };
  const auto acquire_unless_reserved = [&](uint16_t port) -> Result<> {
    if (fixed.contains({request.protocol, port}))
      return fail(Code::kInternal, "the port is reserved by another container");
    return acquire_all(port);
  };
  Result<> acquired = fail(Code::kInternal, "all ports are allocated");
  if (bindings.empty())
    acquired = {};
  else if (request.first == 0)
    for (int attempt = 0; !acquired && attempt < 256; ++attempt)
      acquired = acquire_unless_reserved(static_cast<uint16_t>(32768 + entropy_.number() % 28232));
  else if (request.first == request.last)
    acquired = acquire_all(request.first);
  else
    for (int port = request.first; !acquired && port <= request.last; ++port)
      acquired = acquire_unless_reserved(static_cast<uint16_t>(port));
  if (!acquired)
    return request.first != 0 && request.first == request.last
               ? std::unexpected(acquired.error())
               : fail(Code::kInternal, "all ports are allocated");
  routed_ports.insert(routed_ports.end(), bindings.begin(), bindings.end());
  return routed_ports;
}

MeshPorts::Deps Networks::mesh_port_deps() {
  return {[this](const PublishedPort& p) { return acquire_port(p); },
          [this](const PublishedPort& p) { release_port(p); },
          [this](const PublishedPort& p) { return is_port_reserved(p); },
          [this] { return kernel_.has_ipv6(); }};
}

Result<std::vector<PublishedPort>> Networks::reserve_ports(const Container& container,
                                                           const PortTarget& target,
                                                           const std::vector<PortRequest>& requests) {
  const auto is_dynamic = [](const PortRequest& request) {
    return request.first != request.last || request.first == 0;
  };
  std::set<MeshPorts::Key> fixed;
  if (fixed_ports && std::ranges::any_of(requests, is_dynamic)) fixed = fixed_ports();
  std::vector<PublishedPort> reserved;
  for (const auto& request : requests) {
    auto acquired = allocate_ports(request, target, fixed);
    if (!acquired) {
      for (const auto& p : reserved) release_port(p);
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

Task<void> Networks::unpublish(std::vector<PublishedPort> ports) {
  if (ports.empty()) co_return;
  if (auto done = co_await kernel_.unpublish(ports); !done)
    log::warn("msg=\"failed to remove the rules for published ports\" error=\"{}\"", done.error().message);
  for (const auto& p : ports) release_port(p);
}

void Networks::adopt_ports(const std::vector<PublishedPort>& ports) {
  for (const auto& p : ports) {
    if (p.routed) continue;
    ports_.insert({p.protocol, p.host_port, p.host_ip});
    if (auto bound = kernel_.bind_host_port(p); !bound)
      log::warn(
          "msg=\"a host process bound a published port while the daemon was stopped; traffic to the port "
          "still goes to the container\" port={}:{}/{} error=\"{}\"",
          p.host_ip, p.host_port, p.protocol, bound.error().message);
  }
}

}  // namespace panal

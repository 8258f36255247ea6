#include "swarm/verdict/port_fault.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

bool is_on_loopback(const PortFault& fault, uint16_t port) {
  return std::ranges::count(fault.listeners.loopback, port) > 0;
}

bool has_lost_port(const PortFault& fault) {
  return std::ranges::find_first_of(fault.closed, fault.listeners.lost) != fault.closed.end();
}

static auto is_reachable_in(const PortFacts& listeners) {
  return [&listeners](uint16_t port) { return std::ranges::count(listeners.reachable, port) > 0; };
}

static std::vector<uint16_t> find_needed_closed_ports(const PortUse& use, const PortFacts& listeners) {
  const auto listens = is_reachable_in(listeners);
  const bool has_no_listener = std::ranges::none_of(use.published, listens);
  std::set<uint16_t> closed = use.routed;
  for (const uint16_t port : use.published) {
    // DNS and VPN servers often publish a TCP port that they do not use, but then do not bind it either.
    const bool is_needed = !use.publishes_other_protocols || std::ranges::count(listeners.loopback, port) > 0;
    if ((has_no_listener && is_needed) || use.served.contains(port) ||
        std::ranges::count(listeners.lost, port) > 0)
      closed.insert(port);
  }
  std::erase_if(closed, listens);
  return {closed.begin(), closed.end()};
}

std::optional<PortFault> find_port_fault(const PortUse& use, const PortFacts& listeners) {
  PortFault fault{.closed = find_needed_closed_ports(use, listeners), .listeners = listeners};
  if (fault.closed.empty()) return std::nullopt;

  const auto was_served = [&use](uint16_t port) { return use.served.contains(port); };
  const bool has_previous_release_worked = std::ranges::all_of(fault.closed, was_served);
  // A server may open one of its own ports, such as that of its metrics, long before the others. Publishing a
  // port afterwards does not explain why another one is still closed.
  const auto is_unexpected = [&](uint16_t port) {
    if (use.routed.contains(port) || (has_previous_release_worked && was_served(port))) return false;
    return !use.published.contains(port) || std::ranges::count(listeners.published_late, port) > 0;
  };
  const bool has_loopback_port =
      std::ranges::any_of(fault.closed, [&fault](uint16_t port) { return is_on_loopback(fault, port); });
  const bool has_finished_starting =
      !use.served.empty() && std::ranges::all_of(use.served, is_reachable_in(listeners));
  const bool lacks_route_port = use.routed.contains(0);
  const bool listens_elsewhere = lacks_route_port || has_loopback_port || has_finished_starting ||
                                 std::ranges::any_of(listeners.reachable, is_unexpected);
  const bool has_served_port = has_lost_port(fault) || std::ranges::any_of(fault.closed, was_served);
  // A site fails while its port is closed, and this program is known to open ports.
  const bool may_be_misrouted = std::ranges::find_first_of(fault.closed, use.routed) != fault.closed.end() &&
                                (!listeners.reachable.empty() || !use.served.empty());
  fault.is_suspect = listens_elsewhere || has_served_port || may_be_misrouted;
  fault.is_overdue =
      has_lost_port(fault) || listeners.uptime >= (listens_elsewhere ? Uptime::kSettled : Uptime::kLong);
  // Some servers listen on loopback while they initialize.
  fault.may_be_slow_start = listeners.uptime != Uptime::kLong && !has_served_port;
  return fault;
}

static std::string list_port_numbers(const std::vector<uint16_t>& ports) {
  constexpr size_t kMaxListed = 5;
  std::vector<std::string> numbers;
  for (const uint16_t port : ports)
    if (numbers.size() < kMaxListed) numbers.push_back(std::to_string(port));
  const size_t omitted = ports.size() - numbers.size();
  return join(numbers, ", ") + (omitted == 0 ? "" : fmt::format(" and {} more", omitted));
}

static std::string name_port_numbers(const std::vector<uint16_t>& ports) {
  return (ports.size() == 1 ? "port " : "ports ") + list_port_numbers(ports);
}

std::string describe_port_fault(const PortFault& fault, std::string_view noun) {
  if (std::ranges::count(fault.closed, 0) > 0)
    return "a route must name its port, because the image does not expose exactly one";
  std::vector<uint16_t> absent;
  std::vector<uint16_t> on_loopback;
  for (const uint16_t port : fault.closed)
    (is_on_loopback(fault, port) ? on_loopback : absent).push_back(port);
  const PortFacts& listeners = fault.listeners;
  if (on_loopback.empty() && listeners.reachable.empty()) on_loopback = listeners.loopback;

  std::vector<std::string> parts;
  if (!absent.empty()) parts.push_back("nothing listens on " + name_port_numbers(absent));
  if (!on_loopback.empty())
    parts.push_back(
        fmt::format("the {} listens on {} only on a loopback address", noun, name_port_numbers(on_loopback)));
  else if (!listeners.reachable.empty())
    parts.push_back(fmt::format("the {} listens on {}", noun, list_port_numbers(listeners.reachable)));
  return join(parts, "; ");
}

}  // namespace panal

#include "swarm/verdict/port_fault.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

bool is_on_loopback(const PortFault& fault, uint16_t port) {
  return std::ranges::count(fault.listeners.loopback, port) > 0;
}

std::optional<PortFault> find_port_fault(const PortUse& use, const PortFacts& listeners) {
  const auto listens = [&listeners](uint16_t port) {
    return std::ranges::count(listeners.reachable, port) > 0;
  };
  const auto was_served = [&use](uint16_t port) {
    return use.served.contains(port) && use.published.contains(port);
  };
  const bool serves_nothing = !use.publishes_other_protocols && std::ranges::none_of(use.published, listens);
  std::set<uint16_t> closed = use.routed;
  for (const uint16_t port : use.published)
    if (serves_nothing || was_served(port)) closed.insert(port);
  std::erase_if(closed, listens);
  if (closed.empty()) return std::nullopt;

  PortFault fault{.closed = {closed.begin(), closed.end()}, .listeners = listeners};
  // A server may open one of its own ports, such as that of its metrics, long before the others.
  const auto is_unexpected = [&use](uint16_t port) {
    return !use.published.contains(port) && !use.routed.contains(port);
  };
  const bool listens_elsewhere =
      std::ranges::any_of(listeners.reachable, is_unexpected) ||
      std::ranges::any_of(closed, [&fault](uint16_t port) { return is_on_loopback(fault, port); });
  fault.is_suspect = listens_elsewhere || std::ranges::any_of(closed, was_served);
  fault.is_overdue = listeners.uptime >= (listens_elsewhere ? Uptime::kSettled : Uptime::kLong);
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

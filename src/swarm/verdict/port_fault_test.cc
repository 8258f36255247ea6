#include "swarm/verdict/port_fault.h"

#include <doctest/doctest.h>

namespace panal {

// Returns the first uptime at which the fault is overdue, or "none" without a fault.
static std::string overdue_uptime(const PortUse& use, std::vector<uint16_t> reachable,
                                  std::vector<uint16_t> loopback = {}) {
  for (const Uptime uptime : {Uptime::kShort, Uptime::kSettled, Uptime::kLong})
    if (const auto fault = find_port_fault(use, {reachable, loopback, uptime}); fault && fault->is_overdue)
      return std::string(name_of(uptime));
  return "none";
}

TEST_CASE("port fault: only a port that something needs matters") {
  CHECK(overdue_uptime({.published = {80, 443}}, {80}) == "none");
  CHECK(overdue_uptime({.published = {53}, .publishes_other_protocols = true}, {}) == "none");
  CHECK(overdue_uptime({.published = {80}, .served = {80, 81}}, {80}) == "none");
  CHECK(overdue_uptime({.published = {80, 443}, .served = {443}}, {80}) == "long");
  CHECK(overdue_uptime({.routed = {80}, .publishes_other_protocols = true}, {}) == "long");
}

TEST_CASE("port fault: a server that listens elsewhere has a short grace period, and a slow one a long") {
  CHECK(overdue_uptime({.published = {80}}, {3000}) == "settled");
  CHECK(overdue_uptime({.published = {80}}, {}, {80}) == "settled");
  CHECK(overdue_uptime({.published = {80}}, {}) == "long");
  CHECK(overdue_uptime({.published = {80}}, {}, {2019}) == "long");
  CHECK(overdue_uptime({.published = {9090}, .routed = {80}}, {9090}) == "long");
  CHECK_FALSE(find_port_fault({.published = {80}}, PortFacts{}).value().is_suspect);
  CHECK(find_port_fault({.published = {80}, .served = {80}}, PortFacts{}).value().is_suspect);
}

TEST_CASE("port fault: the message says where the process listens") {
  const auto describe = [](const PortFacts& listeners) {
    return describe_port_fault(find_port_fault({.published = {80}}, listeners).value(), "task");
  };
  CHECK(describe({{}, {}}) == "nothing listens on port 80");
  CHECK(describe({{3000}, {}}) == "nothing listens on port 80; the task listens on 3000");
  CHECK(describe({{}, {80}}) == "the task listens on port 80 only on a loopback address");
}

TEST_CASE("port fault: a port that this run has served matters while another one listens") {
  const PortFacts listeners{.reachable = {9100}, .loopback = {}, .uptime = Uptime::kSettled, .lost = {80}};
  const PortFault fault = find_port_fault({.published = {80, 9100}}, listeners).value();
  CHECK(fault.is_overdue);
  CHECK_FALSE(fault.may_be_slow_start);
  CHECK_FALSE(find_port_fault({.published = {9100}}, listeners).has_value());
}

TEST_CASE("port fault: a port on loopback may be a slow start") {
  PortFacts listeners{.reachable = {}, .loopback = {80}, .uptime = Uptime::kSettled};
  CHECK(find_port_fault({.published = {80}}, listeners).value().may_be_slow_start);
  listeners.uptime = Uptime::kLong;
  CHECK_FALSE(find_port_fault({.published = {80}}, listeners).value().may_be_slow_start);
}

TEST_CASE("port fault: a debug port is not elsewhere if the previous release worked with it") {
  CHECK(overdue_uptime({.published = {80}, .served = {80, 5005}}, {5005}) == "long");
  CHECK(overdue_uptime({.routed = {80}, .served = {80, 5005}}, {5005}) == "long");
  CHECK(overdue_uptime({.published = {80}, .served = {80}}, {3000}) == "settled");
  CHECK(overdue_uptime({.published = {80}, .served = {3000}}, {3000}) == "settled");
}

TEST_CASE("port fault: a server that has opened all ports of the previous release has finished starting") {
  CHECK(overdue_uptime({.published = {80}, .routed = {3000}, .served = {80}}, {80}) == "settled");
  CHECK(overdue_uptime({.published = {80, 9090}, .routed = {3000}, .served = {80, 9090}}, {9090}) == "long");
}

TEST_CASE("port fault: publishing the right port does not hide a route's wrong one") {
  const PortFacts listeners{
      .reachable = {3000}, .loopback = {}, .uptime = Uptime::kSettled, .published_late = {3000}};
  CHECK(find_port_fault({.published = {3000}, .routed = {80}}, listeners).value().is_overdue);
}

TEST_CASE("port fault: a deployment waits for a route's port if the service is known to open others") {
  const PortFacts on_3000{.reachable = {3000}, .loopback = {}};
  CHECK(find_port_fault({.published = {3000}, .routed = {80}}, on_3000).value().is_suspect);
  CHECK(find_port_fault({.routed = {80, 3000}}, on_3000).value().is_suspect);
  CHECK(find_port_fault({.routed = {80}, .served = {3000}}, PortFacts{}).value().is_suspect);
  CHECK_FALSE(find_port_fault({.routed = {80}}, PortFacts{}).value().is_suspect);
}

TEST_CASE("port fault: if a UDP port may be all that it serves, only a TCP port on loopback is evidence") {
  const PortUse use{.published = {443}, .publishes_other_protocols = true};
  CHECK(overdue_uptime(use, {943}) == "none");
  CHECK(overdue_uptime(use, {}, {443}) == "settled");
}

}  // namespace panal

// Decides whether the closed ports of a task or a container matter. Many images publish ports that they never
// use, or need minutes to listen, so a closed port alone is no fault. This code does no I/O.
#pragma once
#include <set>

#include "model/node_facts.h"

namespace panal {

// The TCP ports inside a container on which something expects it to listen.
struct PortUse {
  std::set<uint16_t> published = {}, routed = {};
  std::set<uint16_t> served = {};  // by the previous release of the service
  bool publishes_other_protocols = false;
};

struct PortFault {
  std::vector<uint16_t> closed;  // only those that matter, in ascending order
  PortFacts listeners;
  // More than a slow start suggests that they stay closed: this run or the previous release served one, or
  // the process listens elsewhere.
  bool is_suspect = false;
  bool is_overdue = false;         // The grace period has ended.
  bool may_be_slow_start = false;  // The uptime is not long, and nothing rules a slow start out.
};

// A closed port matters if a route uses it, if it is published and this run or the previous release has
// served it, or if no published port listens.
std::optional<PortFault> find_port_fault(const PortUse& use, const PortFacts& listeners);

// Whether the port has a listener that only the container itself can reach.
bool is_on_loopback(const PortFault& fault, uint16_t port);

// Whether this run has served one of the closed ports.
bool has_lost_port(const PortFault& fault);

// Returns a phrase such as "nothing listens on port 80; the task listens on 3000". `noun` is "task" there.
std::string describe_port_fault(const PortFault& fault, std::string_view noun);

template <class A>
void fields(A& a, PortFault& fault) {
  a("Closed", fault.closed);
  a("Listeners", fault.listeners);
  a.opt("Suspect", fault.is_suspect);
  a.opt("Overdue", fault.is_overdue);
  a.opt("MayBeSlow", fault.may_be_slow_start);
}

}  // namespace panal

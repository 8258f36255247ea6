// The state of one node's HTTP ingress proxy. Agents send it to the leader when it changes, and it is never
// stored. The JSON keys are part of the protocol between nodes.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace panal {

// The name of the proxy's container, and of its attachments to overlay networks.
constexpr const char* kIngressProxyName = "panal-ingress";

// Bounds IngressStatus::applied_routes on the leader. It exceeds the number of routes that a swarm accepts.
constexpr size_t kMaxAppliedRoutes = 1 << 16;

// A route that one node cannot serve, while it serves the others.
struct RouteProblem {
  std::string route_id;
  std::string route;  // The route's host and path, for messages.
  std::string error;
  bool operator==(const RouteProblem&) const = default;
};

// The default value describes a node without routes.
struct IngressStatus {
  bool is_serving = false;  // The proxy listens on ports 80 and 443.
  std::string error;        // Why the proxy does not run or is outdated, and the remedy.
  std::vector<RouteProblem> problems;
  // The route_digests() of the services' routes that the proxy has loaded. Releases before 0.9.0 omit it.
  std::optional<std::vector<uint32_t>> applied_routes = {};

  bool has_problems() const { return !error.empty() || !problems.empty(); }
  bool operator==(const IngressStatus&) const = default;
};

// By node ID. A node is missing if it has no routes, is disconnected, or runs a release without ingress.
using IngressStatusMap = std::map<std::string, IngressStatus>;

template <class A>
void fields(A& a, RouteProblem& problem) {
  a("ID", problem.route_id);
  a("Route", problem.route);
  a("Error", problem.error);
}
template <class A>
void fields(A& a, IngressStatus& status) {
  a.opt("Serving", status.is_serving);
  a.opt("Error", status.error);
  a.opt("Problems", status.problems);
  a.opt("Applied", status.applied_routes);
}

}  // namespace panal

// The state of one node's HTTP ingress proxy. Agents send it to the leader when it changes, and it is never
// stored. The JSON keys are part of the protocol between nodes.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "model/certificate_failure.h"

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

// Bounds IngressStatus::container_routes.
constexpr size_t kMaxFailingContainerRoutes = 32;

// A host and path of a standalone container that has an error. The members are those of RouteReport.
struct FailingRoute {
  std::string host = {}, path = {}, label = {}, source = {}, error = {};
  bool lacks_container = false;  // That is the cause of `error`.
  std::string certificate = {}, expires = {}, certificate_error = {};
  CertificateFailure certificate_error_cause = CertificateFailure::kUnknown;
  uint16_t port = 0;
  bool operator==(const FailingRoute&) const = default;
};

// The default value describes a node without routes.
struct IngressStatus {
  bool is_serving = false;  // The proxy listens on ports 80 and 443.
  std::string error;        // Why the proxy does not run or is outdated, and the remedy.
  std::vector<RouteProblem> problems;
  // The route_digests() of the services' routes that the proxy has loaded.
  std::optional<std::vector<uint32_t>> applied_routes = {};
  // It leaves out the containers that a person has stopped.
  std::vector<FailingRoute> container_routes = {};
  bool has_port_conflict = false;  // Not in the JSON.

  bool has_problems() const { return !error.empty() || !problems.empty() || !container_routes.empty(); }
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
void fields(A& a, FailingRoute& route) {
  a("Host", route.host);
  a("Path", route.path);
  a("Label", route.label);
  a("Source", route.source);
  a.opt("Error", route.error);
  a.opt("LacksContainer", route.lacks_container);
  a.opt("Certificate", route.certificate);
  a.opt("Expires", route.expires);
  a.opt("CertificateError", route.certificate_error);
  a("CertificateErrorCause", route.certificate_error_cause);
  a.opt("Port", route.port);
}
template <class A>
void fields(A& a, IngressStatus& status) {
  a.opt("Serving", status.is_serving);
  a.opt("Error", status.error);
  a.opt("Problems", status.problems);
  a.opt("Applied", status.applied_routes);
  a.opt("ContainerRoutes", status.container_routes);
}

}  // namespace panal

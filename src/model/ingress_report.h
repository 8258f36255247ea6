// The routes of the HTTP ingress and their problems, as GET /panal/ingress returns them. `panal ingress ls`,
// `panal doctor` and the web UI all show this report.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "model/certificate_failure.h"
#include "model/problem_subject.h"

namespace panal {

// One host and path. A route with several of them has one entry for each.
struct RouteReport {
  std::string host = {};  // "*" for any host, "~REGEX" for a pattern; empty if the label names no usable one
  std::string path = {};
  // The key of the label that defines the route, such as "panal.ingress.api".
  std::string label = {};
  std::string service = {};     // the name of the service or of the standalone container
  std::string service_id = {};  // empty for a standalone container
  uint64_t tasks = 0;           // that receive requests
  // The nodes that serve the route, and the nodes that should.
  uint64_t serving_nodes = 0, expected_nodes = 0;
  std::string certificate = {};  // "internal", "acme", "secret", "imported", "swarm", "pending" or "off"
  std::string expires = {};      // the end of the certificate's validity, in RFC 3339
  std::string error = {};        // why requests fail, on some nodes or on all
  std::string certificate_error = {};
  std::vector<std::string> warnings =
      {};                     // about options that are ignored, or work differently than in Traefik
  uint64_t restrictions = 0;  // its allowlists, passwords and forward authentications; only in a preview
  // Only in a preview. For each scheme that it serves, a digest of each way in which it keeps requests from
  // the tasks. They are comparable only between previews of one daemon.
  std::map<std::string, std::vector<std::string>> guards = {};
  // Only in a preview: the network on which the proxy reaches its servers.
  std::string network_id = {};
  // Only in a preview: the subnets of each allowlist and ClientIP rule that checks the peer's address.
  std::vector<std::vector<std::string>> peer_lists = {};
  // It has no servers and no redirect on purpose, as the router of Traefik's dashboard, and so returns 503.
  bool is_blocking = false;
  uint16_t port = 0;  // of a further entry point of Traefik; 0 for ports 80 and 443
  bool is_tcp = false;
  bool is_rejected = false;      // IngressReport::rejected_routes has the error. Not in the JSON.
  ProblemCauses caused_by = {};  // of the error. Not in the JSON.
  CertificateFailure certificate_error_cause = CertificateFailure::kUnknown;  // Not in the JSON.
  // Neither are these.
  bool is_stopped = false;          // A person has stopped or paused its workload, or scaled it to 0.
  bool avoids_closed_port = false;  // Its workload has a closed port, but this route uses an open one.
  bool awaits_certificate = false;  // `certificate_error` describes a wait, and no failure.
  std::string node = {};            // the name of the node, in IngressReport::remote_routes
};

constexpr const char* kBlockingRouteMessage = "it has no servers, and returns 503";

// Returns text such as "example.org/api" or "example.org:444", or the label of a route without a host.
inline std::string describe_site(const RouteReport& route) {
  if (route.host.empty()) return route.label;
  return route.host + (route.port == 0 ? "" : ":" + std::to_string(route.port)) +
         (route.is_tcp        ? "/tcp"
          : route.path == "/" ? ""
                              : route.path);
}

// A node whose proxy does not run or is outdated.
struct ProxyReport {
  std::string node, error;
  bool is_in_swarm = true;  // Not in the JSON.
};

// A route that the reporting node's own proxy cannot serve, while it serves the others.
struct RejectedRoute {
  std::string node, route, error;
};

struct IngressReport {
  std::vector<RouteReport> routes;  // sorted by host and path
  std::vector<ProxyReport> proxy_errors;
  std::vector<std::string> notes;  // what the report leaves out
  // These are for the list of problems, and not in the JSON.
  std::vector<RejectedRoute> rejected_routes;
  std::vector<RouteReport> remote_routes = {};  // the failing ones of other nodes' standalone containers
  bool knows_proxies = true;  // false if the leader has not said which nodes serve the routes
  // Only in a preview. The gateways are those that the proxy's network has or would get now, with IPv4 first.
  std::vector<std::string> proxy_gateways = {};
  bool has_default_certificate = false;
};

template <class A>
void fields(A& a, RouteReport& route) {
  a("Host", route.host);
  a("Path", route.path);
  a("Label", route.label);
  a("Service", route.service);
  a("ServiceID", route.service_id);
  a("Tasks", route.tasks);
  a("ServingNodes", route.serving_nodes);
  a("ExpectedNodes", route.expected_nodes);
  a("Certificate", route.certificate);
  a("Expires", route.expires);
  a("Error", route.error);
  a("CertificateError", route.certificate_error);
  a.opt("Warnings", route.warnings);
  a.opt("Restrictions", route.restrictions);
  a.opt("Guards", route.guards);
  a.opt("NetworkID", route.network_id);
  a.opt("PeerLists", route.peer_lists);
  a.opt("Blocking", route.is_blocking);
  a.opt("Port", route.port);
  a.opt("TCP", route.is_tcp);
}
template <class A>
void fields(A& a, ProxyReport& proxy) {
  a("Node", proxy.node);
  a("Error", proxy.error);
}
template <class A>
void fields(A& a, IngressReport& report) {
  a("Routes", report.routes);
  a("ProxyErrors", report.proxy_errors);
  a("Notes", report.notes);
  a.opt("ProxyGateways", report.proxy_gateways);
  a.opt("DefaultCertificate", report.has_default_certificate);
}

}  // namespace panal

// The part of a node's assignments that configures the HTTP ingress. It contains private keys and password
// hashes, so a node saves it only on a tmpfs (agent/http_ingress/saved_routes.h). The tasks of a route are in
// the tables of its network, unless that is the host's.
#pragma once
#include "base/result.h"
#include "model/certificates.h"
#include "model/ingress_settings.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// The scope of these rows in assignment updates.
constexpr const char* kHttpIngressScope = "http";

// A serving task of a routed service on the host's network.
struct HostTask {
  std::string id, service_id, node_id, node_address;
  uint16_t exposed_port = 0;
};

struct HttpIngressTable {
  IngressSettings settings;
  std::vector<RouteSource> sources;             // sorted by ID
  std::vector<ServedCertificate> certificates;  // sorted by host
  std::vector<HostTask> host_tasks = {};        // sorted by ID
};

struct HttpIngressRow {
  std::string key, json;  // An empty `json` deletes the row.
};
HttpIngressRow http_ingress_row(const IngressSettings& settings);
HttpIngressRow http_ingress_row(RouteSource source);
HttpIngressRow http_ingress_row(const ServedCertificate& certificate);
HttpIngressRow http_ingress_row(const HostTask& task);
// Ignores a row of an unknown kind, which comes from a newer manager.
Result<> apply_http_ingress_row(HttpIngressTable& table, const HttpIngressRow& row);

}  // namespace panal

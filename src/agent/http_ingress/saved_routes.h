// Keeps the swarm's routes, certificates and endpoints beside the ingress proxy's configuration, on the tmpfs
// that already holds its private keys. With them, a restarted daemon can reconfigure the proxy for its
// standalone containers before a manager has responded. The proxy cannot access these files.
#pragma once
#include "agent/http_ingress/route_endpoints.h"
#include "io/host_files.h"
#include "swarm/http_ingress/table.h"

namespace panal {

// What the proxy needs from the node's assignments.
struct SwarmRoutes {
  std::shared_ptr<const HttpIngressTable> table;  // May be null.
  RouteEndpoints endpoints;
};

class SavedRoutes {
 public:
  SavedRoutes(HostFiles& files, std::string dir) : files_(files), dir_(std::move(dir)) {}

  // Writes only what has changed. After a failure, load() fails, too, and so never returns older routes.
  Result<> save(const SwarmRoutes& routes);
  Result<SwarmRoutes> load() const;
  // Call this when the directory has been removed.
  void reset() { saved_.reset(); }

 private:
  Result<> write_changes(const SwarmRoutes& routes);
  Result<> replace_file(const char* name, std::string_view content);

  HostFiles& files_;
  const std::string dir_;
  std::optional<SwarmRoutes> saved_;
};

}  // namespace panal

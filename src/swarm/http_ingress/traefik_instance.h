// What the ingress knows about the Traefik that it replaces, from IngressSettings::traefik_options. This code
// does no I/O.
//
// The options hold Traefik's static configuration, the "http." and "tls.options." keys of its dynamic files,
// the "traefik.http." labels of its own service, and the TraefikFacts. The address of an entry point is that
// on which the host publishes it.
#pragma once
#include "model/traefik_entry_points.h"
#include "swarm/http_ingress/route.h"
#include "swarm/http_ingress/traefik_labels.h"

namespace panal {

struct TraefikEntryPoint {
  Result<EntryPointAddress> served = {};
  std::string address = {};
  std::string middlewares = {};  // They run before those of each router.
  TraefikOptions tls = {};       // for the routers without their own, with keys that start with "tls"
};

class TraefikInstance {
 public:
  explicit TraefikInstance(const TraefikOptions& options);

  const TraefikOptions& options() const { return options_; }
  const TraefikFacts& facts() const { return facts_; }
  // If there are none, Traefik's static configuration is unknown, and routers go by customary names.
  const std::map<std::string, TraefikEntryPoint>& entry_points() const { return entry_points_; }
  bool is_known() const { return !entry_points_.empty(); }
  // The entry points of a router that names none.
  const std::vector<std::string>& default_entry_points() const { return default_entry_points_; }
  // Returns "v2", "v3" or an empty string.
  std::string rule_syntax() const { return traefik_option(options_, "core.defaultrulesyntax"); }

  // Returns the upstream's host for the host of a URL, which may be among Traefik's extra hosts.
  Result<std::string> upstream_host(const std::string& name) const;

  // Moves a route to a further port, with an ID of its own.
  void set_entry_port(HttpRoute& route, uint16_t port) const;

  const TraefikLabels& files() const { return files_; }
  const TraefikLabels& own_labels() const { return own_labels_; }
  // Returns the source kTraefikSource, with the redirects of the entry points and the routers of the files
  // and of Traefik's own labels.
  RouteSource own_source() const;

 private:
  const TraefikOptions& options_;
  const TraefikFacts facts_;
  std::map<std::string, TraefikEntryPoint> entry_points_;
  std::vector<std::string> default_entry_points_;
  TraefikLabels files_, own_labels_;
};

// Returns true if the options have routers that are served even if nothing has Traefik's labels.
bool has_stored_sites(const IngressSettings& settings);
// Returns true if Traefik is known to have completed a TLS handshake without a name or with an unknown one.
bool serves_default_certificate(const IngressSettings& settings);
// Returns the trusted ranges without those that only the entry points of other ports list.
std::vector<std::string> trusted_ranges_on(uint16_t port, const IngressSettings& settings);

// Returns the key in the options of the router that own_source() has under this label.
std::string stored_router_key(const std::string& label);

// Appends "@file" to the unqualified names in a list of references that a file contains.
std::string qualify_file_references(const std::string& list);

}  // namespace panal

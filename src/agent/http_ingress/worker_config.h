// Describes what an HAProxy worker has loaded, and decides whether it can serve other routes without a
// reload. A reload parses every certificate again and leaves an old worker behind. Each worker therefore has
// spare backends, which new routes take, and its maps change through the socket. This code does no I/O.
//
// A map is a lookup table that the worker has loaded from a file. A site is "SCHEME:HOST", and its zones
// distinguish its protected paths; see RouteMaps. The thumbprints answer ACME HTTP-01 challenges.
#pragma once
#include "agent/http_ingress/server_tracker.h"
#include "base/result.h"
#include "swarm/http_ingress/haproxy_config.h"

namespace panal {

struct MapChange {
  enum class Kind { kAdd, kSet, kDelete };
  Kind kind;
  std::string map;  // The name of its file.
  std::string key, value;
  bool operator==(const MapChange&) const = default;
};

// Returns the routes that render the spare backends of a worker with `routes`. A backend's rules are fixed,
// so there are spares without middlewares, and spares with the middlewares that `routes` use most.
std::vector<HttpRoute> spare_routes(std::span<const HttpRoute> routes);

class WorkerConfig {
 public:
  WorkerConfig() = default;
  // `files` is the result of render_haproxy() without servers.
  explicit WorkerConfig(const std::map<std::string, std::string>& files);
  // ProxyConfig saves the result, so that a restarted daemon can adopt the worker without a reload.
  std::string encode() const;
  static Result<WorkerConfig> decode(std::string_view text);

  // Gives spare backends to the routes that have no backend, as far as possible. A spare is used only once,
  // so it never has the servers or the counters of another route.
  void assign_spares(std::span<const HttpRoute> routes);
  // Returns the route's ID, unless it has a spare backend.
  std::string backend_of(const std::string& route_id) const;
  std::vector<std::string> backends() const;

  // Returns nullopt if `desired` needs a reload. After each of the changes, every request goes to the backend
  // of either its old or its new route.
  std::optional<std::vector<MapChange>> plan_changes(const WorkerConfig& desired) const;
  void record(const MapChange& change);

 private:
  using Entries = std::map<std::string, std::string>;
  template <class A>
  friend void fields(A& a, WorkerConfig& config);

  Entries sections_;                     // The text of each section, by its first line.
  std::map<std::string, Entries> maps_;  // By file name.
  Entries spares_;                       // The assigned backends, by route ID.
};

}  // namespace panal

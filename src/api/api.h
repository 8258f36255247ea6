// The Docker Engine API (v1.24 - v1.51): finds the route, checks the version, turns errors into {"message":
// ...}. One file per resource of the specification adds its routes. Handlers decode, call the node, encode;
// they decide nothing.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "build/builder.h"
#include "engine/containers/containers.h"
#include "engine/images/push.h"
#include "io/file_watch.h"
#include "io/stream.h"
#include "model/named_runtime.h"
#include "model/task_options.h"

namespace re2 {
class RE2;
}

namespace panal {

class DiskUsage;
class BuildKitServer;
class SwarmNode;

struct SystemInfo {
  std::string node_name, kernel_version, operating_system, os_version, architecture, data_root, id;
  int64_t memory_bytes = 0;
  int cpus = 1;
  bool cgroup_v2 = false, debug = false, live_restore = true, experimental = false;
  bool memory_limit = false, swap_limit = false, oom_kill_disable = false, cpu_shares = false,
       cpu_quota = false, cpu_set = false, pids_limit = false;
  std::string file_system, logging_driver, default_runtime;
  NamedRuntimes runtimes;  // beside the engine's own
  std::vector<std::string> labels, cdi_spec_dirs;
  std::vector<GenericResource> generic_resources;
  std::vector<std::pair<std::string, int>> address_pools;  // as configured: base, size
  std::vector<std::string> security_options, warnings;
};

/// A program beside the daemon.
struct Component {
  std::string name, version, commit;
};

/// Answers requests on a connection until it ends.
using ServeHttp =
    std::function<Task<void>(Stream&, std::string remote, const std::function<Task<void>(HttpExchange&)>&)>;

struct ApiDeps {
  Loop& loop;
  Entropy& entropy;
  Events& events;
  Images& images;
  Containers& containers;
  Networks& networks;
  Volumes& volumes;
  LayerStore& layers;
  WatchFile watch_file;
  SystemInfo system_info;
  HttpClient& http;
  RegistryClient& registry;
  ImagePuller& image_pull;
  ImagePusher& image_push;
  Builder& builder;
  BuildKitServer& buildkit;
  SwarmNode* swarm = nullptr;
  std::function<Task<std::vector<Component>>()> components;
  ServeHttp serve_http;
  DiskUsage* disk = nullptr;
};

constexpr const char* kApiVersion = "1.51";
/// The 41 of "v1.41" in the request's path; without one, the newest.
int api_minor_version(const HttpRequest& request);
constexpr const char* kMinApiVersion = "1.24";
constexpr size_t kMaxJsonBody = 4 << 20;

/// What a handler sees: the exchange and the path's variable parts.
struct Call {
  HttpExchange& http;
  std::vector<std::string> args;
  std::string node_id = {};  // this one's id, when a manager has passed the request on
  const HttpRequest& request() const { return http.request(); }
  const std::string& arg(size_t i = 0) const { return args.at(i); }
};

/// Whose containers (or execs in them) a route is about, by its first variable part: this node's, or also
/// those of the swarm's tasks on other nodes.
enum class RouteScope { kLocal, kSwarmTasks };

class Api {
 public:
  using Handler = std::function<Task<Result<>>(Call&)>;
  explicit Api(ApiDeps deps);

  enum class Origin { kClient, kManager };  // kManager: one that has passed a client's request on
  Task<void> handle(HttpExchange& http, Origin origin = Origin::kClient);
  /// "/containers/{}/start"; "{*}" swallows slashes.
  void route(std::string method, std::string pattern, Handler handler, RouteScope scope = RouteScope::kLocal);
  ApiDeps& deps() { return deps_; }

 private:
  struct Route {
    std::string method;
    std::vector<std::string> segments;
    Handler handler;
    RouteScope scope;
  };
  Task<Result<>> dispatch(const Route& route, Call& call, Origin origin);
  const Route* match_route(const std::string& method, const std::string& path,
                           std::vector<std::string>& args) const;

  ApiDeps deps_;
  std::vector<Route> routes_;
};

void add_system_routes(Api&);
void add_event_routes(Api&);
void add_disk_usage_routes(Api&);
void add_container_routes(Api&);
void add_container_stream_routes(Api&);
void add_container_log_routes(Api&);
void add_container_stats_routes(Api&);
void add_exec_routes(Api&);
void add_file_routes(Api&);
void add_image_routes(Api&);
void add_image_transfer_routes(Api&);
void add_search_routes(Api&);
void add_network_routes(Api&);
void add_volume_routes(Api&);
void add_build_routes(Api&);
void add_buildkit_routes(Api&);
void add_unsupported_routes(Api&);
void add_swarm_routes(Api&);
void add_service_routes(Api&);
void add_task_request_routes(Api&);

std::string error_json(std::string_view message);
/// A time as a client gives it (base/time.h), or Docker's refusal.
Result<WallTime> parse_time_parameter(const std::string& text, WallTime now);

/// Docker's filters: {"label":["a=b"]} or {"label":{"a=b":true}}.
class Filters {
 public:
  /// Rejects a key that is not among `known`, unless that list is empty.
  static Result<Filters> parse(const HttpRequest& request,
                               std::initializer_list<std::string_view> known_keys);
  bool has(const std::string& key) const { return values_.contains(key); }
  const std::vector<std::string>& get(const std::string& key) const;
  /// "true" or "1", "false" or "0", or not asked for; kInvalid for anything else and for both.
  Result<std::optional<bool>> get_bool(const std::string& key) const;
  /// True when `key` is not asked for or one of its values equals `value`.
  bool matches_exactly(const std::string& key, const std::string& value) const;
  /// What is asked for must be among these words, in whatever letters: kInvalid for any other.
  Result<> restrict_to(const std::string& key, std::initializer_list<std::string_view> allowed);
  /// The same with values that are patterns (Go's regexp, RE2), found anywhere in `value`. One that is none
  /// fits nothing.
  bool matches_regex(const std::string& key, const std::string& value) const;
  bool matches_any(const std::string& key, const std::function<bool(const std::string&)>& predicate) const;
  /// All of "k" and "k=v" must match.
  bool matches_labels(const std::string& key, const std::map<std::string, std::string>& actual_labels) const;
  /// One of them is enough.
  bool matches_any_label(const std::string& key,
                         const std::map<std::string, std::string>& actual_labels) const;
  /// "label" and "label!" of a prune.
  bool matches_prune_labels(const std::map<std::string, std::string>& actual_labels) const {
    return matches_labels("label", actual_labels) &&
           !(has("label!") && matches_labels("label!", actual_labels));
  }
  /// The moment of "until", or none; kInvalid for several, and for what is no time: it would let everything
  /// through.
  Result<std::optional<WallTime>> until(WallTime now) const;

 private:
  std::map<std::string, std::vector<std::string>> values_;
  mutable std::map<std::string, std::shared_ptr<re2::RE2>> patterns_;  // those that matches() has met
};

}  // namespace panal

// The Docker Engine API, versions 1.24 to 1.55. Api routes each request, checks its version, and turns an
// error into {"message": ...}. The files in the subdirectories register the routes of each resource. A
// handler decodes the request, calls the engine or the swarm node, and encodes the response.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "builder/build.h"
#include "engine/containers/containers.h"
#include "engine/images/push.h"
#include "io/file_watch.h"
#include "io/stream.h"
#include "model/api_version.h"
#include "model/named_runtime.h"
#include "model/task_options.h"

namespace re2 {
class RE2;
}

namespace panal {

class DiskUsage;
class BuildKitServer;
class ProblemMonitor;
class SwarmNode;
class VolumeOperations;

// Describes the host and the daemon's configuration for GET /info and GET /version.
struct SystemInfo {
  std::string node_name, kernel_version, operating_system, os_version, architecture, data_root, id;
  int64_t memory_bytes = 0;
  int cpus = 1;
  bool cgroup_v2 = false, debug = false, live_restore = true, experimental = false;
  bool allow_backup_get = true, recommends_buildkit = true;
  bool memory_limit = false, swap_limit = false, oom_kill_disable = false, cpu_shares = false,
       cpu_quota = false, cpu_set = false, pids_limit = false;
  std::string file_system, logging_driver, default_runtime;
  NamedRuntimes runtimes;  // in addition to the built-in runtime
  std::vector<std::string> labels, cdi_spec_dirs;
  std::vector<GenericResource> generic_resources;
  std::vector<std::pair<std::string, int>> address_pools;  // configured pools: base and size
  std::vector<std::string> security_options, warnings;
};

// An external program that the daemon uses, such as crun.
struct Component {
  std::string name, version, commit;
};

// Serves HTTP requests on a stream until the connection closes.
using ServeHttp =
    std::function<Task<void>(Stream&, std::string remote, const std::function<Task<void>(HttpExchange&)>&)>;

// The components that handlers use. They all outlive the Api.
struct ApiDeps {
  Loop& loop;
  Entropy& entropy;
  Events& events;
  Images& images;
  Containers& containers;
  Networks& networks;
  Volumes& volumes;
  LayerStore& layers;
  WatchFile watch_file;  // wakes `logs --follow` when a container writes to its log
  SystemInfo system_info;
  HttpClient& http;
  RegistryClient& registry;
  ImagePuller& image_pull;
  ImagePusher& image_push;
  Builder& builder;
  BuildKitServer& buildkit;
  SwarmNode* swarm = nullptr;
  std::function<Task<std::vector<Component>>()> components;
  ServeHttp serve_http;  // only for the task requests that managers forward over RPC
  DiskUsage* disk = nullptr;
  VolumeOperations* volume_operations = nullptr;
  ProblemMonitor* problems = nullptr;  // set by the daemon before it serves requests
};

// Returns the minor version in the request's path (41 for "/v1.41/..."), or that of kDefaultApiVersion.
int api_minor_version(const HttpRequest& request);
constexpr const char* kMinApiVersion = "1.24";
constexpr size_t kMaxJsonBody = 4 << 20;

// The argument of a handler: the HTTP exchange and the path segments that the route's placeholders matched.
struct Call {
  HttpExchange& http;
  std::vector<std::string> args;
  std::string node_id = {};  // this node's ID if a manager forwarded the request
  const HttpRequest& request() const { return http.request(); }
  const std::string& arg(size_t i = 0) const { return args.at(i); }
};

// Defines where to look for the container or exec that a route's first placeholder names: only on this node,
// or also among the swarm's tasks on other nodes.
enum class RouteScope { kLocal, kSwarmTasks };

class Api {
 public:
  using Handler = std::function<Task<Result<>>(Call&)>;
  explicit Api(ApiDeps deps);

  enum class Origin { kClient, kManager };  // kManager: a manager forwarded a client's request
  // Serves one request. If the handler fails or sends nothing, this sends the error or "204 No Content".
  Task<void> handle(HttpExchange& http, Origin origin = Origin::kClient);
  // Registers a route. In a pattern such as "/containers/{}/start", "{}" matches one path segment and "{*}"
  // matches one or more. The first matching route wins.
  void route(std::string method, std::string pattern, Handler handler, RouteScope scope = RouteScope::kLocal);
  // Registers a route whose response has secrets or the data of a volume. A read-only socket proxy passes GET
  // requests below Docker's prefixes, so this is "POST /panal" followed by `pattern`. "GET `pattern`" works
  // only with the setting allow-backup-get.
  void route_backup(const std::string& pattern, Handler handler);
  ApiDeps& deps() { return deps_; }

 private:
  struct Route {
    std::string method;
    std::vector<std::string> segments;
    Handler handler;
    RouteScope scope;
  };
  Task<Result<>> route_request(HttpExchange& http, Origin origin);
  Task<Result<>> dispatch(const Route& route, Call& call, Origin origin);
  const Route* match_route(const std::string& method, const std::string& path,
                           std::vector<std::string>& args) const;

  ApiDeps deps_;
  std::vector<Route> routes_;
  uint64_t request_count_ = 0;  // numbers the requests in the debug log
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
// Serves the RPC through which managers forward task requests to this node. It adds no HTTP route.
void serve_forwarded_task_requests(Api&);

// Returns the body of an error response.
std::string error_json(std::string_view message);
// Parses a client's timestamp (see parse_timestamp), and fails with Docker's error message.
Result<WallTime> parse_time_parameter(const std::string& text, WallTime now);

// The "filters" query parameter in either of Docker's forms: {"label":["a=b"]} or {"label":{"a=b":true}}. A
// key that the client did not set matches everything, except in matches_any_label().
class Filters {
 public:
  // Rejects keys other than `known_keys`. An empty list accepts all keys.
  static Result<Filters> parse(const HttpRequest& request,
                               std::initializer_list<std::string_view> known_keys);
  bool has(const std::string& key) const { return values_.contains(key); }
  const std::vector<std::string>& get(const std::string& key) const;
  // Returns the value of a boolean filter ("true" or "1", "false" or "0"), or nullopt if it is not set. Fails
  // if the filter has neither value or both.
  Result<std::optional<bool>> get_bool(const std::string& key) const;
  // Returns true if one of the filter's values equals `value`.
  bool matches_exactly(const std::string& key, const std::string& value) const;
  // Converts the filter's values to lower case, and fails if one of them is not in `allowed`.
  Result<> restrict_to(const std::string& key, std::initializer_list<std::string_view> allowed);
  // Returns true if one of the filter's values, read as an RE2 regular expression, matches part of `value`.
  // An invalid expression matches nothing.
  bool matches_regex(const std::string& key, const std::string& value) const;
  bool matches_any(const std::string& key, const std::function<bool(const std::string&)>& predicate) const;
  // Returns true if the labels satisfy every "KEY" and "KEY=VALUE" selector of the filter.
  bool matches_labels(const std::string& key, const std::map<std::string, std::string>& actual_labels) const;
  // Returns true if the labels satisfy at least one selector of the filter.
  bool matches_any_label(const std::string& key,
                         const std::map<std::string, std::string>& actual_labels) const;
  // Applies the "label" and "label!" filters of a prune request.
  bool matches_prune_labels(const std::map<std::string, std::string>& actual_labels) const {
    return matches_labels("label", actual_labels) &&
           !(has("label!") && matches_labels("label!", actual_labels));
  }
  // Returns the time of the "until" filter, or nullopt if it is not set. Several values or an invalid time
  // are an error, because ignoring the filter would select every object.
  Result<std::optional<WallTime>> until(WallTime now) const;

 private:
  std::map<std::string, std::vector<std::string>> values_;
  mutable std::map<std::string, std::shared_ptr<re2::RE2>> patterns_;  // cache of matches_regex()
};

}  // namespace panal

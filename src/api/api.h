// The Docker Engine API, versions 1.24 to 1.55. Api routes each request, checks its version, and turns an
// error into {"message": ...}. The files in the subdirectories register the routes of each resource. A
// handler decodes the request, calls the engine or the swarm node, and encodes the response.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "api/permission.h"
#include "api/query_parameters.h"
#include "api/recent_lookups.h"
#include "api/routes.h"
#include "base/json.h"
#include "builder/build.h"
#include "engine/containers/containers.h"
#include "engine/images/push.h"
#include "io/file_watch.h"
#include "io/stream.h"
#include "model/api_version.h"
#include "model/named_runtime.h"
#include "model/task_options.h"
#include "model/users.h"
#include "swarm/stacks/deployment_tracker.h"

namespace panal {

namespace git {
class Host;
}
class Alerts;
class AuditLog;
class Backups;
class DiskUsage;
class BuildKitServer;
class ProblemMonitor;
class SwarmNode;
class UserCertificates;
class UserDirectory;
class VolumeOperations;

// Describes the host and the daemon's configuration for GET /info and GET /version.
struct SystemInfo {
  std::string node_name, kernel_version, operating_system, os_version, architecture, data_root, id;
  int64_t memory_bytes = 0;
  int cpus = 1;
  bool cgroup_v2 = false, debug = false, live_restore = true, experimental = false;
  bool recommends_buildkit = true;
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

// Where users reach this daemon over TLS.
struct UserEndpoint {
  std::string address;
  uint16_t port = 0;
  std::string error;  // why they cannot
};

// How a connection says who it is.
struct Credential {
  std::string user;
  std::optional<std::string> certificate_id = {};  // unset if a client with full access vouches for the user
};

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
  SwarmNode& swarm;
  std::function<Task<std::vector<Component>>()> components;
  ServeHttp serve_http;  // for the requests that arrive within an RPC or another request
  DiskUsage& disk;
  VolumeOperations& volume_operations;
  std::shared_ptr<stacks::DeploymentTracker> deployments =
      std::make_shared<stacks::DeploymentTracker>(entropy);
  RecentLookups recent_lookups = {};
  // The daemon sets these before it serves requests.
  ProblemMonitor* problems = nullptr;
  Backups* backups = nullptr;
  Alerts* alerts = nullptr;
  git::Host* git = nullptr;
  UserDirectory* users = nullptr;
  UserCertificates* user_certificates = nullptr;
  AuditLog* audit = nullptr;
  std::function<UserEndpoint()> open_user_endpoint = nullptr;
};

// Returns the minor version in the request's path (41 for "/v1.41/..."), or that of kDefaultApiVersion.
int api_minor_version(const HttpRequest& request);
// `requested` is the version in the request's path, such as "1.43". A path without one is always accepted.
Result<> check_api_version(const std::string& requested);
constexpr const char* kMinApiVersion = "1.24";
constexpr size_t kMaxJsonBody = 4 << 20;

// One request: the HTTP exchange and the path segments that the route's placeholders matched.
struct Call {
  HttpExchange& http;
  std::vector<std::string> args = {};
  std::string node_id = {};            // this node's ID if a manager forwarded the request
  const ApiUser* user = nullptr;       // null for a client with full access
  bool redacts = false;                // reply() does so by itself, and a handler that streams must do it
  std::shared_ptr<void> session = {};  // While it exists, a change of the user ends the request.

  // For the audit log. A denial is recorded in any case.
  bool is_audited = true;
  std::string object = {};
  int relayed_status = 0;  // of the node to which the request was forwarded

  const HttpRequest& request() const { return http.request(); }
  const std::string& arg(size_t i = 0) const { return args.at(i); }
  std::string user_name() const { return user ? user->name : ""; }

  // Sends a whole response, and returns success for the handler to return.
  Task<Result<>> reply(int status, std::string body = "", std::string content_type = "application/json");
  Task<Result<>> reply_json(int status, const Json& body) { return reply(status, dump(body)); }
  Source body_source() {
    return [this] { return http.read_body(); };
  }
  // Returns a token that a disconnect of the client cancels. See HttpExchange::on_close().
  std::shared_ptr<CancelToken> cancel_on_disconnect();
};

// Defines which node serves a route, depending on what its first placeholder names.
enum class RouteScope {
  kLocal,
  kSwarmTasks,  // a container or exec, which may belong to a task on another node
  kSwarmNodes,  // a node
};

class Api {
 public:
  using Handler = std::function<Task<Result<>>(ApiDeps&, Call&)>;
  // Registers the routes of all resources.
  explicit Api(ApiDeps deps);

  enum class Origin {
    kClient,
    kManager,    // A manager has forwarded a client's request.
    kContainer,  // One with the label panal.api=read.
  };
  // Serves one request. If the handler fails or sends nothing, this sends the error or "204 No Content".
  Task<void> handle(HttpExchange& http, Origin origin = Origin::kClient) { return serve(http, origin, {}); }
  Task<void> handle_user(HttpExchange& http, Credential credential) {
    return serve(http, Origin::kClient, std::move(credential));
  }
  // Registers a route. In a pattern such as "/containers/{}/start", "{}" matches one path segment and "{*}"
  // matches one or more. The first matching route wins, and a GET route also matches a HEAD request.
  void route(std::string method, std::string pattern, Permission permission, Handler handler,
             RouteScope scope = RouteScope::kLocal);
  ApiDeps& deps() { return deps_; }

 private:
  struct Route {
    std::string method;
    std::vector<std::string> segments;
    Permission permission;
    Handler handler;
    RouteScope scope;
  };
  Task<void> serve(HttpExchange& http, Origin origin, std::optional<Credential> credential);
  Task<Result<>> route_request(Call& call, Origin origin);
  Json describe_routes() const;
  Task<Result<>> dispatch(const Route& route, Call& call, Origin origin);

  ApiDeps deps_;
  std::vector<Route> routes_;
  uint64_t request_count_ = 0;  // numbers the requests in the debug log
};

// Returns the body of an error response.
std::string error_json(std::string_view message);
// Docker's responses have null in place of many empty lists and maps.
template <class T>
Json null_if_empty(const T& values) {
  return values.empty() ? Json(nullptr) : to_json(values);
}
inline Json null_if_empty(const JsonArray& values) { return values.empty() ? Json(nullptr) : Json(values); }
JsonArray json_array(const auto& values) { return JsonArray(values.begin(), values.end()); }
// Converts Go's name of an architecture to that of uname, which Docker reports in some fields.
std::string uname_architecture(const std::string& architecture);

}  // namespace panal

#include "api/task_proxy.h"
#include "base/host_port.h"
#include "model/swarm_ports.h"

#include <array>

#include "base/text.h"
#include "io/request_head.h"
#include "io/rpc/rpc_byte_stream.h"
#include "node/swarm_node.h"
#include "swarm/control/lookup.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/transport.h"

namespace panal {

static constexpr const char* kProxyMethod = "/panal.Node/Http";
static constexpr size_t kShortIdLength = 12;  // of a container, as clients show it

std::string qualified_exec_id(const Call& call, const std::string& id) {
  return call.node_id.empty() ? id : call.node_id + "." + id;
}

static bool is_exec(const std::vector<std::string>& pattern) { return pattern.front() == "exec"; }

// ---- Locating the container

namespace {

// The location of a task's container, or of an exec in one.
struct TaskLocation {
  std::string name, id;  // as the client wrote it, and as the node knows it; no name for the node itself
  std::string node_id, hostname, address, release;
  bool is_up = false;
  bool serves_newest_api = true;  // false for a node of release 0.6 or earlier
};

Result<TaskLocation> location_on(const Store& store, const std::string& node_id, std::string name,
                                 std::string id) {
  const Node* node = store.node(node_id);
  if (!node) return fail(Code::kNotFound, name + " was on a node that is no longer part of the swarm");
  return TaskLocation{std::move(name),
                      std::move(id),
                      node->meta.id,
                      node->description.hostname,
                      rpc_host(store.cluster.transport, *node),
                      node->description.engine_version,
                      node->state == NodeState::kReady,
                      !is_older(*node, kRelease7)};
}

}  // namespace

// Matches "web.1" and "web.1.ID", and for global services "agent.NODE" with the node's ID or hostname.
static bool has_name(const Store& store, const ClusterTask& task, std::string_view name) {
  if (!name.starts_with(task.service_name) || is_attachment(task)) return false;
  name.remove_prefix(task.service_name.size());
  if (!name.starts_with('.')) return false;
  name.remove_prefix(1);
  // The tasks of a global service have slot 0, and are named after their node.
  const std::string slot = task.slot ? std::to_string(task.slot) : task.node_id;
  if (name == slot || name == slot + "." + task.meta.id) return true;
  const Node* node = task.slot ? nullptr : store.node(task.node_id);
  return node && name == node->description.hostname;
}

// Returns true if `task` is a better match for a name than `best`, which may be null. It prefers a running
// task, then one that has a container, then the newest.
static bool is_better(const ClusterTask& task, const ClusterTask* best) {
  if (!best) return true;
  const auto rank = [](const ClusterTask& task) {
    return std::tuple(task.status.state == TaskState::kRunning, !task.status.container_id.empty(),
                      task.meta.created);
  };
  return rank(task) > rank(*best);
}

// Finds a task by its container's name, or by at least kShortIdLength digits of the container's ID.
static const ClusterTask* find_task_by_container(const Store& store, std::string name) {
  if (name.starts_with('/')) name.erase(0, 1);
  const bool may_be_id = name.size() >= kShortIdLength;
  const ClusterTask* best = nullptr;
  for (const auto& [id, task] : store.tasks)
    if ((may_be_id && task.status.container_id.starts_with(name)) || has_name(store, task, name))
      if (is_better(task, best)) best = &task;
  return best;
}

// Finds the node and the ID of the task container that `name` refers to. An error with an empty message means
// that the name matches no task.
static Result<TaskLocation> locate_container(const Store& store, const std::string& name) {
  const ClusterTask* task = find_task_by_container(store, name);
  if (!task) return fail(Code::kNotFound, "");
  if (task->status.container_id.empty()) {
    const std::string reason = task->status.error.empty() ? task->status.message : task->status.error;
    return fail(Code::kNotFound, "No such container: " + name + " (its task is " +
                                     std::string(name_of(task->status.state)) +
                                     (reason.empty() ? "" : ": " + reason) + ")");
  }
  return location_on(store, task->node_id, name, task->status.container_id);
}

// Parses "NODE.EXEC", which qualified_exec_id() returns. Any other name is an error with an empty message.
static Result<TaskLocation> locate_exec(const Store& store, const std::string& name) {
  const size_t dot = name.find('.');
  if (dot == std::string::npos) return fail(Code::kNotFound, "");
  return location_on(store, name.substr(0, dot), "the exec instance", name.substr(dot + 1));
}

// Returns whether this node knows the container or exec. An error other than "not found" also counts as
// local.
static bool is_local(ApiDeps& deps, const Call& call, const std::vector<std::string>& pattern) {
  const Containers& containers = deps.containers;
  if (is_exec(pattern)) return containers.execs().find(call.arg()).has_value();
  const auto found = containers.find(call.arg());
  return found || found.error().code != Code::kNotFound;
}

// ---- Forwarding

static constexpr int kLastMinorVersionOfRelease6 = 51;

// Builds the request line and headers to forward. The connection closes after the response, because the
// client's next request may be for another node.
static std::string serialize_request_head(const HttpRequest& request, const TaskLocation& location,
                                          const std::string& path) {
  std::string query;
  for (const auto& [name, value] : request.query)
    query += (query.empty() ? "?" : "&") + url_encode(name) + "=" + url_encode(value);
  // The client has negotiated its version with this node. An older node gets the request without one, and
  // serves its own newest version.
  const bool is_too_new =
      !location.serves_newest_api && api_minor_version(request) > kLastMinorVersionOfRelease6;
  const std::string version = request.api_version.empty() || is_too_new ? "" : "/v" + request.api_version;
  RequestHead head(request.method, version + path + query);
  for (const auto& [name, value] : request.headers)
    if (name != "connection") head.add(name, value);
  return head.add("connection", request.headers.contains("upgrade") ? "close, upgrade" : "close").text();
}

// Returns the route's path with `id` in place of its placeholder.
static std::string expand_path(const std::vector<std::string>& pattern, const std::string& id) {
  std::string path;
  for (const auto& part : pattern) path += "/" + (part.starts_with('{') ? url_encode(id) : part);
  return path;
}

namespace {

// Copies bytes in both directions between the client's connection and the RPC to the node, until both have
// ended.
class ProxyPipe {
 public:
  ProxyPipe(Stream& client, RpcStream& call) : client_(client), call_(call), node_(call) {}

  // Sends `head`, the request line and headers, and then copies both directions. Calls `on_failure` if the
  // node sends no response at all.
  Task<void> run(std::string head, std::function<Task<void>(Error)> on_failure) {
    Scope pumps;
    pumps.spawn(pump_request(std::move(head)));
    pumps.spawn(watch_client());
    const auto responded = co_await pump_response();
    if (responded) {
      client_.close_write();
      co_await call_.wait_closed();
    } else {
      co_await on_failure(responded.error());
    }
    client_.close();
    call_.cancel();
    co_await pumps.join();
    co_await node_.join();
  }

 private:
  Task<void> pump_request(std::string head) {
    auto sent = co_await node_.write(head);
    std::string chunk(kChunkBytes, '\0');
    while (sent) {
      const auto size = co_await client_.read(chunk);
      if (!size || *size == 0) break;
      sent = co_await node_.write(std::string_view(chunk).substr(0, *size));
    }
    node_.close_write();
  }
  // Copies the node's response to the client. It fails only if the node sends nothing. After that, the client
  // has part of a response and cannot be sent an error.
  Task<Result<>> pump_response() {
    std::string chunk(kChunkBytes, '\0');
    for (bool first = true;; first = false) {
      const auto size = co_await node_.read(chunk);
      if (first && !size) co_return std::unexpected(size.error());
      if (first && *size == 0) co_return fail(Code::kUnavailable, "no response");
      if (!size || *size == 0) co_return Result<>{};
      if (!co_await client_.write(std::string_view(chunk).substr(0, *size))) co_return Result<>{};
    }
  }
  Task<void> watch_client() {
    co_await client_.wait_for_hangup();
    call_.cancel();
  }

  static constexpr size_t kChunkBytes = 32 << 10;
  Stream& client_;
  RpcStream& call_;
  RpcByteStream node_;
};

}  // namespace

// Returns an error such as "web.1 is on node pi, which is down", or "node pi is down".
static Error unavailable_node(const TaskLocation& location, const std::string& state) {
  const std::string node = "node " + location.hostname;
  return {Code::kUnavailable,
          (location.name.empty() ? node : location.name + " is on " + node + ", which") + " is " + state};
}

// Turns a failure to reach the task's node into the error for the client.
static Error node_error(const TaskLocation& location, const Error& cause) {
  if (cause.code == Code::kUnsupported)
    return {
        cause.code,
        "node " + location.hostname + " runs Panal " + location.release +
            ", which does not accept forwarded task requests: upgrade it, or run the command on that node"};
  return unavailable_node(location, "not responding: " + cause.message);
}

// Opens an RPC stream to the task's node, takes over the client's connection, and relays bytes between the
// two.
static Task<Result<>> forward_request(ApiDeps& deps, Call& call, TaskLocation location,
                                      const std::vector<std::string>& pattern) {
  if (!location.is_up) co_return fail(unavailable_node(location, "down"));
  std::string head = serialize_request_head(call.request(), location, expand_path(pattern, location.id));
  auto opened =
      co_await deps.swarm.transport().open(HostPort{location.address, kPeerPort}.text(), kProxyMethod);
  if (!opened) co_return fail(node_error(location, opened.error()));
  ProxyPipe pipe(*call.http.take_connection(), **opened);
  const auto send_failure = [&](const Error& cause) -> Task<void> {
    const Error error = node_error(location, cause);
    co_await call.http.reply(http_status(error.code), error_json(error.message));
  };
  co_await pipe.run(std::move(head), send_failure);
  co_return Result<>{};
}

Task<Result<bool>> forward_to_task(ApiDeps& deps, Call& call, const std::vector<std::string>& pattern) {
  SwarmNode& swarm = deps.swarm;
  const ManagerPtr manager = swarm.manager();
  if (!manager || is_local(deps, call, pattern)) co_return false;
  const auto location = is_exec(pattern) ? locate_exec(manager->store(), call.arg())
                                         : locate_container(manager->store(), call.arg());
  if (!location && location.error().message.empty())
    co_return false;  // not a task, so the usual error applies
  if (!location) co_return std::unexpected(location.error());
  // The task is local, but the client has used a name that only the swarm knows, such as "web.1".
  if (location->node_id == swarm.node_id()) {
    call.args.front() = location->id;
    co_return false;
  }
  CO_TRYV(co_await forward_request(deps, call, *location, pattern));
  co_return true;
}

Task<Result<bool>> forward_to_node(ApiDeps& deps, Call& call, const std::vector<std::string>& pattern,
                                   Api::Origin origin) {
  if (call.arg() == deps.swarm.node_id()) co_return false;
  if (origin == Api::Origin::kManager)
    co_return fail(Code::kUnavailable, "another node has the address of node " + call.arg());
  CO_TRY(const ManagerPtr manager, deps.swarm.require_manager());
  CO_TRY(const Node* node, control::find_node(manager->store(), call.arg()));
  if (node->meta.id == deps.swarm.node_id()) co_return false;
  CO_TRY(TaskLocation location, location_on(manager->store(), node->meta.id, "", node->meta.id));
  CO_TRYV(co_await forward_request(deps, call, std::move(location), pattern));
  co_return true;
}

// ---- Serving forwarded requests

static Result<> check_task_container(const Containers& containers, const std::string& id) {
  TRY(const LivePtr live, containers.find(id));
  if (live->record.managed_by_swarm) return {};
  return fail(Code::kForbidden, "container " + id + " does not belong to a swarm task");
}

Result<> check_forwarded_request(ApiDeps& deps, const Call& call, const std::vector<std::string>& pattern) {
  const Containers& containers = deps.containers;
  if (!is_exec(pattern)) return check_task_container(containers, call.arg());
  TRY(const auto exec, containers.execs().find(call.arg()));
  return check_task_container(containers, exec->container_id);
}

Result<> reject_forwarded_request(const Call& call) {
  return fail(Code::kForbidden,
              "requests for " + call.request().path + " cannot be forwarded from another node");
}

// Serves HTTP on an RPC stream from a manager, as if the stream were a client's connection. `remote` is the
// manager's address.
static Task<Result<>> serve_forwarded_request(Api& api, std::string remote, RpcStream& call) {
  RpcByteStream bytes(call);
  const std::function<Task<void>(HttpExchange&)> handler = [&api](HttpExchange& http) {
    return api.handle(http, Api::Origin::kManager);
  };
  co_await api.deps().serve_http(bytes, std::move(remote), handler);
  bytes.close_write();
  bytes.close();
  co_await bytes.join();
  co_return Result<>{};
}

void serve_forwarded_task_requests(Api& api) {
  api.deps().swarm.transport().serve_stream(kProxyMethod, {"manager"}, [&api](Peer peer, RpcStream& call) {
    return serve_forwarded_request(api, std::move(peer.address), call);
  });
}

}  // namespace panal

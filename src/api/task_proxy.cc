#include "api/task_proxy.h"
#include "base/host_port.h"
#include "model/swarm_ports.h"

#include <array>

#include "api/http_relay.h"
#include "base/text.h"
#include "node/swarm_node.h"
#include "swarm/control/lookup.h"
#include "swarm/transport.h"

namespace panal {

static constexpr const char* kTaskProxy = "/panal.Node/Http";
static constexpr const char* kEngineProxy = "/panal.Node/Engine";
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
  std::string node_id, hostname, address;
  bool is_up = false;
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
                      node->state == NodeState::kReady};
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

const ClusterTask* find_task_by_container(const Store& store, std::string name) {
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

// Returns the route's path with `id` in place of its placeholder.
static std::string expand_path(const std::vector<std::string>& pattern, const std::string& id) {
  std::string path;
  for (const auto& part : pattern) path += "/" + (part.starts_with('{') ? url_encode(id) : part);
  return path;
}

// Returns an error such as "web.1 is on node pi, which is down", or "node pi is down".
static Error unavailable_node(const TaskLocation& location, const std::string& state) {
  const std::string node = "node " + location.hostname;
  return {Code::kUnavailable,
          (location.name.empty() ? node : location.name + " is on " + node + ", which") + " is " + state};
}

// Turns a failure to reach the task's node into the error for the client.
static Error node_error(const TaskLocation& location, const Error& cause) {
  return unavailable_node(location, "not responding: " + cause.message);
}

// Opens an RPC stream to the task's node, takes over the client's connection, and relays bytes between the
// two.
static Task<Result<>> forward_request(ApiDeps& deps, Call& call, TaskLocation location, const char* method,
                                      std::string path) {
  if (!location.is_up) co_return fail(unavailable_node(location, "down"));
  const ApiUser* user = call.user && call.user->role != UserRole::kAdmin ? call.user : nullptr;
  std::string head = relayed_request_head(call.request(), call.request().api_version, path, user);
  auto opened = co_await deps.swarm.transport().open(HostPort{location.address, kPeerPort}.text(), method);
  if (!opened) co_return fail(node_error(location, opened.error()));
  co_await relay_request(deps.loop, call, **opened, std::move(head), std::bind_front(node_error, location));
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
  CO_TRYV(co_await forward_request(deps, call, *location, kTaskProxy, expand_path(pattern, location->id)));
  co_return true;
}

// Returns nullopt if `name` refers to this node.
static Result<std::optional<TaskLocation>> locate_node(ApiDeps& deps, const std::string& name,
                                                       Api::Origin origin) {
  if (name == deps.swarm.node_id()) return std::nullopt;
  if (origin == Api::Origin::kManager)
    return fail(Code::kUnavailable, "another node has the address of node " + name);
  TRY(const ManagerPtr manager, deps.swarm.require_manager());
  TRY(const Node* node, control::find_node(manager->store(), name));
  if (node->meta.id == deps.swarm.node_id()) return std::nullopt;
  TRY(TaskLocation location, location_on(manager->store(), node->meta.id, "", node->meta.id));
  return location;
}

Task<Result<bool>> forward_to_node(ApiDeps& deps, Call& call, const std::vector<std::string>& pattern,
                                   Api::Origin origin) {
  CO_TRY(const auto location, locate_node(deps, call.arg(), origin));
  if (!location) co_return false;
  CO_TRYV(co_await forward_request(deps, call, *location, kTaskProxy, expand_path(pattern, location->id)));
  co_return true;
}

Task<Result<bool>> forward_to_engine(ApiDeps& deps, Call& call, std::string name, Api::Origin origin) {
  // A manager looks up its hostname in the store, because another node may have the same one.
  const bool is_own_name = name == deps.system_info.node_name || name == deps.system_info.id;
  if (name == "self" || (is_own_name && !deps.swarm.manager())) co_return false;
  CO_TRY(const auto location, locate_node(deps, name, origin));
  if (!location) co_return false;

  std::vector<std::string> segments = split(call.request().path, '/');
  constexpr size_t kNodeSegment = 3;  // of "/panal/nodes/NODE"
  segments.at(kNodeSegment) = location->id;
  for (std::string& segment : segments) segment = url_encode(segment);
  CO_TRYV(co_await forward_request(deps, call, *location, kEngineProxy, join(segments, "/")));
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
  co_await serve_relayed_request(api.deps(), call, std::move(remote), [&api](HttpExchange& http) {
    return api.handle(http, Api::Origin::kManager);
  });
  co_return Result<>{};
}

void serve_forwarded_task_requests(Api& api) {
  for (const char* method : {kTaskProxy, kEngineProxy})
    api.deps().swarm.transport().serve_stream(method, {"manager"}, [&api](Peer peer, RpcStream& call) {
      return serve_forwarded_request(api, std::move(peer.address), call);
    });
}

}  // namespace panal

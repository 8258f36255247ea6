#include "api/cluster/task_proxy.h"
#include "base/host_port.h"
#include "model/swarm_ports.h"

#include <array>

#include "base/text.h"
#include "io/rpc/rpc_byte_stream.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr const char* kMethod = "/panal.Node/Http";
static constexpr size_t kShortestId = 12;  // of a container, as clients show it

std::string exec_name(const Call& call, const std::string& id) {
  return call.node.empty() ? id : call.node + "." + id;
}

static bool is_exec(const std::vector<std::string>& pattern) { return pattern.front() == "exec"; }

// ---- where it is

namespace {

/// A container of a task, or an exec in one.
struct Place {
  std::string name, id;  // as the client has said it; as its node knows it
  std::string node_id, node, address, release;
  bool is_up = false;
};

Result<Place> place_on(const Store& store, const std::string& node_id, std::string name, std::string id) {
  const Node* n = store.node(node_id);
  if (!n) return fail(Code::kNotFound, name + " was on a node that is no longer part of the swarm");
  return Place{std::move(name),
               std::move(id),
               n->meta.id,
               n->description.hostname,
               n->address,
               n->description.engine_version,
               n->state == NodeState::kReady};
}

}  // namespace

/// "web.1", "web.1.ID"; of global services "agent.NODE", by the node's id or name.
static bool is_named(const Store& store, const ClusterTask& t, std::string_view wanted) {
  if (!wanted.starts_with(t.service_name) || is_attachment(t)) return false;
  wanted.remove_prefix(t.service_name.size());
  if (!wanted.starts_with('.')) return false;
  wanted.remove_prefix(1);
  const std::string slot = t.slot ? std::to_string(t.slot) : t.node_id;
  if (wanted == slot || wanted == slot + "." + t.meta.id) return true;
  const Node* n = t.slot ? nullptr : store.node(t.node_id);
  return n && wanted == n->description.hostname;
}

/// Of a slot's tasks the one that runs, else the newest that has a container, else the newest.
static bool is_better(const ClusterTask& t, const ClusterTask* than) {
  if (!than) return true;
  const auto rank = [](const ClusterTask& task) {
    return std::tuple(task.status.state == TaskState::kRunning, !task.status.container_id.empty(),
                      task.meta.created);
  };
  return rank(t) > rank(*than);
}

static const ClusterTask* task_called(const Store& store, std::string wanted) {
  if (wanted.starts_with('/')) wanted.erase(0, 1);
  const bool may_be_id = wanted.size() >= kShortestId;
  const ClusterTask* best = nullptr;
  for (const auto& [id, t] : store.tasks)
    if ((may_be_id && t.status.container_id.starts_with(wanted)) || is_named(store, t, wanted))
      if (is_better(t, best)) best = &t;
  return best;
}

static Result<Place> container_place(const Store& store, const std::string& wanted) {
  const ClusterTask* t = task_called(store, wanted);
  if (!t) return fail(Code::kNotFound, "");
  if (t->status.container_id.empty()) {
    const std::string reason = t->status.error.empty() ? t->status.message : t->status.error;
    return fail(Code::kNotFound, "No such container: " + wanted + " (its task is " +
                                     std::string(name_of(t->status.state)) +
                                     (reason.empty() ? "" : ": " + reason) + ")");
  }
  return place_on(store, t->node_id, wanted, t->status.container_id);
}

static Result<Place> exec_place(const Store& store, const std::string& wanted) {
  const size_t dot = wanted.find('.');
  if (dot == std::string::npos) return fail(Code::kNotFound, "");
  return place_on(store, wanted.substr(0, dot), "the exec instance", wanted.substr(dot + 1));
}

static bool is_here(Api& api, const Call& call, const std::vector<std::string>& pattern) {
  const Containers& containers = api.parts().containers;
  if (is_exec(pattern)) return containers.find_exec(call.arg()).has_value();
  const auto found = containers.find(call.arg());
  return found || found.error().code != Code::kNotFound;
}

// ---- the way there

/// The request's head as it goes on. The connection ends with the answer, since what the client asks next may
/// be for somebody else.
static std::string head_of(const HttpRequest& r, const std::string& path) {
  std::string query;
  for (const auto& [name, value] : r.query)
    query += (query.empty() ? "?" : "&") + url_encode(name) + "=" + url_encode(value);
  const std::string version = r.api_version.empty() ? "" : "/v" + r.api_version;
  std::string out = r.method + " " + version + path + query + " HTTP/1.1\r\n";
  for (const auto& [name, value] : r.headers)
    if (name != "connection") out += name + ": " + value + "\r\n";
  return out + "connection: close" + (r.headers.contains("upgrade") ? ", upgrade" : "") + "\r\n\r\n";
}

static std::string path_of(const std::vector<std::string>& pattern, const std::string& id) {
  std::string path;
  for (const auto& part : pattern) path += "/" + (part.starts_with('{') ? url_encode(id) : part);
  return path;
}

namespace {

/// The client's connection and the call to the node, joined until both have ended.
class Passage {
 public:
  Passage(Stream& client, RpcStream& call) : client_(client), call_(call), node_(call) {}

  /// Fails where the node has not answered at all.
  Task<Result<>> run(std::string head) {
    Scope ways;
    ways.spawn(up(std::move(head)));
    ways.spawn(watch());
    const auto answered = co_await down();
    if (answered) {
      client_.close_write();
      co_await call_.ended();
    } else if (on_failure) {
      co_await on_failure(answered.error());
    }
    client_.close();
    call_.cancel();
    co_await ways.join();
    co_await node_.join();
    co_return Result<>{};
  }
  std::function<Task<void>(Error)> on_failure;

 private:
  Task<void> up(std::string head) {
    auto sent = co_await node_.write(head);
    std::string chunk(kChunk, '\0');
    while (sent) {
      const auto n = co_await client_.read(chunk);
      if (!n || *n == 0) break;
      sent = co_await node_.write(std::string_view(chunk).substr(0, *n));
    }
    node_.close_write();
  }
  Task<Result<>> down() {
    std::string chunk(kChunk, '\0');
    for (bool first = true;; first = false) {
      const auto n = co_await node_.read(chunk);
      if (first && !n) co_return std::unexpected(n.error());
      if (first && *n == 0) co_return fail(Code::kUnavailable, "no response");
      if (!n || *n == 0) co_return Result<>{};
      if (!co_await client_.write(std::string_view(chunk).substr(0, *n))) co_return Result<>{};
    }
  }
  Task<void> watch() {
    co_await client_.hung_up();
    call_.cancel();
  }

  static constexpr size_t kChunk = 32 << 10;
  Stream& client_;
  RpcStream& call_;
  CallBytes node_;
};

}  // namespace

static Error without_node(const Place& place, const Error& why) {
  if (why.code == Code::kUnsupported)
    return {
        why.code,
        "node " + place.node + " runs Panal " + place.release +
            ", which does not accept forwarded task requests: upgrade it, or run the command on that node"};
  return {Code::kUnavailable,
          place.name + " is on node " + place.node + ", which is not responding: " + why.message};
}

static Task<Result<>> pass_on(Api& api, Call& call, Place place, std::string head) {
  auto opened =
      co_await api.parts().swarm->transport().open(HostPort{place.address, kPeerPort}.text(), kMethod);
  if (!opened) co_return fail(without_node(place, opened.error()));
  Passage passage(*call.http.pass_on(), **opened);
  passage.on_failure = [&](const Error& why) -> Task<void> {
    const Error error = without_node(place, why);
    co_await call.http.reply(http_status(error.code), error_json(error.message));
  };
  co_return co_await passage.run(std::move(head));
}

Task<Result<bool>> pass_to_task(Api& api, Call& call, const std::vector<std::string>& pattern) {
  SwarmNode& swarm = *api.parts().swarm;
  const ManagerPtr manager = swarm.manager();
  if (!manager || is_here(api, call, pattern)) co_return false;
  const auto place = is_exec(pattern) ? exec_place(manager->store(), call.arg())
                                      : container_place(manager->store(), call.arg());
  if (!place && place.error().message.empty()) co_return false;  // as if there were no swarm
  if (!place) co_return std::unexpected(place.error());
  if (place->node_id == swarm.node_id()) {
    call.args.front() = place->id;
    co_return false;
  }
  if (!place->is_up)
    co_return fail(Code::kUnavailable, place->name + " is on node " + place->node + ", which is down");
  CO_TRYV(co_await pass_on(api, call, *place, head_of(call.request(), path_of(pattern, place->id))));
  co_return true;
}

// ---- on the container's node

static Result<> is_of_task(const Containers& containers, const std::string& id) {
  TRY(const LivePtr live, containers.find(id));
  if (live->c.config.labels.contains("com.docker.swarm.task.id")) return {};
  return fail(Code::kForbidden, "container " + id + " does not belong to a swarm task");
}

Result<> check_of_task(Api& api, const Call& call, const std::vector<std::string>& pattern) {
  const Containers& containers = api.parts().containers;
  if (!is_exec(pattern)) return is_of_task(containers, call.arg());
  TRY(const auto exec, containers.find_exec(call.arg()));
  return is_of_task(containers, exec->container_id);
}

Result<> not_of_tasks(const Call& call) {
  return fail(Code::kForbidden,
              "requests for " + call.request().path + " cannot be forwarded from another node");
}

static Task<Result<>> serve(Api& api, std::string remote, RpcStream& call) {
  CallBytes bytes(call);
  const std::function<Task<void>(HttpExchange&)> handler = [&api](HttpExchange& http) {
    return api.handle(http, Api::From::kManager);
  };
  co_await api.parts().serve_http(bytes, std::move(remote), handler);
  bytes.close_write();
  bytes.close();
  co_await bytes.join();
  co_return Result<>{};
}

void add_task_request_routes(Api& api) {
  api.parts().swarm->transport().serve_stream(kMethod, {"manager"}, [&api](Peer peer, RpcStream& call) {
    return serve(api, std::move(peer.address), call);
  });
}

}  // namespace panal

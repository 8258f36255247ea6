// Tracks which servers the proxy's workers may still send requests to. It derives the changes that give the
// current worker the desired servers, and decides which tables the node may acknowledge: those whose removed
// tasks get no more requests. This code does no I/O.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/proxy_host.h"
#include "swarm/http_ingress/route.h"

namespace panal {

constexpr const char* kUpstreamServerId = "upstream";

// One port of a task or of a standalone container.
struct ProxyServer {
  std::string task_id;  // For a standalone container, its short ID, and for an upstream kUpstreamServerId.
  ProxyTarget target;
  RouteProtocol protocol = RouteProtocol::kHttp1;
  auto operator<=>(const ProxyServer&) const = default;
};
// A server's name in HAProxy holds all of its fields, so that a restarted daemon can recover them.
std::string server_name(const ProxyServer& server);
std::optional<ProxyServer> parse_server_name(const std::string& name);

using ServersByBackend = std::map<std::string, std::set<ProxyServer>>;

struct ServerChange {
  enum class Kind { kAdd, kEnable, kDisable, kDelete };
  Kind kind;
  std::string backend;
  ProxyServer server;
};

// Requests in flight, such as WebSockets, delay the removal of their task by at most this long.
constexpr Duration kRequestDrainTimeout = 5s;
// After a reload, the old worker cannot be changed, and forwards one more request from each idle connection.
// This is the keep-alive timeout of those connections, plus time for their last request.
constexpr Duration kOldWorkerDrainTime = 17s;

class ServerTracker {
 public:
  // ---- What the proxy has

  // Forgets the servers of the current worker, which has these backends.
  void reset_worker(const std::set<std::string>& backends);
  // Records a change that HAProxy has made. A server that it disables counts as busy, and recording that
  // again restarts the delay before its deletion.
  void record(const ServerChange& change, MonoTime now);
  // Records that the backend's disabled servers have no requests in flight, except for `busy`.
  void record_busy_servers(const std::string& backend, const std::set<ProxyServer>& busy);
  // Records that a reload is about to replace the worker `pid`, which keeps the current servers.
  void retire_worker(int pid, MonoTime now);
  void forget_old_workers_except(const std::set<int>& running);

  // ---- Decisions

  // Returns the changes in an order in which no backend is left without servers unnecessarily. Backends that
  // the current worker lacks need a reload, and are skipped.
  std::vector<ServerChange> reconcile(const ServersByBackend& desired, MonoTime now) const;
  // Updates the draining servers, once the current worker follows the tables with the index `index`.
  void update_drains(const ServersByBackend& desired, uint64_t index, MonoTime now);

  // Returns the index of the newest tables whose removed servers have all drained. The node acknowledges no
  // newer ones.
  uint64_t drained_index() const;
  bool is_draining() const { return !draining_.empty(); }
  // Returns the servers that may have requests in flight, or may receive new ones.
  std::set<ProxyServer> servers_in_use(MonoTime now) const;
  // Returns the backends that have a busy disabled server. The caller polls them for record_busy_servers().
  std::set<std::string> busy_backends() const;
  // Returns for how long an old worker may still forward requests.
  Duration old_worker_time_left(MonoTime now) const;

 private:
  struct State {
    std::optional<MonoTime> disabled_at;
    bool is_busy = false;  // It is disabled, and may still have requests in flight.
  };
  struct OldWorker {
    std::set<ProxyServer> servers;
    MonoTime drained_at;
  };
  std::set<ProxyServer> current_worker_servers(MonoTime now) const;

  std::map<std::string, std::map<ProxyServer, State>> backends_;  // Of the current worker.
  std::map<int, OldWorker> old_workers_;                          // By PID.
  // The servers that are in use but not desired, each with the index of the last tables that had it.
  std::map<ProxyServer, uint64_t> draining_;
  uint64_t index_ = 0;
};

}  // namespace panal

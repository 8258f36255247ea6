#include "agent/http_ingress/proxy_servers.h"

namespace panal {

RouteServer as_route_server(const ProxyServer& server) {
  return {server_name(server), server.target.address, server.target.port, server.protocol};
}

void ProxyServers::reset() {
  tracker_ = {};
  is_known_ = false;
  needs_read_ = true;
}

Task<Result<>> ProxyServers::refresh() {
  if (!is_known_) CO_TRYV(co_await adopt());
  if (needs_read_) CO_TRYV(co_await read_servers());
  co_return Result<>{};
}

Task<Result<>> ProxyServers::reconcile(const ServersByBackend& desired, uint64_t index) {
  needs_read_ = true;  // Stays set if a command fails.
  for (ServerChange& change : tracker_.reconcile(desired, loop_.now()))
    CO_TRYV(co_await apply(std::move(change)));
  CO_TRYV(co_await poll_drains());
  needs_read_ = false;

  tracker_.update_drains(desired, index, loop_.now());
  co_return Result<>{};
}

// Reads the servers and the old workers of a container for the first time. An earlier daemon may have
// reloaded a moment ago, so old workers count as retired just now.
Task<Result<>> ProxyServers::adopt() {
  CO_TRY(const ProxyProcesses processes, co_await haproxy_.processes());
  CO_TRYV(co_await read_servers());
  for (const int pid : processes.old_workers) tracker_.retire_worker(pid, loop_.now());
  is_known_ = true;
  co_return Result<>{};
}

Task<Result<>> ProxyServers::read_servers() {
  CO_TRY(const auto stats, co_await haproxy_.backend_and_server_stats());
  std::set<std::string> backends;
  for (const ProxyStat& stat : stats) backends.insert(stat.backend);
  tracker_.reset_worker(backends);
  for (const ProxyStat& stat : stats)
    if (const auto server = parse_server_name(stat.server)) {
      const auto kind = stat.is_disabled ? ServerChange::Kind::kDisable : ServerChange::Kind::kEnable;
      tracker_.record({kind, stat.backend, *server}, loop_.now());
    }
  needs_read_ = false;
  co_return Result<>{};
}

Task<Result<>> ProxyServers::apply(ServerChange change) {
  const std::string server = change.backend + "/" + server_name(change.server);
  switch (change.kind) {
    case ServerChange::Kind::kAdd:
      CO_TRYV(co_await haproxy_.add_server(server, server_arguments(as_route_server(change.server))));
      break;
    case ServerChange::Kind::kEnable:
      CO_TRYV(co_await haproxy_.enable_server(server));
      break;
    case ServerChange::Kind::kDisable:
      CO_TRYV(co_await haproxy_.disable_server(server));
      break;
    case ServerChange::Kind::kDelete:
      // The deletion fails if the server still has idle connections. Recording it as just disabled delays the
      // next attempt.
      if (!co_await haproxy_.delete_server(server)) change.kind = ServerChange::Kind::kDisable;
      break;
  }
  tracker_.record(change, loop_.now());
  co_return Result<>{};
}

// Asks HAProxy which disabled servers still have requests in flight, and which old workers still run.
Task<Result<>> ProxyServers::poll_drains() {
  for (const std::string& backend : tracker_.busy_backends()) {
    CO_TRY(const auto stats, co_await haproxy_.server_stats(backend));
    std::set<ProxyServer> busy;
    for (const ProxyStat& stat : stats)
      if (const auto server = parse_server_name(stat.server); server && stat.active_requests > 0)
        busy.insert(*server);
    tracker_.record_busy_servers(backend, busy);
  }
  if (tracker_.old_worker_time_left(loop_.now()) > 0s) {
    CO_TRY(const ProxyProcesses processes, co_await haproxy_.processes());
    tracker_.forget_old_workers_except(processes.old_workers);
  }
  co_return Result<>{};
}

Task<Result<>> ProxyServers::retire_worker() {
  CO_TRY(const ProxyProcesses processes, co_await haproxy_.processes());
  retired_pid_ = processes.worker;
  tracker_.retire_worker(retired_pid_, loop_.now());
  needs_read_ = true;
  co_return Result<>{};
}

}  // namespace panal

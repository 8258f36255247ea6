#include "agent/http_ingress/server_tracker.h"

#include <algorithm>
#include <cctype>

#include "base/text.h"
#include "network/ipv4.h"

namespace panal {

// HAProxy 2.6 can crash if a server is deleted while a finished request still refers to it.
static constexpr Duration kServerDeleteDelay = 60s;
static constexpr size_t kMaxUnusedBackendChanges = 32;
static constexpr std::pair<RouteProtocol, std::string_view> kProtocolSuffixes[] = {
    {RouteProtocol::kH2c, "_h2c"},
    {RouteProtocol::kHttps, "_tls"},
    {RouteProtocol::kHttpsHttp1, "_tls1"},
    {RouteProtocol::kVerifiedHttps, "_tlsv"}};

std::string server_name(const ProxyServer& server) {
  std::string name = server.task_id + "_" + server.target.address + "_" + std::to_string(server.target.port);
  for (const auto& [protocol, suffix] : kProtocolSuffixes)
    if (server.protocol == protocol) name += suffix;
  return name;
}

// The format is TASK_ADDRESS_PORT, with a suffix for any protocol but HTTP/1.1.
std::optional<ProxyServer> parse_server_name(const std::string& name) {
  RouteProtocol protocol = RouteProtocol::kHttp1;
  for (const auto& [candidate, suffix] : kProtocolSuffixes)
    if (name.ends_with(suffix)) protocol = candidate;
  std::vector<std::string> parts = split(name, '_');
  if (protocol != RouteProtocol::kHttp1) parts.pop_back();
  if (parts.size() != 3 || !parse_ip4(parts[1])) return std::nullopt;
  const int64_t port = parse_int(parts[2]).value_or(0);
  const auto is_alphanumeric = [](unsigned char c) { return std::isalnum(c) != 0; };
  if (port < 1 || port > UINT16_MAX || !std::ranges::all_of(parts[0], is_alphanumeric)) return std::nullopt;
  return ProxyServer{parts[0], {parts[1], static_cast<uint16_t>(port)}, protocol};
}

// ---- What the proxy has

void ServerTracker::reset_worker(const std::set<std::string>& backends) {
  backends_.clear();
  for (const std::string& backend : backends) backends_.try_emplace(backend);
}

void ServerTracker::record(const ServerChange& change, MonoTime now) {
  auto& servers = backends_[change.backend];
  // HAProxy adds a server in the disabled state, so kAdd differs from kDisable only in having no requests.
  if (change.kind == ServerChange::Kind::kDelete)
    servers.erase(change.server);
  else if (change.kind == ServerChange::Kind::kEnable)
    servers[change.server] = {};
  else
    servers[change.server] = {.disabled_at = now, .is_busy = change.kind == ServerChange::Kind::kDisable};
}

void ServerTracker::record_busy_servers(const std::string& backend, const std::set<ProxyServer>& busy) {
  for (auto& [server, state] : backends_[backend]) state.is_busy = state.is_busy && busy.contains(server);
}

void ServerTracker::retire_worker(int pid, MonoTime now) {
  old_workers_[pid] = {current_worker_servers(now), now + kOldWorkerDrainTime};
}

void ServerTracker::forget_old_workers_except(const std::set<int>& running) {
  std::erase_if(old_workers_, [&](const auto& worker) { return !running.contains(worker.first); });
}

// ---- Decisions

std::vector<ServerChange> ServerTracker::reconcile(const ServersByBackend& desired, MonoTime now) const {
  using Kind = ServerChange::Kind;
  std::set<std::string> desired_tasks;
  for (const auto& [backend, servers] : desired)
    for (const ProxyServer& server : servers) desired_tasks.insert(server.task_id);

  std::vector<ServerChange> changes;
  for (const auto& [backend, current] : backends_) {
    const auto wanted = desired.find(backend);
    if (wanted != desired.end())
      for (const ProxyServer& server : wanted->second) {
        const auto known = current.find(server);
        if (known == current.end()) changes.push_back({Kind::kAdd, backend, server});
        if (known == current.end() || known->second.disabled_at)
          changes.push_back({Kind::kEnable, backend, server});
      }

    for (const auto& [server, state] : current) {
      // A desired server stays. So does any server of a desired task in a backend that is no longer desired,
      // because that backend may belong to a renamed route, and must serve until the next reload drops it.
      if (wanted == desired.end() ? desired_tasks.contains(server.task_id) : wanted->second.contains(server))
        continue;
      if (!state.disabled_at)
        changes.push_back({Kind::kDisable, backend, server});
      else if (!state.is_busy && now - *state.disabled_at >= kServerDeleteDelay)
        changes.push_back({Kind::kDelete, backend, server});
    }
  }

  // Thousands of removed routes must not delay the others, so their servers go last, and a few at a time.
  // Until then, they count as in use.
  const auto unused = std::ranges::stable_partition(changes, [&desired](const ServerChange& change) {
    const auto wanted = desired.find(change.backend);
    return wanted != desired.end() && !wanted->second.empty();
  });
  changes.resize(changes.size() - unused.size() + std::min(unused.size(), kMaxUnusedBackendChanges));
  return changes;
}

void ServerTracker::update_drains(const ServersByBackend& desired, uint64_t index, MonoTime now) {
  std::erase_if(old_workers_, [&](const auto& worker) { return worker.second.drained_at <= now; });
  std::set<ProxyServer> removed = servers_in_use(now);
  for (const auto& [backend, servers] : desired)
    for (const ProxyServer& server : servers) removed.erase(server);

  std::erase_if(draining_, [&](const auto& entry) { return !removed.contains(entry.first); });
  // `index_` is still that of the previous tables, which are the last that had a newly removed server.
  for (const ProxyServer& server : removed) draining_.try_emplace(server, index_);
  index_ = index;
}

uint64_t ServerTracker::drained_index() const {
  uint64_t index = index_;
  for (const auto& [server, last_index] : draining_) index = std::min(index, last_index);
  return index;
}

// Returns the current worker's enabled servers, and the busy ones that were disabled less than
// kRequestDrainTimeout ago.
std::set<ProxyServer> ServerTracker::current_worker_servers(MonoTime now) const {
  std::set<ProxyServer> in_use;
  for (const auto& [backend, servers] : backends_)
    for (const auto& [server, state] : servers)
      if (!state.disabled_at || (state.is_busy && now - *state.disabled_at < kRequestDrainTimeout))
        in_use.insert(server);
  return in_use;
}

std::set<ProxyServer> ServerTracker::servers_in_use(MonoTime now) const {
  std::set<ProxyServer> in_use = current_worker_servers(now);
  for (const auto& [pid, worker] : old_workers_)
    if (now < worker.drained_at) in_use.insert(worker.servers.begin(), worker.servers.end());
  return in_use;
}

std::set<std::string> ServerTracker::busy_backends() const {
  std::set<std::string> busy;
  for (const auto& [backend, servers] : backends_)
    if (std::ranges::any_of(servers, [](const auto& entry) { return entry.second.is_busy; }))
      busy.insert(backend);
  return busy;
}

Duration ServerTracker::old_worker_time_left(MonoTime now) const {
  Duration longest{};
  for (const auto& [pid, worker] : old_workers_)
    if (!worker.servers.empty()) longest = std::max<Duration>(longest, worker.drained_at - now);
  return longest;
}

}  // namespace panal

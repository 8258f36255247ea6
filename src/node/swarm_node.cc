#include "node/swarm_node.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "ca/join_token.h"
#include "network/address.h"
#include "node/join_messages.h"
#include "node/swarm_info.h"

namespace panal {

static constexpr size_t kMaxTables = 256 << 20;

std::string SwarmNode::join_token(NodeRole role) const {
  if (!manager_) return {};
  const auto& cluster = manager_->store().cluster;
  auto fingerprint = deps_.crypto.fingerprint(cluster.ca_certificate);
  return fingerprint ? make_join_token(*fingerprint, role == NodeRole::kManager ? cluster.manager_secret
                                                                                : cluster.worker_secret)
                     : "";
}

Result<> SwarmNode::start_listening() {
  if (!handlers_registered_) {
    handlers_registered_ = true;
    deps_.transport.set_roster(roster_);
    if (deps_.images) {
      deps_.images->authorize_worker = [this](std::string node_id, ImagePeers::ImageNames names) {
        return check_node_needs_image(std::move(node_id), std::move(names));
      };
      deps_.images->serve();
    }
    register_rpc_handlers();
  }
  if (listening_as_ == identity_.role) return {};
  deps_.transport.stop_listening();
  listening_as_.reset();
  const auto configured = parse_host_port(identity_.listen, kManagementPort);
  HostPort listen = configured.value_or(HostPort{"0.0.0.0", kManagementPort});
  const bool is_ipv6 = identity_.address.find(':') != std::string::npos;
  if (is_ipv6 && is_unspecified_ip(listen.host)) listen.host = "::";  // Listen on both address families.
  TRYV(deps_.transport.listen(listen.host, kPeerPort));
  if (identity_.role == NodeRole::kManager) TRYV(deps_.transport.listen(listen.host, listen.port));
  listening_as_ = identity_.role;
  return {};
}

Result<> SwarmNode::start_manager(Manager::StartMode mode) {
  raft::Settings settings;
  settings.id = identity_.raft_id;
  settings.address = manager_address();
  settings.seed = static_cast<uint32_t>(deps_.entropy.number());
  settings.election_ms = kElectionMs;
  settings.heartbeat_ms = kHeartbeatMs;
  const auto make_core = deps_.make_core;
  Manager::Deps parts{deps_.loop,
                      deps_.entropy,
                      deps_.transport,
                      deps_.open_disk(deps_.dir + "/raft", *deps_.vault),
                      [make_core, settings] { return make_core(settings); },
                      identity_.raft_id,
                      identity_.node_id,
                      settings.address,
                      deps_.retention,
                      deps_.heartbeat_scale_nodes};
  parts.address_of = [this](const Peer& peer) {
    for (const auto& [id, address] : identity_.managers)
      if (id == peer.node_id) return address;
    return HostPort{peer.address, kManagementPort}.text();
  };
  parts.resolve_digest = resolve_digest;
  manager_ = std::make_shared<Manager>(std::move(parts));
  manager_->on_applied = [this](const Store& store) {
    reconcile_autolock(store.cluster);
    if (on_applied) on_applied(store);
  };
  manager_->on_command = [this](const Store& store, const Command* command) {
    if (on_command) on_command(store, command);
  };
  auto started = manager_->start(mode);
  if (!started) manager_.reset();
  return started;
}

std::vector<std::string> SwarmNode::manager_addresses() const {
  std::vector<std::string> out;
  if (lock_error()) return out;
  const auto add = [&](const std::string& address) {
    if (!address.empty() && std::ranges::find(out, address) == out.end()) out.push_back(address);
  };
  if (manager_) {
    add(manager_->leader_address());
    add(manager_address());
  }
  for (const auto& [id, address] : identity_.managers) add(address);
  if (manager_) std::ranges::for_each(manager_->other_addresses(), add);
  return out;
}

void SwarmNode::start_agent() {
  deps_.executor.set_node(identity_.node_id,
                          identity_.data_address.empty() ? identity_.address : identity_.data_address,
                          identity_.data_port);
  deps_.executor.call_leader = [this](std::string method, std::string request) {
    return call_leader(std::move(method), std::move(request));
  };
  Agent::Deps parts{deps_.loop,
                    deps_.transport,
                    deps_.executor,
                    identity_.node_id,
                    identity_.address,
                    [this] { return manager_addresses(); },
                    [this](const Assignments& a) { on_assignments(a); },
                    [this] {
                      return manager_ ? std::pair{manager_address(), identity_.raft_id}
                                      : std::pair{std::string(), uint64_t{0}};
                    }};
  parts.data_address = identity_.data_address;
  parts.describe = [this] { return describe(); };
  schedule_ca_reconcile();
  parts.on_tables_applied = [this](const Assignments& a) { save_network_tables(a); };
  if (auto text = deps_.files->read(tables_file(), kMaxTables)) {
    if (auto saved = decode_assignments(*text)) {
      update_roster(*saved);
      parts.saved_assignments = std::move(*saved);
    } else {
      log::warn("msg=\"failed to load the saved network assignments\" error=\"{}\"", saved.error().message);
    }
  }
  agent_ = std::make_unique<Agent>(std::move(parts));
  agent_->start();
}

Task<Result<>> SwarmNode::resume() {
  CO_TRYV(load_identity());
  if (!is_active()) co_return Result<>{};
  if (!lock_error()) co_return resume_membership();
  log::warn("msg=\"the swarm is locked; run docker swarm unlock to start this manager\"");
  start_agent();  // The saved tables keep running containers reachable.
  co_return Result<>{};
}

Result<> SwarmNode::resume_membership() {
  TRYV(load_certificate());
  if (identity_.role == NodeRole::kWorker && deps_.vault->requires_unlock_key())
    TRYV(deps_.vault->set_unlock_key("", 0));
  // The usual cause is a full disk. The daemon starts anyway, so that the user can free space.
  if (identity_.role == NodeRole::kManager)
    if (auto started = start_manager(Manager::StartMode::kRestart); !started) {
      manager_error_ = started.error().message;
      log::error("msg=\"failed to start the swarm manager; retrying\" error=\"{}\"", manager_error_);
      scope_.spawn(retry_start_manager());
    }
  TRYV(start_listening());
  start_agent();
  deps_.vault->remove_unused_keys();
  return {};
}

Task<void> SwarmNode::retry_start_manager() {
  while (!manager_error_.empty() && !stopping_) {
    co_await deps_.loop.sleep(2s);
    if (manager_error_.empty() || busy_ || stopping_) continue;
    if (auto started = start_manager(Manager::StartMode::kRestart); !started) {
      manager_error_ = started.error().message;
      continue;
    }
    manager_error_.clear();
    log::info("msg=\"the swarm manager has started\"");
  }
}

Error SwarmNode::not_manager_error() const {
  if (const auto locked = lock_error()) return *locked;
  if (!manager_error_.empty())
    return {Code::kUnavailable,
            "The swarm manager on this node failed to start and is retrying: " + manager_error_};
  if (!is_active())
    return {Code::kUnavailable,
            "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect "
            "this node to swarm and try again."};
  return {Code::kUnavailable,
          "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. "
          "Please run this command on a manager node or promote the current node to a manager."};
}

Task<void> SwarmNode::stop_components() {
  if (agent_) {
    agent_->shutdown();
    co_await agent_->join();
    agent_.reset();
    unsaved_tables_.reset();
    // The caller may remove the directory next.
    while (writing_tables_) co_await deps_.loop.sleep(10ms);
  }
  co_await stop_manager();
}

// Clears manager_ first, so that no new request reaches a manager that is stopping.
Task<void> SwarmNode::stop_manager() {
  manager_error_.clear();
  const ManagerPtr manager = std::exchange(manager_, nullptr);
  if (!manager) co_return;
  manager->shutdown();
  co_await manager->join();
}

void SwarmNode::shutdown() {
  stopping_ = true;
  manager_error_.clear();
  join_attempt_.reset();
  for (auto* timer : {&renewal_timer_, &ca_timer_, &reauthorize_timer_})
    if (*timer) deps_.loop.cancel(*std::exchange(*timer, std::nullopt));
  // The manager runs until the process exits, so that a leader can still commit its own agent's final
  // message.
  if (agent_) agent_->shutdown(true);
}

Task<void> SwarmNode::wait_stopped() {
  co_await scope_.join();
  // A coroutine that just finished may have started a new agent.
  if (agent_) agent_->shutdown(true);
  if (agent_) co_await agent_->join();
  if (manager_) manager_->shutdown();
  if (manager_) co_await manager_->join();
}

}  // namespace panal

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
  const auto& c = manager_->store().cluster;
  auto fingerprint = parts_.crypto.fingerprint(c.ca_certificate);
  return fingerprint
             ? make_join_token(*fingerprint, role == NodeRole::kManager ? c.manager_secret : c.worker_secret)
             : "";
}

Result<> SwarmNode::start_listening() {
  if (!serving_) {
    serving_ = true;
    parts_.transport.follow(roster_);
    if (parts_.images) {
      parts_.images->needed = [this](std::string node_id, ImagePeers::Names names) {
        return needs_image(std::move(node_id), std::move(names));
      };
      parts_.images->serve();
    }
    serve_joins();
  }
  if (listening_as_ == identity_.role) return {};
  parts_.transport.stop_listening();
  listening_as_.reset();
  const auto given = parse_host_port(identity_.listen, kManagementPort);
  HostPort listen = given.value_or(HostPort{"0.0.0.0", kManagementPort});
  const bool six = identity_.address.find(':') != std::string::npos;
  if (six && is_any_ip(listen.host)) listen.host = "::";  // both families
  TRYV(parts_.transport.listen(listen.host, kPeerPort));
  if (identity_.role == NodeRole::kManager) TRYV(parts_.transport.listen(listen.host, listen.port));
  listening_as_ = identity_.role;
  return {};
}

Result<> SwarmNode::start_manager(Manager::Start how) {
  raft::Settings settings;
  settings.id = identity_.raft_id, settings.address = manager_address();
  settings.seed = static_cast<uint32_t>(parts_.entropy.number());
  settings.election_ms = kElectionMs;
  settings.heartbeat_ms = kHeartbeatMs;
  const auto make = parts_.make_core;
  Manager::Parts parts{parts_.loop,
                       parts_.entropy,
                       parts_.transport,
                       parts_.open_disk(parts_.dir + "/raft", *parts_.vault),
                       [make, settings] { return make(settings); },
                       identity_.raft_id,
                       identity_.node_id,
                       settings.address,
                       parts_.retention,
                       parts_.few_nodes};
  parts.address_of = [this](const Peer& peer) {
    for (const auto& [id, address] : identity_.managers)
      if (id == peer.node_id) return address;
    return HostPort{peer.address, kManagementPort}.text();
  };
  parts.digest_of = digest_of;
  manager_ = std::make_shared<Manager>(std::move(parts));
  manager_->on_applied = [this](const Store& store) {
    keep_lock(store.cluster);
    if (on_applied) on_applied(store);
  };
  manager_->on_command = [this](const Store& store, const Command* command) {
    if (on_command) on_command(store, command);
  };
  auto started = manager_->start(how);
  if (!started) manager_.reset();
  return started;
}

std::vector<std::string> SwarmNode::manager_addresses() const {
  std::vector<std::string> out;
  if (lock_error()) return out;
  const auto add = [&](const std::string& address) {
    if (!address.empty() && std::ranges::find(out, address) == out.end()) out.push_back(address);
  };
  if (manager_) add(manager_->leader_address()), add(manager_address());
  for (const auto& [id, address] : identity_.managers) add(address);
  if (manager_) std::ranges::for_each(manager_->other_addresses(), add);
  return out;
}

void SwarmNode::start_worker() {
  parts_.executor.set_node(identity_.node_id,
                           identity_.data_address.empty() ? identity_.address : identity_.data_address,
                           identity_.data_port);
  parts_.executor.ask_leader = [this](std::string method, std::string request) {
    return ask_leader(std::move(method), std::move(request));
  };
  Worker::Parts parts{parts_.loop,
                      parts_.transport,
                      parts_.executor,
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
  watch_authorities();
  parts.on_programmed = [this](const Assignments& a) { keep_tables(a); };
  if (auto text = parts_.files->read(tables_file(), kMaxTables)) {
    if (auto last = decode_assignments(*text)) {
      know_nodes(*last);
      parts.last = std::move(*last);
    } else {
      log::warn("msg=\"failed to load the saved network assignments\" error=\"{}\"", last.error().message);
    }
  }
  worker_ = std::make_unique<Worker>(std::move(parts));
  worker_->start();
}

Task<Result<>> SwarmNode::resume() {
  CO_TRYV(read_identity());
  if (!active()) co_return Result<>{};
  if (!lock_error()) co_return take_up_part();
  log::warn("msg=\"the swarm is locked; run docker swarm unlock to start this manager\"");
  start_worker();  // the last tables serve what runs
  co_return Result<>{};
}

Result<> SwarmNode::take_up_part() {
  TRYV(read_own_certificate());
  if (identity_.role == NodeRole::kWorker && parts_.vault->locks()) TRYV(parts_.vault->lock_with("", 0));
  // A full disk, mostly: the engine comes up, so that room can be made.
  if (identity_.role == NodeRole::kManager)
    if (auto started = start_manager(Manager::Start::kRestart); !started) {
      manager_error_ = started.error().message;
      log::error("msg=\"failed to start the swarm manager; retrying\" error=\"{}\"", manager_error_);
      scope_.spawn(start_manager_later());
    }
  TRYV(start_listening());
  start_worker();
  parts_.vault->retire();
  return {};
}

Task<void> SwarmNode::start_manager_later() {
  while (!manager_error_.empty() && !stopping_) {
    co_await parts_.loop.sleep(2s);
    if (manager_error_.empty() || busy_ || stopping_) continue;
    if (auto started = start_manager(Manager::Start::kRestart); !started) {
      manager_error_ = started.error().message;
      continue;
    }
    manager_error_.clear();
    log::info("msg=\"the swarm manager has started\"");
  }
}

Error SwarmNode::not_manager() const {
  if (const auto locked = lock_error()) return *locked;
  if (!manager_error_.empty())
    return {Code::kUnavailable,
            "The swarm manager on this node failed to start and is retrying: " + manager_error_};
  if (!active())
    return {Code::kUnavailable,
            "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect "
            "this node to swarm and try again."};
  return {Code::kUnavailable,
          "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. "
          "Please run this command on a manager node or promote the current node to a manager."};
}

Task<void> SwarmNode::stop_parts() {
  if (worker_) {
    worker_->shutdown();
    co_await worker_->join();
    worker_.reset();
    tables_.reset();
    while (writing_tables_) co_await parts_.loop.sleep(10ms);  // its folder may go next
  }
  co_await stop_manager();
}

// From its shutdown on nobody new finds it.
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
  joining_.reset();
  for (auto* timer : {&renewal_timer_, &authority_timer_, &next_look_})
    if (*timer) parts_.loop.cancel(*std::exchange(*timer, std::nullopt));
  // The manager ends with the process: if it leads, it still writes down what its node says last.
  if (worker_) worker_->shutdown(true);
}

Task<void> SwarmNode::ended() {
  co_await scope_.join();
  // What was under way may have started another one.
  if (worker_) worker_->shutdown(true);
  if (worker_) co_await worker_->join();
  if (manager_) manager_->shutdown();
  if (manager_) co_await manager_->join();
}

}  // namespace panal

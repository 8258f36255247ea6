#include "node/agent_host.h"

#include "agent/floating_address/address_keeper.h"
#include "agent/volumes/node_volumes.h"
#include "engine/images/peers.h"
#include "manager/leader_errors.h"
#include "swarm/transport.h"

namespace panal {

void AgentHost::create(std::optional<Assignments> saved, VolumeSwarm volume_swarm) {
  if (saved) {
    // The transport settings are saved separately, and are at least as new as those in the tables.
    saved->transport = deps_.directory.settings();
    update_peers(*saved);
  }
  if (deps_.volumes) deps_.volumes->enter_swarm(std::move(volume_swarm), saved);

  const auto managers = [this] {
    session_lost.emit();  // The agent asks only while it has no session.
    return session_addresses();
  };
  const auto manager_identity = [this]() -> std::pair<std::string, uint64_t> {
    if (!deps_.host.manager()) return {"", 0};
    return {deps_.membership().manager_address(), deps_.membership().raft_id};
  };
  const auto on_tables_applied = [this](const Assignments& assignments) {
    tables_.save(assignments);
    tables_applied.emit(assignments);
  };
  const auto on_session_failed = [this](const Error& error, MonoTime start) {
    on_manager_error(error);
    session_failed.emit(error, start);
  };
  agent_ =
      std::make_unique<Agent>(Agent::Deps{.loop = deps_.loop,
                                          .transport = deps_.transport,
                                          .executor = deps_.executor,
                                          .node_id = deps_.membership().node_id,
                                          .address = deps_.membership().address,
                                          .managers = managers,
                                          .on_assignments = std::bind_front(&AgentHost::on_assignments, this),
                                          .manager_identity = manager_identity,
                                          .on_tables_applied = on_tables_applied,
                                          .saved_assignments = std::move(saved),
                                          .data_address = deps_.membership().data_address,
                                          .describe = [this] { return describe(); },
                                          .on_session_failed = on_session_failed,
                                          .volumes = deps_.volumes});
}

void AgentHost::shutdown() {
  if (agent_) agent_->shutdown(/*is_daemon_stopping=*/true);
}

Task<void> AgentHost::stop() {
  if (!agent_) co_return;
  agent_->shutdown();
  co_await agent_->join();
  agent_.reset();
  if (deps_.volumes) co_await deps_.volumes->disconnect();
  co_await tables_.cancel();
}

void AgentHost::on_manager_error(const Error& error) const {
  if (AddressKeeper* keeper = deps_.executor.floating_address; keeper && is_removed_node_error(error))
    keeper->assign({});
}

void AgentHost::retry_now() {
  if (agent_) agent_->retry_now();
}

void AgentHost::restart_session() {
  if (agent_) agent_->restart_session();
}

NodeDescription AgentHost::describe() const {
  NodeDescription description = deps_.executor.describe();
  deps_.identity.describe_trust(description);
  return description;
}

// A follower that hears from the leader need not wait for the other managers, which may have moved.
std::vector<std::string> AgentHost::session_addresses() const {
  const ManagerPtr& manager = deps_.host.manager();
  const raft::Id leader = manager ? manager->replica().leader_id() : 0;
  if (leader != 0 && !manager->replica().is_leader() && manager->is_responsive(leader))
    return {manager->leader_address()};
  return deps_.client.manager_addresses();
}

void AgentHost::on_assignments(const Assignments& assignments) {
  update_peers(assignments);
  if (deps_.volumes) deps_.volumes->assign(assignments);
  if (!assignments.managers.empty() && assignments.managers != deps_.membership().managers) {
    deps_.identity.observe(membership::ManagersListed{assignments.managers});
    (void)deps_.identity.save();  // After a restart, any manager of the older list redirects to the leader.
  }
  assignments_received.emit(assignments);
}

void AgentHost::update_peers(const Assignments& assignments) {
  if (deps_.images) {
    std::vector<std::string> managers;
    for (const auto& [id, address] : assignments.managers)
      if (const Node* node = find_mesh_node(assignments, id))
        managers.push_back(peer_address(assignments.transport, *node));
    deps_.images->set_managers(std::move(managers));
  }
  peers_listed.emit(assignments);
}

}  // namespace panal

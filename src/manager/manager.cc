#include "manager/manager.h"

namespace panal {

Manager::Manager(Deps deps)
    : loop_(deps.raft.loop),
      transport_(deps.raft.transport),
      raft_(std::move(deps.raft),
            {.on_command = std::move(deps.on_command),
             .on_applied = std::move(deps.on_applied),
             .on_touched = [this](const auto& touched) { dispatcher_.on_store_changed(touched); }},
            [this] { leader_loop_.on_raft_progress(); }),
      proposer_(loop_, transport_, raft_),
      membership_(loop_, raft_),
      queries_(transport_, raft_),
      nodes_(raft_.store(), deps.heartbeat_scale_nodes),
      paths_(loop_, queries_, raft_),
      ingress_statuses_(queries_, raft_),
      image_shortages_(queries_, raft_),
      volume_observations_(raft_.store()),
      dispatcher_({.loop = loop_,
                   .transport = transport_,
                   .raft = raft_,
                   .nodes = nodes_,
                   .statuses = statuses_,
                   .drains = drains_,
                   .autoscaler = policies_.autoscaler,
                   .paths = paths_,
                   .ingress = ingress_statuses_,
                   .volumes = volume_observations_,
                   .facts = facts_,
                   .served_ports = served_ports_,
                   .wake_leader = wake_leader_}),
      leader_loop_({.loop = loop_,
                    .entropy = deps.entropy,
                    .transport = transport_,
                    .raft = raft_,
                    .proposer = proposer_,
                    .membership = membership_,
                    .dispatcher = dispatcher_,
                    .nodes = nodes_,
                    .statuses = statuses_,
                    .drains = drains_,
                    .policies = policies_,
                    .volumes = volume_observations_,
                    .facts = facts_,
                    .served_ports = served_ports_,
                    .wake = wake_leader_,
                    .node_id = std::move(deps.node_id),
                    .resolve_digest = std::move(deps.resolve_digest)}),
      attachments_(loop_, transport_, raft_, wake_leader_),
      findings_(loop_, queries_, raft_, {facts_, served_ports_}),
      volume_server_(loop_, queries_, raft_, volume_observations_),
      volume_leases_({loop_, transport_, raft_, proposer_, volume_observations_, wake_leader_}) {}

Result<> Manager::start(RaftStartMode mode) {
  if (auto started = raft_.start(mode); !started) {
    shutdown();
    return started;
  }
  proposer_.start();
  dispatcher_.start();
  attachments_.start();
  queries_.start();
  leader_loop_.start();
  volume_leases_.start();
  return {};
}

// A stopped RaftNode is never the leader, which ends the loops of the other components.
void Manager::shutdown() {
  raft_.stop();
  dispatcher_.stop();
  leader_loop_.stop();
}

Task<void> Manager::join() {
  co_await proposer_.join();
  co_await attachments_.join();
  co_await queries_.join();
  co_await volume_leases_.join();
  co_await dispatcher_.join();
  co_await raft_.join();
  co_await leader_loop_.join();
}

bool Manager::is_voter() const {
  const raft::Server* self = raft_.find_member(raft_.id());
  return self && self->role == raft::Role::kVoter;
}

std::vector<std::string> Manager::other_addresses() const {
  std::vector<std::string> addresses;
  for (const raft::Server& server : raft_.replica().configuration()) {
    // The configuration may still have the old address of a member that has moved.
    const std::string* reported = raft_.reported_address(server.id);
    if (server.id != raft_.id()) addresses.push_back(reported ? *reported : server.address);
  }
  return addresses;
}

}  // namespace panal

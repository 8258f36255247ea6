#include "node/swarm_member.h"

#include <algorithm>

#include "agent/volumes/node_volumes.h"
#include "base/log.h"

namespace panal {

SwarmMember::SwarmMember(const SwarmDeps& deps, NodeIdentity& identity, CaServer& ca, ManagerHooks& hooks,
                         Scope& node_background)
    : deps_(deps),
      context_{deps.loop,   deps.entropy, deps.crypto, deps.transport, deps.network, deps.files,
               *deps.vault, deps.dir,     identity,    background_,    stop_,        node_background},
      host_({context_, directory_, deps.manager, hooks}),
      client_({context_, host_, directory_}),
      agent_({context_, deps.executor, deps.images, deps.volumes, host_, client_, directory_}),
      listener_(context_, host_, agent_),
      roaming_({context_, deps.tunnel, deps.executor, directory_, host_, client_, agent_, listener_}),
      renewer_({context_, ca, host_, client_, roaming_.transport()}),
      root_rotation_({context_, renewer_, host_, agent_}),
      roles_({context_, renewer_, host_, client_, listener_, agent_}),
      autolock_({context_, renewer_, host_}),
      bootstrap_({context_, ca, host_, client_, listener_, agent_, roaming_.transport()}),
      subscriptions_{identity.certificate_changed.subscribe([this] { on_certificate_changed(); }),
                     identity.membership_changed.subscribe([this] { roaming_.on_identity_saved(); }),
                     hooks.store_applied.subscribe([this](const Store&) { autolock_.reconcile(); })} {
  // Only the start of a session reports the manager's address, which may have changed while it was stopped.
  host_.recovered.subscribe_permanently([this] { agent_.restart_session(); });
  if (identity.certificate()) on_certificate_changed();
}

void SwarmMember::on_certificate_changed() {
  renewer_.schedule(*context_.identity.certificate());
  roaming_.transport().on_certificate_changed(*context_.identity.certificate());
}

// ---- Starting

Result<> SwarmMember::resume() {
  roaming_.addresses().reconcile();
  if (context_.membership().role == NodeRole::kManager)
    host_.restart_with_retry();
  else if (context_.vault.requires_unlock_key())  // A crash interrupted the demotion.
    TRYV(context_.vault.set_unlock_key("", 0));
  return listener_.listen();
}

Task<Result<>> SwarmMember::force_new_cluster() {
  roaming_.addresses().reconcile();
  const std::optional<Assignments> saved = agent_.saved_tables();
  roaming_.transport().resume(saved);
  if (saved)
    agent_.peers_listed.emit(*saved);  // Removed nodes stay locked out if the manager fails to start.
  return bootstrap_.force_new_cluster();
}

static Task<Result<std::string>> call_leader_through(std::weak_ptr<ManagerClient> weak_client,
                                                     std::string method, std::string request) {
  const std::shared_ptr<ManagerClient> client = weak_client.lock();
  if (!client) co_return fail(Code::kUnavailable, "this node is not connected to the swarm");
  co_return co_await client->call_leader(std::move(method), std::move(request),
                                         ManagerClient::OnRejection::kFail);
}

void SwarmMember::start(VolumeSwarm volume_swarm) {
  if (stop_.is_cancelled()) return;
  const Membership& membership = context_.membership();
  deps_.executor.set_node(membership.node_id, membership.data_path_address(), membership.data_port);
  const std::weak_ptr client = std::shared_ptr<ManagerClient>(shared_from_this(), &client_);
  deps_.executor.call_leader = std::bind_front(call_leader_through, client);
  root_rotation_.schedule();

  std::optional<Assignments> saved = agent_.saved_tables();
  roaming_.transport().resume(saved);
  agent_.create(std::move(saved), std::move(volume_swarm));
  roaming_.start();
  agent_.start();
}

// ---- Stopping

void SwarmMember::shutdown() {
  stop_.cancel();
  roaming_.transport().shutdown();
  agent_.shutdown();
}

Task<void> SwarmMember::stop() {
  co_await stop_agent_and_manager();
  co_await roaming_.transport().stop();
  co_await detach();
}

Task<Result<>> SwarmMember::abandon() {
  co_await stop_agent_and_manager();
  co_await roaming_.transport().leave();
  context_.identity.clear();  // This closes the connections, which ends the calls that detach() waits for.
  auto removed = context_.identity.remove_files();
  co_await detach();
  co_return removed;
}

// After an interrupted recovery or restore, the group has only members that neither vote nor respond.
static bool has_successor(const Manager& manager, raft::Id own_id) {
  return std::ranges::any_of(manager.replica().configuration(), [&](const raft::Server& server) {
    return server.id != own_id && (server.role == raft::Role::kVoter || manager.is_responsive(server.id));
  });
}

Task<Result<>> SwarmMember::leave() {
  // A manager removes itself from the Raft group if it can, so that the others keep their quorum.
  if (host_.manager() && has_successor(*host_.manager(), context_.membership().raft_id)) {
    const bool has_leader = host_.manager()->replica().leader_id() != 0;
    if (!has_leader || !co_await client_.leave_raft_group())
      log::warn("left the swarm without notifying the other managers");
  }

  // Other nodes must stop sending connections to the local tasks before their containers are killed.
  co_await deps_.executor.withdraw();
  co_await stop_agent_and_manager();
  if (deps_.volumes) deps_.volumes->leave_swarm();  // This also kills the tasks whose lease has expired.
  co_await remove_task_containers();
  co_await client_.notify_leave();
  deps_.executor.call_leader = nullptr;
  co_await deps_.executor.leave();
  co_return co_await abandon();
}

Task<void> SwarmMember::stop_agent_and_manager() {
  stop_.cancel();
  co_await agent_.stop();
  co_await host_.stop();
}

// As in Docker, the containers are killed without a grace period.
Task<void> SwarmMember::remove_task_containers() {
  const auto remove = [this](std::string container_id) -> Task<void> {
    (void)co_await deps_.executor.remove(std::move(container_id));  // The node leaves in any case.
  };
  Scope removals;
  for (const auto& [task_id, container_id] : deps_.executor.task_containers())
    removals.spawn(remove(container_id));
  co_await removals.join();
}

// When this returns, nothing outside calls a component any more, and no coroutine of theirs is left.
Task<void> SwarmMember::detach() {
  subscriptions_.clear();
  co_await roaming_.stop_serving();
  co_await background_.join();
}

}  // namespace panal

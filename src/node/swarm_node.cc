#include "node/swarm_node.h"

#include "agent/volumes/node_volumes.h"
#include "node/swarm_member.h"

namespace panal {

// The servers get no request until the node has entered a swarm and listens.
SwarmNode::SwarmNode(SwarmDeps deps)
    : deps_(std::move(deps)),
      identity_({deps_.crypto, deps_.transport, *deps_.files, *deps_.vault, deps_.dir}),
      ca_(deps_.loop, deps_.entropy, deps_.crypto, deps_.http, identity_.credentials()),
      driver_(deps_, identity_, ca_, hooks_, background_),
      join_server_(deps_.loop, deps_.entropy, *this),
      image_authorizer_(*this),
      prefetch_server_(deps_.loop, deps_.transport, deps_.images, background_) {
  if (!deps_.images) return;
  deps_.images->authorize_worker = std::bind_front(&ImageAuthorizer::authorize, &image_authorizer_);
  deps_.images->serve();
}

Task<void> SwarmNode::prepare_restart() {
  if (!deps_.volumes) co_return;
  if (const ManagerPtr own = manager()) co_await own->extend_volume_leases();
  co_await deps_.volumes->extend_leases_for_restart();
}

void SwarmNode::shutdown() {
  driver_.shutdown();
  if (deps_.volumes) deps_.volumes->shutdown();
}

Task<void> SwarmNode::wait_stopped() {
  co_await background_.join();
  if (driver_.member()) co_await driver_.member()->stop();
  if (deps_.volumes) co_await deps_.volumes->join();
}

bool SwarmNode::is_connected() const { return driver_.member() && driver_.member()->agent().is_connected(); }

ConnectionErrors SwarmNode::connection_errors() const {
  SwarmMember* member = driver_.member();
  if (!member) return {};
  const Agent* agent = member->agent().agent();
  return {member->roaming().addresses().error(), member->roaming().transport().error(),
          agent ? agent->last_error() : ""};
}

TransportSettings SwarmNode::transport_settings() const {
  return is_member() && driver_.member() ? driver_.member()->roaming().transport().settings()
                                         : TransportSettings{};
}

std::vector<std::string> SwarmNode::manager_addresses() const {
  return driver_.member() ? driver_.member()->client().manager_addresses() : std::vector<std::string>{};
}

Result<ManagerPtr> SwarmNode::require_manager() const {
  if (!manager()) return fail(not_manager_error());
  return manager();
}

}  // namespace panal

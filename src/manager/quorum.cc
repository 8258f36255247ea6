// Determines which managers can vote, and builds the error that names the missing ones and explains how to
// recover.
#include "base/text.h"
#include "manager/manager.h"

namespace panal {

std::string Manager::log_error(raft::Id id) const {
  if (id == deps_.raft_id) return replica_->write_error();
  const auto box = outbox_.find(id);
  return box == outbox_.end() || is_unresponsive(id) ? "" : to_utf8(box->second.log_error);
}

bool Manager::can_vote(raft::Id id) const { return !is_unresponsive(id) && log_error(id).empty(); }

std::string Manager::manager_name(const raft::Server& server) const {
  const auto& nodes = store_.indexes.nodes_by_raft_id(std::to_string(server.id));
  const Node* n = nodes.empty() ? nullptr : store_.node(*nodes.begin());
  return n && !n->description.hostname.empty() ? n->description.hostname : server.address;
}

std::string Manager::describe_log_errors() const {
  std::string text;
  for (const auto& server : replica_->configuration())
    if (const std::string error = log_error(server.id); !error.empty())
      text += " Manager " + manager_name(server) + " cannot write its Raft log (" + error + ").";
  return text.empty() ? "" : text + " Free disk space there; the swarm then recovers by itself.";
}

std::string Manager::recovery_hint() const {
  std::vector<std::string> missing;
  size_t voters = 0;
  size_t voting = 0;
  for (const auto& server : replica_->configuration()) {
    if (server.role != raft::Role::kVoter) continue;
    ++voters;
    voting += can_vote(server.id);
    if (is_unresponsive(server.id)) missing.push_back(manager_name(server));
  }
  if (voting > voters / 2) return {};  // An election will succeed.
  if (missing.empty()) return describe_log_errors();
  return describe_log_errors() + " " + std::to_string(voting) + " of " + std::to_string(voters) +
         " managers are available: start " + panal::join(missing, " or ") +
         " again. If they are permanently lost, make this node the only manager: docker swarm init "
         "--force-new-cluster";
}

std::string Manager::no_quorum_reason() const {
  if (replica_->has_failed()) return "the Raft log of this manager has stopped: " + replica_->failure();
  if (!replica_->write_error().empty()) return "The swarm's state cannot be written." + describe_log_errors();
  return "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible that too few "
         "managers are online. Make sure more than half of the managers are online." +
         recovery_hint();
}

}  // namespace panal

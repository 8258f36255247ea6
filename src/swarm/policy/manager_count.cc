#include "swarm/policy/manager_count.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static constexpr Duration kReplaceAfter = 1min;

Result<uint64_t> desired_manager_count(const Labels& labels) {
  const auto label = labels.find(kManagersLabel);
  if (label == labels.end()) return 0;
  const auto count = parse_int(trim(label->second));
  const bool is_valid = count && *count >= 1 && *count <= 7 && *count % 2 == 1;
  if (!is_valid)
    return fail(
        Code::kInvalid,
        "invalid label " + std::string(kManagersLabel) + "=" + label->second +
            ": the number of managers must be 1, 3, 5 or 7, because an even number adds no fault tolerance");
  return static_cast<uint64_t>(*count);
}

Result<bool> parse_manager_candidate(const Labels& node_labels) {
  const auto label = node_labels.find(kManagerCandidateLabel);
  const std::string value = label == node_labels.end() ? "no" : lower(trim(label->second));
  if (value == "yes" || value == "on" || value == "true") return true;
  if (value == "no" || value == "off" || value == "false") return false;
  return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = invalid label " +
                                  std::string(kManagerCandidateLabel) + "=" + label->second +
                                  ": the value must be yes or no");
}

// A worker that still has a Raft ID was demoted and has not left the Raft group yet.
static bool can_promote(const Node& node) {
  return parse_manager_candidate(node.spec.labels).value_or(false) && node.spec.role == NodeRole::kWorker &&
         node.raft_id == 0 && node.state == NodeState::kReady;
}

// Returns the candidate that runs the smallest number of tasks.
static const Node* choose_candidate(const Draft& draft) {
  const Node* best = nullptr;
  for (const auto& [id, node] : draft.base.nodes) {
    if (!can_promote(node)) continue;
    if (!best || draft.inventory.task_count_on(id) < draft.inventory.task_count_on(best->meta.id))
      best = &node;
  }
  return best;
}

void reconcile_manager_count(Draft& draft) {
  const auto desired = desired_manager_count(draft.base.cluster.labels);
  if (!desired || *desired == 0) return;
  size_t managers = 0;
  const Node* lost = nullptr;
  for (const auto& [id, node] : draft.base.nodes) {
    const bool is_manager = node.spec.role == NodeRole::kManager;
    // A role that does not match the Raft membership is a change in progress, which must finish first.
    if (is_manager != (node.raft_id != 0) && node.state == NodeState::kReady) return;
    managers += is_manager;
    // The node's last write is no earlier than the one that marked it down.
    if (is_manager && node.state == NodeState::kDown &&
        draft.has_elapsed(id, node.meta.updated, kReplaceAfter))
      lost = &node;
  }
  // A lost manager's replacement is promoted first. A later call then demotes the lost one as a surplus.
  Node next;
  if (managers > *desired && lost) {
    next = *lost;
    next.spec.role = NodeRole::kWorker;
  } else if (const Node* candidate = managers < *desired || lost ? choose_candidate(draft) : nullptr) {
    next = *candidate;
    next.spec.role = NodeRole::kManager;
  } else {
    return;
  }
  draft.put(std::move(next));
}

}  // namespace panal

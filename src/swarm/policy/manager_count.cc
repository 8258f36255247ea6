#include "swarm/policy/manager_count.h"

#include <algorithm>

#include "base/text.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

static constexpr Duration kGoneFor = 1min;

Result<uint64_t> wished_managers(const Labels& labels) {
  const auto label = labels.find(kManagersLabel);
  if (label == labels.end()) return 0;
  const auto n = parse_int(trim(label->second));
  const bool makes_sense = n && *n >= 1 && *n <= 7 && *n % 2 == 1;
  if (!makes_sense)
    return fail(
        Code::kInvalid,
        "invalid label " + std::string(kManagersLabel) + "=" + label->second +
            ": the number of managers must be 1, 3, 5 or 7, because an even number adds no fault tolerance");
  return static_cast<uint64_t>(*n);
}

Result<bool> allows_promotion(const Labels& of_node) {
  const auto label = of_node.find(kMayManageLabel);
  const std::string word = label == of_node.end() ? "no" : lower(trim(label->second));
  if (word == "yes" || word == "on" || word == "true") return true;
  if (word == "no" || word == "off" || word == "false") return false;
  return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = invalid label " +
                                  std::string(kMayManageLabel) + "=" + label->second +
                                  ": the value must be yes or no");
}

static bool may_manage(const Store& store, const Node& n) {
  return allows_promotion(n.spec.labels).value_or(false) && n.spec.role == NodeRole::kWorker &&
         n.raft_id == 0 && n.state == NodeState::kReady &&
         check_may_manage(store, n.description.hostname, n.description.engine_version);
}

// The one with the fewest tasks.
static const Node* successor(const Draft& draft) {
  const Node* best = nullptr;
  for (const auto& [id, n] : draft.base.nodes) {
    if (!may_manage(draft.base, n)) continue;
    if (!best || draft.inventory.tasks_on(id) < draft.inventory.tasks_on(best->meta.id)) best = &n;
  }
  return best;
}

void keep_managers(Draft& draft) {
  const auto wished = wished_managers(draft.base.cluster.labels);
  if (!wished || *wished == 0) return;
  size_t managers = 0;
  const Node* gone = nullptr;
  for (const auto& [id, n] : draft.base.nodes) {
    const bool manages = n.spec.role == NodeRole::kManager;
    if (manages != (n.raft_id != 0) && n.state == NodeState::kReady) return;  // a change is under way
    managers += manages;
    if (manages && n.state == NodeState::kDown && draft.passed(id, n.meta.updated, kGoneFor)) gone = &n;
  }
  Node next;
  if (managers > *wished && gone) {
    next = *gone;
    next.spec.role = NodeRole::kWorker;
  } else if (const Node* heir = managers < *wished || gone ? successor(draft) : nullptr) {
    next = *heir;
    next.spec.role = NodeRole::kManager;
  } else {
    return;
  }
  draft.put(std::move(next));
}

}  // namespace panal

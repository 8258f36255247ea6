// Words the reason why one of the scheduler's filters rejects a node for a task.
#pragma once
#include "swarm/plan/draft.h"
#include "swarm/scheduler/pending_message.h"

namespace panal {

// Returns a detail for PendingMessageBuilder::add(). `filter` must reject the node.
std::string describe_failure(const Draft& draft, SchedulingFilter filter, const ClusterTask& task,
                             const Node& node);

}  // namespace panal

// What the scheduler considers before the load, when several nodes could run a task that has no data on any.
// A preference never keeps a task pending: the scheduler drops one that no remaining node meets.
#pragma once
#include <functional>

#include "swarm/plan/draft.h"

namespace panal {

using NodePreference = std::function<bool(const Node&)>;

// Returns the preferences, the most important first:
//
// 1. Not a node on which the slot keeps failing. If that rules out all, the longest untried one remains.
// 2. A node that has, or could also run, the services that share a `local` volume with the task.
// 3. Not a node whose disk is full.
//
// They refer to the draft, so they must not be used after it has changed.
std::vector<NodePreference> node_preferences(const Draft& draft, const ClusterTask& task);

// Whether the slot has failed so often in a row that its task should try another node.
bool keeps_failing(const ClusterTask& task);

}  // namespace panal

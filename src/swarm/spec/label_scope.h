// Defines which "panal.*" labels apply to which kind of object. A misplaced or misspelled label would
// silently do nothing, so it is rejected when it is written. All other labels belong to the user.
#pragma once
#include "base/result.h"
#include "model/cluster.h"

namespace panal {

// The labels of services are in policies.h.
constexpr const char* kManagersLabel = "panal.managers";         // on the swarm
constexpr const char* kManagerCandidateLabel = "panal.manager";  // on a node
// On a previous version of a secret or config. The value is the name of the current version.
constexpr const char* kVersionOfLabel = "panal.version-of";

enum class LabelScope { kService, kNode, kSecret, kSwarm };

// Explains why the label would have no effect in this scope. Returns an empty string if the label is
// acceptable.
std::string explain_ineffective_label(const std::string& label, LabelScope scope);
// Fails with kInvalid for an ineffective label, unless it is already in `before`.
Result<> check_label_scope(const Labels& labels, const Labels& before, LabelScope scope);

}  // namespace panal

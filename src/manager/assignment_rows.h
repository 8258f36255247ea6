// Derives the rows of the nodes' assignments from the objects of the store. AssignmentCache describes their
// scopes, and AssignmentView decodes them. This code does no I/O.
#pragma once
#include "store/store.h"

namespace panal {

// The scope that every node reads.
constexpr const char* kGlobalScope = "all";

using RowsByKey = std::map<std::pair<std::string, std::string>, std::string>;  // The JSON by scope and key.

// Returns the rows of one object, or none if it has been removed.
RowsByKey derive_assignment_rows(const Store& store, Kind kind, const std::string& id);
// Returns the scopes that the task's node must receive. A stopping task needs only its networks.
std::set<std::string> required_scopes(const ClusterTask& task);

}  // namespace panal

// Parses and evaluates placement constraints, such as "node.role==worker" or "node.labels.zone!=a". The
// syntax and the error messages are Docker's.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"
#include "model/cluster.h"

namespace panal {

struct Constraint {
  std::string key, value;
  bool equal = true;
};
Result<std::vector<Constraint>> parse_constraints(const std::vector<std::string>& expressions);
bool matches(const Constraint& constraint, const Node& node);
// Constraints that could not be parsed match no node.
bool matches_all(const Result<std::vector<Constraint>>& constraints, const Node& node);
// Returns the node's value for a key such as "node.labels.zone", or an empty string if it has none.
std::string node_attribute(const std::string& key, const Node& node);

}  // namespace panal

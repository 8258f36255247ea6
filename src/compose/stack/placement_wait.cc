#include "compose/stack/placement_wait.h"

#include <algorithm>

#include "base/text.h"

namespace panal::compose {

constexpr Duration kForPlace = 60s;  // tasks of others end, nodes come back
constexpr Duration kForNode = 5s;    // a label that somebody is about to set

std::string why_no_node(const std::string& state, const std::string& error) {
  return state == "pending" && error.starts_with("no suitable node") ? error : "";
}

// "no suitable node: ... (scheduling constraints not satisfied on 2 nodes; insufficient resources on 1
// node)": what a node is does not change by itself.
static bool is_lasting(const std::string& reason) {
  const size_t open = reason.rfind('(');
  if (open == std::string::npos) return false;
  const std::vector<std::string> parts = split(reason.substr(open + 1), ';');
  return std::ranges::all_of(parts, [](const std::string& part) {
    return trim(part).starts_with("scheduling constraints not satisfied") ||
           trim(part).starts_with("unsupported platform");
  });
}

bool NodeWait::is_in_vain(const std::string& reason, MonoTime now) {
  if (reason != reason_) {
    reason_ = reason;
    since_ = now;
  }
  return !reason.empty() && now - since_ >= (is_lasting(reason) ? kForNode : kForPlace);
}

}  // namespace panal::compose

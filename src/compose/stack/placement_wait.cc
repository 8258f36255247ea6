#include "compose/stack/placement_wait.h"

#include <algorithm>

#include "base/text.h"

namespace panal::compose {

constexpr Duration kTransientPlacementTimeout = 60s;  // other tasks may exit, or nodes may return
constexpr Duration kPermanentPlacementTimeout = 5s;   // allows for a label that is about to be set

// Constraints and platforms do not change without an operator, unlike free resources. The daemon reports the
// causes only as text, as in "no suitable node: ... (scheduling constraints not satisfied on 2 nodes;
// insufficient resources on 1 node)".
static bool is_permanent_reason(const std::string& reason) {
  const size_t open = reason.rfind('(');
  if (open == std::string::npos) return false;
  const std::vector<std::string> causes = split(reason.substr(open + 1), ';');
  return std::ranges::all_of(causes, [](const std::string& cause) {
    return trim(cause).starts_with("scheduling constraints not satisfied") ||
           trim(cause).starts_with("unsupported platform");
  });
}

bool PlacementWait::has_timed_out(const std::string& reason, MonoTime now) {
  if (reason != reason_) {
    reason_ = reason;
    since_ = now;
  }
  return !reason.empty() && now - since_ >= (is_permanent_reason(reason) ? kPermanentPlacementTimeout
                                                                         : kTransientPlacementTimeout);
}

}  // namespace panal::compose

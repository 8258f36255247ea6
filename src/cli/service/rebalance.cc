#include "cli/service/rebalance.h"

#include <algorithm>
#include <array>

#include "cli/format/values.h"
#include "cli/service/commands.h"

namespace panal::cli {

bool has_spec_flags(const Args& args) {
  static constexpr std::array<std::string_view, 4> kNonSpecFlags = {"detach", "quiet", "rebalance", "wait"};
  for (const Flags& flags : {service_flags(), service_update_flags()})
    for (const Flag& flag : flags)
      if (args.has(flag.name) && std::ranges::find(kNonSpecFlags, flag.name) == kNonSpecFlags.end())
        return true;
  return false;
}

Result<std::string> describe_rebalance(const client::ServiceInfo& service) {
  using State = client::ServiceInfo::RebalanceState;
  if (service.rebalance_state == State::kFailed)
    return fail(Code::kInternal, "failed to rebalance the tasks: " + service.rebalance_message);
  if (service.rebalance_state == State::kIdle) return "";
  if (service.rebalanced_tasks == 0) return "rebalance: waiting for all tasks to run";
  return "rebalance: moving task " + std::to_string(service.rebalanced_tasks);
}

}  // namespace panal::cli

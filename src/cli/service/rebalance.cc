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

Result<std::string> start_rebalance(Session& session, const std::string& service) {
  TRY(const Json response, session.client.post(service_path(service, "/rebalance"), JsonObject{}));
  return string_at(response, {"ID"});
}

Result<std::string> describe_rebalance(const Json& service) {
  const std::string state = string_at(service, {"RebalanceStatus", "State"});
  if (state == "failed")
    return fail(Code::kInternal,
                "failed to rebalance the tasks: " + string_at(service, {"RebalanceStatus", "Message"}));
  if (state != "moving") return std::string();
  const int64_t moved = int_at(service, {"RebalanceStatus", "Moved"});
  return moved == 0 ? "rebalance: waiting for all tasks to run"
                    : "rebalance: moving task " + std::to_string(moved);
}

}  // namespace panal::cli

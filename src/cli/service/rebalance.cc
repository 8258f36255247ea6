#include "cli/service/rebalance.h"

#include <algorithm>
#include <array>

#include "cli/format/values.h"
#include "cli/service/commands.h"

namespace panal::cli {

bool changes_spec(const Args& args) {
  static constexpr std::array<std::string_view, 4> kAside = {"detach", "quiet", "rebalance", "wait"};
  for (const Flags& flags : {service_flags(), service_update_flags()})
    for (const Flag& flag : flags)
      if (args.has(flag.name) && std::ranges::find(kAside, flag.name) == kAside.end()) return true;
  return false;
}

Result<std::string> begin_to_spread(Session& s, const std::string& service) {
  TRY(const Json answer, s.engine.post(service_path(service, "/rebalance"), JsonObject{}));
  return text_at(answer, {"ID"});
}

Result<std::string> spread_so_far(const Json& service) {
  const std::string state = text_at(service, {"RebalanceStatus", "State"});
  if (state == "failed")
    return fail(Code::kInternal,
                "failed to rebalance the tasks: " + text_at(service, {"RebalanceStatus", "Message"}));
  if (state != "moving") return std::string();
  const int64_t moved = number_at(service, {"RebalanceStatus", "Moved"});
  return moved == 0 ? "rebalance: waiting for all tasks to run"
                    : "rebalance: moving task " + std::to_string(moved);
}

}  // namespace panal::cli

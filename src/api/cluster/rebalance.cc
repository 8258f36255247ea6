// Handles POST /services/{id}/rebalance, which starts a one-time rebalance. Clients follow its progress by
// inspecting the service.
#include "api/cluster/rebalance.h"

#include "api/cluster/common.h"
#include "base/time.h"
#include "swarm/policy/rebalance.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

Json rebalance_status_json(const RebalanceStatus& status) {
  const bool is_finished = status.completed != WallTime{};
  JsonObject out{{"State", !is_finished             ? "moving"
                           : status.failure.empty() ? "completed"
                                                    : "failed"},
                 {"StartedAt", rfc3339(status.started)},
                 {"Moved", status.moved}};
  if (is_finished) out["CompletedAt"] = rfc3339(status.completed);
  if (!status.failure.empty()) out["Message"] = status.failure;
  return out;
}

static Task<Result<>> handle_rebalance(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  std::string id;
  const auto next = [&]() -> Result<Command> {
    TRY(const Service* found, find_service(*manager, call.arg()));
    TRYV(check_rebalanceable(*found));
    TRYV(check_managers_support(manager->store(), "task rebalancing", kRelease5));
    id = found->meta.id;
    Service service = *found;
    service.rebalance = RebalanceStatus{.started = api.deps().loop.wall_now()};
    Command command;
    command.time = service.rebalance->started;
    command.put(Kind::kService, std::move(service), found->meta.version);
    return command;
  };
  CO_TRYV(co_await propose_with_retry(*manager, next));
  co_await call.http.reply(200, dump(JsonObject{{"ID", id}}));
  co_return Result<>{};
}

void add_rebalance_route(Api& api) {
  api.route("POST", "/services/{}/rebalance", [&api](Call& c) { return handle_rebalance(api, c); });
}

}  // namespace panal

// POST /services/{}/rebalance: the tasks of a service are spread over the nodes again, once. How far that is,
// the service says.
#include "api/cluster/rebalance.h"

#include "api/cluster/common.h"
#include "base/time.h"
#include "swarm/policy/rebalance.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

Json spreading_json(const Spreading& s) {
  const bool over = s.completed != WallTime{};
  JsonObject out{{"State", !over               ? "moving"
                           : s.failure.empty() ? "completed"
                                               : "failed"},
                 {"StartedAt", rfc3339(s.started)},
                 {"Moved", s.moved}};
  if (over) out["CompletedAt"] = rfc3339(s.completed);
  if (!s.failure.empty()) out["Message"] = s.failure;
  return out;
}

static Task<Result<>> spread(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  std::string id;
  const auto next = [&]() -> Result<Command> {
    TRY(const Service* found, find_service(*m, call.arg()));
    TRYV(check_movable(*found));
    TRYV(check_managers_know(m->store(), "task rebalancing", kRelease5));
    id = found->meta.id;
    Service s = *found;
    s.spreading = Spreading{.started = api.parts().loop.wall_now()};
    Command command;
    command.time = s.spreading->started;
    command.put(Kind::kService, std::move(s), found->meta.version);
    return command;
  };
  CO_TRYV(co_await user_command(*m, next));
  co_await call.http.reply(200, dump(JsonObject{{"ID", id}}));
  co_return Result<>{};
}

void add_spread_route(Api& api) {
  api.route("POST", "/services/{}/rebalance", [&api](Call& c) { return spread(api, c); });
}

}  // namespace panal

// Handles POST /swarm/unlock and GET /swarm/unlockkey.
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/cluster/routes.h"

namespace panal {

struct UnlockRequest {
  std::string key;
};
template <class A>
void fields(A& a, UnlockRequest& request) {
  a("UnlockKey", request.key);
}

static Task<Result<>> handle_unlock(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const auto body, from_json<UnlockRequest>(json));
  CO_TRYV(co_await api.deps().swarm->driver().unlock(body.key));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> handle_get_unlock_key(Api& api, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(api));
  co_await call.http.reply(200, dump(JsonObject{{"UnlockKey", manager->store().cluster.unlock_key}}));
  co_return Result<>{};
}

void add_autolock_routes(Api& api) {
  api.route("GET", "/swarm/unlockkey", [&api](Call& c) { return handle_get_unlock_key(api, c); });
  api.route("POST", "/swarm/unlock", [&api](Call& c) { return handle_unlock(api, c); });
}

}  // namespace panal

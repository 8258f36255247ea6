// /swarm/unlock and /swarm/unlockkey.
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "node/unlock_key.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

Result<> set_autolock(Api& api, const Store& store, ClusterSettings& settings, bool wanted, bool another) {
  if (!wanted) {
    settings.unlock_key.clear();
  } else if (another || settings.unlock_key.empty()) {
    TRYV(check_managers_know(store, "autolock", kRelease5));
    settings.unlock_key = make_unlock_key(api.parts().entropy);
  }
  return {};
}

struct UnlockBody {
  std::string key;
};
template <class A>
void fields(A& a, UnlockBody& b) {
  a("UnlockKey", b.key);
}

static Task<Result<>> unlock(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json(call));
  CO_TRY(const auto body, from_json<UnlockBody>(json));
  CO_TRYV(co_await api.parts().swarm->unlock(body.key));
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

static Task<Result<>> unlock_key(Api& api, Call& call) {
  CO_TRY(const ManagerPtr m, co_await manager_of(api));
  co_await call.http.reply(200, dump(JsonObject{{"UnlockKey", m->store().cluster.unlock_key}}));
  co_return Result<>{};
}

void add_autolock_routes(Api& api) {
  api.route("GET", "/swarm/unlockkey", [&api](Call& c) { return unlock_key(api, c); });
  api.route("POST", "/swarm/unlock", [&api](Call& c) { return unlock(api, c); });
}

}  // namespace panal

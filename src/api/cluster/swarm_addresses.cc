// Handles POST /swarm/addresses, which changes the addresses of this node. Docker has no such route.
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/cluster/routes.h"

namespace panal {

template <class A>
void fields(A& a, AddressOptions& options) {
  a("ListenAddr", options.listen);
  a("AdvertiseAddr", options.advertise);
  a("DataPathAddr", options.data_path);
}

static Task<Result<>> handle_update_addresses(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(auto options, from_json<AddressOptions>(json));
  if (options.listen.empty() && options.advertise.empty() && options.data_path.empty())
    co_return fail(Code::kInvalid, "no address to update: set AdvertiseAddr, DataPathAddr or ListenAddr");
  CO_TRYV(co_await api.deps().swarm->update_addresses(std::move(options)));
  co_await api.deps().networks.kernel().sync_firewall();  // The management port may have changed.
  co_await call.http.reply(200, "");
  co_return Result<>{};
}

void add_swarm_address_routes(Api& api) {
  api.route("POST", "/swarm/addresses", [&api](Call& c) { return handle_update_addresses(api, c); });
}

}  // namespace panal

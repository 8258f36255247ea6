// Handles POST /swarm/addresses, which changes the addresses of this node or gives it a manager's. Docker has
// no such route.
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/cluster/routes.h"

namespace panal {

struct SwarmAddressesRequest {
  AddressOptions own;
  std::string manager;
};
template <class A>
void fields(A& a, SwarmAddressesRequest& request) {
  a("ListenAddr", request.own.listen);
  a("AdvertiseAddr", request.own.advertise);
  a("DataPathAddr", request.own.data_path);
  a("ManagerAddr", request.manager);
}

static Task<Result<>> handle_update_addresses(Api& api, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const auto request, from_json<SwarmAddressesRequest>(json));
  const AddressOptions& own = request.own;
  if (!own.listen.empty() || !own.advertise.empty() || !own.data_path.empty()) {
    CO_TRYV(co_await api.deps().swarm->driver().update_addresses(own));
    co_await api.deps().networks.kernel().sync_firewall();  // The management port may have changed.
  } else if (request.manager.empty()) {
    co_return fail(Code::kInvalid,
                   "no address to update: set AdvertiseAddr, DataPathAddr or ListenAddr, or ManagerAddr");
  }

  std::string body;
  if (!request.manager.empty()) {
    CO_TRY(const std::string warning,
           co_await api.deps().swarm->driver().add_manager_address(request.manager));
    JsonArray warnings;
    if (!warning.empty()) warnings.emplace_back(warning);
    body = dump(JsonObject{{"Warnings", std::move(warnings)}});
  }
  co_await call.http.reply(200, body);
  co_return Result<>{};
}

void add_swarm_address_routes(Api& api) {
  api.route("POST", "/swarm/addresses", [&api](Call& c) { return handle_update_addresses(api, c); });
}

}  // namespace panal

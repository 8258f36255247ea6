// Handles /panal/floating-address.
#include "swarm/control/floating_address.h"

#include "agent/floating_address/address_keeper.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "doctor/address_checks.h"
#include "model/cluster_state.h"
#include "swarm/spec/address_candidates.h"
#include "swarm/transport.h"

namespace panal {

static constexpr Duration kAddressSurveyTimeout = 10s;

// An empty `peer` is this node.
static Task<Result<AddressSurvey>> request_address_survey(ApiDeps& deps, std::string peer,
                                                          std::string address) {
  if (peer.empty()) co_return co_await deps.swarm.executor().floating_address->host().survey(address);
  CO_TRY(const std::string response,
         co_await deps.swarm.transport().call(peer, kAddressSurveyMethod, address, kAddressSurveyTimeout));
  co_return decode_json<AddressSurvey>(response);
}

// This manager need not be on the address's subnet, so the candidates check it.
static Task<Result<FloatingAddress>> survey_floating_address(ApiDeps& deps, Manager& manager,
                                                             FloatingAddress floating) {
  std::map<std::string, AddressSurvey> surveys;
  std::optional<Error> error;
  const auto ask = [&](Node node) -> Task<void> {
    const bool is_self = node.meta.id == deps.swarm.node_id();
    const std::string peer = is_self ? "" : peer_address(manager.store().cluster.transport, node);
    if (auto survey = co_await request_address_survey(deps, peer, floating.address))
      surveys[node.meta.id] = std::move(*survey);
    else
      error = wrap("failed to check the address on " + display_name(node), survey.error());
  };
  Scope requests;
  for (const std::string& id : choose_address_candidates(manager.store(), floating))
    if (const Node& node = *manager.store().node(id); node.state != NodeState::kDown)
      requests.spawn(ask(node));
  co_await requests.join();
  if (error) co_return fail(*error);
  co_return control::complete_floating_address(manager.store(), floating, surveys);
}

static Task<Result<>> handle_get_floating_address(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const WorkloadFindings findings = co_await manager->findings().find({});
  co_return co_await call.reply(200, encode_json(judge_floating_address(manager->store(), findings)));
}

static Task<Result<>> handle_set_floating_address(ApiDeps& deps, Call& call) {
  CO_TRY(const auto request, co_await read_body_as<AddressRequest>(call));
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const FloatingAddress wanted, control::parse_floating_address(manager->store(), request.address));
  call.object = wanted.address;
  if (const auto current = active_floating_address(manager->store());
      current && current->address == wanted.address)
    co_return Result<>{};
  CO_TRY(const FloatingAddress floating, co_await survey_floating_address(deps, *manager, wanted));
  CO_TRYV(co_await propose_with_retry(deps, *manager, control::set_floating_address, floating));
  co_return Result<>{};
}

static Task<Result<>> handle_remove_floating_address(ApiDeps& deps, Call&) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRYV(co_await propose_with_retry(deps, *manager, control::set_floating_address, std::nullopt));
  co_return Result<>{};
}

void add_floating_address_routes(Api& api) {
  api.route("GET", "/panal/floating-address", Access::kAdmin, handle_get_floating_address);
  api.route("POST", "/panal/floating-address", Access::kAdmin, handle_set_floating_address);
  api.route("DELETE", "/panal/floating-address", Access::kAdmin, handle_remove_floating_address);
}

}  // namespace panal

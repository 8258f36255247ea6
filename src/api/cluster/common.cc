#include "api/cluster/common.h"

#include "agent/task_container.h"
#include "base/text.h"
#include "store/rules.h"

namespace panal {

Task<Result<ManagerPtr>> synced_manager(ApiDeps& deps) {
  CO_TRY(const ManagerPtr manager, deps.swarm.require_manager());
  CO_TRYV(co_await manager->catch_up());
  // The node may have been demoted while it waited.
  if (deps.swarm.manager() != manager) co_return fail(deps.swarm.not_manager_error());
  co_return manager;
}

control::Context control_context(ApiDeps& deps, const Manager& manager, const Store* store) {
  const auto find_local_network = [&deps](const std::string& name) -> const Network* {
    return deps.networks.find(name).value_or(nullptr);
  };
  return {.store = store ? *store : manager.store(),
          .entropy = deps.entropy,
          .now = deps.loop.wall_now(),
          .data_port = deps.swarm.membership().data_port,
          .find_local_network = find_local_network,
          .local_routes = [&deps] { return deps.networks.external_routes(); },
          .check_runnable = check_runnable,
          .check_demotion = [&manager](const Node& node) { return manager.check_can_demote(node); }};
}

Task<Result<Command>> propose_with_retry(ApiDeps& deps, Manager& manager, CommandBuilder build) {
  for (int retries = 0;; ++retries) {
    CO_TRY(Command command, build(control_context(deps, manager)));
    const auto result = co_await manager.propose(command);
    if (result) co_return command;
    const bool is_outdated =
        result.error().is(kOutOfSequence) || (command.base_index && result.error().code == Code::kConflict);
    if (!is_outdated || retries == kMaxProposalRetries) co_return fail(result.error());
    CO_TRYV(co_await manager.catch_up());
  }
}

Result<uint64_t> parse_version_param(const HttpRequest& request, std::string_view kind) {
  const std::string text = request.param("version");
  const auto version = parse_int(text);
  if (!version || *version < 0)
    return fail(Code::kInvalid, "invalid " + std::string(kind) + " version '" + text +
                                    "': strconv.ParseUint: parsing \"" + text + "\": invalid syntax");
  return static_cast<uint64_t>(*version);
}

Result<bool> parse_rollback_param(const HttpRequest& request) {
  const std::string value = request.param("rollback");
  if (!value.empty() && value != "none" && value != "previous")
    return fail(Code::kInvalid, "unrecognized rollback option " + value);
  return value == "previous";
}

Result<> check_swarm_id(const std::string& id) {
  if (id.size() == 25 && id.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") == std::string::npos)
    return {};
  return fail(Code::kInvalid, "an ID must have 25 digits or lower-case letters");
}

std::string resolve_self(const ApiDeps& deps, const std::string& name) {
  return name == "self" ? deps.swarm.node_id() : name;
}

Json meta_json(const Meta& meta) {
  return JsonObject{{"ID", meta.id},
                    {"Version", JsonObject{{"Index", meta.version}}},
                    {"CreatedAt", rfc3339(meta.created)},
                    {"UpdatedAt", rfc3339(meta.updated)}};
}

}  // namespace panal

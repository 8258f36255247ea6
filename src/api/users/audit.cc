// Handles GET /panal/audit, which merges the audit logs of all managers.
#include "api/api.h"
#include "base/text.h"
#include "model/cluster_state.h"
#include "monitor/audit_log.h"
#include "node/swarm_node.h"
#include "swarm/transport.h"

namespace panal {

static constexpr const char* kAuditMethod = "/panal.Manager/Audit";
static constexpr Duration kAuditTimeout = 10s;
static constexpr int64_t kMaxAuditEntries = 3000;  // They must fit into one RPC message.

static Task<Result<std::string>> on_audit_query(ApiDeps& deps, std::string request) {
  CO_TRY(AuditQuery query, decode_json<AuditQuery>(request));
  co_return encode_json(co_await deps.audit->read(std::move(query)));
}

static Result<AuditQuery> parse_audit_query(const HttpRequest& request, WallTime now) {
  const auto limit = parse_int(request.param("limit", "100"));
  if (!limit || *limit < 1 || *limit > kMaxAuditEntries)
    return fail(Code::kInvalid,
                "the number of entries must be from 1 to " + std::to_string(kMaxAuditEntries));
  AuditQuery query{.user = request.param("user"), .limit = static_cast<uint64_t>(*limit)};
  if (request.param("since").empty()) return query;
  TRY(const WallTime since, parse_time_parameter(request.param("since"), now));
  query.since = rfc3339_nano(since);
  return query;
}

static Task<Result<>> handle_audit(ApiDeps& deps, Call& call) {
  CO_TRY(const AuditQuery query, parse_audit_query(call.request(), deps.loop.wall_now()));
  std::vector<AuditEntry> entries = co_await deps.audit->read(query);
  for (AuditEntry& entry : entries) entry.node = deps.system_info.node_name;

  JsonArray warnings;
  const auto ask = [&](std::string name, std::string address) -> Task<void> {
    const auto response =
        co_await deps.swarm.transport().call(address, kAuditMethod, encode_json(query), kAuditTimeout);
    auto more = response ? decode_json<std::vector<AuditEntry>>(*response) : fail(response.error());
    if (!more) warnings.emplace_back("the entries of " + name + " are missing: " + more.error().message);
    for (AuditEntry& entry : more.value_or(std::vector<AuditEntry>{})) {
      entry.node = name;
      entries.push_back(std::move(entry));
    }
  };
  Scope calls;
  if (const ManagerPtr manager = deps.swarm.manager())
    for (const auto& [id, node] : manager->store().nodes)
      if (node.raft_id != 0 && id != deps.swarm.node_id())
        calls.spawn(ask(display_name(node), peer_address(manager->store().cluster.transport, node)));
  co_await calls.join();
  if (deps.swarm.is_member() && !deps.swarm.manager())
    warnings.emplace_back("this node is not a manager, so these are only its own entries");

  keep_latest(entries, query.limit);
  co_return co_await call.reply_json(200, JsonObject{{"Entries", to_json(entries)}, {"Warnings", warnings}});
}

void add_audit_routes(Api& api) {
  api.deps().swarm.transport().serve(
      kAuditMethod, {"manager"},
      [&deps = api.deps()](Peer, std::string request) { return on_audit_query(deps, std::move(request)); });
  api.route("GET", "/panal/audit", Access::kAdmin, handle_audit);
}

}  // namespace panal

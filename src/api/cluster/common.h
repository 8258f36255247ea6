// What the swarm's resources share.
#pragma once
#include "api/api.h"
#include "base/json.h"
#include "node/swarm_node.h"
#include "store/rules.h"

namespace panal {

/// The manager of this node, having applied every write acknowledged before; or Docker's refusal.
Task<Result<ManagerPtr>> synced_manager(Api& api);
/// Writes what `next` makes of the object as it is now. Refused when another user changed it since `version`;
/// made again when only the system did: a status that moves must not cost a user the update.
Task<Result<>> update_object(Api& api, Manager& manager, Kind kind, uint64_t version,
                             std::function<Result<Object>()> next);
/// The same for what takes several objects; `next` judges the version that the user has read.
Task<Result<>> propose_with_retry(Manager& manager, std::function<Result<Command>()> next);
/// ?version=, which updates must carry. `kind` names the object in the error message.
Result<uint64_t> parse_version_param(const HttpRequest& request, std::string_view kind);
/// ?rollback=, which is "previous", "none" or absent.
Result<bool> parse_rollback_param(const HttpRequest& request);
Json meta_json(const Meta& meta);
Result<const Node*> find_node(Api& api, const Manager& manager, const std::string& name);
Result<const Service*> find_service(const Manager& manager, const std::string& name);
Result<const ClusterTask*> find_task(const Manager& manager, const std::string& id);
/// Appends its digest to an image's name, for clients of before API 1.30, which do not ask for it; a warning
/// when nobody knows it.
Task<std::string> pin_image(ApiDeps& deps, std::string& image, std::string auth_header);
/// The swarm's unlock key as `wanted` says: none, the one it has, or a new one, also where `another` is asked
/// for.
Result<> set_autolock(Api& api, const Store& store, ClusterSettings& settings, bool enabled, bool rotate);
void add_autolock_routes(Api& api);
void add_backup_routes(Api& api);
/// Addresses on them are none that other nodes reach.
std::set<std::string> managed_bridges(const Networks& networks);
void add_task_routes(Api& api);
void add_secret_routes(Api& api);
void add_service_log_routes(Api& api);

/// What is not given stays as it is in `settings`. What does not hold is refused.
Result<> read_swarm_spec(const Json& json, ClusterSettings& settings, CaConfig& ca_options, bool& autolock);

}  // namespace panal

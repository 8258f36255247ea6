// Functions that the handlers of the swarm's resources share.
#pragma once
#include "api/api.h"
#include "base/json.h"
#include "node/swarm_node.h"
#include "store/rules.h"

namespace panal {

// Returns this node's manager once it has applied every write that was acknowledged before the call. Fails
// with Docker's error on other nodes.
Task<Result<ManagerPtr>> synced_manager(Api& api);
// Writes the object that `next` derives from the current state. It fails if another user has changed the
// object since `version`. If only the system has, it retries, so that a status change never fails a user's
// update.
Task<Result<>> update_object(Api& api, Manager& manager, Kind kind, uint64_t version,
                             std::function<Result<Object>()> next);
// Proposes the command that `next` builds, and builds it again after a version conflict. `next` must check
// the version that the user has read.
Task<Result<>> propose_with_retry(Manager& manager, std::function<Result<Command>()> next);
// Parses ?version=, which updates require. `kind` names the object in the error message.
Result<uint64_t> parse_version_param(const HttpRequest& request, std::string_view kind);
// Parses ?rollback=, which is "previous", "none" or absent.
Result<bool> parse_rollback_param(const HttpRequest& request);
Json meta_json(const Meta& meta);
Result<const Node*> find_node(Api& api, const Manager& manager, const std::string& name);
Result<const Service*> find_service(const Manager& manager, const std::string& name);
Result<const ClusterTask*> find_task(const Manager& manager, const std::string& id);
// Appends the digest to an image reference, for clients before API 1.30. Returns a warning if the digest
// cannot be resolved.
Task<std::string> pin_image(ApiDeps& deps, std::string& image, std::string auth_header);
// Turns autolock on or off. It creates an unlock key if there is none, or if `rotate` is set.
Result<> set_autolock(Api& api, const Store& store, ClusterSettings& settings, bool enabled, bool rotate);
void add_autolock_routes(Api& api);
void add_backup_routes(Api& api);
// Returns the bridges that Panal created. Other nodes cannot reach the addresses on them.
std::set<std::string> managed_bridges(const Networks& networks);
void add_task_routes(Api& api);
void add_secret_routes(Api& api);
void add_service_log_routes(Api& api);

// Merges the swarm spec of a request into `settings`, and validates the result. Absent fields keep their
// values.
Result<> read_swarm_spec(const Json& json, ClusterSettings& settings, CaConfig& ca_options, bool& autolock);

}  // namespace panal

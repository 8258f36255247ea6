// Handles `swarm backup` and `swarm restore`. The CLI encrypts the file.
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "engine/networks/networks.h"
#include "recovery/state/swarm_backup.h"

namespace panal {

// Responds with a backup of this manager's store.
static Task<Result<>> handle_backup(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, deps.swarm.require_manager());
  // Errors are ignored: without a quorum, this manager's store is the best copy available.
  const auto record = [](const control::Context& context) -> Result<Command> {
    return record_swarm_backup(context.store, context.now);
  };
  if (co_await manager->catch_up()) (void)co_await propose_with_retry(deps, *manager, record);
  std::string backup = encode_swarm_backup(manager->store(), deps.swarm.membership(), deps.loop.wall_now());
  co_return co_await call.reply(200, std::move(backup), "application/octet-stream");
}

// Restores a swarm from the backup in the request body. The query has this node's addresses, as for `swarm
// init`.
static Task<Result<>> handle_restore(ApiDeps& deps, Call& call) {
  const HttpRequest& request = call.request();
  InitOptions options;
  options.listen = request.param("listen", options.listen);
  options.advertise = request.param("advertise");
  options.data_path = request.param("datapath");
  options.bridges = managed_bridges(deps.networks);
  CO_TRY(std::string text, co_await call.http.body(kMaxSwarmBackupBytes));
  CO_TRY(SwarmBackup backup, decode_swarm_backup(std::move(text)));
  options.data_port = backup.data_port;
  CO_TRY(const std::string id,
         co_await deps.swarm.driver().restore(std::move(options), std::move(backup.snapshot)));
  co_return co_await call.reply_json(200, Json(id));
}

void add_backup_routes(Api& api) {
  api.route("POST", "/panal/swarm/backup", Access::kAdmin, handle_backup);
  api.route("POST", "/swarm/restore", Access::kAdmin, handle_restore);
}

}  // namespace panal

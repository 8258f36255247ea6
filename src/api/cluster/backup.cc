// Handles the backup and the restore of a swarm. A backup is a header line followed by a snapshot of the
// store, including all secrets and keys. The CLI encrypts the file.
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "base/text.h"
#include "base/version.h"
#include "engine/networks/networks.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

static constexpr size_t kMaxBackupBytes = 1 << 30;

struct BackupHeader {
  int format = 1;
  std::string version, time, cluster_id;
  uint16_t data_port = kDataPort;
  uint64_t bytes = 0;  // the size of the snapshot that follows
};
template <class A>
void fields(A& a, BackupHeader& header) {
  a("Format", header.format);
  a("Version", header.version);
  a("Time", header.time);
  a("ClusterID", header.cluster_id);
  a("DataPathPort", header.data_port);
  a("Bytes", header.bytes);
}

// Responds with a backup of this manager's store.
static Task<Result<>> handle_backup(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, deps.swarm.require_manager());
  // Errors are ignored: without a quorum, this manager's store is the best copy available.
  const auto record = [](const control::Context& context) -> Result<Command> {
    return record_swarm_backup(context.store, context.now);
  };
  if (co_await manager->catch_up()) (void)co_await propose_with_retry(deps, *manager, record);
  const std::string snapshot = manager->store().snapshot();
  BackupHeader header{.version = kVersion,
                      .time = rfc3339(deps.loop.wall_now()),
                      .cluster_id = deps.swarm.membership().cluster_id,
                      .data_port = deps.swarm.membership().data_port,
                      .bytes = snapshot.size()};
  co_return co_await call.reply(200, encode_json(header) + "\n" + snapshot, "application/octet-stream");
}

// Parses and validates the first line of a backup. `header_end` is the position of its newline, or npos.
static Result<BackupHeader> read_header(const std::string& text, size_t header_end) {
  const auto header =
      decode_json<BackupHeader>(header_end == std::string::npos ? "" : text.substr(0, header_end));
  if (!header || header->cluster_id.empty())
    return fail(Code::kInvalid,
                "the input is not a swarm backup: use a file created by \"panal swarm backup\"");
  if (header->format != 1 || is_newer_release(header->version))
    return fail(Code::kUnsupported, "this backup was created by a newer release (Panal " + header->version +
                                        "): upgrade this node first");
  const uint64_t bytes = text.size() - header_end - 1;
  if (bytes != header->bytes)
    return fail(Code::kInvalid, "the backup is damaged: it has " + std::to_string(bytes) +
                                    " bytes, expected " + std::to_string(header->bytes));
  return *header;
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
  CO_TRY(std::string text, co_await call.http.body(kMaxBackupBytes));
  const size_t header_end = text.find('\n');
  CO_TRY(const BackupHeader header, read_header(text, header_end));
  options.data_port = header.data_port;
  text.erase(0, header_end + 1);
  CO_TRY(const std::string id, co_await deps.swarm.driver().restore(std::move(options), std::move(text)));
  co_return co_await call.reply_json(200, Json(id));
}

void add_backup_routes(Api& api) {
  api.route_backup("/swarm/backup", handle_backup);
  api.route("POST", "/swarm/restore", handle_restore);
}

}  // namespace panal

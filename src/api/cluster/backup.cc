// /swarm/backup and /swarm/restore: the swarm's tables as a text, with all its secrets and keys. Who asks for
// them may do anything on this manager anyway; the command line seals them.
#include "api/api.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "base/text.h"
#include "base/version.h"
#include "engine/networks/networks.h"
#include "swarm/spec/feature_gates.h"

namespace panal {

static constexpr size_t kMostBytes = 1 << 30;

struct BackupHead {
  int format = 1;
  std::string version, time, cluster_id;
  uint16_t data_port = kDataPort;
  uint64_t bytes = 0;  // of the tables behind it
};
template <class A>
void fields(A& a, BackupHead& h) {
  a("Format", h.format);
  a("Version", h.version);
  a("Time", h.time);
  a("ClusterID", h.cluster_id);
  a("DataPathPort", h.data_port);
  a("Bytes", h.bytes);
}

// Where the managers have lost their quorum, this one's tables are the best there is.
static Task<Result<>> backup(Api& api, Call& call) {
  SwarmNode* node = api.parts().swarm;
  const ManagerPtr m = node->manager();
  if (!m) co_return std::unexpected(node->not_manager());
  (void)co_await m->catch_up();
  const std::string tables = m->store().snapshot();
  BackupHead head{.version = kVersion,
                  .time = rfc3339(api.parts().loop.wall_now()),
                  .cluster_id = node->cluster_id(),
                  .data_port = node->data_port(),
                  .bytes = tables.size()};
  co_await call.http.reply(200, to_text(head) + "\n" + tables, "application/octet-stream");
  co_return Result<>{};
}

static Result<BackupHead> read_head(const std::string& text, size_t line) {
  if (line == std::string::npos)
    return fail(Code::kInvalid,
                "the input is not a swarm backup: use a file created by \"panal swarm backup\"");
  const auto head = from_text<BackupHead>(text.substr(0, line));
  if (!head || head->cluster_id.empty())
    return fail(Code::kInvalid,
                "the input is not a swarm backup: use a file created by \"panal swarm backup\"");
  if (head->format != 1 || is_newer(head->version))
    return fail(Code::kUnsupported, "this backup was created by a newer release (Panal " + head->version +
                                        "): upgrade this node first");
  const uint64_t bytes = text.size() - line - 1;
  if (bytes != head->bytes)
    return fail(Code::kInvalid, "the backup is damaged: it has " + std::to_string(bytes) +
                                    " bytes, expected " + std::to_string(head->bytes));
  return *head;
}

static Task<Result<>> restore(Api& api, Call& call) {
  const HttpRequest& request = call.request();
  SwarmInit wish;
  wish.listen = request.param("listen", wish.listen);
  wish.advertise = request.param("advertise");
  wish.data_path = request.param("datapath");
  wish.bridges = own_bridges(api.parts().networks);
  CO_TRY(std::string text, co_await call.http.body(kMostBytes));
  const size_t line = text.find('\n');
  CO_TRY(const BackupHead head, read_head(text, line));
  wish.data_port = head.data_port;
  text.erase(0, line + 1);
  CO_TRY(const std::string id, co_await api.parts().swarm->restore(std::move(wish), std::move(text)));
  co_await call.http.reply(200, dump(Json(id)));
  co_return Result<>{};
}

void add_backup_routes(Api& api) {
  api.route("GET", "/swarm/backup", [&api](Call& c) { return backup(api, c); });
  api.route("POST", "/swarm/restore", [&api](Call& c) { return restore(api, c); });
}

}  // namespace panal

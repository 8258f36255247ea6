// Transfers a Raft snapshot to a manager that has fallen too far behind. The follower requests one chunk at a
// time, so a broken connection loses at most one chunk and no write waits behind more than one.
#include "base/log.h"
#include "base/text.h"
#include "manager/manager.h"

namespace panal {

Task<Result<std::string>> Manager::on_snapshot_chunk(std::string request) {
  const auto args = split(request, ' ');
  const auto index = parse_int(args[0]), chunk = parse_int(args.size() == 2 ? args[1] : "");
  if (!index || !chunk || *chunk < 0)
    co_return fail(Code::kInvalid, "malformed request for a snapshot chunk");
  const auto state = replica_->snapshot_file_at(static_cast<raft::Index>(*index));
  if (!state) co_return fail(Code::kNotFound, "the requested snapshot is no longer available");
  const auto number = static_cast<size_t>(*chunk);
  if (number >= state->chunk_count()) co_return std::string();
  co_return co_await blocking(deps_.loop, [state, number] { return state->read(number); }, Lane::kLong);
}

Task<void> Manager::download_snapshot(std::shared_ptr<raft::SnapshotDownload> incoming) {
  const auto is_wanted = [&] { return !stopping_ && replica_->download() == incoming; };
  const std::string index = std::to_string(incoming->snapshot.index);
  log::info("msg=\"downloading the Raft snapshot\" from={} index={}", incoming->address, index);
  while (is_wanted()) {
    auto chunk = co_await deps_.transport.call(incoming->address, kSnapshotMethod,
                                               index + " " + std::to_string(incoming->next_chunk), 10s);
    if (!is_wanted()) co_return;
    if (!chunk && chunk.error().code == Code::kNotFound) break;
    if (!chunk) {
      co_await deps_.loop.sleep(200ms);
      continue;
    }
    const auto store_chunk = [incoming, chunk = std::move(*chunk)] {
      return chunk.empty() ? incoming->finish() : incoming->add_chunk(chunk);
    };
    const auto stored = co_await blocking(deps_.loop, store_chunk, Lane::kLong);
    if (!stored) {
      log::warn("msg=\"failed to install the Raft snapshot\" error=\"{}\"", stored.error().message);
      co_await deps_.loop.sleep(5s);
      break;
    }
    if (incoming->snapshot.file) {
      incoming->complete = true;
      co_return;
    }
  }
  if (is_wanted()) replica_->cancel_download();
}

raft::Retention Manager::effective_retention(raft::Retention defaults) const {
  const ClusterSettings& c = store_.cluster;
  return {c.snapshot_interval ? c.snapshot_interval : defaults.snapshot_every,
          c.trailing_entries ? c.trailing_entries : defaults.trailing};
}

void Manager::install_snapshot(SnapshotBuilder& builder) {
  static_cast<StoreSnapshotBuilder&>(builder).swap_into(store_);
  if (on_command) on_command(store_, nullptr);
  if (on_applied) on_applied(store_);
}

}  // namespace panal

#include "manager/snapshot_transfer.h"

#include "base/log.h"
#include "base/text.h"

namespace panal {

// The request is "INDEX CHUNK". The response is that chunk of the snapshot, or empty after the last chunk.
static constexpr const char* kSnapshotMethod = "/panal.Raft/State";
static constexpr Duration kChunkTimeout = 10s;
static constexpr Duration kChunkRetryDelay = 200ms;
static constexpr Duration kDownloadRetryDelay = 5s;

void SnapshotTransfer::start() {
  transport_.serve(kSnapshotMethod, {"manager"},
                   [this](Peer, std::string request) { return on_chunk_request(std::move(request)); });
}

Task<void> SnapshotTransfer::join() {
  co_await transport_.stop_serving(kSnapshotMethod);
  co_await scope_.join();
}

Task<Result<std::string>> SnapshotTransfer::on_chunk_request(std::string request) {
  const auto args = split(request, ' ');
  const auto index = parse_int(args[0]);
  const auto chunk = parse_int(args.size() == 2 ? args[1] : "");
  if (!index || !chunk || *chunk < 0)
    co_return fail(Code::kInvalid, "malformed request for a snapshot chunk");

  const auto file = replica_.snapshot_file_at(static_cast<raft::Index>(*index));
  if (!file) co_return fail(Code::kNotFound, "the requested snapshot is no longer available");
  const auto number = static_cast<size_t>(*chunk);
  if (number >= file->chunk_count()) co_return std::string();
  co_return co_await blocking(loop_, [file, number] { return file->read(number); }, Lane::kLong);
}

void SnapshotTransfer::start_download(std::shared_ptr<raft::SnapshotDownload> download) {
  if (!stop_.is_cancelled()) scope_.spawn(run_download(std::move(download)));
}

Task<void> SnapshotTransfer::run_download(std::shared_ptr<raft::SnapshotDownload> download) {
  const auto is_wanted = [&] { return !stop_.is_cancelled() && replica_.download() == download; };
  const std::string index = std::to_string(download->snapshot.index);
  log::info("downloading the Raft snapshot", {{"from", download->address}, {"index", index}});

  while (is_wanted()) {
    auto chunk = co_await transport_.call(download->address, kSnapshotMethod,
                                          index + " " + std::to_string(download->next_chunk), kChunkTimeout);
    if (!is_wanted()) co_return;
    // The leader no longer has this snapshot. After any other error, the same chunk is requested again.
    if (!chunk && chunk.error().code == Code::kNotFound) break;
    if (!chunk) {
      co_await loop_.sleep(kChunkRetryDelay);
      continue;
    }

    const auto store_chunk = [download, data = std::move(*chunk)] {
      return data.empty() ? download->finish() : download->add_chunk(data);
    };
    if (const auto stored = co_await blocking(loop_, store_chunk, Lane::kLong); !stored) {
      log::warn("failed to install the Raft snapshot", {{"error", stored.error().message}});
      co_await loop_.sleep(kDownloadRetryDelay);
      break;
    }
    // finish() has set the file. The replica installs it when the leader repeats its offer.
    if (download->snapshot.file) {
      download->complete = true;
      co_return;
    }
  }

  // The leader's next offer starts a new download.
  if (is_wanted()) replica_.cancel_download();
}

}  // namespace panal

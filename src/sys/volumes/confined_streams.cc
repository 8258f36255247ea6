#include "sys/volumes/confined_streams.h"

#include <signal.h>

#include <array>

#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"
#include "filetree/volume_job.h"
#include "sys/process/unpack_process.h"
#include "sys/volumes/snapshot_store.h"

namespace panal {

static constexpr size_t kMaxVolumeReportBytes = 4 << 20;
static constexpr size_t kTransferReadBytes = 64 << 10;

static BackupResult backup_result(const VolumeJobReport& report) {
  BackupResult result = report.backup;
  result.label = base64_decode(report.label_base64).value_or("");
  return result;
}

VolumeJob ConfinedVolumeStreams::job_for(const std::string& id) const {
  return {.ids = ids_, .state_dir = pool_.state_path(id)};
}

// Reads the command's reports, which are JSON lines, and leaves the last one in `last`. A report with
// `reserve_bytes` asks the pool to grow, and the command then waits for one byte in response.
Task<void> ConfinedVolumeStreams::handle_reports(Stream& socket, const Connections& connections,
                                                 VolumeJobReport& last) {
  std::string pending;
  std::array<char, 4096> buffer;
  while (pending.size() < kMaxVolumeReportBytes) {
    const size_t end = pending.find('\n');
    if (end == std::string::npos) {
      const auto count = co_await socket.read(buffer);
      if (!count || *count == 0) co_return;
      pending.append(buffer.data(), *count);
      continue;
    }
    last = decode_json<VolumeJobReport>(std::string_view(pending).substr(0, end)).value_or(VolumeJobReport{});
    pending.erase(0, end + 1);
    if (last.total_bytes > 0 && connections.on_progress)
      connections.on_progress(last.done_bytes, last.total_bytes);
    if (last.reserve_bytes == 0) continue;
    // The results are ignored: the command checks the free space itself, and its exit status reports
    // failures.
    if (connections.may_grow_pool) (void)co_await pool_.reserve(last.reserve_bytes);
    (void)co_await socket.write("\n");
  }
}

Task<Result<VolumeJobReport>> ConfinedVolumeStreams::run(std::string command, VolumeJob job,
                                                         Connections connections) {
  const Cancel cancel = connections.cancel ? connections.cancel : std::make_shared<CancelToken>();
  VolumeJobReport report;
  // run_unpack() passes the PID after the start and 0 after the exit, so a reused PID is never killed.
  const auto on_process = [&](int pid) {
    if (pid != 0)
      cancel->on_cancel(&report, [pid] { ::kill(pid, SIGKILL); });
    else
      cancel->remove_callback(&report);
  };
  const UnpackHooks hooks{
      .serve_socket = [&](Stream& socket) { return handle_reports(socket, connections, report); },
      .on_output_end = connections.on_output_end};
  // Without a sink, the output is discarded.
  if (!connections.sink) connections.sink = [](std::string_view) -> Task<Result<>> { co_return Result<>{}; };
  const Result<> result = co_await run_unpack(loop_, {unpack_path_, "volume", command, encode_json(job)},
                                              connections.source, connections.sink, on_process, hooks);
  if (result) co_return report;
  if (cancel->is_cancelled()) co_return fail(Code::kCancelled, "the operation was cancelled");
  Error error = result.error();
  error.message = to_utf8(error.message);  // It may have the name of a file.
  if (report.is_conflict) error.code = Code::kConflict;
  co_return fail(report.is_disk_full ? with_reason(kPoolFull, std::move(error)) : std::move(error));
}

// Runs `send` or `receive` with `stream` as the command's input and output, and closes the stream. A failed
// read becomes the end of the command's input, because a receiver that has committed must still finish. If
// the command then fails, the stream's error is the cause.
Task<Result<VolumeJobReport>> ConfinedVolumeStreams::run_transfer(std::string command, VolumeJob job,
                                                                  Stream& stream, Connections connections) {
  std::optional<Error> read_error;
  bool is_closed = false, has_write_failed = false;
  connections.source = [&]() -> Task<Result<std::string>> {
    std::string chunk(kTransferReadBytes, '\0');
    const auto count = co_await stream.read(chunk);
    if (!count && !is_closed) read_error = count.error();
    chunk.resize(count.value_or(0));
    co_return chunk;
  };
  connections.sink = [&](std::string_view bytes) -> Task<Result<>> {
    const Result<> written = co_await stream.write(bytes);
    has_write_failed = !written;
    co_return written;
  };
  const auto close = [&] {
    if (!std::exchange(is_closed, true)) stream.close();
  };
  // Closing ends the pending read. After a failed write, that read fails by itself, with the peer's reason.
  connections.on_output_end = [&] {
    if (!has_write_failed) close();
  };
  const Cancel cancel = connections.cancel;
  // The address of `is_closed` serves only as the key of the callback.
  if (cancel) cancel->on_cancel(&is_closed, close);
  auto report = co_await run(std::move(command), std::move(job), std::move(connections));
  if (cancel) cancel->remove_callback(&is_closed);
  close();
  if (!report && read_error && !report.error().is(kPoolFull)) co_return fail(*read_error);
  co_return report;
}

Task<Result<SendResult>> ConfinedVolumeStreams::send(std::string id, SendOptions options, Stream& stream,
                                                     Cancel cancel) {
  VolumeJob job = job_for(id);
  job.tree = std::move(options.tree);
  job.bases = std::move(options.bases);
  job.label_base64 = base64_encode(options.label);
  job.is_pre_copy = options.mode == SendOptions::Mode::kPreCopy;
  job.verifies = options.mode == SendOptions::Mode::kVerify;
  job.trusts_sender = options.mode == SendOptions::Mode::kVerifyTrustingSender;
  Connections connections{.cancel = std::move(cancel), .on_progress = std::move(options.on_progress)};
  CO_TRY(VolumeJobReport report,
         co_await run_transfer("send", std::move(job), stream, std::move(connections)));
  co_return std::move(report.sent);
}

Task<Result<std::string>> ConfinedVolumeStreams::receive(std::string id, Stream& stream, Cancel cancel) {
  VolumeJob job = job_for(id);
  job.target = pool_.data_path(id);
  // An update needs space for the old and the new data, and the primary enforces the limit.
  if (const auto lifted = co_await pool_.set_size_limit(id, 0); !lifted) {
    stream.close();
    co_return fail(lifted.error());
  }
  const SnapshotStore store(job.target.substr(0, job.target.rfind('/')));
  job.tree = store.tree(kReceivedSnapshot);
  // A former primary's checksums must outlive its snapshots. After a failure, they are computed again.
  const auto keep_checksums = [&] { return store.copy(store.checksum_base(), kReceivedSnapshot); };
  if (!exists(job.tree.manifest_path) && !store.list().empty())
    (void)co_await blocking(loop_, keep_checksums);
  CO_TRY(const VolumeJobReport report,
         co_await run_transfer("receive", std::move(job), stream, {.cancel = std::move(cancel)}));
  co_return base64_decode(report.label_base64).value_or("");
}

Task<Result<VolumeJobReport>> ConfinedVolumeStreams::run_on_replica(std::string command, std::string id) {
  // The state would seem to be missing in a pool that is not mounted.
  CO_TRYV(co_await pool_.open());
  VolumeJob job = job_for(id);
  if (!exists(replica_state_path(job.state_dir))) co_return VolumeJobReport{};
  job.target = pool_.data_path(id);
  co_return co_await run(std::move(command), std::move(job), {});
}

Task<Result<std::string>> ConfinedVolumeStreams::recover(std::string id) {
  CO_TRY(const VolumeJobReport report, co_await run_on_replica("recover", std::move(id)));
  co_return base64_decode(report.label_base64).value_or("");
}

Task<Result<>> ConfinedVolumeStreams::detach(std::string id) {
  CO_TRYV(co_await run_on_replica("detach", std::move(id)));
  co_return Result<>{};
}

Task<Result<BackupResult>> ConfinedVolumeStreams::backup(std::string id, VolumeTree tree, Sink sink,
                                                         Cancel cancel, std::string label) {
  VolumeJob job = job_for(id);
  job.label_base64 = base64_encode(label);
  job.tree = std::move(tree);
  CO_TRY(const VolumeJobReport report,
         co_await run("backup", std::move(job), {.sink = std::move(sink), .cancel = std::move(cancel)}));
  co_return backup_result(report);
}

Task<Result<BackupResult>> ConfinedVolumeStreams::backup_to_file(std::string id, VolumeTree tree,
                                                                 std::string path, Cancel cancel,
                                                                 std::string label) {
  VolumeJob job = job_for(id);
  job.label_base64 = base64_encode(label);
  job.tree = std::move(tree);
  job.target = std::move(path);
  CO_TRY(const VolumeJobReport report,
         co_await run("backup-file", std::move(job), {.cancel = std::move(cancel)}));
  co_return backup_result(report);
}

Task<Result<std::string>> ConfinedVolumeStreams::read_backup_label(std::string path, Cancel cancel) {
  VolumeJob job{.target = std::move(path)};
  CO_TRY(const VolumeJobReport report,
         co_await run("backup-label", std::move(job), {.cancel = std::move(cancel)}));
  co_return backup_result(report).label;
}

Task<Result<BackupResult>> ConfinedVolumeStreams::check_backup(Source source, Cancel cancel) {
  CO_TRY(const VolumeJobReport report,
         co_await run("check", {}, {.source = std::move(source), .cancel = std::move(cancel)}));
  co_return backup_result(report);
}

Task<Result<BackupResult>> ConfinedVolumeStreams::restore(std::string staged_dir, Source source,
                                                          Cancel cancel) {
  VolumeJob job{.ids = ids_, .target = std::move(staged_dir)};
  CO_TRY(const VolumeJobReport report,
         co_await run("restore", std::move(job), {.source = std::move(source), .cancel = std::move(cancel)}));
  co_return backup_result(report);
}

Task<Result<>> ConfinedVolumeStreams::copy_tree(std::string id, VolumeTree tree, std::string dir,
                                                Destination destination, Cancel cancel) {
  VolumeJob job = job_for(id);
  job.tree = std::move(tree);
  job.target = std::move(dir);
  // Only a staged directory is inside the pool.
  Connections connections{.cancel = std::move(cancel), .may_grow_pool = destination == Destination::kStaged};
  CO_TRYV(co_await run("copy", std::move(job), std::move(connections)));
  co_return Result<>{};
}

}  // namespace panal

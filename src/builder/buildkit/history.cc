#include "builder/buildkit/history.h"

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "builder/buildkit/errors.h"
#include "builder/buildkit/messages.h"
#include "builder/buildkit/progress.h"

namespace panal {

static constexpr size_t kMaxHistoryRecords = 50;  // as many as the client lists
static constexpr int64_t kMaxAgeSeconds = 48 * 3600;
static constexpr size_t kMaxRecordBytes = 16 << 20;  // build arguments can be large
static constexpr const char* kProgressSuffix = ".told";
static constexpr size_t kMaxProgressBytes = 64 << 20;

// The client chooses the reference, so it is hex-encoded to make a safe file name.
std::string BuildHistory::record_path(const std::string& ref) const {
  return dir_ + "/" + hex(ref.substr(0, 64));
}

// The first call loads the stored records, and skips those that cannot be read.
const std::map<std::string, buildkit::BuildRecord>& BuildHistory::records() {
  if (std::exchange(loaded_, true)) return records_;
  for (const auto& name : list_dir_or_empty(dir_)) {
    // A name with a dot is a progress file or an unfinished write.
    if (name.contains('.')) continue;
    buildkit::BuildRecord record;
    const auto text = read_file(dir_ + "/" + name, kMaxRecordBytes);
    if (!text || !record.ParseFromString(*text)) continue;
    const std::string ref = record.ref();
    records_.emplace(ref, std::move(record));
  }
  return records_;
}

void BuildHistory::record_started(buildkit::BuildRecord record) {
  // The call loads the stored records on first use.
  (void)records();
  const std::string ref = record.ref();
  records_[ref] = std::move(record);
  changed_.notify(loop_);
}

// Removes the record from the disk and from `records_`.
void BuildHistory::remove_record(const std::string& ref) {
  (void)::unlink(record_path(ref).c_str());
  (void)::unlink((record_path(ref) + kProgressSuffix).c_str());
  records_.erase(ref);
}

// Removes the finished, unpinned records that are older than kMaxAgeSeconds, or are not among the newest
// kMaxHistoryRecords.
void BuildHistory::remove_expired() {
  std::vector<std::pair<int64_t, std::string>> by_age;
  // The time is negated, so that the newest record sorts first.
  for (const auto& [ref, record] : records_)
    if (record.has_completed() && !record.pinned()) by_age.emplace_back(-record.completed().seconds(), ref);
  std::ranges::sort(by_age);
  const int64_t now = to_proto_time(loop_.wall_now()).seconds();
  for (size_t i = 0; i < by_age.size(); ++i)
    if (i >= kMaxHistoryRecords || now + by_age[i].first > kMaxAgeSeconds) remove_record(by_age[i].second);
}

// Replaces the record's file atomically. If `progress` is empty, an existing progress file is kept.
Task<Result<>> BuildHistory::store(buildkit::BuildRecord record, std::vector<std::string> progress) {
  const std::string file = record_path(record.ref());
  const auto work = [&]() -> Result<> {
    TRYV(make_dirs(dir_, 0700));
    buildkit::Chunks chunks;
    for (auto& chunk : progress) chunks.add_chunks(std::move(chunk));
    if (!progress.empty()) TRYV(write_file(file + kProgressSuffix, chunks.SerializeAsString()));
    TRYV(write_file(file + ".new", record.SerializeAsString()));
    if (::rename((file + ".new").c_str(), file.c_str()) != 0) return fail(sys_error(errno, "rename", file));
    return {};
  };
  co_return co_await blocking(loop_, work, Lane::kLong);
}

Task<void> BuildHistory::record_finished(buildkit::BuildRecord record, std::vector<std::string> progress) {
  // The client may have pinned the record while the build was running.
  record.set_pinned(records_[record.ref()].pinned());
  records_[record.ref()] = record;
  changed_.notify(loop_);
  if (const auto stored = co_await store(std::move(record), std::move(progress)); !stored)
    log::warn("failed to save the build history record", {{"error", stored.error().message}});
  remove_expired();
}

static std::unexpected<Error> record_not_found(const std::string& ref) {
  return fail(Code::kNotFound, "build record " + ref.substr(0, 64) + " not found");
}

Task<Result<std::vector<std::string>>> BuildHistory::read_progress(std::string ref) {
  if (!records().contains(ref)) co_return record_not_found(ref);
  const auto work = [file = record_path(ref) + kProgressSuffix] {
    return read_file(file, kMaxProgressBytes);
  };
  const auto text = co_await blocking(loop_, work, Lane::kLong);
  buildkit::Chunks chunks;
  if (!text || !chunks.ParseFromString(*text)) co_return record_not_found(ref);
  co_return std::vector<std::string>(chunks.chunks().begin(), chunks.chunks().end());
}

Task<Result<>> BuildHistory::set_pinned(std::string ref, bool pinned) {
  const auto it = records().find(ref);
  if (it == records().end()) co_return record_not_found(ref);
  buildkit::BuildRecord record = it->second;
  record.set_pinned(pinned);
  record.set_generation(record.generation() + 1);
  records_[ref] = record;
  changed_.notify(loop_);
  if (!record.has_completed()) co_return Result<>{};  // stored when the build finishes
  co_return co_await store(std::move(record), {});
}

Task<Result<>> BuildHistory::remove(std::string ref) {
  const auto it = records().find(ref);
  if (it == records().end()) co_return record_not_found(ref);
  if (!it->second.has_completed()) co_return fail(Code::kConflict, "build " + ref + " is still running");
  remove_record(ref);
  changed_.notify(loop_);
  co_return Result<>{};
}

// ---- gRPC methods

static buildkit::HistoryEvent make_history_event(const buildkit::BuildRecord& record) {
  buildkit::HistoryEvent out;
  out.set_type(record.has_completed() ? buildkit::HistoryEvent::COMPLETE : buildkit::HistoryEvent::STARTED);
  *out.mutable_record() = record;
  return out;
}

Task<RpcStatus> serve_list_history(Loop& loop, BuildHistory& history, IncomingCall& call) {
  const auto request = co_await read_message<buildkit::HistoryRequest>(call);
  if (!request) co_return to_rpc_error(request.error());
  // This holds the last event for each reference, so that only changes and deletions are sent.
  std::map<std::string, std::string> sent_events;
  do {
    // The records are copied, because they may change while a write suspends.
    const auto records = history.records();
    bool has_written = false;
    for (const auto& [ref, record] : records) {
      if ((!request->ref().empty() && ref != request->ref()) ||
          (request->active_only() && record.has_completed()))
        continue;
      const std::string text = make_history_event(record).SerializeAsString();
      if (std::exchange(sent_events[ref], text) == text) continue;
      has_written = true;
      if (!co_await call.stream.write(text)) co_return RpcStatus{};
    }
    for (auto it = sent_events.begin(); it != sent_events.end();) {
      if (records.contains(it->first)) {
        ++it;
        continue;
      }
      buildkit::HistoryEvent deleted_event;
      deleted_event.set_type(buildkit::HistoryEvent::DELETED);
      deleted_event.mutable_record()->set_ref(it->first);
      it = sent_events.erase(it);
      has_written = true;
      if (!co_await call.stream.write(deleted_event.SerializeAsString())) co_return RpcStatus{};
    }
    // A change during a write has notified no waiter, so the records are compared again before waiting.
    if (!has_written && !request->early_exit()) co_await history.changed().wait(loop, {}, &*call.cancel);
  } while (!request->early_exit() && !call.cancel->is_cancelled());
  co_return RpcStatus{};
}

Task<RpcStatus> serve_update_history(BuildHistory& history, IncomingCall& call) {
  const auto request = co_await read_message<buildkit::HistoryUpdate>(call);
  if (!request) co_return to_rpc_error(request.error());
  Result<> updated;
  if (request->remove())
    updated = co_await history.remove(request->ref());
  else if (!request->finalize())  // a finished record is already final
    updated = co_await history.set_pinned(request->ref(), request->pinned());
  if (!updated) co_return to_rpc_error(updated.error());
  co_return co_await send_empty_response(call);
}

Task<RpcStatus> replay_build_status(BuildHistory& history, IncomingCall& call, std::string ref) {
  auto chunks = co_await history.read_progress(std::move(ref));
  if (!chunks) co_return to_rpc_error(chunks.error());
  for (auto& chunk : *chunks)
    if (!co_await call.stream.write(std::move(chunk))) break;
  co_return RpcStatus{};
}

}  // namespace panal

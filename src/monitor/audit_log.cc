#include "monitor/audit_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"

namespace panal {

static constexpr size_t kMaxAuditFieldBytes = 400;
static constexpr size_t kMaxQueuedAuditBytes = 1 << 20;  // for each file
static constexpr Duration kAuditWriteTimeout = 5s;

void keep_latest(std::vector<AuditEntry>& entries, uint64_t limit) {
  std::ranges::stable_sort(entries, {}, &AuditEntry::time);
  if (entries.size() > limit) entries.erase(entries.begin(), entries.end() - static_cast<ptrdiff_t>(limit));
}

std::string audit_action(const std::string& method, const std::vector<std::string>& pattern) {
  std::vector<std::string> words;
  for (const std::string& segment : pattern)
    if (!segment.empty() && !segment.starts_with('{') && segment != "panal" && segment != "json")
      words.push_back(segment);
  if (words.empty()) return lower(method);
  const bool names_object = pattern.size() > 1 && pattern.back() != "json"
                                ? pattern.back().starts_with('{')
                                : std::ranges::count(pattern, "{*}") > 0;
  if (words[0].ends_with('s') && words[0] != "ingress") words[0].pop_back();
  if (words.back() == "archive") return method == "PUT" ? "container cp to" : "container cp from";
  if (words.back() == "snapshots") words.back().pop_back();
  if (method == "DELETE") words.emplace_back("remove");
  if (method == "PUT") words.emplace_back("put");
  if ((method == "GET" || method == "HEAD") && words.size() == 1)
    words.emplace_back(names_object ? "inspect" : "list");
  return join(words, " ");
}

Result<> AuditLog::append(const std::string& name, const std::string& lines) const {
  TRYV(make_dirs(directory_));
  const std::string path = directory_ + "/" + name;
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "open", path));
  TRYV(write_all(file.get(), lines));
  const bool is_full = ::lseek(file.get(), 0, SEEK_END) >= static_cast<off_t>(kMaxFileBytes);
  if (is_full && ::rename(path.c_str(), (path + ".1").c_str()) != 0)
    return fail(sys_error(errno, "rename", path));
  return {};
}

void AuditLog::record(AuditEntry entry) {
  entry.time = rfc3339_nano(loop_.wall_now());
  for (std::string* text : {&entry.user, &entry.object, &entry.reason})
    *text = to_utf8(text->substr(0, kMaxAuditFieldBytes));
  std::string& lines = queued_lines_[entry.result == "denied" ? "denials" : "changes"];
  if (lines.size() >= kMaxQueuedAuditBytes) {
    if (dropped_count_++ == 0) log::warn("the audit log drops entries, because its disk is too slow");
    return;
  }
  lines += encode_json(entry) + "\n";
  ++queued_count_;
  if (writer_.size() == 0) writer_.spawn(write_queued());
}

Task<void> AuditLog::write_queued() {
  while (!queued_lines_.empty()) {
    const uint64_t count = queued_count_;
    const auto batch = std::exchange(queued_lines_, {});
    for (const auto& file : batch) {
      const auto written =
          co_await blocking(loop_, [this, &file] { return append(file.first, file.second); });
      if (!written) log::warn("failed to write the audit log", {{"error", written.error().message}});
    }
    if (dropped_count_ > 0)
      log::warn("the audit log has dropped entries", {{"count", std::exchange(dropped_count_, 0)}});
    written_count_ = count;
    written_.notify(loop_);
  }
}

Task<std::vector<AuditEntry>> AuditLog::read(AuditQuery query) {
  const auto is_written = [this, count = queued_count_] { return written_count_ >= count; };
  co_await written_.wait_until(loop_, is_written, kAuditWriteTimeout);
  const auto read_files = [this, &query] {
    std::vector<AuditEntry> entries;
    for (const char* name : {"changes.1", "changes", "denials.1", "denials"})
      for (const std::string& line : split(read_file(directory_ + "/" + name).value_or(""), '\n')) {
        // A power loss may have left a partial line.
        auto entry = decode_json<AuditEntry>(line);
        if (entry && entry->time >= query.since && (query.user.empty() || entry->user == query.user))
          entries.push_back(std::move(*entry));
      }
    keep_latest(entries, query.limit);
    return entries;
  };
  co_return co_await blocking(loop_, read_files, Lane::kLong);
}

}  // namespace panal

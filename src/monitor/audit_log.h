// Records who has changed what, in bounded files of this node. Denials have files of their own, so that a
// flood of them cannot displace the changes. An entry has no values, only names.
#pragma once
#include "base/json.h"
#include "io/loop.h"

namespace panal {

struct AuditEntry {
  std::string time = {};  // RFC 3339 with nanoseconds, so that the text sorts by time
  std::string user = {}, action = {}, object = {};
  std::string result = {};  // "ok", "failed" or "denied"
  std::string reason = {};  // of a denial
  std::string remote = {}, node = {};
};
template <class A>
void fields(A& a, AuditEntry& entry) {
  a("Time", entry.time);
  a("User", entry.user);
  a("Action", entry.action);
  a("Object", entry.object);
  a("Result", entry.result);
  a.opt("Reason", entry.reason);
  a.opt("Remote", entry.remote);
  a.opt("Node", entry.node);
}

struct AuditQuery {
  std::string user, since;  // Either may be empty.
  uint64_t limit = 0;
};
template <class A>
void fields(A& a, AuditQuery& query) {
  a("User", query.user);
  a("Since", query.since);
  a("Limit", query.limit);
}

// Sorts the entries by time, and keeps the latest `limit` ones.
void keep_latest(std::vector<AuditEntry>& entries, uint64_t limit);
// Returns a name such as "service update" for a method and the segments of a route's pattern.
std::string audit_action(const std::string& method, const std::vector<std::string>& pattern);

// Must live until the process exits.
class AuditLog {
 public:
  // Each of the two logs has a current file and a previous one of this size.
  static constexpr size_t kMaxFileBytes = 4 << 20;

  AuditLog(Loop& loop, std::string directory) : loop_(loop), directory_(std::move(directory)) {}
  // Sets the time, and writes in the background. A failure to write is logged, and does not fail the request.
  void record(AuditEntry entry);
  Task<std::vector<AuditEntry>> read(AuditQuery query);

 private:
  Task<void> write_queued();
  Result<> append(const std::string& name, const std::string& lines) const;

  Loop& loop_;
  const std::string directory_;
  std::map<std::string, std::string> queued_lines_;  // by the name of the file
  uint64_t queued_count_ = 0, written_count_ = 0;    // entries since the start
  uint64_t dropped_count_ = 0;                       // entries since the last write
  Event written_;
  Scope writer_;
};

}  // namespace panal

// The records of the history, and the queries for them. Nodes store and exchange them, so their keys are
// frozen. docs/internals/history.md describes the design.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"

namespace panal::history {

enum class OwnerKind { kStack, kProject, kService, kContainer, kNode };
std::string_view name_of(OwnerKind);
bool from_name(std::string_view, OwnerKind&);

// Returns at most 100 characters that are safe in a file name and in a line. It changes no name that Docker
// or Compose would accept, apart from its length.
std::string plain_name(std::string_view name);

// What a record belongs to. All names are plain.
struct Workload {
  OwnerKind kind = OwnerKind::kContainer;
  std::string owner = {};
  std::string service = {};  // within a stack or a project
  // The ID of a swarm service, or the start of a deployment. Users cannot choose it, so it decides on access.
  std::string incarnation = {};

  std::string key() const;
  static std::optional<Workload> parse(std::string_view key);
  // Such as "shop_web".
  std::string name() const { return service.empty() ? owner : owner + "_" + service; }
};

enum class EventType {
  kOther,  // of a later release
  kStarted,
  kStopped,
  kExited,
  kOomKilled,
  kUnhealthy,
  kHealthy,
  kDeployed,
  kDeploymentFailed,
  kUpdated,
  kMoved,
  kRebooted,
  kNodeDown,
  kNodeUp,
  kBackup,
  kBackupFailed,
  kAlert,
  kAlertResolved,
};
std::string_view name_of(EventType);
bool from_name(std::string_view, EventType&);

struct TimelineEvent {
  Workload workload;
  EventType type = EventType::kOther;
  std::string detail = {};
  std::string container = {};  // for a task, its slot, such as "web.1"
  std::optional<int64_t> exit_code = {};
  WallTime time = {}, first_time = {};
  int64_t count = 1;
  std::string node = {};  // which has recorded it
};

struct FoundLine {
  Workload workload;
  std::string container = {};
  WallTime time = {};
  bool is_stderr = false;
  std::string text = {};  // without the newline
  std::string node = {};
};

enum class Topic { kEvents, kUsage, kHostUsage, kLogs, kDeletion };
std::string_view name_of(Topic);
bool from_name(std::string_view, Topic&);

constexpr int64_t kMaxResults = 1000;  // events, lines, or points of a series
constexpr size_t kMaxPatternBytes = 1000;

struct Query {
  Topic topic = Topic::kEvents;
  // An owner, a service, a container or a slot such as "web.1". An empty name or service matches all.
  std::string name = {}, service = {};
  std::optional<OwnerKind> kind = {};
  bool is_limited = false;  // to `incarnations`
  std::vector<std::string> incarnations = {};
  WallTime since = {}, until = WallTime::max();  // `until` is exclusive
  int64_t limit = kMaxResults;
  std::string pattern = {};
  std::optional<EventType> type = {};
  bool is_by_owner = false;  // The usage of an owner's services is added up.

  bool selects(const Workload& workload, std::string_view container = {}) const;
  // The outages of nodes belong to every timeline.
  bool selects(const TimelineEvent& event) const;
  bool covers(WallTime time) const { return since <= time && time < until; }
};

// A node whose history is missing, wholly or in part.
struct Gap {
  std::string node, error;
};

struct Report {
  std::vector<TimelineEvent> events = {};  // the newest first, like `lines`
  std::vector<FoundLine> lines = {};
  std::string usage = {};     // only between nodes; see history/records/usage_points.h
  bool is_truncated = false;  // There may be older results.
  std::vector<Gap> gaps = {};
  bool has_found_name = false;  // For logs and deletions: something has the name.
};

template <class A>
void rfc3339_field(A& a, std::string_view key, WallTime& time) {
  std::string text = rfc3339(time);
  a(key, text);
  if (A::kReading) time = parse_rfc3339(text).value_or(WallTime{});
}

template <class A>
void fields(A& a, Workload& workload) {
  a("Kind", workload.kind);
  a("Owner", workload.owner);
  a("Service", workload.service);
  a.opt("Incarnation", workload.incarnation);
}

template <class A>
void fields(A& a, TimelineEvent& event) {
  fields(a, event.workload);
  a("Node", event.node);
  rfc3339_field(a, "Time", event.time);
  rfc3339_field(a, "FirstTime", event.first_time);
  a("Count", event.count);
  a("Type", event.type);
  a("Container", event.container);
  a.opt("ExitCode", event.exit_code);
  a("Detail", event.detail);
}

template <class A>
void fields(A& a, FoundLine& line) {
  fields(a, line.workload);
  a("Node", line.node);
  a("Container", line.container);
  rfc3339_field(a, "Time", line.time);
  std::string stream = line.is_stderr ? "stderr" : "stdout";
  a("Stream", stream);
  if (A::kReading) line.is_stderr = stream == "stderr";
  a("Text", line.text);
}

template <class A>
void fields(A& a, Query& query) {
  a("Topic", query.topic);
  a("Name", query.name);
  a("Service", query.service);
  a.opt("Kind", query.kind);
  a("Limited", query.is_limited);
  a.opt("Incarnations", query.incarnations);
  rfc3339_field(a, "Since", query.since);
  rfc3339_field(a, "Until", query.until);
  a("Limit", query.limit);
  a("Pattern", query.pattern);
  a.opt("Type", query.type);
  a("ByOwner", query.is_by_owner);
}

template <class A>
void fields(A& a, Gap& gap) {
  a("Node", gap.node);
  a("Error", gap.error);
}

template <class A>
void fields(A& a, Report& report) {
  a.opt("Events", report.events);
  a.opt("Lines", report.lines);
  a.opt("Usage", report.usage);
  a.opt("Truncated", report.is_truncated);
  a.opt("Unreachable", report.gaps);
  a.opt("Found", report.has_found_name);
}

}  // namespace panal::history

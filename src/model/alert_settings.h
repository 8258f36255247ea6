// What the swarm stores for alerts: the user's settings, and the leader's open incidents and unsent messages.
#pragma once
#include "model/alerts.h"
#include "model/container_json.h"
#include "model/doctor_report.h"

namespace panal {

inline constexpr Duration kDefaultAlertDelay = 2min;

struct AlertSettings {
  static constexpr const char* kObjectId = "alert-settings";
  std::vector<AlertChannel> channels;
  std::string heartbeat;
  bool is_heartbeat_paused = false;  // by a restore
  int64_t delay_ns = kDefaultAlertDelay.count();
  uint64_t test_count = 0;  // A change makes the leader retry failed deliveries at once.

  bool is_set_up() const { return !channels.empty() || !heartbeat.empty(); }
  bool operator==(const AlertSettings&) const = default;
};

// An alert that is not resolved. `title` is the one that was sent.
struct Incident {
  std::string id, title;
  WallTime since;
  // Those that have not ended, the worst first. Each has only its identity, node and extent, and its own
  // title as the message. Earlier releases store no such titles.
  std::vector<Problem> problems;
};

struct AlertMessage {
  enum class Status { kFiring, kResolved, kTest };
  std::string id;  // of the incident
  Status status = Status::kFiring;
  std::string title, sender;  // The sender is the leader's host name.
  WallTime since, time;
  std::vector<Problem> problems;  // the cause first
  uint64_t omitted_count = 0;
};

inline constexpr std::array<std::string_view, 3> kAlertStatusNames = {"firing", "resolved", "test"};
inline std::string_view name_of(AlertMessage::Status status) {
  return kAlertStatusNames[static_cast<size_t>(status)];
}
inline bool from_name(std::string_view name, AlertMessage::Status& status) {
  return find_enum(kAlertStatusNames, name, status);
}

struct AlertState {
  static constexpr const char* kObjectId = "alert-state";
  struct Outbox {
    std::vector<AlertMessage> messages;
    std::string error;  // of the last attempt
  };
  std::vector<Incident> incidents;
  std::map<std::string, Outbox> outboxes;  // by channel ID
  std::string heartbeat_error;
  std::string author;  // identifies the daemon process that has written it
};

template <class A>
void fields(A& a, AlertSettings& s) {
  a("Channels", s.channels);
  a.opt("Heartbeat", s.heartbeat);
  a.opt("HeartbeatPaused", s.is_heartbeat_paused);
  a("Delay", s.delay_ns);
  a.opt("Tests", s.test_count);
}
template <class A>
void fields(A& a, Incident& i) {
  a("ID", i.id);
  a("Title", i.title);
  time_field(a, "Since", i.since);
  a("Problems", i.problems);
}
// This is also the body of a webhook.
template <class A>
void fields(A& a, AlertMessage& m) {
  a("ID", m.id);
  a("Status", m.status);
  a("Title", m.title);
  a("Sender", m.sender);
  time_field(a, "Since", m.since);
  time_field(a, "Time", m.time);
  a("Problems", m.problems);
  a("OmittedProblems", m.omitted_count);
}
template <class A>
void fields(A& a, AlertState::Outbox& o) {
  a("Messages", o.messages);
  a.opt("Error", o.error);
}
template <class A>
void fields(A& a, AlertState& s) {
  a("Incidents", s.incidents);
  a("Outboxes", s.outboxes);
  a.opt("HeartbeatError", s.heartbeat_error);
  a("Author", s.author);
}

}  // namespace panal

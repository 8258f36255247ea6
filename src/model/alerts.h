// The requests and responses of the routes for alerts.
#pragma once
#include <string>
#include <vector>

namespace panal {

// A destination of alerts. In a response, `url` has only the scheme and the host.
struct AlertChannel {
  std::string id;
  std::string url;
  std::string format;  // such as "webhook" or "mail"; in a request, empty means to detect it
  std::string from;
  std::vector<std::string> to;
  bool operator==(const AlertChannel&) const = default;
};

struct AlertChannelStatus {
  AlertChannel channel;
  std::string error;  // of the last delivery
  int64_t queued = 0;
};

struct AlertStatus {
  std::vector<AlertChannelStatus> channels;
  std::string heartbeat, heartbeat_error;
  bool is_heartbeat_paused = false;
  int64_t delay_ns = 0;
  std::vector<std::string> open;  // the titles of the alerts that have not been resolved
  bool is_rehearsal = false;      // Nothing is sent.
};

template <class A>
void fields(A& a, AlertChannel& c) {
  a("ID", c.id);
  a("URL", c.url);
  a("Format", c.format);
  a.opt("From", c.from);
  a.opt("To", c.to);
}
template <class A>
void fields(A& a, AlertChannelStatus& s) {
  fields(a, s.channel);
  a("Error", s.error);
  a("Queued", s.queued);
}
template <class A>
void fields(A& a, AlertStatus& s) {
  a("Channels", s.channels);
  a("Heartbeat", s.heartbeat);
  a("HeartbeatError", s.heartbeat_error);
  a("HeartbeatPaused", s.is_heartbeat_paused);
  a.opt("Rehearsal", s.is_rehearsal);
  a("Delay", s.delay_ns);
  a("Open", s.open);
}

}  // namespace panal

// Turns the looks at the sockets of one running container into PortFacts, and decides when to look next. The
// kernel sends no notification when a socket starts or stops listening. This code does no I/O.
#pragma once
#include "io/tcp_listeners.h"
#include "model/node_facts.h"

namespace panal {

struct ExpectedPorts {
  std::set<uint16_t> published = {}, routed = {};
  std::optional<MonoTime> ready_since = {};  // See RunHistory.
  bool operator==(const ExpectedPorts&) const = default;
};

class PortWatch {
 public:
  // The first look is due at once.
  explicit PortWatch(MonoTime now) : changed_at_(now) {}

  // A change makes the next look due at once.
  void expect(ExpectedPorts expected, MonoTime now);
  // `found` is null if the look has failed.
  void record(const TcpListeners* found, MonoTime now);
  MonoTime next_look() const;
  // Unset before the first look, and after a failed one.
  const std::optional<PortFacts>& facts() const { return facts_; }

 private:
  struct OpenPort {
    MonoTime opened_at;
    std::optional<MonoTime> closed_since = {};  // the first look that has found it closed
  };

  bool is_expected(uint16_t port) const;
  bool has_served(const OpenPort& port, MonoTime now) const;
  void update_served_ports(const std::set<uint16_t>& reachable, MonoTime now);
  void update_open_ports(const std::set<uint16_t>& reachable, MonoTime now);
  bool is_waiting_for_port() const;
  MonoTime next_regular_look() const;

  ExpectedPorts expected_;
  std::optional<PortFacts> facts_;
  std::map<uint16_t, OpenPort> open_;  // The ports that count as reachable.
  // The expected ports that are meant to stay open. One that is closed has the time of the first such look.
  std::map<uint16_t, std::optional<MonoTime>> served_;
  std::set<uint16_t> published_late_;
  std::set<uint16_t> lost_;  // The expected ports that were open, and are confirmed to be closed.
  std::optional<MonoTime> last_look_;
  MonoTime changed_at_;  // When `expected_` has changed, or `lost_` has grown.
};

}  // namespace panal

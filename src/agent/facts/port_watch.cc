#include "agent/facts/port_watch.h"

#include <algorithm>

namespace panal {

static constexpr Duration kMinLookInterval = 500ms;
static constexpr Duration kWaitingLookInterval = 10s;
static constexpr Duration kIdleLookInterval = 1min;
// A port that has stayed closed for this long is probably unused.
static constexpr Duration kMaxPortWaitTime = 15min;
// A server that reloads its configuration may close its port for a moment.
static constexpr Duration kClosedPortConfirmTime = 5s;
// A port that opens at the start must listen for this long to count as served. A later one needs kLongUptime.
static constexpr Duration kMinInitialServeTime = 20s;

// Rounding lets the looks at all containers share their wakeups.
static MonoTime round_down_to(MonoTime time, Duration step) { return time - time.time_since_epoch() % step; }

static Uptime classify_uptime(Duration uptime) {
  if (uptime >= kLongUptime) return Uptime::kLong;
  return uptime >= kSettledUptime ? Uptime::kSettled : Uptime::kShort;
}

void PortWatch::expect(ExpectedPorts expected, MonoTime now) {
  if (expected == expected_) return;
  for (const uint16_t port : expected.published)
    if (open_.contains(port) && !is_expected(port)) published_late_.insert(port);
  expected_ = std::move(expected);
  std::erase_if(published_late_, [this](uint16_t port) { return !is_expected(port); });
  std::erase_if(served_, [this](const auto& entry) { return !is_expected(entry.first); });
  std::erase_if(lost_, [this](uint16_t port) { return !is_expected(port); });
  last_look_.reset();
  changed_at_ = now;
}

bool PortWatch::is_expected(uint16_t port) const {
  return expected_.published.contains(port) || expected_.routed.contains(port);
}

void PortWatch::record(const TcpListeners* found, MonoTime now) {
  last_look_ = now;
  facts_.reset();
  if (!found) return;
  update_served_ports(found->reachable, now);
  update_open_ports(found->reachable, now);

  PortFacts facts;
  facts.reachable.reserve(open_.size());
  for (const auto& [port, state] : open_) facts.reachable.push_back(port);
  for (const uint16_t port : found->loopback)
    if (!open_.contains(port)) facts.loopback.push_back(port);
  facts.uptime = classify_uptime(now - expected_.ready_since.value_or(now));
  for (const auto& [port, closed_since] : served_)
    if (closed_since && now - *closed_since >= kSettledUptime) facts.lost.push_back(port);
  facts.published_late.assign(published_late_.begin(), published_late_.end());
  facts_ = std::move(facts);
}

// Servers open some ports only for a while, as for passive FTP, an OAuth callback or an ACME challenge.
bool PortWatch::has_served(const OpenPort& port, MonoTime now) const {
  if (!expected_.ready_since || port.closed_since) return false;
  const bool is_initial = port.opened_at < *expected_.ready_since + kSettledUptime;
  return now - port.opened_at >= (is_initial ? kMinInitialServeTime : kLongUptime);
}

// It compares the look with the earlier ones, so it runs before update_open_ports().
void PortWatch::update_served_ports(const std::set<uint16_t>& reachable, MonoTime now) {
  bool has_new_port = false;
  for (const uint16_t port : reachable) {
    if (!is_expected(port)) continue;
    const auto open = open_.find(port);
    if (served_.contains(port) || (open != open_.end() && has_served(open->second, now)))
      served_[port].reset();
    else if (open == open_.end())
      has_new_port = true;
  }
  // A port that gives way to another one, like that of a setup wizard, has done its job.
  if (has_new_port)
    std::erase_if(served_, [&reachable](const auto& entry) { return !reachable.contains(entry.first); });
  for (auto& [port, closed_since] : served_)
    if (!reachable.contains(port) && !closed_since) closed_since = now;
}

void PortWatch::update_open_ports(const std::set<uint16_t>& reachable, MonoTime now) {
  for (const uint16_t port : reachable) {
    open_.try_emplace(port, OpenPort{.opened_at = now}).first->second.closed_since.reset();
    lost_.erase(port);
  }
  for (auto it = open_.begin(); it != open_.end();) {
    const uint16_t port = it->first;
    std::optional<MonoTime>& closed_since = it->second.closed_since;
    if (!reachable.contains(port) && !closed_since) closed_since = now;
    if (!closed_since || now - *closed_since < kClosedPortConfirmTime) {
      ++it;
      continue;
    }
    if (is_expected(port)) {
      lost_.insert(port);
      changed_at_ = now;
    }
    it = open_.erase(it);
  }
}

// Many images publish ports that they never use. Once the uptime is long, such a port is not waited for while
// another one serves.
bool PortWatch::is_waiting_for_port() const {
  if (!facts_ || !lost_.empty()) return true;
  const auto is_closed = [this](uint16_t port) { return !open_.contains(port); };
  if (std::ranges::any_of(expected_.routed, is_closed)) return true;
  if (expected_.routed.empty() && std::ranges::all_of(expected_.published, is_closed)) return true;
  return facts_->uptime != Uptime::kLong && std::ranges::any_of(expected_.published, is_closed);
}

MonoTime PortWatch::next_regular_look() const {
  const MonoTime last = *last_look_;
  const Duration waited = last - changed_at_;
  if (waited >= kMaxPortWaitTime || !is_waiting_for_port())
    return round_down_to(last + kIdleLookInterval, kIdleLookInterval);
  if (waited >= kWaitingLookInterval)
    return round_down_to(last + kWaitingLookInterval, kWaitingLookInterval / 2);
  return last + std::max(waited, kMinLookInterval);
}

MonoTime PortWatch::next_look() const {
  if (!last_look_) return changed_at_;
  MonoTime next = next_regular_look();
  const auto also_look_at = [&](MonoTime time) {
    if (time > *last_look_) next = std::min(next, time);
  };
  if (expected_.ready_since) {
    also_look_at(*expected_.ready_since + kSettledUptime);
    also_look_at(*expected_.ready_since + kLongUptime);
  }
  // Other ports wait for a regular look, because some servers open and close them all the time.
  for (const auto& [port, state] : open_)
    if (state.closed_since && is_expected(port)) also_look_at(*state.closed_since + kClosedPortConfirmTime);
  return next;
}

}  // namespace panal

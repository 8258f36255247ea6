// Tracks whether one address responds to probes, and when the next probe is due. An address is down after
// three seconds without a response. Probes are counted as well as seconds, so that a stalled daemon does not
// blame the network. This code does no I/O.
#pragma once
#include <algorithm>

#include "base/time.h"

namespace panal::wireguard {

// The due time of something that should happen at once, and of something that is not scheduled.
constexpr MonoTime kImmediately = MonoTime::min();
constexpr MonoTime kNever = MonoTime::max();

class Liveness {
 public:
  static constexpr Duration kTimeout = 3s;

  // True if the address responds or is assumed to. A new address is neither up nor down.
  bool is_up() const { return state_ == State::kUp || state_ == State::kAssumedUp; }
  bool is_confirmed() const { return state_ == State::kUp; }
  bool is_down() const { return state_ == State::kDown; }
  // True if the address is up but has not responded for about a second. PathSelector then reads the device,
  // because the peer may have moved to another endpoint.
  bool is_failing() const { return is_up() && unanswered_count_ >= kFailingUnanswered; }
  std::optional<Duration> rtt() const { return is_confirmed() ? std::optional(rtt_) : std::nullopt; }

  // Treats the address as up until probes show otherwise.
  void assume_up() { state_ = State::kAssumedUp; }
  // Call it when probing stops. The last verdict remains as an assumption.
  void suspend() {
    if (is_confirmed()) assume_up();
    unanswered_count_ = 0;
    probe_now();
  }
  // Shortens the timeout until the next response, because the address is likely to have failed.
  void suspect() { is_suspect_ = true; }
  void probe_now() { last_probe_.reset(); }

  // `interval` applies unless a response is outstanding.
  MonoTime next_probe(Duration interval) const {
    if (!last_probe_) return kImmediately;
    return *last_probe_ + (unanswered_count_ > 0 && !is_down() ? kRetryInterval : interval);
  }

  // Returns true if the caller must send a probe now. It then records the probe as sent, and marks the
  // address as down if the earlier probes have timed out.
  bool poll(MonoTime now, Duration interval) {
    if (now < next_probe(interval)) return false;
    if (unanswered_count_ == 0) unanswered_since_ = now;
    if (has_timed_out(now)) state_ = State::kDown;
    // The probe counts as unanswered until record_response() resets the count.
    if (!is_down()) ++unanswered_count_;
    last_probe_ = now;
    return true;
  }

  void record_response(Duration rtt) {
    state_ = State::kUp;
    unanswered_count_ = 0;
    is_suspect_ = false;
    rtt_ = rtt;
  }

 private:
  enum class State { kUnknown, kAssumedUp, kUp, kDown };
  static constexpr Duration kRetryInterval = 250ms;
  static constexpr int kFailingUnanswered = 5;
  static constexpr int kMinUnanswered = 6;
  static constexpr int kSuspectUnanswered = 2;

  // A suspect address times out after two unanswered probes, and twice the longer of the retry interval and
  // the round-trip time. Any address times out after kMinUnanswered probes and kTimeout.
  bool has_timed_out(MonoTime now) const {
    const Duration silence = now - unanswered_since_;
    if (is_suspect_ && unanswered_count_ >= kSuspectUnanswered &&
        silence >= 2 * std::max(kRetryInterval, rtt_))
      return true;
    return unanswered_count_ >= kMinUnanswered && silence >= kTimeout;
  }

  State state_ = State::kUnknown;
  bool is_suspect_ = false;
  int unanswered_count_ = 0;
  MonoTime unanswered_since_{};
  std::optional<MonoTime> last_probe_;
  Duration rtt_{};
};

}  // namespace panal::wireguard

// Time types, and their text formats in Docker and Go. WallTime counts nanoseconds since the Unix epoch, and
// MonoTime is monotonic. Pure code receives the current time as a parameter and never reads a clock.
#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace panal {

using namespace std::chrono_literals;
using Duration = std::chrono::nanoseconds;
using WallTime = std::chrono::time_point<std::chrono::system_clock, Duration>;
using MonoTime = std::chrono::time_point<std::chrono::steady_clock, Duration>;

// Returns true if `duration` has passed since `start`. A start more than `duration` in the future also counts
// as elapsed. It comes from a clock that was set back or from another host, and must not cause a long wait.
inline bool has_elapsed(WallTime now, WallTime start, Duration duration) {
  return now - start >= duration || start - now > duration;
}

// Formats a time like Go's RFC3339Nano, without trailing zeros: "2026-11-20T16:57:59.12Z". The epoch is
// formatted as Go's zero time.
std::string rfc3339(WallTime time);
// Like rfc3339(), but always with nine fractional digits, as in `docker logs --timestamps`.
std::string rfc3339_nano(WallTime time);
// Parses an RFC 3339 time with any number of fractional digits. The zone is required. A year before 1678, as
// in Go's zero time, yields the epoch, and a year after 2261 yields a fixed time in 2116.
std::optional<WallTime> parse_rfc3339(std::string_view text);
// Parses the value of Docker's "since" and "until" options, which is one of:
// - SECONDS[.FRACTION] since the epoch;
// - an RFC 3339 time or a prefix of one, such as "2026-11-22", in the local zone unless it names one;
// - a Go duration, which counts back from `now`.
std::optional<WallTime> parse_timestamp(std::string_view text, WallTime now);
// Formats a duration like Docker's units.HumanDuration: "About a minute", "2 hours".
std::string human_duration(Duration duration);

enum class DurationSyntax : uint8_t {
  kGo,       // an optional sign and numbers with units up to hours, such as "1m30s" or "-100ms"
  kCompose,  // no sign, but also days and weeks, such as "1d12h"
};
std::optional<Duration> parse_duration(std::string_view text, DurationSyntax syntax = DurationSyntax::kGo);
// Formats a duration as Go does: "0s", "50ms", "1.5s", "1h0m5s".
std::string format_go_duration(Duration duration);

}  // namespace panal

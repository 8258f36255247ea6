#include "base/time.h"

#include <charconv>
#include <cmath>
#include <cstdio>
#include <ctime>

#include <fmt/format.h>
#include <algorithm>

#include "base/text.h"

namespace panal {

std::string rfc3339(WallTime time) {
  const int64_t ns = time.time_since_epoch().count();
  if (ns == 0) return "0001-01-01T00:00:00Z";
  // Round down to a whole second, also before the epoch, where % yields a negative remainder.
  const int64_t floor_ns = ns - ((ns % 1'000'000'000) + 1'000'000'000) % 1'000'000'000;
  const time_t seconds = static_cast<time_t>(floor_ns / 1'000'000'000);
  tm fields{};
  gmtime_r(&seconds, &fields);
  char buf[64];
  size_t n = strftime(buf, sizeof buf, "%Y-%m-%dT%H:%M:%S", &fields);
  std::string out(buf, n);
  if (const int64_t fraction = ns - floor_ns; fraction > 0) {
    std::snprintf(buf, sizeof buf, ".%09lld", static_cast<long long>(fraction));
    out += buf;
    while (out.back() == '0') out.pop_back();
  }
  return out + "Z";
}

std::string rfc3339_nano(WallTime time) {
  std::string text = rfc3339(time);
  // Remove the "Z", then pad the fraction to nine digits.
  text.pop_back();
  const size_t dot = text.find('.');
  if (dot == std::string::npos) text += ".";
  text.resize((dot == std::string::npos ? text.size() - 1 : dot) + 10, '0');
  return text + "Z";
}

static std::optional<int> parse_digits(std::string_view text, size_t at, size_t count) {
  int value = 0;
  if (at + count > text.size()) return std::nullopt;
  for (size_t i = at; i < at + count; ++i) {
    if (text[i] < '0' || text[i] > '9') return std::nullopt;
    value = value * 10 + (text[i] - '0');
  }
  return value;
}

std::optional<WallTime> parse_rfc3339(std::string_view text) {
  // The text starts with the 19 characters "YYYY-MM-DDThh:mm:ss". A fraction and the zone follow.
  const auto year = parse_digits(text, 0, 4), month = parse_digits(text, 5, 2),
             day = parse_digits(text, 8, 2);
  const auto hour = parse_digits(text, 11, 2), minute = parse_digits(text, 14, 2),
             second = parse_digits(text, 17, 2);
  if (!year || !month || !day || !hour || !minute || !second || text[4] != '-' || text[7] != '-' ||
      text[13] != ':' || text[16] != ':')
    return std::nullopt;
  if ((text[10] != 'T' && text[10] != 't' && text[10] != ' ') || *month < 1 || *month > 12 || *day < 1 ||
      *day > 31 || *hour > 23 || *minute > 59 || *second > 60)
    return std::nullopt;
  // Go's zero time maps to the epoch, which reverses rfc3339().
  if (*year <= 1) return WallTime{};
  tm fields{};
  fields.tm_year = *year - 1900;
  fields.tm_mon = *month - 1;
  fields.tm_mday = *day;
  fields.tm_hour = *hour;
  fields.tm_min = *minute;
  fields.tm_sec = *second;
  if (*year > 2261)
    return WallTime(Duration(INT64_MAX / 2));  // Clamp, because the nanosecond count would overflow.
  // Earlier times do not fit in 64-bit nanoseconds either.
  if (*year < 1678) return WallTime{};
  int64_t ns = static_cast<int64_t>(timegm(&fields)) * 1'000'000'000;
  size_t at = 19;
  if (at < text.size() && text[at] == '.') {
    int64_t unit = 100'000'000;
    for (++at; at < text.size() && text[at] >= '0' && text[at] <= '9'; ++at, unit /= 10)
      ns += (text[at] - '0') * unit;
  }
  if (at >= text.size()) return std::nullopt;
  if (text[at] == 'Z' || text[at] == 'z') {
    if (at + 1 != text.size()) return std::nullopt;
  } else if (text[at] != '+' && text[at] != '-') {
    return std::nullopt;
  }
  if (text[at] == '+' || text[at] == '-') {
    if (at + 6 != text.size() || text[at + 3] != ':') return std::nullopt;
    const auto hours = parse_digits(text, at + 1, 2), minutes = parse_digits(text, at + 4, 2);
    if (!hours || !minutes) return std::nullopt;
    ns -= (text[at] == '+' ? 1 : -1) * (*hours * 3600LL + *minutes * 60LL) * 1'000'000'000;
  }
  return WallTime(Duration(ns));
}

// Removes a unit from the start of `text` and returns the duration that it stands for, such as 1min for "m".
static std::optional<Duration> consume_duration_unit(std::string_view& text, DurationSyntax syntax) {
  // The first match wins, so "ms" must precede "m". The micro sign and the Greek letter mu look alike.
  static constexpr std::pair<std::string_view, Duration> kUnits[] = {
      {"ns", 1ns}, {"us", 1us}, {"\u00b5s", 1us}, {"\u03bcs", 1us}, {"ms", 1ms},
      {"s", 1s},   {"m", 1min}, {"h", 1h},        {"d", 24h},       {"w", 7 * 24h}};
  for (const auto& [name, length] : kUnits) {
    if (!text.starts_with(name) || (length > 1h && syntax != DurationSyntax::kCompose)) continue;
    text.remove_prefix(name.size());
    return length;
  }
  return std::nullopt;
}

static std::string_view consume_leading_digits(std::string_view& text) {
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

// Removes a number with its unit, such as "1.5h", from the start of `text`. As in Go, the whole part is exact
// and the fraction is rounded down to nanoseconds.
static std::optional<Duration> consume_duration_term(std::string_view& text, DurationSyntax syntax) {
  const std::string_view whole = consume_leading_digits(text);
  if (text.starts_with('.')) text.remove_prefix(1);
  const std::string_view decimals = consume_leading_digits(text).substr(0, 18);
  const auto unit = consume_duration_unit(text, syntax);
  const auto count = whole.empty() ? 0 : parse_int(whole);
  if (!unit || !count || (whole.empty() && decimals.empty())) return std::nullopt;

  const double step = static_cast<double>(unit->count()) / std::pow(10, decimals.size());
  const Duration fraction(static_cast<int64_t>(static_cast<double>(parse_int(decimals).value_or(0)) * step));
  if (*count > (Duration::max() - fraction) / *unit) return std::nullopt;
  return *count * *unit + fraction;
}

std::optional<Duration> parse_duration(std::string_view text, DurationSyntax syntax) {
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) {
    if (syntax != DurationSyntax::kGo) return std::nullopt;
    text.remove_prefix(1);
  }
  // As in Go, zero is the only number that needs no unit.
  if (text == "0") return Duration(0);
  if (text.empty()) return std::nullopt;

  // The limit is 285 years. It leaves room to round a duration, or to add a timeout to the monotonic clock.
  constexpr Duration kLimit(9'000'000'000'000'000'000);
  Duration total(0);
  while (!text.empty()) {
    const auto term = consume_duration_term(text, syntax);
    if (!term || *term > kLimit - total) return std::nullopt;
    total += *term;
  }
  return is_negative ? -total : total;
}

// Parses "2026-11-22", "2026-11-22T10" or "2026-11-22T10:30". Without a zone suffix, the time is local.
static std::optional<WallTime> parse_partial_date(std::string_view text) {
  if (text.size() < 10 || text.size() > 40 || text[4] != '-' || text[7] != '-') return std::nullopt;
  const size_t zone_at = text.find_first_of("Z+-", 10);
  std::string time(text.substr(0, zone_at));
  static constexpr std::string_view kMidnight = "T00:00:00";
  // The text ends after the day, the hour, the minute or the second. The missing fields are zero.
  if (time.size() != 10 && time.size() != 13 && time.size() != 16 && time.size() != 19) return std::nullopt;
  time += kMidnight.substr(time.size() - 10);
  if (zone_at != std::string_view::npos) return parse_rfc3339(time + std::string(text.substr(zone_at)));
  const auto utc = parse_rfc3339(time + "Z");
  if (!utc) return std::nullopt;
  // Break the time into its fields again, so that mktime() can interpret them in the local zone.
  const time_t seconds = utc->time_since_epoch() / 1s;
  tm local{};
  ::gmtime_r(&seconds, &local);
  // mktime() determines whether daylight saving time applies.
  local.tm_isdst = -1;
  return WallTime(std::chrono::seconds(::mktime(&local)));
}

std::optional<WallTime> parse_timestamp(std::string_view text, WallTime now) {
  if (auto time = parse_rfc3339(text)) return time;
  if (auto time = parse_partial_date(text)) return time;
  // A duration ends in a unit. Without one, "0" is a Unix time.
  if (text.ends_with('s') || text.ends_with('m') || text.ends_with('h'))
    return parse_duration(text).transform([now](Duration ago) { return now - ago; });
  const size_t dot = text.find('.');
  // The remaining form is a Unix time with an optional fraction.
  int64_t seconds = 0;
  const std::string_view integer_part = text.substr(0, dot);
  const auto [end, error] =
      std::from_chars(integer_part.data(), integer_part.data() + integer_part.size(), seconds);
  if (error == std::errc() && end == integer_part.data() + integer_part.size() && !integer_part.empty()) {
    constexpr int64_t kMaxSeconds = 9'223'372'035;  // the range of 64-bit nanoseconds
    if (seconds > kMaxSeconds || seconds < -kMaxSeconds) return std::nullopt;
    int64_t ns = 0, unit = 100'000'000;
    if (dot != std::string_view::npos)
      for (const char c : text.substr(dot + 1)) {
        if (c < '0' || c > '9') return std::nullopt;
        ns += (c - '0') * unit;
        unit /= 10;
      }
    return WallTime(Duration(seconds * 1'000'000'000 + ns));
  }
  return std::nullopt;
}

std::string human_duration(Duration duration) {
  const int64_t seconds = std::chrono::duration_cast<std::chrono::seconds>(duration).count();
  const auto with_unit = [](int64_t n, const char* unit) { return std::to_string(n) + " " + unit; };
  if (seconds < 1) return "Less than a second";
  if (seconds == 1) return "1 second";
  if (seconds < 60) return with_unit(seconds, "seconds");
  const int64_t minutes = seconds / 60;
  if (minutes == 1) return "About a minute";
  if (minutes < 60) return with_unit(minutes, "minutes");
  const int64_t hours = static_cast<int64_t>(std::llround(static_cast<double>(seconds) / 3600.0));
  if (hours == 1) return "About an hour";
  if (hours < 48) return with_unit(hours, "hours");
  if (hours < 24 * 7 * 2) return with_unit(hours / 24, "days");
  if (hours < 24 * 30 * 2) return with_unit(hours / 24 / 7, "weeks");
  if (hours < 24 * 365 * 2) return with_unit(hours / 24 / 30, "months");
  return with_unit(hours / 24 / 365, "years");
}

// Formats `amount / unit` as a decimal number without trailing zeros. `unit` is a power of ten.
static std::string format_in_unit(Duration amount, Duration unit) {
  const std::string whole = std::to_string(amount / unit);
  // Adding `unit` and dropping the first digit keeps the leading zeros of the fraction.
  std::string fraction = std::to_string((unit + amount % unit).count()).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return fraction.empty() ? whole : whole + "." + fraction;
}

std::string format_go_duration(Duration duration) {
  if (duration == 0s) return "0s";
  // The smallest duration has no positive counterpart, so it is clamped first.
  if (duration < 0s) return "-" + format_go_duration(-std::max(duration, -Duration::max()));
  if (duration < 1us) return format_in_unit(duration, 1ns) + "ns";
  if (duration < 1ms) return format_in_unit(duration, 1us) + "\u00b5s";
  if (duration < 1s) return format_in_unit(duration, 1ms) + "ms";
  const auto minutes = duration / 1min;
  std::string seconds = format_in_unit(duration % 1min, 1s) + "s";
  if (minutes == 0) return seconds;
  return minutes < 60 ? fmt::format("{}m{}", minutes, seconds)
                      : fmt::format("{}h{}m{}", minutes / 60, minutes % 60, seconds);
}

}  // namespace panal

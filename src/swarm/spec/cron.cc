#include "swarm/spec/cron.h"

#include <date/tz.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

namespace {

struct Field {
  const char* name = "";
  int min = 0, max = 0;
  std::string_view names = {};  // three letters for each value, starting at `min`
};
constexpr std::array<Field, 5> kFields = {{{"minute", 0, 59},
                                           {"hour", 0, 23},
                                           {"day of the month", 1, 31},
                                           {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                                           {"weekday", 0, 7, "sunmontuewedthufrisat"}}};
enum { kMinute, kHour, kDay, kMonth, kWeekday };

constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kMacros = {{{"@yearly", "0 0 1 1 *"},
                                                                                   {"@annually", "0 0 1 1 *"},
                                                                                   {"@monthly", "0 0 1 * *"},
                                                                                   {"@weekly", "0 0 * * 0"},
                                                                                   {"@daily", "0 0 * * *"},
                                                                                   {"@midnight", "0 0 * * *"},
                                                                                   {"@hourly", "0 * * * *"}}};

// Parses a number or a three-letter name such as "mon". Returns nullopt if it is outside the field's range.
std::optional<int> parse_number(const Field& field, std::string_view text) {
  if (text.size() == 3 && !field.names.empty())
    for (size_t i = 0; i < field.names.size(); i += 3)
      if (field.names.substr(i, 3) == text) return field.min + static_cast<int>(i / 3);
  const bool digits = !text.empty() && text.size() <= 4 &&
                      std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
  const auto n = digits ? parse_int(text) : std::nullopt;
  return n && *n >= field.min && *n <= field.max ? std::optional(static_cast<int>(*n)) : std::nullopt;
}

// Parses "*", "5" or "1-5", each with an optional step such as "/2", into a bit set.
std::optional<uint64_t> parse_range(const Field& field, std::string_view text) {
  int step = 1;
  const size_t slash = text.find('/');
  if (slash != std::string_view::npos) {
    const auto parsed_step = parse_number({"", 1, field.max}, text.substr(slash + 1));
    if (!parsed_step) return std::nullopt;
    step = *parsed_step;
    text = text.substr(0, slash);
  }
  int first = field.min, last = field.max;
  if (text != "*") {
    const size_t dash = text.find('-');
    const auto from = parse_number(field, text.substr(0, dash));
    const auto to = dash == std::string_view::npos ? from : parse_number(field, text.substr(dash + 1));
    if (!from || !to || *to < *from) return std::nullopt;
    first = *from;
    // A single number with a step, such as "5/2", runs to the field's maximum.
    last = dash == std::string_view::npos && slash != std::string_view::npos ? field.max : *to;
  }
  uint64_t bits = 0;
  for (int i = first; i <= last; i += step) bits |= uint64_t{1} << i;
  return bits;
}

Result<uint64_t> parse_field(const Field& field, const std::string& text) {
  uint64_t bits = 0;
  for (const auto& part : split(text, ',')) {
    const auto range_bits = parse_range(field, part);
    if (!range_bits)
      return fail(Code::kInvalid, "\"" + text + "\" is not a valid " + field.name + " (" +
                                      std::to_string(field.min) + " to " + std::to_string(field.max) + ")");
    bits |= *range_bits;
  }
  return bits;
}

bool is_utc(const std::string& zone) { return zone.empty() || zone == "UTC" || zone == "Etc/UTC"; }

// Returns null for UTC, which therefore works without a time zone database, and for an unknown name.
const date::time_zone* find_zone(const std::string& name) {
  if (is_utc(name)) return nullptr;
  try {
    return date::locate_zone(name);
  } catch (const std::runtime_error&) {
    return nullptr;
  }
}

constexpr int kMaxSearchDays = 9 * 366;  // leap days can be eight years apart

// Converts a local time to its instants. A skipped time maps to the end of the gap. A repeated time maps to
// its first occurrence, or to both with `repeat_if_ambiguous`.
std::array<std::optional<WallTime>, 2> to_instants(const date::time_zone* zone,
                                                   std::chrono::seconds local_time,
                                                   bool repeat_if_ambiguous) {
  if (!zone) return {WallTime(local_time)};
  const auto info = zone->get_info(date::local_seconds(local_time));
  if (info.result == date::local_info::nonexistent) return {WallTime(info.first.end.time_since_epoch())};
  const bool repeats = info.result == date::local_info::ambiguous && repeat_if_ambiguous;
  return {WallTime(local_time - info.first.offset),
          repeats ? std::optional(WallTime(local_time - info.second.offset)) : std::nullopt};
}

}  // namespace

Result<Cron> Cron::parse(const std::string& input, const std::string& zone) {
  std::string text = lower(trim(input));
  for (const auto& [token, expansion] : kMacros)
    if (text == token) text = expansion;
  std::ranges::replace(text, '\t', ' ');
  std::vector<std::string> fields;
  for (auto& token : split(text, ' '))
    if (!token.empty()) fields.push_back(std::move(token));
  if (fields.size() != kFields.size())
    return fail(Code::kInvalid, "\"" + input +
                                    "\" is not a valid cron schedule: expected five fields (minute, hour, "
                                    "day of month, month, weekday), as in \"0 3 * * *\"");
  Cron out;
  for (size_t i = 0; i < kFields.size(); ++i) {
    TRY(out.fields_[i], parse_field(kFields[i], fields[i]));
  }
  if (out.fields_[kWeekday] >> 7 & 1) out.fields_[kWeekday] |= 1;  // Sunday is both 0 and 7
  // A field that starts with "*" counts as unrestricted even with a step, such as "*/2".
  out.any_day_ = fields[kDay].starts_with('*');
  out.any_weekday_ = fields[kWeekday].starts_with('*');
  // Only such a schedule runs in both occurrences of the hour that repeats when daylight saving time ends.
  out.has_wildcard_hour_ = fields[kHour].starts_with('*');
  if (!is_utc(zone) && !find_zone(zone))
    return fail(Code::kInvalid,
                "unknown time zone \"" + zone +
                    "\": use a name such as Europe/Madrid, and check that tzdata is installed");
  out.zone_ = zone;
  if (!out.next(WallTime{}))
    return fail(Code::kInvalid, "the schedule \"" + input + "\" would never run: that date does not exist");
  return out;
}

bool Cron::matches_day(std::chrono::sys_days at) const {
  const std::chrono::year_month_day date{at};
  const auto has = [this](int field, unsigned n) {
    return (fields_.at(static_cast<size_t>(field)) >> n & 1) != 0;
  };
  const bool day = has(kDay, static_cast<unsigned>(date.day()));
  const bool weekday = has(kWeekday, std::chrono::weekday(at).c_encoding());
  const bool either_suffices = !any_day_ && !any_weekday_;
  return has(kMonth, static_cast<unsigned>(date.month())) &&
         (either_suffices ? day || weekday : day && weekday);
}

std::optional<WallTime> Cron::next(WallTime after) const {
  const date::time_zone* zone = find_zone(zone_);
  const auto utc = std::chrono::floor<std::chrono::seconds>(after.time_since_epoch());
  const auto local = zone ? utc + zone->get_info(date::sys_seconds(utc)).offset : utc;
  const auto today = std::chrono::floor<std::chrono::days>(std::chrono::sys_seconds(local));
  for (int i = 0; i < kMaxSearchDays; ++i) {
    const auto day = today + std::chrono::days(i);
    // The whole day is searched, because the instants of a repeated hour are not in the order of local time.
    std::optional<WallTime> first;
    for (int minute = 0; matches_day(day) && minute < 24 * 60; ++minute) {
      if (!(fields_[kHour] >> (minute / 60) & 1) || !(fields_[kMinute] >> (minute % 60) & 1)) continue;
      const std::chrono::seconds local_time = day.time_since_epoch() + std::chrono::minutes(minute);
      for (const auto& at : to_instants(zone, local_time, has_wildcard_hour_))
        if (at && *at > after && (!first || *at < *first)) first = at;
    }
    if (first) return first;
  }
  return std::nullopt;
}

}  // namespace panal

#include "swarm/spec/cron.h"

#include <date/tz.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

namespace {

struct Field {
  const char* name = "";
  int least = 0, most = 0;
  std::string_view words = {};  // three letters each, from the least number on
};
constexpr std::array<Field, 5> kFields = {{{"minute", 0, 59},
                                           {"hour", 0, 23},
                                           {"day of the month", 1, 31},
                                           {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                                           {"weekday", 0, 7, "sunmontuewedthufrisat"}}};
enum { kMinute, kHour, kDay, kMonth, kWeekday };

constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kShort = {{{"@yearly", "0 0 1 1 *"},
                                                                                  {"@annually", "0 0 1 1 *"},
                                                                                  {"@monthly", "0 0 1 * *"},
                                                                                  {"@weekly", "0 0 * * 0"},
                                                                                  {"@daily", "0 0 * * *"},
                                                                                  {"@midnight", "0 0 * * *"},
                                                                                  {"@hourly", "0 * * * *"}}};

std::optional<int> number(const Field& f, std::string_view text) {
  if (text.size() == 3 && !f.words.empty())
    for (size_t i = 0; i < f.words.size(); i += 3)
      if (f.words.substr(i, 3) == text) return f.least + static_cast<int>(i / 3);
  const bool digits = !text.empty() && text.size() <= 4 &&
                      std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
  const auto n = digits ? parse_int(text) : std::nullopt;
  return n && *n >= f.least && *n <= f.most ? std::optional(static_cast<int>(*n)) : std::nullopt;
}

// "*", "5", "1-5", each with "/2" behind it.
std::optional<uint64_t> part_of(const Field& f, std::string_view text) {
  int step = 1;
  const size_t slash = text.find('/');
  if (slash != std::string_view::npos) {
    const auto wanted = number({"", 1, f.most}, text.substr(slash + 1));
    if (!wanted) return std::nullopt;
    step = *wanted;
    text = text.substr(0, slash);
  }
  int first = f.least, last = f.most;
  if (text != "*") {
    const size_t dash = text.find('-');
    const auto from = number(f, text.substr(0, dash));
    const auto to = dash == std::string_view::npos ? from : number(f, text.substr(dash + 1));
    if (!from || !to || *to < *from) return std::nullopt;
    first = *from;
    last = dash == std::string_view::npos && slash != std::string_view::npos ? f.most : *to;
  }
  uint64_t bits = 0;
  for (int i = first; i <= last; i += step) bits |= uint64_t{1} << i;
  return bits;
}

Result<uint64_t> bits_of(const Field& f, const std::string& text) {
  uint64_t bits = 0;
  for (const auto& part : split(text, ',')) {
    const auto some = part_of(f, part);
    if (!some)
      return fail(Code::kInvalid, "\"" + text + "\" is not a valid " + f.name + " (" +
                                      std::to_string(f.least) + " to " + std::to_string(f.most) + ")");
    bits |= *some;
  }
  return bits;
}

// Where the system has no list of time zones, UTC is known all the same.
const date::time_zone* zone_called(const std::string& name) {
  if (name.empty()) return nullptr;
  try {
    return date::locate_zone(name);
  } catch (const std::runtime_error&) {
    return nullptr;
  }
}

constexpr int kLongestSearch = 9 * 366;  // days: 1900 and its like are no leap years

/// When clocks there show `shown`. What they skip is due once they have; what they show twice the first time,
/// or each time.
std::array<std::optional<WallTime>, 2> moments_of(const date::time_zone* zone, std::chrono::seconds shown,
                                                  bool each_time) {
  if (!zone) return {WallTime(shown)};
  const auto info = zone->get_info(date::local_seconds(shown));
  if (info.result == date::local_info::nonexistent) return {WallTime(info.first.end.time_since_epoch())};
  const bool again = info.result == date::local_info::ambiguous && each_time;
  return {WallTime(shown - info.first.offset),
          again ? std::optional(WallTime(shown - info.second.offset)) : std::nullopt};
}

}  // namespace

Result<Cron> Cron::parse(const std::string& given, const std::string& zone) {
  std::string text = lower(trim(given));
  for (const auto& [word, meaning] : kShort)
    if (text == word) text = meaning;
  std::ranges::replace(text, '\t', ' ');
  std::vector<std::string> words;
  for (auto& word : split(text, ' '))
    if (!word.empty()) words.push_back(std::move(word));
  if (words.size() != kFields.size())
    return fail(Code::kInvalid, "\"" + given +
                                    "\" is not a valid cron schedule: expected five fields (minute, hour, "
                                    "day of month, month, weekday), as in \"0 3 * * *\"");
  Cron out;
  for (size_t i = 0; i < kFields.size(); ++i) {
    TRY(out.fields_[i], bits_of(kFields[i], words[i]));
  }
  if (out.fields_[kWeekday] >> 7 & 1) out.fields_[kWeekday] |= 1;  // Sunday is 0 and 7
  out.any_day_ = words[kDay].starts_with('*');
  out.any_weekday_ = words[kWeekday].starts_with('*');
  out.every_hour_ = words[kHour].starts_with('*');
  if (!zone.empty() && !zone_called(zone))
    return fail(Code::kInvalid,
                "unknown time zone \"" + zone +
                    "\": use a name such as Europe/Madrid, and check that tzdata is installed");
  out.zone_ = zone;
  if (!out.next(WallTime{}))
    return fail(Code::kInvalid, "the schedule \"" + given + "\" would never run: that date does not exist");
  return out;
}

bool Cron::fits(std::chrono::sys_days at) const {
  const std::chrono::year_month_day date{at};
  const auto has = [this](int field, unsigned n) {
    return (fields_.at(static_cast<size_t>(field)) >> n & 1) != 0;
  };
  const bool day = has(kDay, static_cast<unsigned>(date.day())),
             weekday = has(kWeekday, std::chrono::weekday(at).c_encoding());
  const bool one_is_enough = !any_day_ && !any_weekday_;
  return has(kMonth, static_cast<unsigned>(date.month())) &&
         (one_is_enough ? day || weekday : day && weekday);
}

std::optional<WallTime> Cron::next(WallTime moment) const {
  const date::time_zone* zone = zone_called(zone_);
  const auto world = std::chrono::floor<std::chrono::seconds>(moment.time_since_epoch());
  const auto there = zone ? world + zone->get_info(date::sys_seconds(world)).offset : world;
  const auto today = std::chrono::floor<std::chrono::days>(std::chrono::sys_seconds(there));
  for (int i = 0; i < kLongestSearch; ++i) {
    const auto day = today + std::chrono::days(i);
    std::optional<WallTime> first;
    for (int minute = 0; fits(day) && minute < 24 * 60; ++minute) {
      if (!(fields_[kHour] >> (minute / 60) & 1) || !(fields_[kMinute] >> (minute % 60) & 1)) continue;
      const std::chrono::seconds shown = day.time_since_epoch() + std::chrono::minutes(minute);
      for (const auto& at : moments_of(zone, shown, every_hour_))
        if (at && *at > moment && (!first || *at < *first)) first = at;
    }
    if (first) return first;
  }
  return std::nullopt;
}

}  // namespace panal

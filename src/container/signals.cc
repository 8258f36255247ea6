#include "container/signals.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "base/text.h"

namespace panal {

// Linux's signal numbers on amd64 and arm64, including legacy aliases.
static constexpr std::array<std::pair<std::string_view, int>, 34> kSignalNames = {
    {{"HUP", 1},    {"INT", 2},   {"QUIT", 3},  {"ILL", 4},   {"TRAP", 5},  {"ABRT", 6},    {"IOT", 6},
     {"BUS", 7},    {"FPE", 8},   {"KILL", 9},  {"USR1", 10}, {"SEGV", 11}, {"USR2", 12},   {"PIPE", 13},
     {"ALRM", 14},  {"TERM", 15}, {"CHLD", 17}, {"CLD", 17},  {"CONT", 18}, {"STOP", 19},   {"TSTP", 20},
     {"TTIN", 21},  {"TTOU", 22}, {"URG", 23},  {"XCPU", 24}, {"XFSZ", 25}, {"VTALRM", 26}, {"PROF", 27},
     {"WINCH", 28}, {"IO", 29},   {"POLL", 29}, {"PWR", 30},  {"SYS", 31},  {"STKFLT", 16}}};

// The C library reserves the first two real-time signals.
static constexpr int kFirstRealTime = 34, kLastSignal = 64;

// Parses "RTMIN", "RTMIN+N", "RTMAX" or "RTMAX-N", in upper case and without the prefix "SIG".
static std::optional<int> parse_real_time_signal(std::string_view name) {
  const bool from_min = name.starts_with("RTMIN");
  if (!from_min && !name.starts_with("RTMAX")) return std::nullopt;
  const std::string_view suffix = name.substr(5);
  if (suffix.empty()) return from_min ? kFirstRealTime : kLastSignal;
  if (suffix[0] != (from_min ? '+' : '-')) return std::nullopt;
  const auto offset = parse_int(suffix.substr(1));
  if (!offset || *offset < 0 || *offset > kLastSignal - kFirstRealTime) return std::nullopt;
  return from_min ? kFirstRealTime + static_cast<int>(*offset) : kLastSignal - static_cast<int>(*offset);
}

Result<int> parse_signal(const std::string& text) {
  const auto unknown = [&] { return fail(Code::kInvalid, "invalid signal: " + text); };
  if (const auto number = parse_int(text)) {
    if (*number < 1 || *number > kLastSignal) return unknown();
    return static_cast<int>(*number);
  }
  std::string name = upper(text);
  if (name.starts_with("SIG")) name = name.substr(3);
  const auto known =
      std::ranges::find(kSignalNames, std::string_view(name), &decltype(kSignalNames)::value_type::first);
  if (known != kSignalNames.end()) return known->second;
  if (const auto number = parse_real_time_signal(name)) return *number;
  return unknown();
}

}  // namespace panal

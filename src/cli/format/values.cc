#include "cli/format/values.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <vector>

namespace panal::cli {

// Scales the value to the largest unit that it reaches, and formats it with `digits` significant digits. Like
// Go's %.Ng, the format uses an exponent if the integer part has more digits than that.
static std::string format_with_units(double value, double base, const std::vector<std::string_view>& units,
                                     int digits) {
  size_t unit = 0;
  while (value >= base && unit + 1 < units.size()) {
    value /= base;
    ++unit;
  }
  return fmt::format("{:.{}g}{}", value, digits, units[unit]);
}

std::string format_size(double bytes, int digits) {
  return format_with_units(bytes, 1000, {"B", "kB", "MB", "GB", "TB", "PB", "EB", "ZB", "YB"}, digits);
}
std::string format_binary_size(double bytes) {
  return format_with_units(bytes, 1024, {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB", "ZiB", "YiB"}, 4);
}

WallTime wall_time_now() { return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now()); }

std::string format_time_since(WallTime then) { return human_duration(wall_time_now() - then); }
std::string format_time_since(std::optional<WallTime> then) { return then ? format_time_since(*then) : ""; }

std::string format_time_since(const std::string& text) { return format_time_since(parse_rfc3339(text)); }

std::string format_local_time(WallTime time, const char* format) {
  const time_t seconds = std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
  struct tm fields{};
  ::localtime_r(&seconds, &fields);
  char out[64] = "";
  std::strftime(out, sizeof out, format, &fields);
  return out;
}

std::string format_go_time(WallTime time) { return format_local_time(time, "%Y-%m-%d %H:%M:%S %z %Z"); }

std::string format_local_rfc3339(WallTime time) {
  std::string text = format_local_time(time, "%Y-%m-%dT%H:%M:%S%z");
  // strftime() prints the offset as +HHMM, whereas RFC 3339 has +HH:MM, or Z for UTC.
  if (text.ends_with("+0000")) return text.substr(0, text.size() - 5) + "Z";
  return text.insert(text.size() - 2, ":");
}

std::string rfc3339_to_go_time(const std::string& text) {
  const size_t t = text.find('T');
  if (t == text.npos) return text;
  if (text.ends_with('Z'))
    return text.substr(0, t) + " " + text.substr(t + 1, text.size() - t - 2) + " +0000 UTC";
  const size_t zone = text.find_last_of("+-");
  // The last sign is a hyphen of the date, so the time has no zone offset.
  if (zone < t) return text;
  std::string offset = text.substr(zone);
  std::erase(offset, ':');
  // Go prints the offset again in place of the name of an unnamed zone.
  return text.substr(0, t) + " " + text.substr(t + 1, zone - t - 1) + " " + offset + " " + offset;
}

std::string short_id(std::string_view id) {
  if (const size_t colon = id.find(':'); colon != id.npos) id.remove_prefix(colon + 1);
  return std::string(id.substr(0, 12));
}

std::string ellipsize(std::string_view text, size_t max_characters) {
  // These are the byte offsets of the UTF-8 characters. An invalid byte counts as one character.
  std::vector<size_t> offsets;
  for (size_t offset = 0; offset < text.size();
       offset += std::max<size_t>(1, utf8_length(text.substr(offset))))
    offsets.push_back(offset);
  if (offsets.size() <= max_characters) return std::string(text);
  return std::string(text.substr(0, offsets[max_characters - 1])) + "\xe2\x80\xa6";
}

std::string capitalize(std::string_view text) {
  return text.empty() ? "" : upper(text.substr(0, 1)) + std::string(text.substr(1));
}

std::string go_quote(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\')
      out += {'\\', c};
    else if (c == '\n' || c == '\t' || c == '\r')
      out += c == '\n' ? "\\n" : c == '\t' ? "\\t" : "\\r";
    else if (static_cast<uint8_t>(c) < 0x20 || c == 0x7f)
      out += fmt::format("\\x{:02x}", static_cast<uint8_t>(c));
    else
      out += c;
  }
  return out + "\"";
}

bool natural_less(std::string_view a, std::string_view b) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto take_digits = [&](std::string_view& text) {
    size_t length = 0;
    while (length < text.size() && is_digit(text[length])) ++length;
    std::string_view out = text.substr(0, length);
    text.remove_prefix(length);
    out.remove_prefix(std::min(out.find_first_not_of('0'), out.size()));
    return out;
  };
  while (!a.empty() && !b.empty()) {
    if (is_digit(a[0]) && is_digit(b[0])) {
      // take_digits() drops leading zeros, so the shorter run of digits is the smaller number.
      const auto left = take_digits(a), right = take_digits(b);
      if (left.size() != right.size()) return left.size() < right.size();
      if (left != right) return left < right;
      continue;
    }
    if (is_digit(a[0]) != is_digit(b[0])) return is_digit(a[0]);
    if (a[0] != b[0]) return a[0] < b[0];
    a.remove_prefix(1);
    b.remove_prefix(1);
  }
  return a.size() < b.size();
}

std::vector<std::string> label_entries(const JsonObject& labels) {
  std::vector<std::string> entries;
  for (const auto& [key, value] : labels) entries.push_back(std::string(key) + "=" + str(value));
  std::ranges::sort(entries);
  return entries;
}

std::string format_labels(const JsonObject& labels) { return join(label_entries(labels), ","); }

}  // namespace panal::cli

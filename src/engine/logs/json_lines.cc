#include "engine/logs/json_lines.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace panal {

// A line is "TIMESTAMP STREAM TAG TEXT". The tag is F if the text ends a line, and P if it is partial.
std::optional<RawLine> split_log_line(std::string_view line) {
  const size_t first_space = line.find(' ');
  if (first_space == std::string_view::npos) return std::nullopt;
  const size_t second_space = line.find(' ', first_space + 1);
  if (second_space == std::string_view::npos || second_space + 3 > line.size() ||
      line[second_space + 2] != ' ')
    return std::nullopt;
  RawLine out;
  out.timestamp = line.substr(0, first_space);
  out.stream = line.substr(first_space + 1, second_space - first_space - 1) == "stderr" ? 2 : 1;
  out.complete = line[second_space + 1] == 'F';
  out.text = line.substr(second_space + 3);
  return out;
}

Timestamp TimestampConverter::to_utc(std::string_view local) {
  constexpr size_t kSecondsLength = 19;  // "2026-11-20T16:57:59"
  if (local.size() <= kSecondsLength) return {};
  size_t zone = kSecondsLength;
  if (local[zone] == '.') zone = std::min(local.find_first_not_of("0123456789", zone + 1), local.size());
  const std::string_view seconds = local.substr(0, kSecondsLength);
  // Consecutive lines usually share their second, so only a new second or zone is converted. `local_` holds
  // the last timestamp without its fraction.
  const std::string_view cached = local_;
  if (cached.substr(0, kSecondsLength) != seconds ||
      cached.substr(std::min(kSecondsLength, cached.size())) != local.substr(zone)) {
    const auto time = parse_rfc3339(local);
    if (!time) return {};
    utc_ = rfc3339(*time).substr(0, kSecondsLength);
    local_ = seconds;
    local_ += local.substr(zone);
  }
  // Like Go's RFC3339Nano, the fraction has at most nine digits and no trailing zeros.
  std::string_view fraction = local.substr(kSecondsLength, std::min<size_t>(zone - kSecondsLength, 10));
  while (!fraction.empty() && (fraction.back() == '0' || fraction.back() == '.')) fraction.remove_suffix(1);
  Timestamp out;
  for (const std::string_view part : {std::string_view(utc_), fraction, std::string_view("Z")})
    out.size += part.copy(out.text + out.size, sizeof out.text - out.size);
  return out;
}

namespace {

constexpr char kHex[] = "0123456789abcdef";

// The bytes that need no escape. Go's encoder, and therefore Docker, also escapes <, > and &.
constexpr std::array<bool, 256> plain_bytes() {
  std::array<bool, 256> out{};
  for (int c = 0x20; c < 0x7f; ++c) out[static_cast<size_t>(c)] = true;
  out[0x7f] = true;
  for (const char c : {'"', '\\', '<', '>', '&'}) out[static_cast<unsigned char>(c)] = false;
  return out;
}
constexpr auto kPlain = plain_bytes();

void append_unicode_escape(std::string& out, unsigned unit) {
  out += "\\u";
  for (int shift = 12; shift >= 0; shift -= 4) out += kHex[unit >> shift & 15];
}

// Appends `text` as the content of a JSON string. Valid UTF-8 is kept, and an invalid byte 0xNN becomes
// \udcNN.
void append_escaped(std::string& out, std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    size_t end = at;
    while (end < text.size() && kPlain[static_cast<unsigned char>(text[end])]) ++end;
    out += text.substr(at, end - at);
    at = end;
    if (at == text.size()) return;
    const auto c = static_cast<unsigned char>(text[at]);
    if (c >= 0x80) {
      const size_t length = utf8_length(text.substr(at));
      if (length)
        out += text.substr(at, length);
      else
        append_unicode_escape(out, 0xdc00 + c);
      at += length ? length : 1;
      continue;
    }
    if (c == '"' || c == '\\')
      (out += '\\') += static_cast<char>(c);
    else if (c == '\n')
      out += "\\n";
    else if (c == '\r')
      out += "\\r";
    else if (c == '\t')
      out += "\\t";
    else
      append_unicode_escape(out, c);
    ++at;
  }
}

// Returns the UTF-16 code unit of the "\uXXXX" escape at `at`, or nullopt if there is none.
std::optional<unsigned> parse_unicode_escape(std::string_view text, size_t at) {
  if (at + 6 > text.size() || text[at] != '\\' || text[at + 1] != 'u') return std::nullopt;
  unsigned out = 0;
  for (size_t i = at + 2; i < at + 6; ++i) {
    const char c = text[i];
    const size_t digit = std::string_view(kHex).find(c >= 'A' && c <= 'F' ? static_cast<char>(c + 32) : c);
    if (digit == std::string_view::npos) return std::nullopt;
    out = out * 16 + static_cast<unsigned>(digit);
  }
  return out;
}

// Parses the string that begins at `at`, just after its opening quote, and moves `at` past its end. Returns
// false if it is malformed.
bool parse_string(std::string_view line, size_t& at, std::string& out) {
  for (;;) {
    const size_t end = line.find_first_of("\"\\", at);
    if (end == std::string_view::npos) return false;
    out += line.substr(at, end - at);
    at = end + 1;
    if (line[end] == '"') return true;
    if (at == line.size()) return false;
    const char c = line[at++];
    if (c != 'u') {
      constexpr std::string_view kFrom = "nrtbf\"\\/", kTo = "\n\r\t\b\f\"\\/";
      const size_t which = kFrom.find(c);
      if (which == std::string_view::npos) return false;
      out += kTo[which];
      continue;
    }
    auto unit = parse_unicode_escape(line, end);
    if (!unit) return false;
    at = end + 6;
    // A high surrogate and a following low surrogate encode one code point.
    const auto next = *unit >= 0xd800 && *unit < 0xdc00 ? parse_unicode_escape(line, at) : std::nullopt;
    if (next && *next >= 0xdc00 && *next < 0xe000) {
      unit = 0x10000 + ((*unit - 0xd800) << 10) + (*next - 0xdc00);
      at += 6;
    }
    // A lone \udcNN stands for the invalid byte 0xNN; see json_lines.h.
    if (*unit >= 0xdc80 && *unit < 0xdd00)
      out += static_cast<char>(*unit - 0xdc00);
    else
      append_utf8(out, *unit);
  }
}

constexpr std::string_view kLog = "{\"log\":\"", kStream = ",\"stream\":\"std",
                           kAttributes = ",\"attrs\":", kTime = ",\"time\":\"";

}  // namespace

void append_json_line(std::string& out, std::string_view text, bool newline, int stream,
                      std::string_view attributes, std::string_view time) {
  out += kLog;
  append_escaped(out, text);
  if (newline) out += "\\n";
  out += '"';
  out += kStream;
  out += stream == 2 ? "err\"" : "out\"";
  if (!attributes.empty()) {
    out += kAttributes;
    out += attributes;
  }
  out += kTime;
  out += time;
  out += "\"}\n";
}

std::optional<LogLine> parse_json_line(std::string_view line) {
  if (!line.starts_with(kLog)) return std::nullopt;
  LogLine out;
  size_t at = kLog.size();
  if (!parse_string(line, at, out.text)) return std::nullopt;
  std::string_view rest = line.substr(at);
  if (!rest.starts_with(kStream)) return std::nullopt;
  rest.remove_prefix(kStream.size());
  if (!rest.starts_with("out\"") && !rest.starts_with("err\"")) return std::nullopt;
  out.stream = rest[0] == 'e' ? 2 : 1;
  const size_t time_at = rest.rfind(kTime);  // an attribute may be named "time", too
  if (time_at == std::string_view::npos || !rest.ends_with("\"}")) return std::nullopt;
  rest = rest.substr(time_at + kTime.size());
  const auto time = parse_rfc3339(rest.substr(0, rest.size() - 2));
  if (!time) return std::nullopt;
  out.time = *time;
  return out;
}

}  // namespace panal

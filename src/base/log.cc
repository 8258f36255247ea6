#include "base/log.h"

#include <algorithm>
#include <atomic>
#include <vector>

#include "base/time.h"

namespace panal::log {

static Sink sink_fn;
static std::atomic<Level> min_level{Level::kInfo};
static std::atomic<Format> format_{Format::kText};

void set_sink(Sink sink) { sink_fn = std::move(sink); }
void set_level(Level level) { min_level = level; }
void set_format(Format format) { format_ = format; }
bool enabled(Level level) { return level >= min_level; }

using Pairs = std::vector<std::pair<std::string_view, std::string_view>>;

static bool is_key(std::string_view text) {
  const size_t equals = text.find('=');
  return equals != 0 && equals != std::string_view::npos &&
         text.substr(0, equals).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") ==
             std::string_view::npos;
}

// Splits a format string into its fields. A value ends where the next key begins.
static Pairs pairs_of(std::string_view text) {
  Pairs out;
  while (is_key(text)) {
    const size_t equals = text.find('=');
    const std::string_view key = text.substr(0, equals);
    text.remove_prefix(equals + 1);
    const bool quoted = text.starts_with('"');
    if (quoted) text.remove_prefix(1);
    const std::string_view stop = quoted ? "\"" : " ";
    size_t end = 0;
    for (;; ++end) {
      end = text.find(stop, end);
      if (end == std::string_view::npos) break;
      const std::string_view rest = text.substr(end + 1);
      if (quoted ? rest.empty() || (rest[0] == ' ' && is_key(rest.substr(1))) : is_key(rest)) break;
    }
    std::string_view value = text.substr(0, end);
    if (quoted && end == std::string_view::npos && value.ends_with('"')) value.remove_suffix(1);
    out.emplace_back(key, value);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    while (text.starts_with(' ')) text.remove_prefix(1);
  }
  if (!text.empty()) out.emplace_back("msg", text);
  return out;
}

// Gives each placeholder its explicit index, so that each field can be formatted by itself.
static std::string number_placeholders(std::string_view fields) {
  std::string out;
  int next = 0;
  for (size_t i = 0; i < fields.size(); ++i) {
    out += fields[i];
    if (fields[i] != '{' || i + 1 == fields.size()) continue;
    if (fields[i + 1] == '{')
      out += fields[++i];
    else if (fields[i + 1] == '}' || fields[i + 1] == ':')
      out += std::to_string(next++);
  }
  return out;
}

static bool is_control(unsigned char c) { return c < 0x20 || c == 0x7f; }

static bool needs_quotes(std::string_view value) {
  return value.empty() || std::ranges::any_of(value, [](unsigned char c) {
           return is_control(c) || c >= 0x80 || c == ' ' || c == '"' || c == '=' || c == '\\';
         });
}

static void quote(std::string& out, std::string_view value) {
  out += '"';
  for (size_t i = 0; i < value.size(); ++i) {
    const auto c = static_cast<unsigned char>(value[i]);
    // Terminals also act on the C1 controls, U+0080 to U+009F.
    const bool is_c1 =
        c == 0xc2 && i + 1 < value.size() && (static_cast<unsigned char>(value[i + 1]) & 0xe0U) == 0x80;
    if (c == '"' || c == '\\')
      out += {'\\', value[i]};
    else if (c == '\n')
      out += "\\n";
    else if (c == '\t')
      out += "\\t";
    else if (is_control(c))
      out += fmt::format("\\u{:04x}", c);
    else if (is_c1)
      out += fmt::format("\\u{:04x}", static_cast<unsigned char>(value[++i]));
    else
      out += value[i];
  }
  out += '"';
}

static void append_field(std::string& out, Format format, std::string_view key, std::string_view value) {
  if (format == Format::kJson) {
    out += out.empty() ? '{' : ',';
    quote(out, key);
    out += ':';
    quote(out, value);
    return;
  }
  if (!out.empty()) out += ' ';
  out.append(key) += '=';
  if (key == "time" || key == "msg" || needs_quotes(value))
    quote(out, value);
  else
    out += value;
}

std::string format_line(Format format, std::string_view time, Level level, std::string_view fields,
                        fmt::format_args args) {
  static constexpr std::string_view kNames[] = {"debug", "info", "warning", "error"};
  std::string out;
  append_field(out, format, "time", time);
  append_field(out, format, "level", kNames[static_cast<int>(level)]);
  const std::string numbered = number_placeholders(fields);
  for (const auto& [key, value] : pairs_of(numbered))
    append_field(out, format, key, fmt::vformat(value, args));
  return out += format == Format::kJson ? "}\n" : "\n";
}

static void append_fields(std::string& out, Format format, std::string_view message, Fields fields) {
  append_field(out, format, "msg", message);
  for (const Field& field : fields) append_field(out, format, field.key(), field.value());
}

std::string format_record(Format format, std::string_view time, Level level, std::string_view message,
                          Fields fields) {
  static constexpr std::string_view kLevelNames[] = {"debug", "info", "warning", "error"};
  std::string out;
  append_field(out, format, "time", time);
  append_field(out, format, "level", kLevelNames[static_cast<int>(level)]);
  append_fields(out, format, message, fields);
  out += format == Format::kJson ? "}\n" : "\n";
  return out;
}

static void write_record(Level level, std::string_view message, Fields fields) {
  if (!enabled(level)) return;
  if (sink_fn) {
    std::string text;
    append_fields(text, Format::kText, message, fields);
    sink_fn(level, text);
    return;
  }
  const auto now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  const std::string line = format_record(format_, rfc3339(now), level, message, fields);
  // A single write keeps the lines of different threads apart.
  std::fwrite(line.data(), 1, line.size(), stderr);
}

void debug(std::string_view message, Fields fields) { write_record(Level::kDebug, message, fields); }
void info(std::string_view message, Fields fields) { write_record(Level::kInfo, message, fields); }
void warn(std::string_view message, Fields fields) { write_record(Level::kWarn, message, fields); }
void error(std::string_view message, Fields fields) { write_record(Level::kError, message, fields); }

void write(Level level, fmt::string_view fields, fmt::format_args args) {
  if (sink_fn) return sink_fn(level, fmt::vformat(fields, args));
  const auto now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  const std::string line = format_line(format_, rfc3339(now), level, {fields.data(), fields.size()}, args);
  std::fwrite(line.data(), 1, line.size(), stderr);
}

}  // namespace panal::log

#include "base/log.h"

#include <algorithm>
#include <atomic>
#include <cstdio>

#include "base/time.h"

namespace panal::log {

static Sink current_sink;
static std::atomic<Level> min_level{Level::kInfo};
static std::atomic<Format> current_format{Format::kText};

void set_sink(Sink sink) { current_sink = std::move(sink); }
void set_level(Level level) { min_level = level; }
void set_format(Format format) { current_format = format; }
bool enabled(Level level) { return level >= min_level; }

static bool is_control(unsigned char c) { return c < 0x20 || c == 0x7f; }

static bool needs_quotes(std::string_view value) {
  return value.empty() || std::ranges::any_of(value, [](unsigned char c) {
           return is_control(c) || c >= 0x80 || c == ' ' || c == '"' || c == '=' || c == '\\';
         });
}

// Appends `value` in double quotes, with escapes that are valid in both JSON and logfmt.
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

// Appends one field to a record. An empty `out` means that it is the first, which opens the JSON object.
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
  if (current_sink) {
    std::string text;
    append_fields(text, Format::kText, message, fields);
    current_sink(level, text);
    return;
  }
  const auto now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  const std::string line = format_record(current_format, rfc3339(now), level, message, fields);
  // A single write keeps the lines of different threads apart.
  std::fwrite(line.data(), 1, line.size(), stderr);
}

void debug(std::string_view message, Fields fields) { write_record(Level::kDebug, message, fields); }
void info(std::string_view message, Fields fields) { write_record(Level::kInfo, message, fields); }
void warn(std::string_view message, Fields fields) { write_record(Level::kWarn, message, fields); }
void error(std::string_view message, Fields fields) { write_record(Level::kError, message, fields); }

}  // namespace panal::log

// Structured logging to one sink: a level, a sentence, key=value pairs. The sink is set by the composition
// root (stderr) or the simulator (its trace).
#pragma once
#include <fmt/core.h>

#include <functional>
#include <string>
#include <string_view>

namespace panal::log {

enum class Level { kDebug, kInfo, kWarn, kError };
using Sink = std::function<void(Level, std::string_view)>;

void set_sink(Sink sink);
void set_level(Level level);
enum class Format { kText, kJson };
void set_format(Format format);
/// Formats one line as logfmt or JSON. `fields` is a format string of key=value pairs. It alone defines the
/// fields of the line: an argument is always part of a value, whatever it contains.
std::string format_line(Format format, std::string_view time, Level level, std::string_view fields,
                        fmt::format_args args = {});
bool enabled(Level level);
void write(Level level, fmt::string_view fields, fmt::format_args args);

template <class... Args>
void debug(fmt::format_string<Args...> f, Args&&... args) {
  if (enabled(Level::kDebug)) write(Level::kDebug, f, fmt::make_format_args(args...));
}
template <class... Args>
void info(fmt::format_string<Args...> f, Args&&... args) {
  if (enabled(Level::kInfo)) write(Level::kInfo, f, fmt::make_format_args(args...));
}
template <class... Args>
void warn(fmt::format_string<Args...> f, Args&&... args) {
  if (enabled(Level::kWarn)) write(Level::kWarn, f, fmt::make_format_args(args...));
}
template <class... Args>
void error(fmt::format_string<Args...> f, Args&&... args) {
  if (enabled(Level::kError)) write(Level::kError, f, fmt::make_format_args(args...));
}

}  // namespace panal::log

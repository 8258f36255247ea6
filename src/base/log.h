// Structured logging. A record has a level, a message that says what happened, and named fields:
//
//   log::warn("failed to pull an image", {{"image", name}, {"error", error.message}});
//
// Records are written to stderr as logfmt or JSON. Values are escaped, so untrusted text can neither add a
// field nor break a line. Logging is safe from any thread.
#pragma once
#include <fmt/core.h>

#include <concepts>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>

namespace panal::log {

enum class Level { kDebug, kInfo, kWarn, kError };
enum class Format { kText, kJson };

// A key and a reference to any value that {fmt} can format. The value is formatted only if the record is
// written, so a Field must not outlive the call that it is passed to.
class Field {
 public:
  Field(std::string_view key, std::string_view text) : key_(key), text_(text) {}
  template <class T>
    requires(!std::convertible_to<const T&, std::string_view>)
  Field(std::string_view key, const T& value) : key_(key), object_(&value), format_(format_object<T>) {}

  std::string_view key() const { return key_; }
  std::string value() const { return format_ ? format_(object_) : std::string(text_); }

 private:
  template <class T>
  static std::string format_object(const void* object) {
    return fmt::format("{}", *static_cast<const T*>(object));
  }

  std::string_view key_;
  std::string_view text_;
  const void* object_ = nullptr;
  std::string (*format_)(const void*) = nullptr;
};
using Fields = std::initializer_list<Field>;

// Receives each record's message and fields as logfmt, instead of stderr. The simulator traces them.
using Sink = std::function<void(Level, std::string_view)>;

// Must be called before other threads log.
void set_sink(Sink sink);
void set_level(Level level);
void set_format(Format format);
bool enabled(Level level);

// Formats one record, including its final newline.
std::string format_record(Format format, std::string_view time, Level level, std::string_view message,
                          Fields fields = {});

void debug(std::string_view message, Fields fields = {});
void info(std::string_view message, Fields fields = {});
void warn(std::string_view message, Fields fields = {});
void error(std::string_view message, Fields fields = {});

}  // namespace panal::log

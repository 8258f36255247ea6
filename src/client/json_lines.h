// Splits a response body into JSON objects, one per line. The daemon uses this format for events, stats and
// progress messages.
#pragma once
#include <functional>

#include "base/json.h"

namespace panal::client {

class JsonLineReader {
 public:
  // `on_object` returns false to stop reading. Lines that are not JSON objects are skipped.
  explicit JsonLineReader(std::function<bool(const Json&)> on_object) : on_object_(std::move(on_object)) {}

  // Returns false once `on_object` has done so.
  bool feed(std::string_view data);
  // Returns a function that calls feed(). It must not outlive the reader.
  std::function<bool(std::string_view)> sink();
  // Handles a last line that has no newline. Returns false if that line was cut off.
  bool finish();

 private:
  std::function<bool(const Json&)> on_object_;
  std::string buffer_;
};

}  // namespace panal::client

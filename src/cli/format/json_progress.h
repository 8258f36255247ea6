// Prints the stream of JSON messages that the daemon sends during a pull, push, load or classic build. On a
// terminal, each layer has a row that is updated in place.
#pragma once
#include <cstdio>
#include <functional>
#include <map>
#include <string>

#include "client/client.h"

namespace panal::cli {

using LayerStatusCallback = std::function<void(const std::string& layer, const std::string& status)>;

class JsonProgressPrinter {
 public:
  // With `quiet`, the printer writes nothing. It still calls on_aux, and result() still returns any error.
  explicit JsonProgressPrinter(FILE* out, bool quiet = false);
  // Prints each complete line. It always returns true to keep the stream going; result() has any error.
  bool feed(std::string_view data);
  // Returns a function that calls feed(). It must not outlive the printer.
  std::function<bool(std::string_view)> sink() {
    return [this](std::string_view data) { return feed(data); };
  }
  // Returns the first error that the daemon reported, or an error if the stream was cut off.
  Result<> result() const;
  // Returns the exit code for a failed result(): the code in the daemon's error, or 1.
  int exit_code() const { return exit_code_; }
  // Receives the `aux` field of messages, such as the ID of a built image.
  std::function<void(const Json&)> on_aux;
  // Receives the ID and the status of each message about a layer, even with `quiet`.
  LayerStatusCallback on_layer;

 private:
  void print_message(const Json& message);
  void update_row(const std::string& id, const std::string& text);
  std::string format_bar(const Json& message) const;

  FILE* out_;
  bool quiet_, is_terminal_;
  std::string buffer_, error_;
  int exit_code_ = 1;
  std::map<std::string, size_t> rows_;  // the row of each ID, counted from the top of the block
};

}  // namespace panal::cli

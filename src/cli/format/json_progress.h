// What the engine tells while it fetches, sends, loads or builds: JSON, a line each, shown as Docker does.
#pragma once
#include <cstdio>
#include <functional>
#include <map>
#include <string>

#include "client/client.h"

namespace panal::cli {

class JsonProgressPrinter {
 public:
  explicit JsonProgressPrinter(FILE* out, bool quiet = false);
  bool feed(std::string_view data);
  /// What went wrong, in the engine's words; its code for a command that failed, else 1.
  Result<> result() const;
  int exit_code() const { return exit_code_; }
  /// Takes the `aux` of messages, such as the id of what was built.
  std::function<void(const Json&)> on_aux;

 private:
  void print_message(const Json& message);
  void update_row(const std::string& id, const std::string& text);
  std::string format_bar(const Json& message) const;

  FILE* out_;
  bool quiet_, is_terminal_;
  std::string buffer_, error_;
  int exit_code_ = 1;
  std::map<std::string, size_t> rows_;  // of each id, from the top of the block
};

}  // namespace panal::cli

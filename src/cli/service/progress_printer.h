// Prints progress to stderr. It redraws a block of lines on a terminal. Otherwise, it prints the first and
// the last line whenever they change.
#pragma once
#include <string>
#include <vector>

namespace panal::cli {

class ProgressPrinter {
 public:
  explicit ProgressPrinter(bool quiet);

  void show(const std::vector<std::string>& lines);
  // Makes room for other output. The next block appears below that.
  void erase();
  bool is_terminal() const { return is_terminal_; }

 private:
  bool quiet_, is_terminal_;
  std::vector<std::string> last_lines_;
};

}  // namespace panal::cli

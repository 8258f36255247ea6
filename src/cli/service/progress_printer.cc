#include "cli/service/progress_printer.h"

#include <unistd.h>

#include <cstdio>

namespace panal::cli {

ProgressPrinter::ProgressPrinter(bool quiet) : quiet_(quiet), is_terminal_(::isatty(2)) {}

void ProgressPrinter::show(const std::vector<std::string>& lines) {
  if (quiet_ || lines == last_lines_) return;
  if (is_terminal_) {
    // The escape sequences move the cursor up (A) and erase a line (2K).
    if (!last_lines_.empty()) std::fprintf(stderr, "\x1b[%zuA", last_lines_.size());
    for (const auto& line : lines) std::fprintf(stderr, "\x1b[2K%s\n", line.c_str());
    for (size_t i = lines.size(); i < last_lines_.size(); ++i) std::fputs("\x1b[2K\n", stderr);
    if (lines.size() < last_lines_.size())
      std::fprintf(stderr, "\x1b[%zuA", last_lines_.size() - lines.size());
  } else if (last_lines_.empty() || lines.front() != last_lines_.front() ||
             lines.back() != last_lines_.back()) {
    if (last_lines_.empty() || lines.front() != last_lines_.front())
      std::fprintf(stderr, "%s\n", lines.front().c_str());
    if (lines.size() > 1 && (last_lines_.empty() || lines.back() != last_lines_.back()))
      std::fprintf(stderr, "%s\n", lines.back().c_str());
  }
  last_lines_ = lines;
}

void ProgressPrinter::erase() {
  if (!is_terminal_ || last_lines_.empty()) return;
  std::fprintf(stderr, "\x1b[%zuA\x1b[J", last_lines_.size());  // J erases the rest of the screen.
  last_lines_.clear();
}

}  // namespace panal::cli

#include "cli/compose/swarm/service_lines.h"

#include <algorithm>
#include <utility>

#include "base/terminal_text.h"
#include "cli/command/session.h"
#include "cli/format/values.h"
#include "cli/service/convergence.h"

namespace panal::compose {

// A line that wraps could not be redrawn.
static constexpr size_t kMaxServiceLineWidth = 79;

ServiceLines::ServiceLines(size_t count, bool is_shown)
    : printer_(!is_shown),
      is_shown_(is_shown),
      redraws_(printer_.is_terminal() && count <= cli::kMaxProgressRows) {}

void ServiceLines::set(const std::string& service, const std::string& text) {
  std::string line = escape_control_characters(service + ": " + text);
  std::ranges::replace(line, '\n', ' ');
  if (std::exchange(lines_[service], line) != line && is_shown_ && !redraws_) cli::print_error(line);
}

void ServiceLines::redraw() {
  if (!redraws_) return;
  std::vector<std::string> lines;
  lines.reserve(lines_.size());
  for (const auto& [service, line] : lines_) lines.push_back(cli::ellipsize(line, kMaxServiceLineWidth));
  printer_.show(lines);
}

}  // namespace panal::compose

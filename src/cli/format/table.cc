#include "cli/format/table.h"

#include <algorithm>

#include "base/terminal_text.h"

namespace panal::cli {

std::string format_table(const TableRows& rows, const TableStyle& style) {
  std::vector<size_t> widths;
  for (const auto& row : rows) {
    if (widths.size() < row.size()) widths.resize(row.size(), style.min_width);
    for (size_t i = 0; i + 1 < row.size(); ++i)
      widths[i] = std::max(widths[i], display_width(row[i]) + style.gap);
  }

  std::string out;
  for (const auto& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      out += row[i];
      if (i + 1 < row.size()) out.append(widths[i] - display_width(row[i]), ' ');
    }
    out += '\n';
  }
  return out;
}

}  // namespace panal::cli

// Shows one line for each service on stderr. A terminal has them redrawn, and any other output gets only the
// changes.
#pragma once
#include <map>

#include "cli/service/progress_printer.h"

namespace panal::compose {

class ServiceLines {
 public:
  ServiceLines(size_t count, bool is_shown);

  void set(const std::string& service, const std::string& text);
  void redraw();
  // Makes room for other output.
  void erase() { printer_.erase(); }

 private:
  cli::ProgressPrinter printer_;
  const bool is_shown_, redraws_;
  std::map<std::string, std::string> lines_;  // by service
};

}  // namespace panal::compose

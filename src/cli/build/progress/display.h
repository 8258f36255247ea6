// How a build is shown while it goes on.
#pragma once
#include <cstdio>
#include <memory>

#include "base/result.h"
#include "cli/build/progress/trace.h"

namespace panal::cli {

class BuildDisplay {
 public:
  virtual ~BuildDisplay() = default;
  /// Every message, before the trace knows it.
  virtual void on_status(const kit::Status&) {}
  /// Some times a second, and when the build has ended.
  virtual void refresh(bool is_final) = 0;
};

/// By --progress: auto, plain, tty, rawjson, quiet. All write to stderr, which may be a terminal.
Result<std::unique_ptr<BuildDisplay>> make_display(std::string mode, const Trace& trace);

std::unique_ptr<BuildDisplay> make_plain_display(const Trace& trace);
std::unique_ptr<BuildDisplay> make_tty_display(const Trace& trace);

/// The last output of what has failed. `all`: not only the last lines.
void print_failed_step(const Trace& trace, bool full_log);
/// Warnings once more, at the end. `whole`: with what they mean, and where.
void print_warnings(const Trace& trace, bool verbose);
/// Lines of a file around those that are meant.
std::string format_source_excerpt(const std::string& name, const std::string& text, int first, int last);
/// Whether what goes to this file may have colours.
bool supports_color(FILE* file);

}  // namespace panal::cli

// Displays the progress of a build in one of the --progress modes, and its errors and warnings afterwards.
// Errors and warnings go to stderr, and the progress goes to progress_stream().
#pragma once
#include <cstdio>
#include <memory>

#include "base/result.h"
#include "cli/build/progress/trace.h"

namespace panal::cli {

class BuildDisplay {
 public:
  virtual ~BuildDisplay() = default;
  // Receives each status message before the trace does.
  virtual void on_status(const buildkit::Status&) {}
  // Called several times per second, and once with `is_final` set after the build has finished.
  virtual void refresh(bool is_final) = 0;
};

// Returns stderr, or stdout if `panal compose` has asked for it with PANAL_BUILD_PROGRESS_TO_STDOUT.
FILE* progress_stream();

// Creates the display for a --progress mode: auto, plain, tty, rawjson or quiet.
Result<std::unique_ptr<BuildDisplay>> make_display(std::string mode, const Trace& trace);

std::unique_ptr<BuildDisplay> make_plain_display(const Trace& trace);
std::unique_ptr<BuildDisplay> make_tty_display(const Trace& trace);

// Prints the log of the failed step. Without `full_log`, it prints only the last lines.
void print_failed_step(const Trace& trace, bool full_log);
// Repeats the warnings after the build. `verbose` adds their details and source locations.
void print_warnings(const Trace& trace, bool verbose);
// Formats the lines from `first` to `last` of a file with markers, and some lines of context.
std::string format_source_excerpt(const std::string& name, const std::string& text, int first, int last);
// Reports whether the file is a terminal and NO_COLOR is unset.
bool supports_color(FILE* file);

}  // namespace panal::cli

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
  virtual void hear(const kit::Status&) {}
  /// Some times a second, and when the build has ended.
  virtual void refresh(bool last) = 0;
};

/// By --progress: auto, plain, tty, rawjson, quiet. All write to stderr, which may be a terminal.
Result<std::unique_ptr<BuildDisplay>> display_of(std::string how, const Trace& trace);

std::unique_ptr<BuildDisplay> plain_display(const Trace& trace);
std::unique_ptr<BuildDisplay> screen_display(const Trace& trace);

/// The last output of what has failed. `all`: not only the last lines.
void show_failure(const Trace& trace, bool all);
/// Warnings once more, at the end. `whole`: with what they mean, and where.
void show_warnings(const Trace& trace, bool whole);
/// Lines of a file around those that are meant.
std::string excerpt(const std::string& name, const std::string& text, int first, int last);
/// Whether what goes to this file may have colours.
bool is_colored(FILE* file);

}  // namespace panal::cli

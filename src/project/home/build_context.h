// Lists the files that a build reads from a directory.
#pragma once
#include <set>

#include "project/machine/disk.h"

namespace panal::project {

struct ContextLimits {
  size_t files, bytes;
};

// Leaves out what `ignore_text` excludes, and the `skipped` paths. Fails past the limits.
Result<std::vector<std::string>> list_context_files(const Disk& disk, const std::string& context,
                                                    const std::string& ignore_text,
                                                    const std::set<std::string>& skipped,
                                                    ContextLimits limits);

}  // namespace panal::project

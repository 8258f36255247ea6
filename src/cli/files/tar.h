// Files of this machine to and from tar archives, for cp and build.
#pragma once
#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"

namespace panal::cli {

struct TarOptions {
  std::string path;  // what is packed: a file, or a folder with all in it
  std::string name;  // what it is called inside; empty: only what is in the folder, at the archive's top
  bool follow_root_symlink = false;  // a link that `path` itself is
  bool preserve_owner = true;        // else all belongs to root
  /// Of a path below `path`, and whether it is a folder: whether it is left out.
  std::function<bool(const std::string&, bool)> is_excluded = {};
  /// Of a folder that is left out: whether something below it may be wanted.
  std::function<bool(const std::string&)> should_descend = {};
  std::string extra_path = {}, extra_name = {};  // a further file from elsewhere
};
/// Writes to a descriptor; the sum of the files' sizes.
Result<int64_t> write_tar(const TarOptions& options, int output_fd);

/// Reads an archive from a descriptor into a folder. The first name, `top`, becomes `name`. Nothing is
/// written outside of the folder, whatever the archive says.
Result<int64_t> extract_tar(int input_fd, const std::string& dir, const std::string& archive_root,
                            const std::string& name, bool preserve_owner);

}  // namespace panal::cli

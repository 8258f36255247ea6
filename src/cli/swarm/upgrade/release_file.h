// Identifies the archives and Debian packages of Panal by their content, because a download may be renamed.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal::cli {

struct ReleaseFile {
  std::string path;
  std::string installation;  // "archive" or "package"
  std::string version, architecture, sha256;
};

// Skips checksum files, which a shell pattern also matches. The result is not empty, and has one version.
Result<std::vector<ReleaseFile>> read_release_files(std::span<const std::string> paths);
// Returns the name that scripts/package gives to a file, such as "panal_1.0.0_arm64.deb".
std::string release_file_name(const ReleaseFile& release);

}  // namespace panal::cli

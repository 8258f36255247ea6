#include "filesync/validate.h"

#include <sys/stat.h>

#include <unordered_set>

#include "base/path.h"

namespace panal {

Result<> validate_file_list(const std::vector<buildkit::Stat>& entries) {
  std::unordered_set<std::string_view> dirs, seen;
  seen.reserve(entries.size());
  for (const auto& entry : entries) {
    const std::string_view path = entry.path();
    const auto invalid = [&](const char* reason) {
      return fail(Code::kInvalid,
                  "the client sent an invalid file list: \"" + entry.path().substr(0, 256) + "\" " + reason);
    };
    if (path.empty() || path.contains('\0') || clean_path(path) != path)
      return invalid("is not a path inside the directory");
    if (!seen.insert(path).second) return invalid("is listed twice");
    const size_t slash = path.rfind('/');
    // The parent must be a listed directory, so that no entry is written through a symlink.
    if (slash != std::string_view::npos && !dirs.contains(path.substr(0, slash)))
      return invalid("is listed without its parent directory");
    if (S_ISDIR(unix_mode(entry.mode()))) dirs.insert(path);
    if (entry.size() < 0) return invalid("has a negative size");
  }
  return {};
}

}  // namespace panal

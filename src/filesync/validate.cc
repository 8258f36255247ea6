#include "filesync/validate.h"

#include <sys/stat.h>

#include <unordered_set>

#include "base/path.h"

namespace panal {

Result<> check_entries(const std::vector<kit::Stat>& entries) {
  std::unordered_set<std::string_view> folders, seen;
  seen.reserve(entries.size());
  for (const auto& e : entries) {
    const std::string_view path = e.path();
    const auto bad = [&](const char* why) {
      return fail(Code::kInvalid,
                  "the client sent an invalid file list: \"" + e.path().substr(0, 256) + "\" " + why);
    };
    if (path.empty() || path.contains('\0') || clean_path(path) != path)
      return bad("is not a path inside the directory");
    if (!seen.insert(path).second) return bad("is listed twice");
    const size_t slash = path.rfind('/');
    if (slash != std::string_view::npos && !folders.contains(path.substr(0, slash)))
      return bad("is listed without its parent directory");
    if (S_ISDIR(unix_mode(e.mode()))) folders.insert(path);
    if (e.size() < 0) return bad("has a negative size");
  }
  return {};
}

}  // namespace panal

// Parses a Git repository that is used as a build context or as a source of ADD. It accepts "URL#ref:subdir"
// and "URL?ref=main&subdir=app&commit=1a2b3c".
#pragma once
#include <optional>
#include <string>

#include "base/result.h"

namespace panal {

struct GitReference {
  std::string url;
  std::string ref;     // a branch, tag or commit; "" is HEAD
  std::string subdir;  // "" is the whole checkout
  std::string commit;  // the expected commit or a prefix of it; "" accepts any
  std::optional<bool> keep_git_dir;
  bool submodules = true;
};

// Returns whether the text names a Git repository rather than a file or a download.
bool is_git_repository(const std::string& text);
Result<GitReference> parse_git_reference(const std::string& text);

}  // namespace panal

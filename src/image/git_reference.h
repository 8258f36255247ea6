// A repository as a build's context or a source of ADD (the reference's "Git repositories"):
// "URL#ref:folder", or with a query: "URL?ref=main&subdir=app&commit=1a2b3c".
#pragma once
#include <optional>
#include <string>

#include "base/result.h"

namespace panal {

struct GitReference {
  std::string url;
  std::string ref;     // a branch, a tag or a commit; "": what the repository calls HEAD
  std::string subdir;  // of what is checked out; "": all of it
  std::string commit;  // what it must be, or how that begins; "": any
  std::optional<bool> keep_git_dir;
  bool submodules = true;
};

/// Whether the text names a repository, and no file or web page.
bool is_git_repository(const std::string& text);
Result<GitReference> parse_git_reference(const std::string& text);

}  // namespace panal

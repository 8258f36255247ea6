// Matches paths against .dockerignore and --exclude patterns, as the Dockerfile reference specifies. The
// syntax is Go's (*, ?, [a-z], backslash), plus ** for any number of directories and a leading "!" for
// exceptions. The last matching line decides, and a pattern that matches a directory also matches its
// content.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

// An ordered list of patterns.
class PathPatterns {
 public:
  // Parses up to 10,000 patterns, one on each line. Blank lines and lines that start with # are skipped.
  static Result<PathPatterns> parse(std::string_view text);
  // Appends one pattern. An empty pattern, or one that names the root directory, is ignored.
  Result<> add(std::string pattern);
  // Returns true if the last pattern that matches `path` or one of its parents is not an exception. `path` is
  // relative, such as "a/b.txt".
  bool matches(std::string_view path) const;
  // Returns whether an exception may match an entry below the directory `path`. If so, a walk must enter the
  // directory even if it is excluded.
  bool may_include_descendant(std::string_view path) const;
  bool empty() const { return patterns_.empty(); }

 private:
  struct Pattern {
    std::vector<std::string> components;
    bool exception = false;
  };
  Result<> add_normalized(Pattern pattern);
  std::vector<Pattern> patterns_;
};

// Matches one path component, like Go's filepath.Match. A malformed pattern is kInvalid.
Result<bool> match_component(std::string_view pattern, std::string_view name);
// Matches a whole path against a COPY source pattern, component by component. ** matches any number of
// components.
bool match_path(const std::vector<std::string>& pattern, const std::vector<std::string>& path);

}  // namespace panal

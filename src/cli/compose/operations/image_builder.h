// Images of a project's services, built by `panal build`.
#pragma once
#include <set>

#include "cli/compose/compose.h"

namespace panal::compose {

class ImageBuilds {
 public:
  /// `flags`: of the command line, such as --no-cache.
  ImageBuilds(const Call& call, const Project& project, std::vector<std::string> flags = {})
      : call_(call), project_(project), flags_(std::move(flags)) {}

  /// Those that it takes as contexts come before it; each is built once.
  Result<> build(const std::string& service);

 private:
  Result<> add_contexts(const std::string& service, const YamlNode& build, std::vector<std::string>& words);

  const Call& call_;
  const Project& project_;
  std::vector<std::string> flags_;
  std::set<std::string> begun_;
};

}  // namespace panal::compose

// Images of a project's services, built by `panal build`.
#pragma once
#include <set>

#include "cli/compose/compose.h"

namespace panal::compose {

class ImageBuilder {
 public:
  /// `flags`: of the command line, such as --no-cache.
  ImageBuilder(const CommandContext& ctx, const Project& project, std::vector<std::string> flags = {})
      : ctx_(ctx), project_(project), flags_(std::move(flags)) {}

  /// Those that it takes as contexts come before it; each is built once.
  Result<> build(const std::string& service);

 private:
  Result<> add_contexts(const std::string& service, const YamlNode& build, std::vector<std::string>& argv);

  const CommandContext& ctx_;
  const Project& project_;
  std::vector<std::string> flags_;
  std::set<std::string> started_;
};

}  // namespace panal::compose

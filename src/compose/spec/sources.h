// The files of a project, and what is said about a place in them.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "base/yaml_tree.h"

namespace panal::compose {

class SourceFiles {
 public:
  /// The number that marks in this file carry.
  int add(std::string path);
  /// "FILE:LINE:COLUMN: "; empty for what was made and not read.
  std::string format_position(const YamlMark& mark) const;
  const std::string& path_of(int file) const { return paths_[file]; }

  std::unexpected<Error> invalid(const YamlMark& mark, const std::string& reason) const {
    return fail(Code::kInvalid, format_position(mark) + reason);
  }
  void warn(std::string text);
  const std::vector<std::string>& warnings() const { return warnings_; }

  /// Accounts for data that the files do not spell out: port ranges, variables, env files, `extends` and
  /// `include`. Fails when the project's total passes a limit, so that a small file cannot exhaust memory.
  Result<> charge(const YamlMark& mark, size_t bytes);
  Result<> charge(const YamlMark& mark, const YamlNode& copy);

 private:
  std::vector<std::string> paths_;
  std::vector<std::string> warnings_;
  std::set<std::string> distinct_warnings_;
  size_t charged_bytes_ = 0;
};

}  // namespace panal::compose

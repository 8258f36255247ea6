// Tracks the files of a project while it is loaded. It turns YAML positions into error messages, collects
// distinct warnings, and limits how far the files can expand in memory.
#pragma once
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/yaml_tree.h"

namespace panal::compose {

class SourceFiles {
 public:
  explicit SourceFiles(bool allows_unknown_home = false) : allows_unknown_home_(allows_unknown_home) {}

  // Registers a file and returns the number for its `YamlMark::file`.
  int add(std::string path);
  // Returns "FILE:LINE:COLUMN: ", or "" for a generated node.
  std::string format_position(const YamlMark& mark) const;
  const std::string& path_of(int file) const { return paths_[file]; }

  std::unexpected<Error> invalid(const YamlMark& mark, const std::string& reason) const {
    return fail(Code::kInvalid, format_position(mark) + reason);
  }
  void warn(std::string text);
  const std::vector<std::string>& warnings() const { return warnings_; }
  void add_unset_variable(std::string name) { unset_variables_.insert(std::move(name)); }
  const std::set<std::string>& unset_variables() const { return unset_variables_; }

  // Makes a path from a file absolute. Fails for one in the home directory if `home_dir` is empty.
  Result<std::string> resolve(const YamlMark& mark, std::string_view base_dir, std::string_view path,
                              std::string_view home_dir) const;

  // Accounts for data that the files do not spell out: port ranges, variables, env files, `extends` and
  // `include`. Fails when the project's total passes a limit, so that a small file cannot exhaust memory.
  Result<> charge(const YamlMark& mark, size_t bytes);
  Result<> charge(const YamlMark& mark, const YamlNode& copy);

 private:
  std::vector<std::string> paths_;
  std::vector<std::string> warnings_;
  std::set<std::string> distinct_warnings_, unset_variables_;
  size_t charged_bytes_ = 0;
  bool allows_unknown_home_;
};

}  // namespace panal::compose

// Loads projects from in-memory files, for tests.
#pragma once
#include <doctest/doctest.h>

#include "compose/load/loader.h"
#include "compose/print/print.h"

namespace panal::compose {

using TestFiles = std::map<std::string, std::string>;

inline ReadFile make_test_reader(const TestFiles& files) {
  return [files](const std::string& path) -> Result<std::string> {
    const auto found = files.find(path);
    if (found == files.end()) return fail(Code::kNotFound, "open " + path + ": no such file or directory");
    return found->second;
  };
}

inline Result<Project> load_test_project(const TestFiles& files, LoadOptions options = {}) {
  if (options.working_dir.empty()) options.working_dir = "/p/shop";
  return load_project(options, make_test_reader(files));
}

// Loads a project with a single file in a directory named `shop`.
inline Result<Project> load_test_project(const std::string& text, Variables environment = {}) {
  LoadOptions options;
  options.environment = std::move(environment);
  return load_test_project(TestFiles{{"/p/shop/compose.yaml", text}}, options);
}

// Returns one service as YAML, without the default network, or the error message if loading failed.
inline std::string service_yaml(const Result<Project>& project, const std::string& service) {
  if (!project) return project.error().message;
  const YamlNode* found = project->section("services").find(service);
  if (!found) return "no such service";
  YamlNode node = *found;
  const YamlNode* networks = node.find("networks");
  if (networks && networks->entries.size() == 1 && networks->entries[0].key == "default")
    node.erase("networks");
  return to_yaml(node);
}

inline std::string load_error(const Result<Project>& project) {
  return project ? "" : project.error().message;
}

}  // namespace panal::compose

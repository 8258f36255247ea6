// Templates in services: {{.Service.Name}}, {{index .Service.Labels "a.b"}}, with Docker's fields and
// functions. Pure.
#pragma once
#include <functional>

#include "base/result.h"
#include "model/cluster.h"

namespace panal {

/// Whose templates they are.
struct TemplateScope {
  const ClusterTask& task;
  std::string node_id;
  const NodeDescription& node;
};
Result<std::string> expand_template(const std::string& text, const TemplateScope& scope);

/// What templated secrets and configs may name besides: the task's variables, and its other secrets and
/// configs by the file they are in.
struct TemplateFiles {
  std::vector<std::string> env;
  std::function<Result<std::string>(const std::string& file)> secret, config;
};
Result<std::string> expand_file_template(const std::string& text, const TemplateScope& scope,
                                         const TemplateFiles& files);
/// Whether it can be one at all: its words and functions are known.
Result<> check_file_template(const std::string& text);

}  // namespace panal

// Expands the Go templates in service specs, secrets and configs, such as {{.Service.Name}} or {{index
// .Service.Labels "a.b"}}. The fields and functions are Docker's.
#pragma once
#include <functional>

#include "base/result.h"
#include "model/cluster.h"

namespace panal {

// The task and the node that a template is expanded for.
struct TemplateScope {
  const ClusterTask& task;
  std::string node_id;
  const NodeDescription& node;
};
Result<std::string> expand_template(const std::string& text, const TemplateScope& scope);

// The additional inputs of a templated secret or config: the task's environment, and its other secrets and
// configs by target file name.
struct TemplateFiles {
  std::vector<std::string> env;
  std::function<Result<std::string>(const std::string& file)> secret, config;
};
Result<std::string> expand_file_template(const std::string& text, const TemplateScope& scope,
                                         const TemplateFiles& files);
// Checks a template's syntax and function names without expanding it.
Result<> check_file_template(const std::string& text);

// Returns a placeholder task for validating the spec.
ClusterTask make_sample_task(const ServiceSpec& spec);

}  // namespace panal

// The request that creates or updates a secret or a config.
#pragma once
#include "base/json.h"
#include "swarm/control/secrets.h"

namespace panal {

struct TemplatingSection {
  std::string name;
  std::map<std::string, std::string> options;
};
template <class A>
void fields(A& a, TemplatingSection& section) {
  a("Name", section.name);
  a.opt("Options", section.options);
}

struct SecretRequest {
  control::SecretSpec spec;
};
template <class A>
void fields(A& a, SecretRequest& request) {
  TemplatingSection templating;
  a("Name", request.spec.name);
  a("Labels", request.spec.labels);
  a("Data", request.spec.data);
  a("Templating", templating);
  // Secret drivers are not supported.
  a.reject("Driver");
  request.spec.template_driver = templating.name;
}

}  // namespace panal

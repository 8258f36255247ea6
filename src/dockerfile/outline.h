// What a Dockerfile offers to whoever builds it: its targets, and the arguments, secrets and SSH keys that
// one of them takes. Descriptions are comments right above a line that begin with the name: "# VERSION of the
// app".
#pragma once
#include "dockerfile/plan.h"

namespace panal {

struct OutlineEntry {
  std::string name, description;
  std::string value;      // of an argument
  bool required = false;  // a secret or key
  int line = 0;
};

struct Outline {
  std::string name, description;  // of the target
  std::vector<OutlineEntry> arguments, secrets, ssh_keys;
};

/// `globals`: arguments before FROM and the platforms; `given`: what --build-arg says.
Result<Outline> make_outline(const Dockerfile& file, std::string_view text, const BuildPlan& plan,
                             const Variables& globals, const Variables& build_args);

struct TargetEntry {
  std::string name, description, base, platform;
  bool is_default = false;
  int line = 0;
};
std::vector<TargetEntry> list_targets(const Dockerfile& file, std::string_view text);

}  // namespace panal

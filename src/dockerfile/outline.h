// Lists the targets of a Dockerfile, and the arguments, secrets and SSH keys that one target uses. A
// description is a comment directly above an instruction that starts with the name, such as "# VERSION of the
// app".
#pragma once
#include "dockerfile/plan.h"

namespace panal {

struct OutlineEntry {
  std::string name, description;
  std::string value;      // for arguments
  bool required = false;  // for secrets and SSH keys
  int line = 0;
};

struct Outline {
  std::string name, description;  // of the target
  std::vector<OutlineEntry> arguments, secrets, ssh_keys;
};

// `globals` resolves the ARGs before the first FROM and the platform arguments. `build_args` resolves
// --build-arg.
Result<Outline> make_outline(const Dockerfile& file, std::string_view text, const BuildPlan& plan,
                             const Variables& globals, const Variables& build_args);

struct TargetEntry {
  std::string name, description, base, platform;
  bool is_default = false;
  int line = 0;
};
std::vector<TargetEntry> list_targets(const Dockerfile& file, std::string_view text);

}  // namespace panal

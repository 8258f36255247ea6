#include "container/runtimes.h"

namespace panal {

bool is_own_runtime(const std::string& name) {
  return name.empty() || name == "crun" || name == "runc" || name == "io.containerd.runc.v2";
}

Result<std::optional<RuntimeProgram>> find_runtime(const std::string& name, const RuntimePrograms& named) {
  if (const auto it = named.find(name); it != named.end()) return it->second;
  if (is_own_runtime(name)) return std::nullopt;
  return fail(Code::kInvalid, "unknown or invalid runtime name: " + name);
}

}  // namespace panal

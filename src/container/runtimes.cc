#include "container/runtimes.h"

namespace panal {

bool is_builtin_runtime(const std::string& name) {
  return name.empty() || name == "crun" || name == "runc" || name == "io.containerd.runc.v2";
}

Result<std::optional<NamedRuntime>> find_runtime(const std::string& name, const NamedRuntimes& configured) {
  if (const auto it = configured.find(name); it != configured.end()) return it->second;
  if (is_builtin_runtime(name)) return std::nullopt;
  return fail(Code::kInvalid, "unknown or invalid runtime name: " + name);
}

}  // namespace panal

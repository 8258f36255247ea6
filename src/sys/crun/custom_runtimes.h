// Remembers which containers use a custom runtime, which is an OCI runtime other than crun. The records last
// until a reboot, so that a restarted daemon calls the runtime that created a container even if its settings
// have changed. Internal to sys/crun.
#pragma once
#include <optional>
#include <set>
#include <string>

#include "base/result.h"
#include "model/named_runtime.h"

namespace panal {

class CustomRuntimes {
 public:
  explicit CustomRuntimes(std::string dir) : dir_(std::move(dir)) {}
  // Records the runtime before the container is created. Fails if its executable does not exist.
  Result<> assign(const std::string& id, const NamedRuntime& program) const;
  // Returns the container's runtime with its global arguments, or nullopt for crun.
  std::optional<NamedRuntime> find(const std::string& id) const;
  Result<> remove(const std::string& id) const;
  // Returns the ID of the container that a process with the command line `args` is still creating, or an
  // empty string.
  std::string container_being_created(const std::vector<std::string>& args) const;

 private:
  std::string dir_;  // holds ID/program and the runtime's own state
};

}  // namespace panal

// Internal to sys/crun: containers that another OCI runtime runs. What is known of them stands in a folder
// that lives as long as the machine is up, so that a daemon that starts again, maybe with other settings,
// still asks the program that has made them.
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
  /// Before the container is made. Refuses a program that is not there.
  Result<> assign(const std::string& id, const NamedRuntime& program) const;
  /// Its program, with the arguments that stand before those of each call; none: the engine's own.
  std::optional<NamedRuntime> find(const std::string& id) const;
  Result<> remove(const std::string& id) const;
  /// The container of a process that was started with `words`, if it is one of these and is not made yet.
  std::string container_being_created(const std::vector<std::string>& args) const;

 private:
  std::string dir_;  // ID/program, and the runtime's own state
};

}  // namespace panal

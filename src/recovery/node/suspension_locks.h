// Keeps those that suspend containers apart: the backups, and the checkpoints of deployments. Work on
// unrelated containers does not wait.
#pragma once
#include <memory>
#include <set>

#include "io/event.h"

namespace panal {

class SuspensionLocks {
 public:
  // The IDs of containers and the names of projects.
  struct Keys {
    std::set<std::string> exclusive = {}, shared = {};
  };
  // The keys are held until it is reset or destroyed.
  using Lock = std::shared_ptr<const Keys>;

  explicit SuspensionLocks(Loop& loop) : loop_(loop) {}

  // Returns null after the timeout or the cancellation.
  Task<Lock> acquire(Keys keys, std::optional<Duration> timeout, CancelToken* cancel = nullptr);
  bool is_held(const std::string& key) const;

 private:
  Loop& loop_;
  std::set<const Keys*> held_;
  Event released_;
};

}  // namespace panal

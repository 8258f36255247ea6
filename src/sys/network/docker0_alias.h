// Lets tools that look for the interface docker0 find the default bridge, through an alternative name.
//
// dockerd adopts any bridge that it finds under that name and would then assign the same addresses as Panal.
// The name is therefore removed as soon as dockerd is installed or started, and when this daemon stops.
#pragma once
#include <memory>
#include <string>

#include "sys/loop/async_fd.h"

namespace panal {

class Docker0Alias {
 public:
  Docker0Alias(AsioLoop& loop, Scope& scope) : loop_(loop), scope_(scope) {}
  // Moves the name to `bridge` if it is available. An empty `bridge` only removes it.
  void assign(const std::string& bridge);

 private:
  Task<void> release_when_docker_appears(std::shared_ptr<AsyncFd> watch);

  AsioLoop& loop_;
  Scope& scope_;
  std::string bridge_;
  std::shared_ptr<AsyncFd> watch_;  // inotify; null while the name is not assigned
};

}  // namespace panal

// Brings changed files into running containers, as `develop.watch` of the services says.
#pragma once
#include <atomic>
#include <thread>

#include "cli/compose/containers.h"

namespace panal::compose {

/// Until `ends` is true. Looks twice a second; what changes in between is handled together.
Result<> watch_files(Call& call, const Project& project, const std::vector<std::string>& services,
                     const std::atomic<bool>& ends);
bool has_watched_files(const Project& project);

/// The same beside something else, switched on and off.
class Watch {
 public:
  Watch(Call& call, const Project& project) : call_(call), project_(project) {}
  ~Watch() { stop(); }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  bool is_on() const { return thread_.joinable(); }
  void start();
  /// Ends what it is at.
  void stop();

 private:
  Call& call_;
  const Project& project_;
  std::atomic<bool> ends_ = false;
  std::thread thread_;
};

}  // namespace panal::compose

// Brings changed files into running containers, as `develop.watch` of the services says.
#pragma once
#include <atomic>
#include <thread>

#include "cli/compose/containers.h"

namespace panal::compose {

/// Until `ends` is true. Looks twice a second; what changes in between is handled together.
Result<> watch_files(CommandContext& ctx, const Project& project, const std::vector<std::string>& services,
                     const std::atomic<bool>& stop_requested);
bool has_watched_files(const Project& project);

/// The same beside something else, switched on and off.
class BackgroundWatch {
 public:
  BackgroundWatch(CommandContext& ctx, const Project& project) : ctx_(ctx), project_(project) {}
  ~BackgroundWatch() { stop(); }
  BackgroundWatch(const BackgroundWatch&) = delete;
  BackgroundWatch& operator=(const BackgroundWatch&) = delete;

  bool is_running() const { return thread_.joinable(); }
  void start();
  /// Ends what it is at.
  void stop();

 private:
  CommandContext& ctx_;
  const Project& project_;
  std::atomic<bool> stop_requested_ = false;
  std::thread thread_;
};

}  // namespace panal::compose

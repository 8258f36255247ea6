// Implements `develop.watch`: it polls the watched paths, and syncs files into containers, restarts them or
// rebuilds their image.
#pragma once
#include <atomic>
#include <thread>

#include "cli/compose/containers.h"

namespace panal::compose {

// Runs until `stop_requested` is set. It scans twice a second and handles the changes of each scan together.
Result<> watch_files(CommandContext& ctx, const Project& project, const std::vector<std::string>& services,
                     const std::atomic<bool>& stop_requested);
bool has_watched_files(const Project& project);

// Runs watch_files() on a background thread that can be started and stopped repeatedly.
class BackgroundWatch {
 public:
  BackgroundWatch(CommandContext& ctx, const Project& project) : ctx_(ctx), project_(project) {}
  ~BackgroundWatch() { stop(); }
  BackgroundWatch(const BackgroundWatch&) = delete;
  BackgroundWatch& operator=(const BackgroundWatch&) = delete;

  bool is_running() const { return thread_.joinable(); }
  void start();
  // Waits for the current action to finish.
  void stop();

 private:
  CommandContext& ctx_;
  const Project& project_;
  std::atomic<bool> stop_requested_ = false;
  std::thread thread_;
};

}  // namespace panal::compose

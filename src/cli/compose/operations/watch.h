// Implements `develop.watch`: it polls the watched paths, and syncs files into containers, restarts them or
// rebuilds their image.
#pragma once
#include <atomic>
#include <thread>

#include "cli/compose/operations/containers.h"
#include "compose/project.h"

namespace panal::compose {

struct WatchOptions {
  std::vector<std::string> services;  // empty selects all
  bool quiet_build = false;
  bool prune = true;  // removes the images that a rebuild replaces
};

// Runs until `stop_requested` is set. It scans twice a second and handles the changes of each scan together.
Result<> watch_files(const Context& ctx, const Project& project, const WatchOptions& options,
                     const std::atomic<bool>& stop_requested);
// Whether any enabled service has a `develop.watch` section.
bool has_watched_files(const Project& project);
// Returns the services in `names`, or in the project if it is empty, that have watch rules. Fails if one of
// their rules is invalid.
Result<std::set<std::string>> select_watched_services(const Project& project,
                                                      const std::vector<std::string>& names);
std::unexpected<Error> no_watched_service_error();

// Runs watch_files() on a background thread that can be started and stopped repeatedly.
class BackgroundWatch {
 public:
  BackgroundWatch(const Context& ctx, const Project& project, WatchOptions options)
      : ctx_(ctx), project_(project), options_(std::move(options)) {}
  ~BackgroundWatch() { stop(); }
  BackgroundWatch(const BackgroundWatch&) = delete;
  BackgroundWatch& operator=(const BackgroundWatch&) = delete;

  // This stays true until stop(), even if the watch has already ended with an error.
  bool is_running() const { return thread_.joinable(); }
  void start();
  // Waits for the current action to finish.
  void stop();

 private:
  const Context& ctx_;
  const Project& project_;
  const WatchOptions options_;
  std::atomic<bool> stop_requested_ = false;
  std::thread thread_;
};

}  // namespace panal::compose

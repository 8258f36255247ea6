// Prints the logs of a project's containers. In follow mode it tracks the project through the daemon's
// events, so containers that restart, are recreated or start later are included.
#pragma once
#include <mutex>
#include <set>

#include "base/time.h"
#include "cli/compose/operations/containers.h"
#include "cli/compose/output/log_printer.h"

namespace panal::compose {

struct ContainerExit {
  std::string service;
  int code = 0;
};

// Selects the first line to read from a log.
struct LogStart {
  std::optional<WallTime> since = {};
  std::string tail = "all";
};

struct FollowOptions {
  std::string project;
  std::optional<std::set<std::string>> services;  // nullopt selects all
  // The services whose exits count and whose end finishes the follower; nullopt selects all.
  std::optional<std::set<std::string>> awaited = {};
  std::set<std::string> muted = {};  // tracked without printing anything
  int64_t index = 0;                 // one replica; 0 selects all
  bool follow = false;
  bool show_timestamps = false;
  std::optional<WallTime> until = {};
};

// One thread reads the events and one reads each container's log. Their reads cannot be cancelled, so a
// command that has called one of the start functions must end with exit_process().
class LogFollower {
 public:
  LogFollower(const Context& ctx, LogPrinter& printer, FollowOptions options)
      : ctx_(ctx), printer_(printer), options_(std::move(options)) {}
  LogFollower(const LogFollower&) = delete;
  LogFollower& operator=(const LogFollower&) = delete;

  // For `logs`: starts threads that print the lines from `start` on, including new ones in follow mode. The
  // stored lines of all containers come first, in the order of time.
  Result<> start_logs(const LogStart& start);
  // For `up`: prints each running container's current run, and expects all others to start.
  Result<> start_attached();

  // Whether no awaited container is running and all their logs have been printed.
  bool is_drained() const;
  // Whether the follower is drained and no awaited container is about to start.
  bool has_finished() const;
  // Whether the logs of all exited containers have been printed. After a failed start, `up` waits for this,
  // because the last lines of a dependency explain the failure.
  bool has_printed_exited_logs() const;
  // Returns an error if a connection to the daemon broke.
  Result<> status() const;
  // These return the first container that exited, and the first that exited with a nonzero code, for the
  // --abort-on flags of `up`. An exit after which the restart policy restarts the container does not count.
  std::optional<ContainerExit> first_exit() const;
  std::optional<ContainerExit> first_failure() const;

 private:
  struct TrackedContainer {
    std::string name;
    std::string service;
    bool is_running = false;
    bool is_expected = false;  // created, and not started yet
    bool has_reader = false;
    bool has_restarted = false;    // started again while the reader was active
    bool was_signalled = false;    // during its current run
    std::optional<int> exit_code;  // printed after the rest of its log
    WallTime cursor;               // lines before this time have been printed or were not requested
    MonoTime may_restart_until;    // delays has_finished(), because a stop may be part of a restart
  };

  Result<std::vector<ProjectContainer>> list_containers();
  bool is_selected(const std::string& service, int64_t number) const;
  bool is_awaited(const TrackedContainer& container) const;
  void read_events();
  void on_event(const Json& event);
  bool restarts_by_policy(const std::string& id, WallTime exited) const;
  Result<WallTime> print_log(const std::string& id, const LogStart& start,
                             std::optional<size_t> merged_log = {});
  void read_log(const std::string& id, LogStart start, std::optional<size_t> merged_log);
  // The caller must hold mutex_ for these functions.
  TrackedContainer& track(const std::string& id, const std::string& name, const std::string& service);
  void start_reader(const std::string& id, TrackedContainer& container, const LogStart& start,
                    std::optional<size_t> merged_log = {});
  void print_exit(const TrackedContainer& container, int code, bool is_restarting);
  void report_exit(TrackedContainer& container);

  const Context& ctx_;
  LogPrinter& printer_;
  const FollowOptions options_;
  WallTime since_;                   // by the daemon's clock
  std::optional<LogMerger> merger_;  // for the stored lines of several containers

  mutable std::mutex mutex_;  // guards the members below
  std::map<std::string, TrackedContainer> containers_;
  std::vector<ContainerExit> exits_;
  Result<> status_;
};

// Prints the error, if there is one, and exits without waiting for other threads.
[[noreturn]] void exit_process(const Result<int>& code);

}  // namespace panal::compose

// Processes the raw logs that conmon writes (engine/logs/raw_log_files.h): converts them to Docker's JSON
// files (json_file_writer.h) or forwards them to a log server, and compresses rotated files. All of this
// catches up after a time without a daemon.
//
// It runs on the event loop and keeps its per-container state in LiveContainer.
#pragma once
#include "engine/containers/container_host.h"
#include "engine/containers/live_container.h"
#include "engine/logs/json_file_writer.h"

namespace panal {

class ContainerLogs {
 public:
  ContainerLogs(Loop& loop, const ContainerSettings& settings)
      : loop_(loop), settings_(settings), paths_(settings) {}

  // Returns the file that the container's conmon writes.
  std::string path(const Container& c) const { return raw_log_path(paths_.dir(c)); }
  // Returns null unless the driver is json-file.
  std::shared_ptr<JsonLog> json_log(const LivePtr& live);
  // The outcome of a conversion, and the lines that are not in the JSON file yet.
  struct ConvertResult {
    Result<> status;
    std::string pending_lines;
  };
  // Converts the raw log of a json-file container. Afterwards, all output so far is in the JSON file or in
  // the result.
  Task<ConvertResult> convert(LivePtr live);

  // Fails if the container's log server must be reachable for a start and is not. A server in a container
  // may still be starting, so a TCP port of this host counts as reachable if `is_published` says so.
  Task<Result<>> check_driver(const Container& c, std::function<bool(uint16_t)> is_published);
  // Moves a json-file container of release 0.5.0 or earlier to the current file names (raw_log_files.h). A
  // running container whose conmon rotates its log keeps the old names until its next start.
  Task<void> rename_legacy_files(LivePtr live);
  // Starts converting or forwarding the log of a container that runs, or that ran while no daemon did.
  void start(const LivePtr& live);
  // Resumes the work for a container that was found running at daemon startup.
  void adopt(const LivePtr& live);
  // Starts converting or forwarding, in the background, what the previous daemon may have left of a stopped
  // container's log.
  void finish(const LivePtr& live);
  // Called after conmon has started a new file.
  void on_rotated(const LivePtr& live);
  // Waits for the compression and the conversion in progress, so that the container's directory can be
  // removed. It does not wait for log forwarding.
  Task<void> wait_until_idle(LivePtr live);
  // If it is set, the removal awaits it after wait_until_idle(), before it deletes any file.
  std::function<Task<void>(LivePtr)> before_removal;
  void shutdown() { stop_.cancel(); }
  bool is_idle() const { return scope_.size() == 0; }

 private:
  bool should_stop(const LivePtr& live) const {
    return stop_.is_cancelled() || live->record.state.phase == Phase::kRemoving;
  }
  std::string forward_checkpoint(const Container& c) const { return paths_.dir(c) + "/forwarded"; }
  void watch_for_growth(const LivePtr& live);
  Task<Result<>> convert_all(LivePtr live, JsonLog& log);
  Task<void> convert_loop(LivePtr live);
  Task<void> forward(LivePtr live, std::string driver);
  Task<void> compress_rotated(LivePtr live);

  Loop& loop_;
  const ContainerSettings& settings_;
  const ContainerPaths paths_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal

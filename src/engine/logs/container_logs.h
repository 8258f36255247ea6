// What the daemon does for containers' logs while they run. conmon writes them (log_files.h); from there the
// lines go to the file that other programs read (json_log.h) or to another program (log_forward.cc), and old
// files are packed. All of it catches up after a time in which no daemon ran.
//
// Owned by Containers, lives on the loop's thread. What is kept of a container for this is in LiveContainer.
#pragma once
#include <memory>
#include <string>

#include "engine/containers/live_container.h"
#include "engine/containers/settings.h"
#include "engine/logs/json_log.h"

namespace panal {

class ContainerLogs {
 public:
  /// `folder`: the containers' folders are in it; `boot`: names this boot of the machine.
  ContainerLogs(Loop& loop, ContainerLogsDeps deps, std::string containers_dir, std::string boot_id)
      : loop_(loop),
        deps_(std::move(deps)),
        containers_dir_(std::move(containers_dir)),
        boot_id_(std::move(boot_id)) {}

  /// The file that the container's monitor writes.
  std::string path(const Container& c) const { return raw_log_path(containers_dir_ + "/" + c.id); }
  /// Null unless the driver is json-file.
  std::shared_ptr<JsonLog> json_log(const LivePtr& live);
  /// What became of moving a log, and the lines that are not in its JSON file yet.
  struct ConvertResult {
    Result<> status;
    std::string pending_lines;
  };
  /// Afterwards all that the container has said by now is in one of both.
  Task<ConvertResult> convert(LivePtr live);

  /// Before a start: whether the program that takes the entries is there.
  Task<Result<>> check_driver(const Container& c);
  /// Moves a json-file container of release 0.5.0 or earlier to the current file names (log_files.h). A
  /// running container whose conmon rotates its log keeps the old names until its next start.
  Task<void> rename_legacy_files(LivePtr live);
  /// The container runs, or has run while no daemon did: its lines go their way.
  void start(const LivePtr& live);
  /// Found running at the daemon's start.
  void adopt(const LivePtr& live);
  /// Found at rest: an earlier daemon may not have come to the log's end.
  void finish(const LivePtr& live);
  /// Its monitor has begun a new file.
  void on_rotated(const LivePtr& live);
  /// Before a removal: afterwards nothing is written into the container's folder any more.
  Task<void> wait_until_idle(LivePtr live);
  void shutdown() { stopping_ = true; }

 private:
  bool should_stop(const LivePtr& live) const {
    return stopping_ || live->removed || live->record.state.phase == Phase::kRemoving;
  }
  void watch_for_growth(const LivePtr& live);
  Task<Result<>> convert_all(LivePtr live, JsonLog& log);
  Task<void> convert_loop(LivePtr live);
  Task<void> forward(LivePtr live, std::string driver);
  Task<void> compress_rotated(LivePtr live);

  Loop& loop_;
  const ContainerLogsDeps deps_;
  const std::string containers_dir_, boot_id_;
  bool stopping_ = false;
  Scope scope_;
};

}  // namespace panal

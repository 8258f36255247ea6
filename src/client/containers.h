// The calls on containers and on the processes that `exec` runs in them. A `name` is a container's name, its
// ID or a prefix of its ID.
#pragma once
#include "client/client.h"
#include "client/engine_types.h"

namespace panal::client {

struct ContainerListOptions {
  bool all = false;  // includes stopped containers
  int64_t limit = 0;
  bool with_sizes = false;
  Filters filters = {};
};

struct StopOptions {
  std::optional<std::string> signal = {};
  std::optional<int64_t> timeout_seconds = {};
};

struct ContainerRemoveOptions {
  bool force = false;
  bool volumes = false;  // also removes anonymous volumes
  bool link = false;     // removes the link of this name instead of a container
};

struct AttachStreams {
  bool attach_stdin = false;
  bool attach_stdout = true;
  bool attach_stderr = true;
  std::string detach_keys = {};
};

// The limits of a log or event request.
struct TimeRange {
  std::optional<WallTime> since = {};
  std::optional<WallTime> until = {};

  void add_to(Query& query) const;
};

struct LogOptions {
  bool follow = false;
  bool timestamps = false;
  bool details = false;
  std::string tail = "all";
  TimeRange range = {};

  // Returns the target of a request for stdout and stderr from the log endpoint at `path`.
  std::string to_target(std::string path) const;
};

struct CommitOptions {
  std::string repository = {};
  std::string tag = {};
  std::string comment = {};
  std::string author = {};
  std::vector<std::string> changes = {};  // Dockerfile instructions
  bool pause = true;
};

// Who owns the files that an archive creates in a container.
enum class ArchiveOwner {
  kFromArchive,
  kContainerUser,  // if the container has a user; otherwise as in the archive
};

enum class WaitCondition { kNotRunning, kNextExit, kRemoved };

enum class StatsMode {
  kStream,
  kOnce,     // takes a second, because it includes the CPU percentage
  kOneShot,  // returns at once, without the CPU percentage
};

class ContainerApi {
 public:
  explicit ContainerApi(const Client& client) : client_(client) {}

  Result<std::vector<ContainerSummary>> list(const ContainerListOptions& options) const;
  Result<ContainerDetails> inspect(const std::string& name) const;
  Result<Json> inspect_raw(const std::string& name, bool with_sizes = false) const;

  // An empty name or platform lets the daemon choose. A missing image is an error with the reason
  // kImageNotFound.
  Result<WriteResult> create(const JsonObject& config, const std::string& name = {},
                             const std::string& platform = {}) const;
  Result<> start(const std::string& name) const;
  Result<> start_from_checkpoint(const std::string& name, const std::string& checkpoint,
                                 const std::string& checkpoint_dir) const;
  Result<> stop(const std::string& name, const StopOptions& options = {}) const;
  Result<> restart(const std::string& name, const StopOptions& options = {}) const;
  // The default signal is SIGKILL.
  Result<> kill(const std::string& name, const std::string& signal = {}) const;
  Result<> pause(const std::string& name) const;
  Result<> unpause(const std::string& name) const;
  Result<> rename(const std::string& name, const std::string& new_name) const;
  // `changes` holds the resource fields and the restart policy of a HostConfig.
  Result<WriteResult> update(const std::string& name, const JsonObject& changes) const;
  Result<> remove(const std::string& name, const ContainerRemoveOptions& options = {}) const;
  Result<PruneReport> prune(const Filters& filters) const;
  // Returns the ID of the new image.
  Result<std::string> commit(const std::string& name, const CommitOptions& options) const;

  Result<WaitResult> wait(const std::string& name) const;
  // Returns once the daemon has registered the wait. A caller that starts the container afterwards cannot
  // miss its exit.
  Result<PendingResponse> begin_wait(const std::string& name, WaitCondition condition) const;
  Result<WaitResult> finish_wait(PendingResponse pending) const;

  Result<HijackedConnection> attach(const std::string& name, const AttachStreams& streams) const;
  Result<> resize(const std::string& name, int rows, int columns) const;
  // The stream is multiplexed unless the container has a TTY.
  Result<> logs(const std::string& name, const LogOptions& options, const BodySink& sink) const;
  Result<> stats(const std::string& name, StatsMode mode,
                 const std::function<void(ContainerStats)>& on_sample) const;
  Result<ProcessList> top(const std::string& name, const std::string& ps_args = {}) const;

  Result<std::vector<FileChange>> changes(const std::string& name) const;
  Result<> export_filesystem(const std::string& name, const BodySink& sink) const;
  Result<PathStat> stat_path(const std::string& name, const std::string& path) const;
  Result<> get_archive(const std::string& name, const std::string& path, const BodySink& sink) const;
  // Extracts a tar archive into the root directory.
  Result<> put_archive(const std::string& name, const std::string& archive,
                       ArchiveOwner owner = ArchiveOwner::kFromArchive) const;
  // Extracts the tar archive that `archive_fd` provides. It fails rather than replace a directory with a file
  // or the reverse.
  Result<> upload_archive(const std::string& name, const std::string& directory, int archive_fd,
                          bool copy_owner) const;

 private:
  Result<> post_action(const Query& query) const;

  const Client& client_;
};

class ExecApi {
 public:
  explicit ExecApi(const Client& client) : client_(client) {}

  // Returns the ID of a process that has not started yet.
  Result<std::string> create(const std::string& container, const JsonObject& config) const;
  Result<> start_detached(const std::string& id, bool has_tty = false) const;
  Result<HijackedConnection> start_attached(const std::string& id, bool has_tty) const;
  Result<> resize(const std::string& id, int rows, int columns) const;
  Result<ExecDetails> inspect(const std::string& id) const;

 private:
  const Client& client_;
};

}  // namespace panal::client

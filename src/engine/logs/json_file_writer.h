// Maintains the files of the json-file driver in a container's directory, where log shippers expect Docker's:
//
// - ID-json.log: the newest lines (json_lines.h)
// - ID-json.log.1, .2 and so on: rotated files, up to max-file; .1.gz if compressed
// - ID-json.place: the checkpoint
//
// conmon writes a raw log (raw_log_files.h), even while no daemon runs. Each step appends a batch of it as
// JSON, saves the checkpoint, and frees the raw data by punching a hole in the active file or deleting an
// older one. Only the last megabyte of a running container is stored twice.
//
// A step depends only on the files and the checkpoint, and the same raw data always gives the same lines.
// After a full disk or a crash of the daemon, the next step therefore starts at the checkpoint and skips as
// many lines as the JSON file has gained since. After a power loss, when every file may have lost its end,
// the timestamps decide where to resume.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "engine/logs/raw_log_files.h"
#include "io/async_mutex.h"

namespace panal {

inline std::string json_log_path(const std::string& dir, const std::string& id) {
  return dir + "/" + id + "-json.log";
}
inline bool is_json_log_file(const std::string& name, const std::string& id) {
  return name.starts_with(id + "-json.");
}

class JsonLog {
 public:
  JsonLog(const std::string& dir, const std::string& id, LogLimits limits, std::string boot_id);

  enum class StepResult {
    kDone,  // everything has been converted
    kMore,
    kRotate,         // the file is full; call rotate()
    kNumberRawFile,  // conmon's file has no number; call number_active_log()
  };
  // Converts one batch. This function blocks. `attributes` is the "attrs" object of each line, or empty. If
  // the container has `exited`, unfinished lines are written, too.
  Result<StepResult> step(const std::string& attributes, bool exited);
  // Renames the JSON file to ID-json.log.1, and deletes the files that exceed max-file. The next step()
  // creates the new file.
  Result<> rotate();

  // Renames conmon's files with rename_legacy_log(), and continues with the new names.
  Result<> rename_legacy_raw_files();

  struct RawPosition {
    uint64_t number = 0;
    size_t offset = 0;
  };
  // Returns the current end of the raw log. A conversion stops there, so that a busy container cannot prolong
  // it forever.
  RawPosition raw_end() const;
  // Returns whether the checkpoint has reached this position.
  bool has_converted(const RawPosition& end) const;

  // Returns whether this daemon or an earlier one has begun the conversion.
  bool has_checkpoint() const { return exists(checkpoint_path_); }
  const std::string& path() const { return path_; }
  // Like log_segments(). A file keeps its number across rotations for as long as this daemon runs.
  std::vector<LogSegment> segments() const;
  std::optional<LogSegment> next_to_compress() const;
  // Returns the JSON lines that are not in the files: unfinished ones, and those that did not fit on a full
  // disk.
  const std::string& pending_lines() const { return pending_lines_; }

  AsyncMutex mutex;      // serializes the conversion steps, rotations and renames
  size_t followers = 0;  // the log is converted more often while `docker logs --follow` reads it

 private:
  struct Checkpoint {
    uint64_t raw_number = 0;  // the raw file to continue with
    size_t raw_offset = 0;
    size_t emitted = 0;  // lines after `raw_offset` that are already written
    size_t json_size = 0;
    size_t flush_offset = 0;  // unfinished lines were flushed here; 0 if none
    bool operator==(const Checkpoint&) const = default;
  };
  struct Batch;
  Result<> load_checkpoint(int json_file);
  Result<> save_checkpoint(const Checkpoint& checkpoint);
  Result<> count_unrecorded_lines(int json_file);
  Result<> resume_by_timestamp(int json_file, Checkpoint checkpoint);
  Result<StepResult> convert_batch(const LogSegment& from, int raw_file, int json_file,
                                   const std::string& attributes, bool last, bool exited);
  Result<Batch> read_batch(int raw_file, const std::string& attributes, bool last, bool exited);
  Result<bool> write_batch(int json_file, Batch& batch);
  void free_raw_data(const LogSegment& from, bool all);

  std::string path_, raw_path_, checkpoint_path_, boot_id_;
  LogLimits limits_;
  std::optional<Checkpoint> checkpoint_;
  uint64_t freed_number_ = 0;
  size_t freed_ = 0;
  std::string pending_lines_;
  uint64_t rotations_ = 1'000'000;  // more than the number of files
};

}  // namespace panal

// The log of the driver json-file where other programs look for Docker's, in a container's folder:
//
// - ID-json.log: the newest lines (json_lines.h)
// - ID-json.log.1: those before, when max-size was reached; .2 and so on, up to max-file; .1.gz when packed
// - ID-json.place: how far it has come
//
// conmon writes text (log_files.h), without end unless max-size is set, also while no daemon runs. The daemon
// moves it: a step appends a piece of the text as JSON, notes the place that it has reached, and takes that
// text from the disk: by a hole in the file that conmon writes, older ones as a whole. Nothing is kept twice
// but the last megabyte of a container that runs.
//
// A step depends on nothing but the files and the place, and the same text always gives the same lines. So
// whatever cuts a step short, a full disk or the daemon's death, the next one begins at the noted place and
// leaves out as many lines as the JSON file has gained since. Only after the machine itself went down, when
// each file may have lost its end, their times say where to go on.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "engine/logs/log_files.h"
#include "io/async_mutex.h"

namespace panal {

inline std::string json_log_path(const std::string& dir, const std::string& id) {
  return dir + "/" + id + "-json.log";
}

class JsonLog {
 public:
  /// `boot`: names this boot of the machine.
  JsonLog(const std::string& dir, const std::string& id, LogLimits limits, std::string boot_id);

  enum class StepResult {
    kDone,  // all there is has been moved
    kMore,
    kRotate,         // the file has reached its size: turn()
    kNumberRawFile,  // conmon's file has no number yet: handle_log_rotation()
  };
  /// Moves some of the text; blocks. `ended`: nothing comes after it, so unfinished lines count, too.
  Result<StepResult> step(const std::string& attributes, bool exited);
  /// Begins a new file; the oldest one goes.
  Result<> rotate();

  /// Renames conmon's files with rename_legacy_log(), and continues with the new names.
  Result<> rename_legacy_raw_files();

  struct RawPosition {
    uint64_t number = 0;
    size_t offset = 0;
  };
  RawPosition raw_end() const;
  bool has_converted(const RawPosition& end) const;

  /// Whether a step has begun before, by this daemon or an earlier one.
  bool has_checkpoint() const { return exists(checkpoint_path_); }
  const std::string& path() const { return path_; }
  /// As log_segments(): numbers grow with each turn, as long as this daemon lives.
  std::vector<LogSegment> segments() const;
  std::optional<LogSegment> next_to_compress() const;
  /// JSON lines that are not in the files: unfinished ones, and what a full disk did not take.
  const std::string& pending_lines() const { return pending_lines_; }

  AsyncMutex mutex;  // held around all of the above but segments() and path()
  size_t followers = 0;

 private:
  struct Checkpoint {
    uint64_t number = 0;      // of conmon's file
    size_t offset = 0;        // there
    size_t emitted = 0;       // lines from there on that the JSON file has already
    size_t json_size = 0;     // of the JSON file then
    size_t flush_offset = 0;  // unfinished lines before this offset were ended there; 0: nowhere
    bool operator==(const Checkpoint&) const = default;
  };
  struct Batch;
  Result<> load_checkpoint(int file);
  Result<> save_checkpoint(const Checkpoint& checkpoint);
  Result<> count_unrecorded_lines(int file);
  Result<> resume_by_timestamp(int file, Checkpoint checkpoint);
  Result<StepResult> convert_batch(const LogSegment& from, int text, int file, const std::string& attributes,
                                   bool last, bool exited);
  Result<Batch> read_batch(int text, const std::string& attributes, bool last, bool exited);
  Result<bool> write_batch(int file, Batch& batch);
  void free_raw_data(const LogSegment& from, bool all);

  std::string path_, raw_path_, checkpoint_path_, boot_id_;
  LogLimits limits_;
  std::optional<Checkpoint> checkpoint_;
  uint64_t freed_number_ = 0;
  size_t freed_ = 0;
  std::string pending_lines_;
  uint64_t rotations_ = 1'000'000;  // more than there may be files
};

}  // namespace panal

// The raw log files of one container. conmon writes them, and the daemon numbers, limits and compresses them.
//
// - output: the active file, either a symlink to the latest number or a plain file
// - output.7: number 7; numbers only grow
// - output.5.gz: an older file, compressed
// - output.tmp: a symlink to output.8, which conmon opens when the limit is reached and renames to output
//
// The name must not match the patterns with which log shippers look for Docker's JSON logs (*.log, *log,
// *.log*). Release 0.5.0 and earlier used container.log, which stays in use until rename_legacy_log().
//
// conmon (2.1 to 2.2) rotates its log by itself, even while no daemon runs: it opens output.tmp and renames
// it over output, which would lose the old content. The prepared symlink makes the new file a numbered one,
// which the next rotation leaves in place. A second rotation that the daemon has not handled creates a plain
// file. It is recognized by its inode, and a skipped number marks that lines may be missing before it.
// `docker logs` therefore loses nothing while the daemon keeps up, and disk usage is always bounded.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "base/result.h"
#include "container/logs/log_drivers.h"

namespace panal {

// Returns the active file in a container's directory.
std::string raw_log_path(const std::string& dir);
// Returns whether a file in a container's directory belongs to the raw log.
bool is_raw_log_file(const std::string& name);
// Gives container.log and its numbered files their current names, atomically for raw_log_path(). No conmon
// that rotates these files may be running, since it does so by name.
Result<> rename_legacy_log(const std::string& dir);

struct LogSegment {
  uint64_t number = 0;
  std::string path;
  bool compressed = false, active = false;
};

// Returns the files PATH.N and PATH.N.gz by number, without determining which one is active.
std::map<uint64_t, LogSegment> numbered_files(const std::string& path);
// Returns all files, from the oldest to the active one.
std::vector<LogSegment> log_segments(const std::string& path);

// Deletes excess files and prepares the symlink for the first rotation. It switches to a new active file if
// the current one is at least half full. Without max-size, it only removes that symlink. Call it before
// conmon starts.
Result<> prepare_log(const std::string& path, const LogLimits& limits);

enum class OnGap { kKeepOlder, kDropOlder };
// Numbers the new file, prepares the next rotation and deletes excess files. Call it whenever conmon may have
// rotated the log. `on_gap` decides what happens to older files if lines may be missing after them.
void handle_log_rotation(const std::string& path, const LogLimits& limits, OnGap on_gap);
// Only numbers the new file, whatever the container's limits are.
void number_active_log(const std::string& path);

// Returns the next file to compress, if the limits enable compression.
std::optional<LogSegment> next_log_to_compress(const std::string& path, const LogLimits& limits);
// Replaces a file with its gzip version. This function blocks.
Result<> compress_log(const LogSegment& segment);
// Opens a file for reading. A compressed one is decompressed to a temporary file, which blocks.
Result<Fd> open_segment(const LogSegment& segment);
// Returns a temporary file in `dir`. `path` names `file` in a warning. This function blocks.
Result<Fd> decompress_log(Fd file, const std::string& path, const std::string& dir);

}  // namespace panal

// The files that hold one container's output: conmon writes them, and the daemon numbers, limits and
// compresses them.
//
// - output: the file being written, either a symlink to the latest number or a plain file
// - output.7: number 7; numbers only grow
// - output.5.gz: an older file, compressed
// - output.tmp: a symlink to output.8, which conmon opens when the limit is reached and renames to output
//
// The name must not match the patterns with which log shippers look for Docker's JSON logs (*.log, *log,
// *.log*). Release 0.5.0 and earlier used container.log, which stays in use until rename_legacy_log().
//
// conmon (2.1 to 2.2) turns its log over by itself, also while no daemon runs: it opens output.tmp and
// renames it over output, whose old content would be lost. The prepared link makes the new file a
// numbered one, which the next turn leaves in place. A second turn that the daemon has not seen makes a plain
// file: its number is found out by its inode, and a number left out says that lines may be missing before it.
// So `docker logs` loses nothing while the daemon keeps up, and the disk is bounded always.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "base/result.h"
#include "container/logs/log_options.h"

namespace panal {

/// The file being written, in a container's directory.
std::string raw_log_path(const std::string& dir);
/// Gives container.log and its numbered files their current names, atomically for log_in(). No conmon may be
/// running that rotates these files, since it does so by name.
Result<> rename_legacy_log(const std::string& dir);

struct LogSegment {
  uint64_t number = 0;
  std::string path;
  bool compressed = false, active = false;
};

/// Files called PATH.N or PATH.N.gz by their numbers, without a look at the live one.
std::map<uint64_t, LogSegment> numbered_files(const std::string& path);
/// Oldest first; the one being written is the last.
std::vector<LogSegment> log_segments(const std::string& path);

/// Before conmon starts: old files bounded, the link for the first turn in place.
Result<> prepare_log(const std::string& path, const LogLimits& limits);

enum class OnGap { kKeepOlder, kDropOlder };
/// After conmon may have turned the log over: numbers what is new, prepares the next turn, removes what is
/// too old. `hole`: what becomes of older files when lines may be missing after them.
void handle_log_rotation(const std::string& path, const LogLimits& limits, OnGap on_gap);

/// The next file to pack, if the limits ask for it.
std::optional<LogSegment> next_log_to_compress(const std::string& path, const LogLimits& limits);
/// Packs one file (gzip) in place; blocks.
Result<> compress_log(const LogSegment& segment);
/// Opened for reading, a packed one as an unpacked temporary copy; blocks then.
Result<Fd> open_segment(const LogSegment& segment);

}  // namespace panal

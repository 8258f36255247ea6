// Accumulates the builder's status messages into the current state of each build step. All progress displays
// read from this state.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "buildkit.pb.h"

namespace panal::cli {

// A transfer or another long operation within a step. BuildKit calls it a vertex status.
struct Transfer {
  std::string id;
  int64_t current = 0, total = 0;
  int64_t start_ns = 0, end_ns = 0, updated_ns = 0;  // Unix time; 0 if not yet known
  bool is_dirty = false;
};

// One step of the build. BuildKit calls it a vertex.
struct Step {
  std::string digest, name, error;
  bool cached = false;
  bool completed = false;
  bool cancelled = false;                // `error` only says that the build was stopped.
  std::map<int64_t, int64_t> intervals;  // maps start to end times; the end is 0 while the step runs
  std::vector<Transfer> transfers;
  std::vector<std::string> warnings;
  std::deque<std::string> log_lines;  // the most recent lines, prefixed with the elapsed time
  size_t dropped_lines = 0;           // removed from the front of log_lines
  bool has_partial_line = false;      // The last line has no newline yet.
  bool is_dirty = false;              // A display clears it after printing the changes.

  int64_t last_start_ns() const { return intervals.empty() ? 0 : intervals.rbegin()->first; }
  int64_t last_end_ns() const { return intervals.empty() ? 0 : intervals.rbegin()->second; }
  // Returns the total running time. An unfinished interval counts up to `now`.
  double seconds(int64_t now) const;
};

class Trace {
 public:
  void update(const buildkit::Status& status);
  // Returns the steps in the order in which they started.
  const std::vector<Step*>& started_steps() const { return started_; }
  size_t step_count() const { return steps_.size(); }
  const std::vector<buildkit::VertexWarning>& warnings() const { return warnings_; }
  // Returns the start of the first step, by the builder's clock.
  int64_t start_ns() const { return start_ns_; }
  // Returns the first step that failed, ignoring steps that were cancelled. Returns null if there is none.
  const Step* failed_step() const;

 private:
  void update_vertex(const buildkit::Vertex& vertex);
  void update_transfer(const buildkit::VertexStatus& status);
  void append_log(const buildkit::VertexLog& log);
  Step* find_step(const std::string& digest) const;

  std::map<std::string, std::unique_ptr<Step>> steps_;
  std::vector<Step*> started_;
  std::vector<buildkit::VertexWarning> warnings_;
  int64_t start_ns_ = 0;
};

// Formats progress such as "1.05MB / 7.34MB". Returns an empty string if no bytes were counted.
std::string format_transfer_size(const Transfer& transfer);

}  // namespace panal::cli

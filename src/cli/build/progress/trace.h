// What a build has told of its steps so far: the one source of all displays.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kit.pb.h"

namespace panal::cli {

/// Bytes that go somewhere, or something else inside of a step that takes its time.
struct Transfer {
  std::string id;
  int64_t current = 0, total = 0;
  int64_t start_ns = 0, end_ns = 0, updated_ns = 0;  // nanoseconds since 1970; 0: not yet
  bool is_dirty = false;
};

struct Step {
  std::string digest, name, error;
  bool cached = false;
  bool completed = false;
  std::map<int64_t, int64_t> intervals;  // in which it was worked on: ends by begins, 0: it still is
  std::vector<Transfer> transfers;
  std::vector<std::string> warnings;
  std::deque<std::string> log_lines;  // the last of its output, each behind the second in which it came
  size_t dropped_lines = 0;           // of the output's begin
  bool has_partial_line = false;      // the last one has no end yet
  bool is_dirty = false;              // since a display has cleared it

  bool is_cancelled() const { return error.ends_with("context canceled"); }
  int64_t last_start_ns() const { return intervals.empty() ? 0 : intervals.rbegin()->first; }
  int64_t last_end_ns() const { return intervals.empty() ? 0 : intervals.rbegin()->second; }
  /// Time that was spent on it; what is not done counts up to `now`.
  double seconds(int64_t now) const;
};

class Trace {
 public:
  void update(const kit::Status& status);
  /// In the order in which they began.
  const std::vector<Step*>& started_steps() const { return started_; }
  size_t step_count() const { return steps_.size(); }
  const std::vector<kit::VertexWarning>& warnings() const { return warnings_; }
  /// Of the builder's clock.
  int64_t start_ns() const { return start_ns_; }
  /// What has failed, but for what was cancelled because of it.
  const Step* failed_step() const;

 private:
  void update_vertex(const kit::Vertex& vertex);
  void update_transfer(const kit::VertexStatus& status);
  void append_log(const kit::VertexLog& log);
  Step* find_step(const std::string& digest) const;

  std::map<std::string, std::unique_ptr<Step>> steps_;
  std::vector<Step*> started_;
  std::vector<kit::VertexWarning> warnings_;
  int64_t start_ns_ = 0;
};

/// "366B", "100.29kB".
std::string format_bytes(int64_t bytes);
/// "1.05MB / 7.34MB"; empty: nothing was counted.
std::string format_transfer_size(const Transfer& transfer);

}  // namespace panal::cli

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
struct Part {
  std::string id;
  int64_t current = 0, total = 0;
  int64_t begin = 0, end = 0, time = 0;  // nanoseconds since 1970; 0: not yet
  bool is_news = false;
};

struct Step {
  std::string digest, name, error;
  bool cached = false;
  bool ended = false;
  std::map<int64_t, int64_t> spans;  // in which it was worked on: ends by begins, 0: it still is
  std::vector<Part> parts;
  std::vector<std::string> warnings;
  std::deque<std::string> lines;  // the last of its output, each behind the second in which it came
  size_t lines_gone = 0;          // of the output's begin
  bool line_is_open = false;      // the last one has no end yet
  bool is_news = false;           // since a display has cleared it

  bool cancelled() const { return error.ends_with("context canceled"); }
  int64_t last_begin() const { return spans.empty() ? 0 : spans.rbegin()->first; }
  int64_t last_end() const { return spans.empty() ? 0 : spans.rbegin()->second; }
  /// Time that was spent on it; what is not done counts up to `now`.
  double seconds(int64_t now) const;
};

class Trace {
 public:
  void take(const kit::Status& status);
  /// In the order in which they began.
  const std::vector<Step*>& begun() const { return begun_; }
  size_t known() const { return steps_.size(); }
  const std::vector<kit::VertexWarning>& warnings() const { return warnings_; }
  /// Of the builder's clock.
  int64_t begin() const { return begin_; }
  /// What has failed, but for what was cancelled because of it.
  const Step* failed() const;

 private:
  void take_vertex(const kit::Vertex& vertex);
  void take_part(const kit::VertexStatus& status);
  void take_log(const kit::VertexLog& log);
  Step* find(const std::string& digest) const;

  std::map<std::string, std::unique_ptr<Step>> steps_;
  std::vector<Step*> begun_;
  std::vector<kit::VertexWarning> warnings_;
  int64_t begin_ = 0;
};

/// "366B", "100.29kB".
std::string transferred(int64_t bytes);
/// "1.05MB / 7.34MB"; empty: nothing was counted.
std::string amount(const Part& part);

}  // namespace panal::cli

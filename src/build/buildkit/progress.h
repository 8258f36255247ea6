// What a build does, as BuildKit's clients draw it: vertexes with their logs.
#pragma once
#include <vector>

#include "base/task.h"
#include "build/buildkit/subrequests.h"
#include "image/progress.h"
#include "io/loop.h"
#include "kit.pb.h"

namespace panal {

kit::Time to_proto_time(WallTime time);

class BuildKitProgress {
 public:
  /// `ref` tells this build's vertexes from others'.
  BuildKitProgress(Loop& loop, std::string ref) : loop_(loop), ref_(std::move(ref)) {}

  /// The next piece for whoever draws it; nullopt: all is told.
  Task<std::optional<std::string>> next();
  /// No more comes. Returns when all has been taken, or nobody takes it.
  Task<void> close();

  /// A vertex that is no step of the Dockerfile.
  std::string start_vertex(const std::string& name);
  void report_status(const std::string& vertex, const std::string& id, int64_t current, int64_t total,
                     bool completed);
  /// Of a pull or push. A layer's lines follow each other under one name: `what` and its id.
  void report_layer(const std::string& vertex, const std::string& prefix, const ProgressLine& line);
  void finish_vertex(const std::string& vertex, const std::string& error = {});

  /// Checks of the Dockerfile, told at the vertex that read it.
  void warn(const std::vector<LintWarning>& warnings, const DockerfileText& source);
  void warn(const std::string& vertex, const std::string& text);
  void mark_cached(const std::string& vertex);
  /// Waits when nobody takes it. `stream`: 1 or 2.
  Task<void> log(const std::string& vertex, int stream, std::string data);
  /// What comes now is dropped, or waits.
  bool is_full() const { return pending_bytes_ > kMaxPendingBytes; }
  /// Whoever reads has gone: nothing waits.
  void abandon();

  /// An error in the client's words.
  std::function<std::string(const Error&)> format_error = [](const Error& e) { return e.message; };

  /// All pieces, for who looks later; of a very long build the begin.
  std::vector<std::string> recorded;
  struct Counts {
    int started = 0, completed = 0, cached = 0, warnings = 0;
  } counts;

 private:
  static constexpr size_t kMaxPendingBytes = 1 << 20;
  kit::Time now() const { return to_proto_time(loop_.wall_now()); }
  kit::Vertex& queue_vertex_update(const std::string& id);
  std::string take_pending();

  Loop& loop_;
  std::string ref_;
  std::map<std::string, kit::Vertex> running_;
  std::map<std::string, kit::Time> status_start_times_;  // statuses under way
  kit::Status pending_;
  size_t pending_bytes_ = 0, recorded_bytes_ = 0;
  int vertex_count_ = 0;
  bool closed_ = false, has_reader_ = false,
       reader_finished_ = false;  // read_: somebody reads; taken_: and has all
  Event changed_;
};

}  // namespace panal

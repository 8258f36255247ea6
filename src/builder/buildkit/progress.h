// Buffers the progress of one build as BuildKit status messages: vertexes with their statuses, logs and
// warnings. A vertex is one entry in the client's progress display, such as a step or a transfer, and a
// status is a progress line below it. The buffer serves one reader, applies backpressure to logs, and records
// the messages for the build history.
#pragma once
#include <vector>

#include "base/task.h"
#include "builder/buildkit/subrequests.h"
#include "buildkit.pb.h"
#include "image/progress.h"
#include "io/loop.h"

namespace panal {

buildkit::Time to_proto_time(WallTime time);

class BuildKitProgress {
 public:
  // `ref` makes the vertex IDs unique across builds.
  BuildKitProgress(Loop& loop, std::string ref) : loop_(loop), ref_(std::move(ref)) {}

  // Returns the next serialized status message, or nullopt at the end.
  Task<std::optional<std::string>> next();
  // Ends the stream. Returns when the reader has received everything, or after a timeout.
  Task<void> close();

  // Starts a vertex and returns its ID.
  std::string start_vertex(const std::string& name);
  // Adds or updates the status `id` of a vertex. The ID is also the text that the client shows.
  void report_status(const std::string& vertex, const std::string& id, int64_t current, int64_t total,
                     bool completed);
  // Reports a line of a pull or push. All lines of a layer update one status, named by `prefix` and the layer
  // ID.
  void report_layer(const std::string& vertex, const std::string& prefix, const ProgressLine& line);
  void finish_vertex(const std::string& vertex, const std::string& error = {});

  // Attaches lint warnings to the first vertex, which loaded the Dockerfile.
  void warn(const std::vector<LintWarning>& warnings, const DockerfileText& source);
  void warn(const std::string& vertex, const std::string& text);
  void mark_cached(const std::string& vertex);
  // Adds output to a vertex. If the buffer is full, it waits for the reader, or drops the output if there is
  // none. `stream` is 1 for stdout and 2 for stderr.
  Task<void> log(const std::string& vertex, int stream, std::string data);
  // Whether the buffer is full, so that new output must wait or be dropped.
  bool is_full() const { return pending_bytes_ > kMaxPendingBytes; }
  // Called when the reader has disconnected. No writer suspends afterwards.
  void abandon();

  // The serialized messages, for the build history. Of a very long build, only the start is kept.
  std::vector<std::string> recorded;
  // The numbers of vertexes and warnings, for the build's history record.
  struct Counts {
    int started = 0, completed = 0, cached = 0, warnings = 0;
  } counts;

 private:
  static constexpr size_t kMaxPendingBytes = 1 << 20;
  buildkit::Time now() const { return to_proto_time(loop_.wall_now()); }
  // start_vertex() numbers the vertexes from 1.
  std::string first_vertex_id() const { return ref_ + "-1"; }
  buildkit::Vertex& queue_vertex_update(const std::string& id);
  std::string take_pending();

  Loop& loop_;
  std::string ref_;
  std::map<std::string, buildkit::Vertex> running_;
  std::optional<buildkit::Vertex> finished_first_vertex_;     // warn() sends it again with the lint warnings
  std::map<std::string, buildkit::Time> status_start_times_;  // statuses in progress
  buildkit::Status pending_;
  // `pending_bytes_` is an estimate: each update counts as 64 bytes plus its log data.
  size_t pending_bytes_ = 0, recorded_bytes_ = 0;
  int vertex_count_ = 0;
  bool closed_ = false, has_reader_ = false, reader_finished_ = false;
  Event changed_;
};

}  // namespace panal

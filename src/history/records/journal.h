// Owns this node's events and usage. It runs on the event loop, and does all I/O on one pool thread at a
// time. A failure to write loses records, and affects nothing else. It must live until the process exits.
#pragma once
#include "history/records/event_files.h"
#include "history/records/usage_files.h"
#include "history/records/usage_recorder.h"
#include "io/async_mutex.h"

namespace panal::history {

class Journal {
 public:
  Journal(Loop& loop, const std::string& directory)
      : loop_(loop), event_files_(directory), usage_files_(directory) {}

  // Sets the time, and writes the event in the background.
  void record(TimelineEvent event);
  void record(const std::vector<UsageReading>& readings) {
    usage_.add(readings, loop_.now(), loop_.wall_now());
  }
  // Writes the complete minutes and the counted repetitions, and deletes what has expired.
  Task<void> write_batch();
  // Writes everything in the background, and each later event at once.
  void stop();

  Task<Result<Report>> read_events(Query query);
  Task<Result<Report>> read_usage(Query query);
  // Returns the number of lines in the files.
  Task<Result<size_t>> remove(Query query);

 private:
  void enqueue(std::vector<TimelineEvent> events);
  Task<void> write_events();
  Task<void> write_usage(std::optional<Minute> kept);
  void note_outcome(const Result<>& outcome);

  Loop& loop_;
  const EventFiles event_files_;
  const UsageFiles usage_files_;
  RepetitionCounter repetitions_;
  std::vector<TimelineEvent> queue_;
  UsageRecorder usage_;
  bool is_stopping_ = false;
  std::optional<MonoTime> warned_at_;
  AsyncMutex files_mutex_;  // A record moves from memory to a file only under it, so a reader sees it once.
  Scope scope_;
};

}  // namespace panal::history

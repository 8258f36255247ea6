// A Batch submits the tasks for a set of pictures and waits for their results. It uploads pictures gradually,
// so they need not all fit in Redis at once.
#pragma once
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "queue.h"

namespace pipeline {

struct Picture {
  std::string name;  // used in task IDs; only letters, digits and dashes
  std::string path;  // if empty, `bytes` holds the picture
  std::string bytes;
  std::vector<std::string> filters;
};

struct TaskOutcome {
  size_t picture = 0;  // index in the batch
  std::string filter;
  std::string worker;  // "NAME@NODE"
  std::string error;   // empty if the result is in Redis
};

class Batch {
 public:
  Batch(Queue& queue, const std::vector<Picture>& pictures);

  // Submits the tasks and calls `on_outcome` once for each finished task. Stops early on a signal or after
  // three minutes without a result. Returns the number of pending tasks plus unsent pictures.
  size_t run(const std::function<void(const TaskOutcome&)>& on_outcome);
  std::string take_result(const TaskOutcome& outcome);
  std::chrono::duration<double> seconds() const { return end_ - begin_; }

 private:
  struct PendingTask {
    size_t picture;
    Task task;
  };
  void enqueue_more();
  void upload(const PendingTask& pending);
  void requeue_lost_tasks();
  Task make_task(size_t picture, const std::string& filter) const;

  Queue& queue_;
  const std::vector<Picture>& pictures_;
  std::string name_;
  size_t next_picture_ = 0;
  std::map<std::string, PendingTask> pending_;    // keyed by task ID
  std::map<size_t, size_t> pending_per_picture_;  // only for pictures that are in Redis
  std::map<size_t, size_t> bytes_per_picture_;
  size_t uploaded_bytes_ = 0;
  std::chrono::steady_clock::time_point begin_;
  std::chrono::steady_clock::time_point end_;
};

}  // namespace pipeline

// Tasks that are sent together and waited for together, from pictures that need not all fit into Redis at
// once.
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
  std::string name;  // in what is told of its tasks; letters, digits and dashes only
  std::string path;  // empty: `bytes` are the picture
  std::string bytes;
  std::vector<std::string> filters;
};

struct TaskOutcome {
  size_t picture = 0;  // its number
  std::string filter;
  std::string worker;  // "NAME@NODE"
  std::string error;   // empty: the result is in Redis
};

class Batch {
 public:
  Batch(Queue& queue, const std::vector<Picture>& pictures);

  /// Sends, and tells of each task that ended, once. Returns how many are missing: 0, unless nothing at all
  /// has come for three minutes or a signal has come.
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
  std::map<std::string, PendingTask> pending_;    // by the task's id
  std::map<size_t, size_t> pending_per_picture_;  // of pictures in Redis, how many are open
  std::map<size_t, size_t> bytes_per_picture_;
  size_t uploaded_bytes_ = 0;
  std::chrono::steady_clock::time_point begin_;
  std::chrono::steady_clock::time_point end_;
};

}  // namespace pipeline

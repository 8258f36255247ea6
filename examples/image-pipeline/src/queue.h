// A reliable task queue on Redis: no task is lost, and none is counted twice.
//
// A task is always in exactly one list: `tasks`, or `doing:WORKER` of the worker that claimed it. It leaves
// the second list atomically with its result. If a worker sends no heartbeat for six seconds, its tasks are
// requeued and any late result is discarded. A failed task returns to the back of the queue, and moves to
// `failed` after three attempts.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "redis.h"

namespace pipeline {

// A task is stored as its four fields separated by spaces, so no field may contain one.
struct Task {
  std::string batch;  // identifies the sender's run
  std::string id;
  std::string filter;
  std::string picture;
};

struct Completion {
  std::string id;
  std::string worker;  // "NAME@NODE"
  std::string error;   // empty on success
};
// The error that makes the sender upload a picture again after Redis has lost it.
inline const std::string kPictureMissing = "the picture is missing from Redis";

// A worker sends a heartbeat every second, and is considered dead after this many seconds without one.
inline constexpr int kHeartbeatTimeoutSeconds = 6;

struct WorkerState {
  std::string name;
  std::string node;
  long long seconds_since_heartbeat = 0;
  long long running = 0;
  long long done = 0;
};

struct QueueState {
  long long queued = 0;
  long long running = 0;
  long long done = 0;
  long long failed = 0;
  long long requeued = 0;  // tasks recovered from dead workers
  std::vector<WorkerState> workers;
  std::vector<std::string> failures;  // newest first, with their reasons
};

class Queue {
 public:
  // `prefix` is prepended to the name of the task list. The Python workers use a separate list.
  explicit Queue(std::string prefix = "") : prefix_(std::move(prefix)) {}

  // Operations for senders
  void add_picture(const Task& task, const std::string& bytes);
  bool has_picture(const Task& task);
  void remove_picture(const Task& task);
  void add(const Task& task);
  // Waits for at most one second.
  std::optional<Completion> next_completion(const std::string& batch);
  // Returns a result and deletes it from Redis.
  std::string take_result(const std::string& batch, const std::string& id);

  // Operations for workers
  std::string picture(const Task& task);
  // Waits for at most one second.
  std::optional<Task> claim_task(const std::string& worker);
  void finish(const std::string& worker, const std::string& node, const Task& task,
              const std::string& result);
  void fail(const std::string& worker, const std::string& node, const Task& task, const std::string& reason);
  void send_heartbeat(const std::string& worker, const std::string& node);
  void deregister(const std::string& worker);
  bool is_alive(const std::string& worker);
  // Returns the tasks of dead workers to the queue.
  void requeue_from_dead_workers();

  QueueState state();

 private:
  void complete(const std::string& worker, const std::string& node, const Task& task,
                const std::string& outcome, const std::string& text);

  std::string prefix_;
  Redis redis_;
};

}  // namespace pipeline

// How work is handed over, so that none is lost and none counts twice.
//
// A task stands in one list at any time: in `tasks`, or in `doing:WORKER` of who has taken it. It leaves the
// latter only together with its result, in one step. A worker that gives no sign of life for six seconds
// loses what it had to the others; if it comes back, its result finds the task gone and is not kept. What
// fails is tried again behind all others, and after three times stands in `failed` with its reason.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "redis.h"

namespace pipeline {

/// As text its four parts with blanks between them; none has a blank in it.
struct Task {
  std::string batch;  // who sent it, and when
  std::string id;
  std::string filter;
  std::string picture;
};

struct Completion {
  std::string id;
  std::string worker;  // "NAME@NODE"
  std::string error;   // empty: there is a result
};
/// An error after which the sender sends the picture again: Redis has lost it.
inline const std::string kPictureMissing = "the picture is missing from Redis";

/// A worker gives a sign each second; after so many without one it counts as dead.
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
  long long requeued = 0;  // taken over from workers that died
  std::vector<WorkerState> workers;
  std::vector<std::string> failures;  // the last ones first, each with its reason
};

class Queue {
 public:
  /// `prefix`: before the name of the list of tasks; the Python workers have one of their own.
  explicit Queue(std::string prefix = "") : prefix_(std::move(prefix)) {}

  // Who sends.
  void add_picture(const Task& task, const std::string& bytes);
  bool has_picture(const Task& task);
  void remove_picture(const Task& task);
  void add(const Task& task);
  /// Waits a second at most.
  std::optional<Completion> next_completion(const std::string& batch);
  /// It is gone from Redis afterwards.
  std::string take_result(const std::string& batch, const std::string& id);

  // Who works.
  std::string picture(const Task& task);
  /// Waits a second at most.
  std::optional<Task> claim_task(const std::string& worker);
  void finish(const std::string& worker, const std::string& node, const Task& task,
              const std::string& result);
  void fail(const std::string& worker, const std::string& node, const Task& task, const std::string& reason);
  void send_heartbeat(const std::string& worker, const std::string& node);
  void deregister(const std::string& worker);
  bool is_alive(const std::string& worker);
  /// What dead workers had is everybody's again.
  void requeue_from_dead_workers();

  QueueState state();

 private:
  void complete(const std::string& worker, const std::string& node, const Task& task,
                const std::string& outcome, const std::string& text);

  std::string prefix_;
  Redis redis_;
};

}  // namespace pipeline

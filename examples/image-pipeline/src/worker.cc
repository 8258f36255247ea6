// The `worker` and `health` commands.
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <thread>

#include "commands.h"
#include "filters.h"
#include "number.h"
#include "queue.h"

namespace pipeline {
namespace {

using namespace std::chrono_literals;

// Returns WORKER_ID, or else the hostname, which is the container's ID.
std::string worker_name() {
  if (const char* configured = std::getenv("WORKER_ID"); configured && *configured) return configured;
  char name[256] = "worker";
  gethostname(name, sizeof name - 1);
  return name;
}

// A swarm expands the template in NODE. On a single host, the variable still holds the template.
std::string node_name() {
  const char* configured = std::getenv("NODE");
  const std::string node = configured ? configured : "";
  return node.empty() || node.starts_with("{{") ? "here" : node;
}

// Sends heartbeats from a separate thread, so that a worker that is busy with a large picture does not appear
// dead.
class Heartbeat {
 public:
  Heartbeat(const std::string& worker, const std::string& node)
      : thread_([this, worker, node](const std::stop_token& stop) {
          Queue queue;
          while (!stop.stop_requested()) {
            queue.send_heartbeat(worker, node);
            queue.requeue_from_dead_workers();
            std::unique_lock lock(mutex_);
            wake_.wait_for(lock, stop, 1s, [] { return false; });
          }
        }) {}

 private:
  std::mutex mutex_;
  std::condition_variable_any wake_;
  std::jthread thread_;  // declared last, so that it is joined first
};

void log_task(const Task& task, const char* state, const std::string& error, double milliseconds) {
  std::string sanitized;
  for (const char c : error)
    sanitized += c == '"' || c == '\\' || static_cast<unsigned char>(c) < ' ' ? '\'' : c;
  std::printf(R"({"task":"%s","filter":"%s","state":"%s","error":"%s","ms":%.1f})"
              "\n",
              task.id.c_str(), task.filter.c_str(), state, sanitized.c_str(), milliseconds);
  std::fflush(stdout);
}

void process(Queue& queue, const std::string& worker, const std::string& node, const Task& task) {
  const auto begin = std::chrono::steady_clock::now();
  const std::string picture = queue.picture(task);
  FilterResult result;
  if (picture.empty())
    result.error = kPictureMissing;
  else
    result = apply_filter(task.filter, picture);
  if (result.error.empty())
    queue.finish(worker, node, task, result.jpeg);
  else
    queue.fail(worker, node, task, result.error);
  const std::chrono::duration<double, std::milli> elapsed = std::chrono::steady_clock::now() - begin;
  log_task(task, result.error.empty() ? "done" : "failed", result.error, elapsed.count());
}

}  // namespace

int run_worker() {
  const std::string worker = worker_name();
  const std::string node = node_name();
  const char* pause = std::getenv("PAUSE_MS");
  const auto pause_ms = std::chrono::milliseconds(parse_number<int>(pause ? pause : "").value_or(0));
  // Warm up libvips, so that the first task does not pay for its initialization.
  const std::string picture = generate_picture();
  for (const std::string& filter : filters()) apply_filter(filter, picture);
  Queue queue;
  {
    const Heartbeat heartbeat(worker, node);
    std::printf(R"({"worker":"%s","node":"%s","state":"up"})"
                "\n",
                worker.c_str(), node.c_str());
    std::fflush(stdout);
    while (!is_stop_requested()) {
      if (const auto task = queue.claim_task(worker)) process(queue, worker, node, *task);
      if (pause_ms.count() > 0) std::this_thread::sleep_for(pause_ms);
    }
  }
  queue.deregister(worker);
  return 0;
}

int check_health() { return Queue().is_alive(worker_name()) ? 0 : 1; }

}  // namespace pipeline

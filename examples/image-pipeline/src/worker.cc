#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <thread>

#include "commands.h"
#include "filters.h"
#include "queue.h"

namespace pipeline {
namespace {

using namespace std::chrono_literals;

// WORKER_ID, else the host's name, which is the container's id.
std::string own_name() {
  if (const char* given = std::getenv("WORKER_ID"); given && *given) return given;
  char name[256] = "worker";
  gethostname(name, sizeof name - 1);
  return name;
}

// A swarm fills a template in; on one machine it stays what it is.
std::string own_node() {
  const char* given = std::getenv("NODE");
  const std::string node = given ? given : "";
  return node.empty() || node.starts_with("{{") ? "here" : node;
}

// Beside the work, so that a large picture does not make its worker look dead.
class Heart {
 public:
  Heart(const std::string& worker, const std::string& node)
      : thread_([this, worker, node](const std::stop_token& stop) {
          Queue queue;
          while (!stop.stop_requested()) {
            queue.give_sign(worker, node);
            queue.rescue();
            std::unique_lock lock(mutex_);
            wake_.wait_for(lock, stop, 1s, [] { return false; });
          }
        }) {}

 private:
  std::mutex mutex_;
  std::condition_variable_any wake_;
  std::jthread thread_;  // the last member: it ends first
};

void log(const Task& task, const char* end, const std::string& error, double milliseconds) {
  std::string harmless;
  for (const char c : error)
    harmless += c == '"' || c == '\\' || static_cast<unsigned char>(c) < ' ' ? '\'' : c;
  std::printf(R"({"task":"%s","filter":"%s","state":"%s","error":"%s","ms":%.1f})"
              "\n",
              task.id.c_str(), task.filter.c_str(), end, harmless.c_str(), milliseconds);
  std::fflush(stdout);
}

void process(Queue& queue, const std::string& worker, const std::string& node, const Task& task) {
  const auto begin = std::chrono::steady_clock::now();
  const std::string picture = queue.picture(task);
  Filtered result;
  if (picture.empty())
    result.error = kPictureIsGone;
  else
    result = apply_filter(task.filter, picture);
  if (result.error.empty())
    queue.finish(worker, node, task, result.jpeg);
  else
    queue.fail(worker, node, task, result.error);
  const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - begin;
  log(task, result.error.empty() ? "done" : "failed", result.error, took.count());
}

}  // namespace

int work() {
  const std::string worker = own_name();
  const std::string node = own_node();
  const char* pause = std::getenv("PAUSE_MS");
  const auto pause_ms = std::chrono::milliseconds(pause ? std::atoi(pause) : 0);
  // The first picture would wait for what libvips prepares once.
  const std::string picture = drawn_picture();
  for (const std::string& filter : filters()) apply_filter(filter, picture);
  Queue queue;
  {
    const Heart heart(worker, node);
    std::printf(R"({"worker":"%s","node":"%s","state":"up"})"
                "\n",
                worker.c_str(), node.c_str());
    std::fflush(stdout);
    while (!stop_is_asked()) {
      if (const auto task = queue.take(worker)) process(queue, worker, node, *task);
      if (pause_ms.count() > 0) std::this_thread::sleep_for(pause_ms);
    }
  }
  queue.say_goodbye(worker);
  return 0;
}

int check_health() { return Queue().is_alive(own_name()) ? 0 : 1; }

}  // namespace pipeline

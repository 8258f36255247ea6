#include <chrono>
#include <cstdio>
#include <thread>

#include "commands.h"
#include "queue.h"

namespace pipeline {

int monitor(bool once) {
  Queue queue;
  while (!stop_is_asked()) {
    const QueueState now = queue.state();
    std::printf("%squeued %lld  running %lld  done %lld  failed %lld  requeued %lld\n",
                once ? "" : "\033[H\033[2J", now.waiting, now.doing, now.done, now.failed, now.rescued);
    for (const WorkerState& worker : now.workers) {
      const bool is_silent = worker.seconds_silent > kSilentSeconds;
      std::printf("  %-14s %-8s %-5s running %lld  done %lld  last heartbeat %lld s ago\n",
                  worker.name.c_str(), worker.node.c_str(), is_silent ? "down" : "up", worker.doing,
                  worker.done, worker.seconds_silent);
    }
    for (const std::string& failure : now.failures) std::printf("  failed: %s\n", failure.c_str());
    std::fflush(stdout);
    if (once) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
  return 0;
}

}  // namespace pipeline

// The `monitor` command, which shows the state of the queue and its workers.
#include <chrono>
#include <cstdio>
#include <thread>

#include "commands.h"
#include "queue.h"

namespace pipeline {

int run_monitor(bool once) {
  Queue queue;
  while (!is_stop_requested()) {
    const QueueState state = queue.state();
    std::printf("%squeued %lld  running %lld  done %lld  failed %lld  requeued %lld\n",
                once ? "" : "\033[H\033[2J", state.queued, state.running, state.done, state.failed,
                state.requeued);
    for (const WorkerState& worker : state.workers) {
      const bool is_down = worker.seconds_since_heartbeat > kHeartbeatTimeoutSeconds;
      std::printf("  %-14s %-8s %-5s running %lld  done %lld  last heartbeat %lld s ago\n",
                  worker.name.c_str(), worker.node.c_str(), is_down ? "down" : "up", worker.running,
                  worker.done, worker.seconds_since_heartbeat);
    }
    for (const std::string& failure : state.failures) std::printf("  failed: %s\n", failure.c_str());
    std::fflush(stdout);
    if (once) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
  return 0;
}

}  // namespace pipeline

// A machine's fake containers, and the Executor that a process on it uses. Containers live on when the
// process dies; a machine that loses power stops them all. What a container does stands in its image's name:
// "app" runs, "flaky" fails now and then, "slow" passes its health check late, "broken" does not start,
// "missing" cannot be pulled, "batch" ends with success; so does its digest: "@sha256:bad..." does not start.
#pragma once
#include "agent/executor.h"
#include "sim/random.h"
#include "sim/timeline.h"

namespace panal::sim {

struct Container {
  std::string id, task_id, service_id, image;
  uint64_t slot = 0, spec_version = 0, run_id = 0;
  bool running = false, healthy = false;
  int exit_code = 0;
  double cpu_ns = 0;  // used until `measured`
  MonoTime measured;
};

/// Does a container of this image come up, when nothing else is in the way?
bool can_start(const std::string& image);

class FakeExecutor;

class Machine {
 public:
  Machine(SimLoop& world, Random random, std::string hostname)
      : world_(world), random_(random), hostname_(std::move(hostname)) {}

  std::map<std::string, Container> containers;
  /// What the kernel was last told; stands while no process runs.
  std::optional<Assignments> tables;
  /// Failures that are nobody's wish: of preparing, starting, programming, and of running containers.
  double failure_rate = 0;
  std::function<void(const std::string& what)> violate;
  /// How much of a processor each task of this service uses.
  std::function<double(const std::string& service_id)> cpu_share;
  void lose_power();

 private:
  friend class FakeExecutor;
  void start(Container& c);
  void exit_container(const std::string& id, uint64_t run_id, int code);
  void schedule_exit(const Container& c, Duration after, int code);
  void notify_changed();

  SimLoop& world_;
  Random random_;
  std::string hostname_;
  uint64_t last_run_id_ = 0;
  FakeExecutor* executor_ = nullptr;
};

class FakeExecutor final : public Executor {
 public:
  FakeExecutor(Machine& machine, SimLoop& loop) : machine_(machine), loop_(loop) {
    machine_.executor_ = this;
  }
  ~FakeExecutor() override {
    if (machine_.executor_ == this) machine_.executor_ = nullptr;
  }
  void set_node(std::string, std::string, uint16_t) override { interrupted_ = false; }
  Task<void> leave() override {
    machine_.tables.reset();
    co_return;
  }
  void interrupt() override {
    interrupted_ = true;
    changed_.notify(loop_);
  }
  Task<Result<std::string>> prepare(ClusterTask task) override;
  Task<Result<>> start(std::string container_id) override;
  Task<Result<Exit>> wait(std::string container_id,
                          std::function<void(bool healthy, int pid)> on_health) override;
  Task<Result<>> stop(std::string container_id) override;
  Task<Result<>> remove(std::string container_id) override;
  std::map<std::string, std::string> task_containers() override;
  Stage stage(const std::string& container_id) override;
  Task<Result<>> apply_tables(const Assignments& assignments) override;
  NodeDescription describe() override;
  std::optional<TaskUsage> usage(const std::string& container_id) override;

  /// The process is gone: nothing it asks for happens any more.
  void die() {
    dead_ = true;
    changed_.notify(loop_);
  }

 private:
  friend class Machine;
  void check_unrouted(const Container& c);

  Machine& machine_;
  SimLoop& loop_;
  Event changed_;
  MonoTime route_check_paused_until_;  // from check_unrouted()
  bool dead_ = false, interrupted_ = false;
};

}  // namespace panal::sim

// The fake containers of a simulated machine, and the Executor that controls them. Containers survive a
// process crash but not a power loss. The start of the image's name selects their behavior:
//
//   app                        keeps running
//   crashing, aborting, flaky  fail at once, after a few seconds, and after up to 20 seconds
//   quitting, batch, lengthy   exit with code 0 at once, within 10 seconds, and after kLengthyRunTime
//   slow, unhealthy            pass their health check late, and never
//   warming, misbound, silent  listen after a few seconds, only on kDebugPort, and never
//   database-N                 becomes healthy late, converts its data to format N, refuses a later format,
//                              and stops slowly
//   missing, broken            cannot be pulled, and fail to start, as does a digest "@sha256:bad..."
#pragma once
#include "agent/executor.h"
#include "agent/fact_source.h"
#include "sim/random.h"
#include "sim/services/devices.h"
#include "sim/timeline.h"

namespace panal::sim {

// A server listens on kServerPort. One with a late image opens it after a delay, and one with
// kDebuggedServerImage listens on kDebugPort until then.
constexpr uint16_t kServerPort = 80, kDebugPort = 5005;
constexpr const char* kDebuggedServerImage = "app-late:debug";
constexpr const char* kLateServerImage = "app-late:1";
constexpr Duration kLateServerDelay = std::chrono::minutes(3), kLengthyRunTime = std::chrono::seconds(40);

struct Container {
  std::string id, task_id, service_id, service_name, image;
  uint64_t slot = 0, spec_version = 0, run_id = 0;
  std::vector<NamedDevice> devices;
  std::vector<Mount> mounts;
  bool is_routed = false;  // by the HTTP ingress
  bool running = false, healthy = false, is_stopping = false;
  int exit_code = 0;
  double cpu_ns = 0;  // As of `measured`.
  MonoTime measured, healthy_since;
};

// Returns true if a container of this image starts when no fault is injected.
bool can_start(const std::string& image);
std::vector<uint16_t> listening_ports(const Container& container, MonoTime now);

enum class ContainerEvent { kStarted, kHealthy, kFinished /* It has exited with code 0 by itself. */ };

class FakeExecutor;

class Machine {
 public:
  Machine(SimLoop& world, Random random, std::string hostname);

  std::map<std::string, Container> containers;
  // The tables in the kernel, which outlive the process.
  std::optional<Assignments> tables;
  std::string data_address;  // The source of the overlay traffic.
  // The probability that preparing, starting, running or applying tables fails.
  double failure_rate = 0;
  std::function<void(const std::string& what)> violate;
  // Returns the share of a CPU that each task of the service uses.
  std::function<double(const std::string& service_id)> cpu_share;
  std::function<void(const Machine&, const Container&, ContainerEvent)> on_container_event;  // May be unset.
  void lose_power();
  // Adds or changes a standalone container with a restart policy. kRestarting means a crash loop.
  void set_standalone(const std::string& name, ContainerStatus status);

 private:
  friend class FakeExecutor;
  void start(Container& c);
  void schedule_health(Container& c);
  void schedule_own_exit(const Container& c);
  bool has_newer_data(const Container& c) const;
  void mark_healthy(Container& c);
  void exit_container(const std::string& id, uint64_t run_id, int code);
  void schedule_exit(const Container& c, Duration after, int code);
  void notify_changed();
  void notify_facts_changed();
  void notify_description_changed();
  void emit(const Container& c, ContainerEvent event) const;
  void connect_usb_stick();

  SimLoop& world_;
  Random random_;
  std::string hostname_;
  UsbStick usb_stick_ = UsbStick::kAbsent;
  uint64_t last_run_id_ = 0;
  std::map<std::string, int64_t> data_formats_;       // By the source of a database's mount.
  std::map<std::string, ContainerFacts> standalone_;  // By name.
  FakeExecutor* executor_ = nullptr;
};

class FakeExecutor final : public Executor, private FactSource {
 public:
  FakeExecutor(Machine& machine, SimLoop& loop) : machine_(machine), loop_(loop) {
    machine_.executor_ = this;
  }
  ~FakeExecutor() override {
    if (machine_.executor_ == this) machine_.executor_ = nullptr;
  }
  void set_node(std::string, std::string address, uint16_t) override {
    interrupted_ = false;
    set_data_address(std::move(address));
  }
  void set_data_address(std::string address) override { machine_.data_address = std::move(address); }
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
  bool is_waiting_for_devices(const std::string& container_id) override;
  std::vector<Mount> mounts(const std::string& container_id) override;
  Task<Result<>> apply_tables(const Assignments& assignments) override;
  NodeDescription describe() override;
  std::optional<TaskUsage> usage(const std::string& container_id) override;

  // Without this, the node has no facts, like one of an earlier release.
  void report_facts();
  // Makes every further call fail, because the process has crashed.
  void die() {
    dead_ = true;
    changed_.notify(loop_);
  }

 private:
  friend class Machine;
  void check_unrouted(const Container& c);
  void assign(const Assignments& assignments) override;
  void schedule_observation();
  NodeFacts observe() const;

  Machine& machine_;
  SimLoop& loop_;
  Event changed_;
  std::set<std::string> starting_;                        // Container IDs.
  MonoTime route_check_paused_until_;                     // See check_unrouted().
  std::map<std::string, std::set<uint16_t>> task_ports_;  // By task ID.
  bool dead_ = false, interrupted_ = false, is_observation_due_ = false;
};

}  // namespace panal::sim

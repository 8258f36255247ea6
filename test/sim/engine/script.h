// The harness of the fixed cases.
#pragma once
#include "sim/engine/harness.h"

namespace panal::engine_sim {

// Sends one request at a time and waits for its response. A failed request is a violation.
class Script : public Harness {
 public:
  Script(uint64_t seed, bool verbose) : Harness(seed, verbose) {
    start_daemon();
    run_until_idle();
  }

  Containers& containers() const { return daemon().containers; }
  // Returns null if there is no such container. The result is valid until the daemon restarts.
  LivePtr find(const std::string& name) const { return containers().records().find(name).value_or(nullptr); }

  void run(const std::string& name, HostConfig host = {}, ContainerConfig config = {}) {
    send(create_and_start(name, std::move(host), std::move(config)));
  }
  // Loses power at the request's I/O call number `call`. Returns false if the request makes fewer calls.
  bool send_with_power_loss(Task<Result<>> request, uint64_t call) {
    daemon().io.crash_at = daemon().io.calls + call;
    power_fails_with_next_crash = true;
    daemon().requests.spawn(ignore_result(std::move(request)));
    run_until_idle();
    daemon().io.crash_at = 0;
    return !std::exchange(power_fails_with_next_crash, false);
  }
  void send(Task<Result<>> request) {
    daemon().requests.spawn(expect_success(machine, std::move(request)));
    run_until_idle();
  }
  void send_allowing_failure(Task<Result<>> request) {
    daemon().requests.spawn(ignore_result(std::move(request)));
    run_until_idle();
  }
  void expect(bool holds, const std::string& violation) {
    if (!holds) machine.violate(violation);
  }

 private:
  static Task<void> ignore_result(Task<Result<>> request) { (void)co_await std::move(request); }
  static Task<void> expect_success(Machine& machine, Task<Result<>> request) {
    if (const auto result = co_await std::move(request); !result) machine.violate(result.error().message);
  }
  Task<Result<>> create_and_start(std::string name, HostConfig host, ContainerConfig config) {
    Containers& engine = containers();
    config.image = kImageId;
    config.cmd = std::vector<std::string>{"app"};
    CO_TRY(const auto created, co_await engine.create(name, std::move(config), std::move(host), {}));
    co_return co_await engine.lifecycle().start(engine.records().get(created.id));
  }
};

struct FixedCase {
  const char* name;
  void (*run)(Script&);
};

}  // namespace panal::engine_sim

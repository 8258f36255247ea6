// An Executor for simulated workers. Its containers are entries in a map, which start at once and run until
// they are stopped.
#pragma once
#include "agent/executor.h"
#include "io/event.h"
#include "io/loop.h"

namespace panal::agents {

class FakeExecutor final : public Executor {
 public:
  FakeExecutor(Loop& loop, std::string hostname) : loop_(loop), hostname_(std::move(hostname)) {}

  Task<Result<std::string>> prepare(ClusterTask task) override;
  Task<Result<>> start(std::string container_id) override;
  Task<Result<Exit>> wait(std::string container_id,
                          std::function<void(bool healthy, int pid)> on_health) override;
  Task<Result<>> stop(std::string container_id) override;
  Task<Result<>> remove(std::string container_id) override;
  std::map<std::string, std::string> task_containers() override { return {}; }
  Stage stage(const std::string& container_id) override;
  Task<Result<>> apply_tables(const Assignments&) override { co_return Result<>{}; }
  NodeDescription describe() override;

 private:
  struct Container {
    Stage stage = Stage::kNotStarted;
    Event exited;
  };
  std::shared_ptr<Container> find(const std::string& id) const;

  Loop& loop_;
  const std::string hostname_;
  std::map<std::string, std::shared_ptr<Container>> containers_;
};

}  // namespace panal::agents

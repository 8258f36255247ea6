#include "fake_executor.h"

#include "base/version.h"

namespace panal::agents {

std::shared_ptr<FakeExecutor::Container> FakeExecutor::find(const std::string& id) const {
  const auto it = containers_.find(id);
  return it == containers_.end() ? nullptr : it->second;
}

Task<Result<std::string>> FakeExecutor::prepare(ClusterTask task) {
  const std::string id = "pretended-" + task.meta.id;
  containers_.try_emplace(id, std::make_shared<Container>());
  co_return id;
}

Task<Result<>> FakeExecutor::start(std::string id) {
  const auto container = find(id);
  if (!container) co_return fail(Code::kNotFound, "No such container: " + id);
  container->stage = Stage::kRunning;
  co_return Result<>{};
}

Task<Result<Executor::Exit>> FakeExecutor::wait(std::string id, std::function<void(bool, int)> on_health) {
  const auto container = find(id);
  if (!container) co_return fail(Code::kNotFound, "No such container: " + id);
  if (container->stage == Stage::kRunning) on_health(true, 1);
  while (container->stage == Stage::kRunning) (void)co_await container->exited.wait(loop_);
  co_return Exit{};
}

Task<Result<>> FakeExecutor::stop(std::string id) {
  const auto container = find(id);
  if (!container) co_return fail(Code::kNotFound, "No such container: " + id);
  container->stage = Stage::kExited;
  container->exited.notify(loop_);
  co_return Result<>{};
}

Task<Result<>> FakeExecutor::remove(std::string id) {
  containers_.erase(id);
  co_return Result<>{};
}

Executor::Stage FakeExecutor::stage(const std::string& id) {
  const auto container = find(id);
  return container ? container->stage : Stage::kNotStarted;
}

NodeDescription FakeExecutor::describe() {
  NodeDescription out;
  out.hostname = hostname_;
  out.architecture = "x86_64";
  out.engine_version = kVersion;
  out.nano_cpus = 64'000'000'000;
  out.memory_bytes = int64_t{256} << 30;
  return out;
}

}  // namespace panal::agents

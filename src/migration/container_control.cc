#include "migration/container_control.h"

#include <future>
#include <semaphore>

#include "base/text.h"
#include "client/containers.h"
#include "migration/inventory.h"

namespace panal::migration {

static constexpr ptrdiff_t kMaxConcurrentCalls = 16;

static std::string compose_label(const Json& container, const std::string& name) {
  return string_at(container, {"Config", "Labels", "com.docker.compose." + name});
}

static std::string compose_service(const Json& container, const std::string& service) {
  return compose_label(container, "project") + ":" + service;
}

// Returns the IDs, names and Compose services that a container refers to.
static std::vector<std::string> references_of(const Json& container) {
  std::vector<std::string> references = required_containers(container);
  // Each entry is SERVICE:CONDITION:RESTART.
  for (const std::string& entry : split(compose_label(container, "depends_on"), ','))
    if (!entry.empty()) references.push_back(compose_service(container, split(entry, ':')[0]));
  return references;
}

std::vector<std::vector<size_t>> find_dependencies(const JsonArray& containers) {
  std::multimap<std::string, size_t> positions;
  for (size_t i = 0; i < containers.size(); ++i)
    for (const std::string& key : {id_of(containers[i]), display_name(containers[i]),
                                   compose_service(containers[i], compose_label(containers[i], "service"))})
      positions.emplace(key, i);

  enum class Visit { kNotYet, kOpen, kDone };
  std::vector<Visit> visits(containers.size(), Visit::kNotYet);
  std::vector<std::vector<size_t>> dependencies(containers.size());
  const std::function<void(size_t)> visit = [&](size_t i) {
    if (visits[i] != Visit::kNotYet) return;
    visits[i] = Visit::kOpen;
    for (const std::string& reference : references_of(containers[i]))
      for (auto [found, end] = positions.equal_range(reference); found != end; ++found) {
        visit(found->second);
        if (visits[found->second] == Visit::kDone) dependencies[i].push_back(found->second);
      }
    visits[i] = Visit::kDone;
  };
  for (size_t i = 0; i < containers.size(); ++i) visit(i);
  return dependencies;
}

// Runs `action` for each position on a thread of its own, after it has ended for those in `awaited`.
static Result<> run_in_order(const JsonArray& containers, const std::vector<std::vector<size_t>>& awaited,
                             const std::function<Result<>(size_t)>& action) {
  std::vector<std::promise<Result<>>> promises(containers.size());
  std::vector<std::shared_future<Result<>>> results;
  results.reserve(promises.size());
  for (auto& promise : promises) results.push_back(promise.get_future());
  std::vector<std::jthread> threads;
  threads.reserve(promises.size());
  for (size_t i = 0; i < containers.size(); ++i)
    threads.emplace_back([&, i] {
      for (const size_t other : awaited[i]) results[other].wait();
      promises[i].set_value(about("container", display_name(containers[i]), action(i)));
    });
  threads.clear();
  for (const auto& result : results) TRYV(Result<>(result.get()));
  return {};
}

Result<> for_each_container(const JsonArray& containers, const std::function<Result<>(const Json&)>& action) {
  std::vector<std::future<Result<>>> workers;
  std::atomic<size_t> next = 0;
  for (ptrdiff_t i = 0; i < std::min(kMaxConcurrentCalls, std::ssize(containers)); ++i)
    workers.push_back(std::async(std::launch::async, [&]() -> Result<> {
      for (size_t at; (at = next++) < containers.size();)
        TRYV(about("container", display_name(containers[at]), action(containers[at])));
      return {};
    }));
  for (auto& worker : workers) TRYV(worker.get());
  return {};
}

Result<> stop_containers(const client::Client& engine, const JsonArray& containers) {
  const auto dependencies = find_dependencies(containers);
  std::vector<std::vector<size_t>> dependents(containers.size());
  for (size_t i = 0; i < containers.size(); ++i)
    for (const size_t dependency : dependencies[i]) dependents[dependency].push_back(i);
  return run_in_order(containers, dependents, [&](size_t i) {
    const std::string id = id_of(containers[i]);
    // The stop reports whatever keeps a container paused.
    if (bool_at(containers[i], {"State", "Paused"})) (void)engine.containers().unpause(id);
    // With a negative value, the engine never kills the container.
    const int64_t seconds = int_at(containers[i], {"Config", "StopTimeout"});
    const Duration grace_period =
        seconds < 0 || seconds > kBulkRequestTimeout / 1s ? kBulkRequestTimeout : Duration(seconds * 1s);
    const auto stopped = engine.with_timeout(grace_period + kRequestTimeout).containers().stop(id);
    return stopped || stopped.error().code == Code::kNotFound ? Result<>{} : stopped;
  });
}

static bool has_restart_policy(const Json& container) {
  const std::string policy = string_at(container, {"HostConfig", "RestartPolicy", "Name"});
  return !policy.empty() && policy != "no";
}

// A container with a restart policy starts at once, as after a reboot. Any other has only one attempt.
static bool awaits_health_of(const Json& container, const Json& dependency) {
  return !has_restart_policy(container) &&
         ("," + compose_label(container, "depends_on"))
             .contains("," + compose_label(dependency, "service") + ":service_healthy");
}

Result<> start_containers(const client::Client& engine, const JsonArray& containers,
                          Duration health_timeout) {
  const auto dependencies = find_dependencies(containers);
  std::counting_semaphore<> calls(kMaxConcurrentCalls);
  return run_in_order(containers, dependencies, [&](size_t i) {
    for (const size_t other : dependencies[i])
      // The container gets its attempt even if the dependency fails, which the caller reports.
      if (awaits_health_of(containers[i], containers[other]))
        (void)retry_until(health_timeout, [&]() -> Result<> {
          TRY(const auto dependency, engine.containers().inspect(id_of(containers[other])));
          return dependency.is_running && dependency.health == "starting" ? fail(Code::kUnavailable, "")
                                                                          : Result<>{};
        });
    calls.acquire();
    auto started = engine.containers().start(id_of(containers[i]));
    calls.release();
    // One that was waiting for a restart did not work before, either.
    return bool_at(containers[i], {"State", "Restarting"}) ? Result<>{} : started;
  });
}

}  // namespace panal::migration

// Implements `docker update`, which changes the limits and restart policy of a running or stopped container.
#include "base/json.h"
#include "container/resources_json.h"
#include "engine/containers/containers.h"
#include "engine/containers/host_devices.h"

namespace panal {

Task<Result<std::vector<std::string>>> Containers::update(LivePtr live, UpdateRequest request) {
  auto lock = co_await live->mutex.lock(loop_);
  const Container& c = live->record;
  const auto reject = [&c](Error error) {
    return std::unexpected(wrap("Cannot update container " + c.id, std::move(error)));
  };
  if (live->removed || c.state.phase == Phase::kRemoving || c.state.phase == Phase::kDead)
    co_return reject({Code::kConflict, "container is marked for removal and cannot be \"update\""});
  const RestartPolicy& policy = request.restart_policy;
  if (auto valid = check_restart_policy(policy); !valid) co_return reject(valid.error());
  if (c.host.auto_remove && !policy.name.empty() && policy.name != "no")
    co_return reject({Code::kConflict,
                      "Restart policy cannot be updated because AutoRemove is enabled for the container"});
  auto after = apply_update(c.host, request, settings_.machine);
  if (!after) co_return reject(after.error());
  auto warnings = discard_unsupported_limits(*after, settings_.machine, settings_.cgroup_v2);
  const auto devices = block_device_numbers(after->blkio);
  if (!devices) co_return reject(devices.error());
  const DeviceNumbers old_devices = block_device_numbers(c.host.blkio).value_or(DeviceNumbers{});
  const Json before = resources_json(c.host, settings_.cgroup_v2, old_devices);
  Json desired = resources_json(*after, settings_.cgroup_v2, *devices);
  Runtime::Update update{.id = c.id, .bundle = dir(c), .cgroup = cgroup(c)};
  update.no_pids_limit = request.limits.pids_limit.value_or(1) <= 0;
  update.no_cpu_quota = request.limits.cpu_quota < 0;
  update.removed_device_limits = removed_device_limits(c.host.blkio, after->blkio, old_devices);
  if (update.no_pids_limit) after->pids_limit = 0;
  if (Json* cpu = desired.get_object().if_contains("cpu"); cpu && update.no_cpu_quota)
    cpu->get_object().erase("quota");
  update.resources_json = dump(desired);
  // The kernel is updated first, so that limits that it rejects are not stored.
  if (is_up(c.state.phase) && (desired != before || update.no_pids_limit || update.no_cpu_quota))
    if (auto result = co_await runtime_.update(std::move(update)); !result) co_return reject(result.error());
  if (!policy.name.empty()) after->restart_policy = policy;
  CO_TRYV(records_.update(live, [&after](Container& record) {
    after->links = record.host.links;  // a link target may have been renamed meanwhile
    record.host = *after;
  }));
  emit_event(c, "update");
  CO_TRYV(co_await records_.sync(live));
  co_return warnings;
}

}  // namespace panal

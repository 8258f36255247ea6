#include "engine/containers/container_updates.h"

#include <algorithm>

#include "base/json.h"
#include "container/links.h"
#include "container/oci_json.h"
#include "engine/containers/host_devices.h"
#include "engine/containers/validation.h"

namespace panal {

Task<Result<>> ContainerUpdates::rename(LivePtr live, std::string name) {
  if (name.starts_with('/')) name.erase(0, 1);
  if (name.empty()) co_return fail(Code::kInvalid, "Neither old nor new names may be empty");
  CO_TRYV(check_container_name(name));

  const auto lock = co_await live->mutex.lock(host_.loop);
  const std::string old_name = live->record.name;
  if (live->removed) co_return fail(Code::kNotFound, "No such container: " + old_name);
  if (name == old_name)
    co_return fail(Code::kInvalid, "Renaming a container with the same name as its current name");
  CO_TRYV(deps_.records.rename(live, name));
  deps_.networks.endpoints().rename_container(live->record, old_name);
  deps_.events.emit(live->record, "rename", {{"oldName", "/" + old_name}});
  co_return co_await deps_.records.sync(live);
}

// The kernel is updated first, so that limits that it rejects are not stored.
Task<Result<std::vector<std::string>>> ContainerUpdates::update(LivePtr live, UpdateRequest request) {
  const auto lock = co_await live->mutex.lock(host_.loop);
  std::vector<std::string> warnings;
  auto host = co_await apply_limits(live, request, warnings);
  if (!host) co_return fail(wrap("Cannot update container " + live->record.id, host.error()));
  if (!request.restart_policy.name.empty()) host->restart_policy = request.restart_policy;
  CO_TRYV(deps_.records.update(live, [&host](Container& record) {
    host->links = record.host.links;  // a link target may have been renamed meanwhile
    record.host = *host;
  }));
  deps_.events.emit(live->record, "update");
  CO_TRYV(co_await deps_.records.sync(live));
  co_return warnings;
}

static Result<> check_can_update(const LiveContainer& live, const RestartPolicy& policy) {
  if (lifecycle::is_marked_for_removal(live.state()))
    return fail(Code::kConflict, "container is marked for removal and cannot be \"update\"");
  TRYV(check_restart_policy(policy));
  if (live.record.host.auto_remove && !policy.name.empty() && policy.name != "no")
    return fail(Code::kConflict,
                "Restart policy cannot be updated because AutoRemove is enabled for the container");
  return {};
}

Task<Result<HostConfig>> ContainerUpdates::apply_limits(LivePtr live, const UpdateRequest& request,
                                                        std::vector<std::string>& warnings) {
  const Container& c = live->record;
  const bool cgroup_v2 = host_.settings.cgroup_v2;
  CO_TRYV(check_can_update(*live, request.restart_policy));
  CO_TRY(HostConfig host, apply_update(c.host, request, host_.settings.machine));
  warnings = discard_unsupported_limits(host, host_.settings.machine, cgroup_v2);
  CO_TRY(const DeviceNumbers devices, co_await find_block_devices(host_.shares, host.blkio));
  const DeviceNumbers old_devices =
      (co_await find_block_devices(host_.shares, c.host.blkio)).value_or(DeviceNumbers{});

  // The OCI format cannot express the removal of a limit, so those are listed separately.
  Runtime::Update update{.id = c.id, .bundle = host_.paths.dir(c), .cgroup = cgroup_of(c)};
  // A PID limit of 0 or less and a negative CPU quota remove the limit. An unset PID limit changes nothing.
  update.no_pids_limit = request.limits.pids_limit.value_or(1) <= 0;
  update.no_cpu_quota = request.limits.cpu_quota < 0;
  update.removed_device_limits = removed_device_limits(c.host.blkio, host.blkio, old_devices);
  if (update.no_pids_limit) host.pids_limit = 0;
  Json resources = resources_json(host, cgroup_v2, devices);
  if (Json* cpu = resources.get_object().if_contains("cpu"); cpu && update.no_cpu_quota)
    cpu->get_object().erase("quota");
  update.resources_json = dump(resources);

  const bool changed = update.no_pids_limit || update.no_cpu_quota ||
                       resources != resources_json(c.host, cgroup_v2, old_devices);
  // A stopped container has no cgroup to update. It gets the stored limits at its next start.
  if (changed && is_up(c.state.phase)) CO_TRYV(co_await host_.runtime.update(std::move(update)));
  co_return host;
}

Task<Result<>> ContainerUpdates::rejoin(LivePtr live, std::string from, std::string to) {
  if (from.empty() || to.empty()) co_return fail(Code::kInvalid, "both From and To must name a container");
  const auto lock = co_await live->mutex.lock(host_.loop);
  CO_TRY(const LivePtr owner, deps_.records.find(to));
  if (owner == live) co_return fail(Code::kInvalid, "a container cannot join its own namespaces");
  CO_TRYV(deps_.records.update(live, [&](Container& record) {
    for (std::string* mode : {&record.host.network_mode, &record.host.pid_mode, &record.host.ipc_mode})
      if (joined_container(*mode) == from) *mode = "container:" + owner->record.id;
  }));
  deps_.events.emit(live->record, "update");
  co_return co_await deps_.records.sync(live);
}

Task<Result<>> ContainerUpdates::remove_link(std::string name) {
  if (name.starts_with('/')) name.erase(0, 1);
  const size_t slash = name.find('/');
  if (slash == std::string::npos)
    co_return fail(Code::kConflict, "Conflict, cannot remove the default link name of the container");
  CO_TRY(const LivePtr owner, deps_.records.find(name.substr(0, slash)));

  const auto lock = co_await owner->mutex.lock(host_.loop);
  const auto has_alias = [&](const std::string& text) {
    const auto link = parse_link(text);
    return link && link->alias == name.substr(slash + 1);
  };
  if (owner->removed || std::ranges::none_of(owner->record.host.links, has_alias))
    co_return fail(Code::kNotFound, "No such container: " + name);
  CO_TRYV(
      deps_.records.update(owner, [&](Container& record) { std::erase_if(record.host.links, has_alias); }));
  co_return is_up(owner->record.state.phase) ? deps_.etc_files.write(owner->record) : Result<>{};
}

Task<Result<>> ContainerUpdates::set_label(LivePtr live, std::string key, std::string value) {
  const auto lock = co_await live->mutex.lock(host_.loop);
  co_return deps_.records.update(live, [&](Container& record) { record.config.labels[key] = value; });
}

Task<Result<>> ContainerUpdates::release_from_build(LivePtr live) {
  const auto lock = co_await live->mutex.lock(host_.loop);
  co_return deps_.records.update(live, [](Container& record) { record.is_build_step = false; });
}

}  // namespace panal

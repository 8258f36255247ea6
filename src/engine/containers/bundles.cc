#include "engine/containers/bundles.h"

#include <algorithm>

#include "base/log.h"
#include "base/path.h"
#include "container/cgroup_path.h"
#include "container/compose_labels.h"
#include "engine/containers/container_namespaces.h"
#include "engine/containers/container_streams.h"
#include "engine/containers/host_devices.h"
#include "engine/containers/host_mounts.h"
#include "engine/containers/user_paths.h"
#include "engine/containers/validation.h"

namespace panal {

// The container would find a mixture of old and new data.
static Result<> check_no_unfinished_exchange(const ContainerHost& host, const Container& c) {
  const std::string project = compose_label(c, "project");
  if (c.is_build_step || !is_valid_name(project, 1)) return {};
  if (!host.files.exists(host.paths.data_root() + "/project-state/" + project + "/exchange.json")) return {};
  return fail(Code::kConflict, "an exchange of the data of project " + project +
                                   " is unfinished: `panal deploy` or `panal stack rollback` finishes it");
}

// Generates the OCI configuration and the other options for Runtime::create(). With build secrets, it
// generates the configuration twice: `secret_json` has their variables, and `config_json` does not.
static RuntimeCreateOptions make_create_options(const Container& c, OciInputs inputs,
                                                const std::vector<std::string>& secret_env) {
  RuntimeCreateOptions options;
  options.config_json = oci_config(c, inputs);
  // The secrets are passed in `extra_env`, which adds variables that are not in the container's record.
  if (!secret_env.empty()) {
    inputs.extra_env.insert(inputs.extra_env.end(), secret_env.begin(), secret_env.end());
    options.secret_json = oci_config(c, inputs);
  }
  options.program = c.path;
  options.seccomp = std::move(inputs.seccomp);
  options.annotations = c.host.annotations;
  return options;
}

// Fills in the device nodes from --device, --privileged and device requests such as --gpus, the other edits
// of those requests, and the device numbers for the block I/O limits.
static Task<Result<>> add_devices(const ContainerHost& host, const Container& c, OciInputs& inputs) {
  HostFiles& files = host.files;
  const auto gather = [config = c.host](HostFiles& own) { return gather_devices(own, config); };
  if (c.host.privileged || !c.host.devices.empty()) {
    CO_TRY(inputs.devices, co_await host.shares.access_all(device_paths(c.host), gather));
  }
  if (!c.host.device_requests.empty()) {
    const DeviceDrivers& drivers = host.settings.device_drivers;
    const auto read_specs = [&] { return read_cdi_devices(files, drivers.cdi_dirs); };
    const CdiDevices cdi = co_await blocking(host.loop, read_specs);
    auto edits = resolve_device_requests(c.host.device_requests, drivers, cdi);
    if (!edits)  // a broken spec may be why a device is missing
      for (const auto& [file, errors] : cdi.errors)
        for (const auto& error : errors)
          log::warn("failed to load a CDI spec", {{"file", file}, {"error", error}});
    CO_TRY(inputs.edits, std::move(edits));
  }
  for (const auto& requested : inputs.edits.nodes) {
    CO_TRY(DeviceNode node, resolve_cdi_node(files, requested, inputs.user.uid, inputs.user.gid));
    // A node from a CDI spec replaces one that --device or --privileged has added at the same path.
    std::erase_if(inputs.devices, [&](const DeviceNode& other) { return other.path == node.path; });
    inputs.devices.push_back(std::move(node));
  }
  CO_TRY(inputs.block_devices, co_await find_block_devices(host.shares, c.host.blkio));
  co_return Result<>{};
}

// Adds what depends on the files at the sources of the mounts.
static Task<Result<>> add_mounts(const ContainerHost& host, const Container& c, OciInputs& inputs) {
  if (c.mounts.empty()) co_return Result<>{};
  // In a user namespace, crun omits the submounts of a bind mount, so each becomes a mount of its own.
  const bool lists_submounts = host.uses_user_namespace(c);
  UserPaths paths = mount_paths(c);
  for (const MountPoint& mount : c.mounts)
    if (lists_submounts && mount.type == "bind" && mount.recursive)
      paths.insert(UserPath::tree(mount.source));

  const auto prepare = [&host, c, inputs, lists_submounts](HostFiles& files) -> Result<OciInputs> {
    OciInputs prepared = inputs;
    TRYV(prepare_mount_points(host, c, prepared));
    if (lists_submounts) prepared.submounts = find_submounts(files, c, host.settings.mapped_roots_dir);
    return prepared;
  };
  CO_TRY(inputs, co_await host.shares.access_all(std::move(paths), prepare));
  co_return Result<>{};
}

static Task<Result<>> add_security(const ContainerHost& host, const Container& c, OciInputs& inputs) {
  CO_TRY(const SecurityOptions security, parse_security_options(c.host.security_opt));
  CO_TRY(inputs.apparmor, co_await host.prepare_apparmor_profile(c));
  const auto capabilities = capability_set(c.host, inputs.daemon_capabilities);
  CO_TRY(inputs.seccomp, host.settings.seccomp.config(security, c.host.privileged, capabilities));
  co_return Result<>{};
}

// Replaces a symlink or a file at /dev, /proc or /sys with a directory. crun before 1.28 follows a link at
// /dev out of the container (CVE-2026-47766). The init layer is not enough: BuildKit's steps have none, that
// of an earlier release keeps the image's link, and the writable layer lies above it.
static Result<> ensure_kernel_mount_points(const ContainerHost& host, const Container& c) {
  const std::string root = host.paths.merged(c);
  for (const char* directory : {"/dev", "/proc", "/sys"}) {
    const auto info = host.files.stat(root + directory, HostFiles::Symlink::kNoFollow);
    if (!info && info.error().code != Code::kNotFound) return fail(info.error());
    if (!info || info->is_directory()) continue;  // The runtime creates a missing one.
    TRYV(host.files.remove_file(root + directory));
    TRYV(host.layers.make_dir_in_root(root, directory, host.id_mapping(c)));
  }
  return {};
}

// Has the runtime create the init process, which does not run yet, and records its PID in the draft.
static Task<Result<>> create_process(const ContainerHost& host, std::unique_ptr<Conmon> conmon,
                                     RuntimeCreateOptions options, Container& draft) {
  CO_TRY(draft.state.pid, co_await host.runtime.create(std::move(conmon), std::move(options)));
  draft.state.pid_start = host.runtime.process_start_time(draft.state.pid);
  // The runtime cannot lower the OOM score in a user namespace.
  if (draft.state.root_uid != 0 && draft.host.oom_score_adj < 0)
    CO_TRYV(host.files.write_file("/proc/" + std::to_string(draft.state.pid) + "/oom_score_adj",
                                  std::to_string(draft.host.oom_score_adj)));
  co_return Result<>{};
}

static bool is_tcp_port_published(const Records& records, uint16_t host_port) {
  for (const auto& [id, live] : records.all()) {
    if (!is_up(live->record.state.phase)) continue;
    for (const PublishedPort& port : live->record.ports)
      if (!port.routed && port.protocol == "tcp" && port.host_port == host_port) return true;
  }
  return false;
}

Task<Result<>> Bundles::set_up(LivePtr live, Container& draft) {
  const ContainerSettings& settings = host_.settings;
  CO_TRYV(check_no_unfinished_exchange(host_, draft));
  CO_TRYV(adapt_to_host(draft));
  CO_TRYV(deps_.links.check_targets_running(draft));
  const std::function<bool(uint16_t)> is_published = [this](uint16_t port) {
    return is_tcp_port_published(deps_.records, port);
  };
  CO_TRYV(co_await deps_.logs.check_driver(draft, is_published));
  co_await deps_.logs.rename_legacy_files(live);
  // A start that waits for a share holds no process, mount, address or port yet.
  CO_TRYV(co_await host_.shares.reach(mount_paths(draft)));
  CO_TRY(MountPointsByPath disks, co_await deps_.disks.locate(draft));

  // conmon and the runtime load in parallel with the steps below.
  CO_TRY(const ConmonKind kind, deps_.conmon_pool.kind_of(draft));
  CO_TRY(auto conmon, deps_.conmon_pool.acquire(draft.id, kind));

  // The writable layer of an --rm container is discarded after a host crash, so it skips all syncs.
  using Durability = LayerStore::Durability;
  CO_TRYV(co_await deps_.mounts.mount_rootfs(
      live, draft.host.auto_remove ? Durability::kVolatile : Durability::kDurable));
  CO_TRYV(co_await deps_.networking.set_up(live, draft));

  OciInputs inputs;
  inputs.daemon_capabilities = host_.runtime.capabilities();
  inputs.cgroup_v2 = settings.cgroup_v2;
  inputs.init_path = settings.init_path;
  inputs.cgroup = cgroup_of(draft);
  CO_TRYV(co_await set_up_files(live, draft, inputs));
  draft.mounts = live->record.mounts;  // a volume driver may have chosen another source
  CO_TRY(inputs.network_ns, deps_.networking.network_namespace(draft));
  if (joins_network(draft)) draft.hostname = deps_.records.network_owner(draft).hostname;
  CO_TRYV(co_await add_devices(host_, draft, inputs));
  inputs.extra_env = deps_.links.environment(draft);
  CO_TRYV(co_await add_mounts(host_, draft, inputs));
  CO_TRYV(co_await add_security(host_, draft, inputs));
  CO_TRYV(set_up_namespaces(host_, deps_.records, draft, inputs));

  CO_TRYV(co_await create_process(host_, std::move(conmon),
                                  make_create_options(draft, std::move(inputs), live->secret_env), draft));
  // The process has not started yet. It must find its overlay networks working and its clients attached.
  CO_TRYV(co_await deps_.networking.wait_for_connectivity(draft));
  co_await connect_pending_attaches(host_, live);
  draft.state.disks = std::move(disks);  // last, because a failed start also stores the draft's state
  co_return Result<>{};
}

// Sets the draft's cgroup, root IDs and --init default for this run, and drops the limits that the kernel
// does not support. The daemon's settings and the host's cgroup controllers may have changed since the
// container was created. The changes to the draft's HostConfig apply to this run only, and are not stored.
Result<> Bundles::adapt_to_host(Container& draft) {
  const ContainerSettings& settings = host_.settings;
  const bool mapped = host_.uses_user_namespace(draft);
  if (mapped) TRYV(check_user_namespace_options(draft.host, settings.ids));
  // `root_uid` still describes the previous run here, and is 0 if that run had no user namespace.
  if (draft.state.root_uid && !mapped)
    deps_.etc_files.remove(draft);  // they belong to the previous mapped root
  draft.state.cgroup = cgroup_path(draft.host.cgroup_parent, draft.id);
  draft.state.root_uid = mapped ? settings.ids.root_uid() : 0;
  draft.state.root_gid = mapped ? settings.ids.root_gid() : 0;

  draft.host.init = draft.host.init.value_or(settings.defaults.init);
  for (const auto& warning : discard_unsupported_limits(draft.host, settings.machine, settings.cgroup_v2))
    log::warn(warning, {{"container", draft.id}});
  return {};
}

// Resolves the user, mounts the mount sources, creates the working directory and locates the files for /etc.
Task<Result<>> Bundles::set_up_files(LivePtr live, const Container& draft, OciInputs& inputs) {
  inputs.rootfs = host_.paths.merged(draft);
  CO_TRYV(ensure_kernel_mount_points(host_, draft));
  CO_TRY(inputs.user, host_.resolve_user_in_root(inputs.rootfs, draft.config.user, draft.host.group_add));
  CO_TRYV(co_await deps_.mounts.set_up(live));
  if (const std::string& dir = draft.config.working_dir; !dir.empty())
    CO_TRYV(host_.layers.make_dir_in_root(inputs.rootfs, dir, host_.id_mapping(draft)));
  // With --network container:X, the container mounts the generated files of X.
  if (!draft.config.network_disabled) {
    const std::string dir = host_.paths.dir(deps_.records.network_owner(draft));
    inputs.hosts_file = dir + "/hosts";
    inputs.hostname_file = dir + "/hostname";
    inputs.resolv_file = dir + "/resolv.conf";
  }
  co_return Result<>{};
}

void Bundles::after_start(const LivePtr& live) {
  const Container& c = live->record;
  if (const auto kind = deps_.conmon_pool.kind_of(c)) deps_.conmon_pool.on_container_started(*kind);
  deps_.etc_files.update_linking_containers(c);
  deps_.logs.start(live);
}

Task<lifecycle::Leftovers> Bundles::roll_back(LivePtr live, Container& draft) {
  fail_pending_attaches(*live);
  co_return co_await release(live, draft);
}

static bool has_network_resources(const Container& c) {
  // An endpoint's index is -1 while it has no interface.
  const auto has_interface = [](const auto& network) { return network.second.index >= 0; };
  return !c.ports.empty() || std::ranges::any_of(c.networks, has_interface);
}

Task<lifecycle::Leftovers> Bundles::tear_down(LivePtr live, Records::Write write) {
  Container draft = live->record;
  const auto leftovers = co_await release(live, draft);
  // The record needs a write only if it listed addresses or ports, which release() has cleared in the draft.
  if (has_network_resources(live->record))
    deps_.records.update_best_effort(
        live, [&draft](Container& record) { copy_network_state(record, draft); }, write);
  co_return leftovers;
}

static Task<void> unmount_rootfs_early(LayerStore& layers, std::string rootfs) {
  (void)co_await layers.unmount_rootfs(std::move(rootfs));  // ContainerMounts::tear_down() reports a failure
}

// Releases the resources of a run or of a failed start: conmon, the runtime's container, the network and the
// mounts. It clears the addresses and ports in `draft`, and leaves storing them to the caller. A failing step
// is logged, and the others still run.
Task<lifecycle::Leftovers> Bundles::release(LivePtr live, Container& draft) {
  using lifecycle::Leftovers;
  deps_.conmon_pool.release(draft.id);
  deps_.conmon_pool.on_container_exited(draft.id);
  const std::string cgroup = cgroup_of(draft);
  const auto removed = co_await host_.runtime.remove(draft.id, cgroup);
  if (!removed)
    log::warn("failed to delete the container from the runtime",
              {{"container", draft.id}, {"error", removed.error().message}});
  // The unmount waits for the disk, and the removal of published ports for an RCU grace period, so they
  // overlap.
  Scope unmount;
  if (live->leases.empty()) unmount.spawn(unmount_rootfs_early(host_.layers, host_.paths.rootfs(draft)));
  co_await deps_.networking.tear_down(draft);
  co_await unmount.join();
  if (draft.host.ipc_mode == "shareable") host_.layers.detach_mounts(host_.paths.shm(draft));
  if (!live->leases.empty()) co_return Leftovers::kUnknown;  // the last lease unmounts
  const bool unmounted = co_await deps_.mounts.tear_down(draft);
  co_return removed.has_value() && unmounted ? Leftovers::kFilesOnly : Leftovers::kUnknown;
}

Task<void> Bundles::prepare_removal(LivePtr live, lifecycle::Leftovers leftovers) {
  // Mounts or network resources may remain, and a file operation such as `docker cp` may still be running.
  if (leftovers != lifecycle::Leftovers::kFilesOnly) {
    co_await deps_.mounts.revoke_leases(live);
    co_await tear_down(live, Records::Write::kDelayed);
  }
  co_await deps_.logs.wait_until_idle(live);
  if (deps_.logs.before_removal) co_await deps_.logs.before_removal(live);
}

Task<lifecycle::Input> Bundles::recover(LivePtr live) {
  Runtime& runtime = host_.runtime;
  const Container& c = live->record;
  if (!is_up(c.state.phase)) co_return co_await clean_up_stopped(live);

  const bool rebooted = !c.state.boot_id.empty() && c.state.boot_id != host_.settings.boot_id;
  const bool has_exited = runtime.recorded_exit(c.id).has_value();
  // A process that has reused the container's PID has a different start time.
  const bool alive = !has_exited && !rebooted && c.state.pid > 0 && c.state.pid_start != 0 &&
                     runtime.process_start_time(c.state.pid) == c.state.pid_start;
  if (alive) co_return co_await reattach(live);

  deps_.logs.start(live);  // processes the output since the last daemon
  const std::string bundle = host_.paths.dir(c);
  const int exit_code = co_await runtime.wait_for_exit_code(c.id, bundle);
  co_return lifecycle::Exited{.exit_code = exit_code,
                              .oom_killed = runtime.was_oom_killed(bundle),
                              .trigger = Trigger::kDaemonStart,
                              .lost_in_reboot = rebooted && !has_exited,
                              .has_no_status = !runtime.recorded_exit(c.id)};
}

// Resumes the networking, exit watch, volume accounting and log processing of a container that is still
// alive.
Task<lifecycle::Input> Bundles::reattach(LivePtr live) {
  Runtime& runtime = host_.runtime;
  const Container& c = live->record;
  co_await deps_.networking.adopt(live);
  // The previous daemon may have died after it recorded the run and before it started the process. Otherwise
  // this fails without any effect.
  if (c.state.phase == Phase::kRunning) (void)co_await runtime.start(c.id);
  runtime.watch_container(c.id, host_.paths.dir(c), c.state.pid);
  deps_.mounts.adopt(c);
  deps_.disks.adopt(live);
  deps_.logs.adopt(live);
  log::info("reattached to a running container", {{"container", c.id}, {"pid", c.state.pid}});
  // A fenced container (execs.h) is frozen too, but does not count as paused.
  const std::string cgroup = cgroup_of(c);
  co_return lifecycle::FoundRunning{runtime.is_frozen(cgroup) &&
                                    (c.state.phase == Phase::kPaused || !runtime.is_fenced(cgroup))};
}

// Releases whatever an interrupted start or teardown has left of a container without a recorded run. A start
// is not recorded until its setup is complete, so every stopped container is torn down.
Task<lifecycle::Input> Bundles::clean_up_stopped(LivePtr live) {
  const Container& c = live->record;
  deps_.logs.finish(live);
  co_await tear_down(live, Records::Write::kImmediate);
  // The conmon of an interrupted start may be about to record the exit of its init process.
  co_await host_.runtime.wait_for_exit_code(c.id, host_.paths.dir(c));
  host_.runtime.clear_exit(c.id);
  co_return lifecycle::FoundStopped{};
}

}  // namespace panal

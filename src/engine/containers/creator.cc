#include "engine/containers/creator.h"

#include "base/log.h"
#include "base/text.h"
#include "engine/containers/container_namespaces.h"
#include "engine/containers/host_masked_paths.h"
#include "engine/containers/image_defaults.h"
#include "engine/containers/random_name.h"
#include "engine/containers/validation.h"

namespace panal {

// Like Docker, this reports the missing command if the request has neither an image nor a command.
static Result<> check_image_specified(const ContainerConfig& config) {
  if (!config.image.empty()) return {};
  const bool has_command =
      (config.cmd && !config.cmd->empty()) || (config.entrypoint && !config.entrypoint->empty());
  return fail(Code::kInvalid, has_command ? "no image specified" : "no command specified");
}

static void set_command(Container& c) {
  std::vector<std::string> args = c.config.entrypoint.value_or(std::vector<std::string>{});
  if (c.config.cmd) args.insert(args.end(), c.config.cmd->begin(), c.config.cmd->end());
  c.path = args.at(0);
  c.args.assign(args.begin() + 1, args.end());
}

static void use_image(Container& c, const NamedImage& named) {
  c.image_id = named.image->id;
  if (named.multi) c.image_index = named.multi->id;
  c.image_ref = c.config.image;
  c.layers = named.image->chain_ids;
}

// Resolves the container's image, records its ID and layers, and merges its configuration into the
// container's.
static Result<> apply_image(const ImageCatalog& catalog, Container& c,
                            const std::optional<ImagePlatform>& platform) {
  TRYV(check_image_specified(c.config));
  const std::string reference = c.image_id.empty() ? c.config.image : c.image_id;
  // A task's image is also found by its digest alone, because the tag may have moved to another image.
  TRY(NamedImage named, c.managed_by_swarm ? catalog.resolve_content(reference) : catalog.resolve(reference));
  if (platform) named = catalog.select_platform(named, *platform).value_or(named);
  use_image(c, named);
  return merge_image_config(c.config, *named.image);
}

// Fills in `c.networks` from the requested endpoints or the network mode, without allocating anything. As in
// Docker, a missing network fails only the start.
static Result<> choose_networks(const Networks& networks, Container& c,
                                std::map<std::string, Endpoint> endpoints) {
  if (c.host.network_mode == "default") c.host.network_mode = "bridge";
  const std::string& mode = c.host.network_mode;
  if (c.config.network_disabled) return {};
  // The network mode names the container's network only if the request lists no endpoints.
  if (endpoints.empty() && !joins_network(c) && mode != "host" && mode != "none") {
    const auto primary = networks.find(mode);
    c.networks[primary ? (*primary)->name : mode] = {};
  }
  for (auto& [reference, endpoint] : endpoints) {
    const std::string name = reference == "default" ? "bridge" : reference;
    TRYV(normalize_endpoint(endpoint));
    const Network* network = networks.find(name).value_or(nullptr);
    // The endpoint is kept under the requested name, because the network may exist by the start.
    if (!network) {
      if (networks.registry().is_disabled(name)) {
        // The default bridge's restrictions apply even while it is disabled.
        Network disabled;
        disabled.name = name;
        TRYV(check_endpoint_on(disabled, endpoint));
      }
      c.networks[name] = std::move(endpoint);
      continue;
    }
    // The agent builds a task's endpoints, so the restrictions on a user's options do not apply to them.
    if (!c.managed_by_swarm) TRYV(check_endpoint_on(*network, endpoint));
    if (network->pools.empty()) {  // host and none have no endpoints
      // A request may list either of them only if it is also the network mode.
      if (network->name == mode) continue;
      return fail(Code::kForbidden, "container cannot be connected to network " + network->name);
    }
    // The endpoint has no interface until the start.
    endpoint.index = -1;
    endpoint.network_id = network->id;
    c.networks[network->name] = std::move(endpoint);
  }
  return {};
}

static void choose_hostname(HostFiles& files, Container& c) {
  if (c.config.hostname.empty() && network_mode(c) == "host")
    c.config.hostname = trim(files.read_file("/proc/sys/kernel/hostname", 256).value_or(""));
  if (c.config.hostname.empty()) c.config.hostname = c.id.substr(0, 12);
  c.hostname = c.config.hostname;
}

Task<Result<CreateResult>> ContainerCreator::create(std::string name, ContainerConfig config, HostConfig host,
                                                    std::map<std::string, Endpoint> endpoints,
                                                    ContainerOrigin origin,
                                                    std::optional<ImagePlatform> platform,
                                                    std::string image_id) {
  Records& records = deps_.records;
  Container c;
  c.image_id = std::move(image_id);
  c.name = name.starts_with('/') ? name.substr(1) : name;
  c.config = std::move(config);
  c.host = std::move(host);
  c.created = host_.loop.wall_now();
  c.managed_by_swarm = origin == ContainerOrigin::kSwarm;
  c.is_build_step = origin == ContainerOrigin::kBuild;
  c.is_system = origin == ContainerOrigin::kSystem;

  // Nothing suspends until the name is reserved and the layers are pinned.
  if (!c.name.empty()) CO_TRYV(check_container_name(c.name));
  CO_TRYV(records.check_name_free(c.name));
  std::vector<std::string> warnings;
  CO_TRYV(configure(c, platform, warnings));
  if (c.name.empty())
    c.name = random_name(host_.entropy,
                         [&](const std::string& candidate) { return !records.check_name_free(candidate); });
  CO_TRYV(choose_networks(deps_.networks, c, std::move(endpoints)));
  CO_TRY(const ConmonKind kind, deps_.conmon_pool.kind_of(c));
  c.id = deps_.conmon_pool.new_container_id(kind);
  choose_hostname(host_.files, c);
  records.reserve_name(c);
  const Images::Pin pin(deps_.images, c.layers);

  const auto live = co_await store(c, kind);
  if (!live) {
    co_await roll_back(c);
    co_return fail(live.error());
  }
  deps_.events.emit(c, "create");
  CO_TRYV(co_await records.sync(*live));
  co_return CreateResult{c.id, std::move(warnings)};
}

// Applies the daemon's defaults, validates the request, merges the image's configuration and sets the
// command.
Result<> ContainerCreator::configure(Container& c, const std::optional<ImagePlatform>& platform,
                                     std::vector<std::string>& warnings) {
  const ContainerSettings& settings = host_.settings;
  apply_defaults(c.host, settings.defaults, *settings.default_runtime);
  // HAProxy rejects its configuration if a default limit leaves it too few files for its connections.
  if (c.is_system) c.host.ulimits.clear();
  TRYV(validate_container(c.config, c.host, settings.machine));
  TRYV(check_user_namespace_options(c.host, settings.ids));
  // The proxy of the HTTP ingress has no image. Its program is mounted from the host.
  if (!c.is_system) TRYV(apply_image(deps_.images.catalog(), c, platform));

  // The warnings are also logged, because no client receives those of a swarm task.
  warnings = discard_unsupported_limits(c.host, settings.machine, settings.cgroup_v2);
  for (const auto& warning : warnings) log::warn(warning, {{"container", c.name}});

  if (!c.config.working_dir.empty()) c.config.working_dir = clean_absolute_path(c.config.working_dir);
  set_command(c);
  fill_host_defaults(c.host);
  if (c.host.init.value_or(settings.defaults.init) && !host_.files.exists(settings.init_path))
    return fail(
        Code::kInvalid,
        "--init requires " + settings.init_path +
            ", which is missing: install the tini package, or tini-static if that is a separate package");
  return {};
}

// Fills in Docker's fixed defaults. Those from the daemon's settings come from apply_defaults().
void ContainerCreator::fill_host_defaults(HostConfig& host) {
  if (host.network_mode.empty()) host.network_mode = "default";
  if (host.restart_policy.name.empty()) host.restart_policy.name = "no";
  if (masked_paths_.empty()) masked_paths_ = host_masked_paths(host_.files, "/sys/devices/system/cpu");
  if (!host.privileged && !host.masked_paths) host.masked_paths = masked_paths_;
  if (!host.privileged && !host.readonly_paths) host.readonly_paths = default_readonly_paths();
  // A PID limit of 0 or less means none. The swap limit includes the memory, and defaults to twice its limit.
  if (host.pids_limit.value_or(1) <= 0) host.pids_limit.reset();
  if (host.memory > 0 && host.memory_swap == 0) host.memory_swap = host.memory * 2;
}

// Applies --storage-opt size to the writable layer.
static Result<> apply_storage_quota(const ContainerHost& host, const Container& c) {
  for (const auto& [key, value] : c.host.storage_opt) {
    if (key != "size") return fail(Code::kInvalid, "StorageOpt: unknown option " + key);
    const auto size = parse_bytes(value);
    if (!size || *size < 0) return fail(Code::kInvalid, "StorageOpt: invalid size: '" + value + "'");
    TRYV(host.files.make_dirs(host.paths.rootfs(c), 0710));
    const auto limited = host.settings.set_quota(host.paths.rootfs(c), *size);
    if (!limited && limited.error().code == Code::kUnsupported)
      return fail(
          Code::kInvalid,
          "StorageOpt: --storage-opt is supported only for overlay over xfs with 'pquota' mount option, "
          "or ext4 with 'prjquota'");
    TRYV(limited);
  }
  return {};
}

// Creates the volumes and the directory of `c`, and writes its record. After a failure, call roll_back().
Task<Result<LivePtr>> ContainerCreator::store(Container& c, const ConmonKind& kind) {
  CO_TRYV(resolve_namespace_references(deps_.records, c.host));
  CO_TRYV(deps_.links.resolve(c));
  CO_TRYV(co_await deps_.mount_resolver.resolve(c));
  CO_TRY(const LivePtr live, make_live(c));
  // conmon begins to load before the record is written, for the start that usually follows.
  deps_.conmon_pool.on_container_created(c.id, kind);
  CO_TRYV(deps_.records.add(live));
  co_return live;
}

// Pins the container's layers and creates its directory.
Result<LivePtr> ContainerCreator::make_live(const Container& c) {
  auto live = std::make_shared<LiveContainer>(c);
  live->layer_pin = std::make_unique<Images::Pin>(deps_.images, all_layers(c));
  TRYV(host_.ensure_container_dir(c));
  TRYV(apply_storage_quota(host_, c));
  return live;
}

// Docker keeps an endpoint on host and none, whereas Panal has only the network mode.
static Result<> adopt_endpoints(const Networks& networks, Container& c) {
  if (c.host.network_mode == "default") c.host.network_mode = "bridge";
  c.left_none_network = c.host.network_mode == "none" && !c.networks.contains("none");
  std::erase_if(c.networks, [](const auto& entry) { return entry.first == "host" || entry.first == "none"; });
  for (auto& [name, endpoint] : c.networks) {
    TRYV(normalize_endpoint(endpoint));
    if (const auto network = networks.find(name)) endpoint.network_id = (*network)->id;
  }
  return {};
}

Task<Result<>> ContainerCreator::import(Container c) {
  Records& records = deps_.records;
  CO_TRYV(validate_imported_container(c, host_.settings.machine.apparmor));
  if (records.get(c.id)) co_return fail(Code::kConflict, "container " + c.id + " already exists");
  CO_TRYV(records.check_name_free(c.name));
  CO_TRY(const NamedImage named, deps_.images.catalog().resolve(c.image_id));
  use_image(c, named);
  remove_reserved_labels_of(*named.image, c.config);
  apply_defaults(c.host, host_.settings.defaults, *host_.settings.default_runtime);
  fill_host_defaults(c.host);
  CO_TRYV(deps_.conmon_pool.kind_of(c));
  CO_TRYV(adopt_endpoints(deps_.networks, c));
  choose_hostname(host_.files, c);
  records.reserve_name(c);
  const Images::Pin pin(deps_.images, c.layers);

  const auto store_imported = [&]() -> Task<Result<>> {
    CO_TRYV(co_await deps_.mount_resolver.resolve_imported(c));
    CO_TRY(const LivePtr live, make_live(c));
    co_return records.add(live);
  };
  const auto stored = co_await store_imported();
  if (stored)
    deps_.events.emit(c, "create");
  else
    co_await roll_back(c);
  co_return stored;
}

// Undoes a failed store(): releases the name, and removes the idle conmon, the directory and the anonymous
// volumes.
Task<void> ContainerCreator::roll_back(const Container& c) {
  deps_.records.release_name(c);
  deps_.conmon_pool.release(c.id);
  co_await host_.runtime.wait_for_conmon_exit(c.id);
  (void)host_.files.remove_tree(host_.paths.dir(c));  // the next daemon removes what remains
  co_await deps_.mount_resolver.roll_back(c);
}

}  // namespace panal

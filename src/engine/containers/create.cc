// Creates a container: reserves its name, merges the image's configuration, and selects its networks.
#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/path.h"
#include "base/text.h"
#include "engine/containers/containers.h"
#include "engine/containers/masked_paths.h"
#include "engine/containers/mount_id.h"
#include "engine/containers/random_name.h"
#include "image/reference.h"

namespace panal {

// Compose omits the protocol of a port and the image includes it, so the keys are normalized before merging.
static void merge_ports(ContainerConfig& config, const ContainerConfig& base) {
  for (const auto& [port, nothing] : std::exchange(config.exposed_ports, base.exposed_ports))
    config.exposed_ports.try_emplace(port.contains('/') ? port : port + "/tcp");
}

Result<> merge_image_config(ContainerConfig& config, const Image& image) {
  const ContainerConfig& base = image.config;
  if (config.user.empty()) config.user = base.user;
  if (config.working_dir.empty()) config.working_dir = base.working_dir;
  if (config.stop_signal.empty()) config.stop_signal = base.stop_signal;
  if (!config.stop_timeout) config.stop_timeout = base.stop_timeout;
  const auto name_of = [](const std::string& e) { return std::string_view(e).substr(0, e.find('=')); };
  const size_t user_values = config.env.size();
  for (const auto& e : base.env)  // a name without a value counts, too: it unsets the variable
    if (std::none_of(config.env.begin(), config.env.begin() + static_cast<ptrdiff_t>(user_values),
                     [&](const std::string& user_entry) { return name_of(user_entry) == name_of(e); }))
      config.env.push_back(e);
  for (const auto& [key, value] : base.labels) config.labels.try_emplace(key, value);
  for (const auto& [path, nothing] : base.volumes) config.volumes.try_emplace(path);
  merge_ports(config, base);
  // A user's entrypoint also drops the image's command. Both [""] and [] reset the image's entrypoint, but
  // only [] keeps the image's command.
  if (!config.entrypoint || config.entrypoint->empty()) {
    if (!config.cmd || config.cmd->empty()) config.cmd = base.cmd;
    if (!config.entrypoint) config.entrypoint = base.entrypoint;
  } else if (config.entrypoint->size() == 1 && (*config.entrypoint)[0].empty()) {
    config.entrypoint = std::nullopt;
  }
  if (!config.healthcheck || config.healthcheck->test.empty()) {
    const HealthConfig user_values = config.healthcheck.value_or(HealthConfig{});
    config.healthcheck = base.healthcheck;
    if (config.healthcheck) {
      if (user_values.interval) config.healthcheck->interval = user_values.interval;
      if (user_values.timeout) config.healthcheck->timeout = user_values.timeout;
      if (user_values.retries) config.healthcheck->retries = user_values.retries;
      if (user_values.start_period) config.healthcheck->start_period = user_values.start_period;
      if (user_values.start_interval) config.healthcheck->start_interval = user_values.start_interval;
    }
  }
  if ((!config.cmd || config.cmd->empty()) && (!config.entrypoint || config.entrypoint->empty()))
    return fail(Code::kInvalid, "no command specified");
  return {};
}

static void fill_defaults(HostConfig& host) {
  if (host.network_mode.empty()) host.network_mode = "default";
  if (host.restart_policy.name.empty()) host.restart_policy.name = "no";
  static const std::vector<std::string> masked_paths = host_masked_paths("/sys/devices/system/cpu");
  if (!host.privileged && !host.masked_paths) host.masked_paths = masked_paths;
  if (!host.privileged && !host.readonly_paths) host.readonly_paths = default_readonly_paths();
  if (host.pids_limit.value_or(1) <= 0) host.pids_limit.reset();
  if (host.memory > 0 && host.memory_swap == 0) host.memory_swap = host.memory * 2;
}

// The warnings are also logged, because no client receives those of a swarm task.
static std::vector<std::string> discard_and_log_limits(HostConfig& host, const HostFeatures& machine,
                                                       bool cgroup_v2, const std::string& name) {
  auto warnings = discard_unsupported_limits(host, machine, cgroup_v2);
  for (const auto& warning : warnings) log::warn("msg=\"{}\" container={}", warning, name);
  return warnings;
}

static void set_command(Container& c, ContainerConfig& config) {
  if (!config.working_dir.empty()) config.working_dir = "/" + clean_path(config.working_dir);
  std::vector<std::string> args;
  if (config.entrypoint) args = *config.entrypoint;
  if (config.cmd) args.insert(args.end(), config.cmd->begin(), config.cmd->end());
  c.path = args.at(0);
  c.args.assign(args.begin() + 1, args.end());
}

static Result<> check_image_specified(const ContainerConfig& config) {
  if (!config.image.empty()) return {};
  const bool has_command =
      (config.cmd && !config.cmd->empty()) || (config.entrypoint && !config.entrypoint->empty());
  return fail(Code::kInvalid, has_command ? "no image specified" : "no command specified");
}

static void fill_hostname(Container& c) {
  if (c.config.hostname.empty() && network_mode(c) == "host")
    c.config.hostname = trim(read_file("/proc/sys/kernel/hostname", 256).value_or(""));
  if (c.config.hostname.empty()) c.config.hostname = c.id.substr(0, 12);
  c.hostname = c.config.hostname;
}

Result<> Containers::choose_networks(Container& c, std::map<std::string, Endpoint> endpoints,
                                     Creator creator) const {
  const std::string mode = c.host.network_mode == "default" ? "bridge" : c.host.network_mode;
  if (c.config.network_disabled) endpoints.clear();
  // The network mode names the container's network only if the request lists no endpoints.
  if (endpoints.empty() && !c.config.network_disabled && !mode.starts_with("container:") && mode != "host" &&
      mode != "none") {
    auto primary = networks_.find(mode);
    c.networks[primary ? (*primary)->name : mode] =
        {};  // as in Docker, a missing network fails only the start
  }
  for (auto& [network, endpoint] : endpoints) {
    const std::string key = network == "default" ? "bridge" : network;
    TRYV(check_endpoint(endpoint));
    auto named = networks_.find(key);
    if (!named) {
      if (networks_.is_disabled(key)) {
        Network disabled;
        disabled.name = key;
        TRYV(check_endpoint_on(disabled, endpoint));
      }
      c.networks[key] = std::move(endpoint);
      continue;
    }
    const Network* n = *named;
    if (creator != Creator::kSwarm) TRYV(check_endpoint_on(*n, endpoint));
    if (n->pools.empty()) {
      if (n->name == mode) continue;
      return fail(Code::kForbidden, "container cannot be connected to network " + n->name);
    }
    endpoint.index = -1;
    endpoint.network_id = n->id;
    c.networks[n->name] = std::move(endpoint);
  }
  c.host.network_mode = mode;
  return {};
}

// Replaces "container:NAME" with "container:ID", because the name may later belong to another container. As
// in Docker, a missing network container is an error only at the start.
static Result<> resolve_shared_namespaces(HostConfig& host, const Containers& containers) {
  static constexpr std::string_view kPrefix = "container:";
  for (std::string* mode : {&host.pid_mode, &host.ipc_mode, &host.network_mode}) {
    if (!mode->starts_with(kPrefix)) continue;
    const auto other = containers.find(mode->substr(kPrefix.size()));
    if (other)
      *mode = std::string(kPrefix) + (*other)->record.id;
    else if (mode != &host.network_mode)
      return fail(Code::kInvalid, other.error().message);
  }
  return {};
}

// Applies --storage-opt size to the writable layer.
static Result<> apply_storage_quota(const Container& c, const std::string& root,
                                    const SetDirectoryQuota& set_quota) {
  for (const auto& [key, value] : c.host.storage_opt) {
    if (key != "size") return fail(Code::kInvalid, "StorageOpt: unknown option " + key);
    const auto size = parse_bytes(value);
    if (!size || *size < 0) return fail(Code::kInvalid, "StorageOpt: invalid size: '" + value + "'");
    TRYV(make_dirs(root, 0710));
    const auto limited = set_quota(root, *size);
    if (!limited && limited.error().code == Code::kUnsupported)
      return fail(
          Code::kInvalid,
          "StorageOpt: --storage-opt is supported only for overlay over xfs with 'pquota' mount option, "
          "or ext4 with 'prjquota'");
    TRYV(limited);
  }
  return {};
}

Task<void> Containers::roll_back_create(const Container& c) {
  names_.erase(c.name);
  (void)conmon_pool_.release(c.id);
  co_await runtime_.wait_for_conmon_exit(c.id);
  (void)remove_tree(dir(c));
  std::vector<std::string> created_volumes;
  for (const auto& [name, v] : volumes_.all())
    if (v.owner_container == c.id) created_volumes.push_back(name);
  for (const auto& name : created_volumes) (void)co_await volumes_.remove(name, true);
}

Task<Result<CreateResult>> Containers::create(std::string name, ContainerConfig config, HostConfig host,
                                              std::map<std::string, Endpoint> endpoints, Creator creator) {
  if (name.starts_with('/')) name = name.substr(1);
  if (!name.empty() && !is_valid_name(name))
    co_return fail(Code::kInvalid,
                   "Invalid container name (" + name + "), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed");
  const auto check_name_free = [&]() -> Result<> {
    if (auto it = names_.find(name); it != names_.end())
      return fail(Code::kConflict,
                  "Conflict. The container name \"/" + name + "\" is already in use by container \"" +
                      it->second +
                      "\". You have to remove (or rename) that container to be able to reuse that name.");
    return {};
  };
  CO_TRYV(check_name_free());
  apply_defaults(host, settings_.defaults, *settings_.default_runtime);
  CO_TRYV(validate_container(config, host, settings_.machine));
  CO_TRYV(check_user_namespace_options(host, settings_.ids));
  CO_TRYV(check_image_specified(config));
  CO_TRY(const Image* found,
         creator == Creator::kSwarm ? images_.find_content(config.image) : images_.find(config.image));
  const Image image = *found;
  CreateResult result;
  Container c;
  result.warnings = discard_and_log_limits(host, settings_.machine, settings_.cgroup_v2, name);
  c.image_id = image.id;
  c.image_ref = config.image;
  c.created = loop_.wall_now();
  c.managed_by_swarm = creator == Creator::kSwarm;
  c.is_build_step = creator == Creator::kBuild;
  CO_TRYV(merge_image_config(config, image));
  if (name.empty()) name = random_name(entropy_, [this](const std::string& n) { return names_.contains(n); });
  c.name = name;
  c.layers = image.chain_ids;
  const Images::Pin pin(images_, c.layers);
  set_command(c, config);
  fill_defaults(host);
  if (host.init.value_or(settings_.defaults.init) && !exists(settings_.init_path))
    co_return fail(Code::kInvalid,
                   "--init requires " + settings_.init_path + ", which is missing: install the tini package");
  c.config = std::move(config);
  c.host = std::move(host);
  CO_TRYV(choose_networks(c, std::move(endpoints), creator));
  CO_TRYV(check_name_free());
  CO_TRY(const ConmonKind kind, conmon_kind(c, uses_user_namespace(c), *settings_.runtimes));
  result.id = c.id = conmon_pool_.new_container_id(kind);
  fill_hostname(c);
  names_[c.name] = c.id;
  LivePtr live;
  auto finish = [&]() -> Task<Result<>> {
    CO_TRYV(resolve_shared_namespaces(c.host, *this));
    CO_TRYV(resolve_links(c));
    CO_TRYV(co_await resolve_mounts(c));
    live = std::make_shared<LiveContainer>(c);
    live->layer_pin = std::make_unique<Images::Pin>(images_, all_layers(c));
    CO_TRYV(make_dirs(dir(c), 0710));
    CO_TRYV(ensure_mount_id(dir(c), c.id));
    CO_TRYV(apply_storage_quota(c, rootfs(c), settings_.set_quota));
    conmon_pool_.on_container_created(c.id, kind);
    co_return records_.add(live);
  };
  if (auto result = co_await finish(); !result) {
    co_await roll_back_create(c);
    co_return std::unexpected(result.error());
  }
  containers_[c.id] = live;
  emit_event(c, "create");
  CO_TRYV(co_await records_.sync(live));
  co_return result;
}

}  // namespace panal

// The entry point and composition root of panald. It parses the options, constructs the adapters and
// components, and runs the daemon.
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <cstdio>
#include <filesystem>

#include "agent/task_executor.h"
#include "base/log.h"
#include "base/text.h"
#include "base/version.h"
#include "builder/buildkit/server.h"
#include "daemon/cgroup_view.h"
#include "daemon/components.h"
#include "daemon/config/service_devices.h"
#include "daemon/config/setting_table.h"
#include "daemon/daemon.h"
#include "daemon/data_root_records.h"
#include "daemon/docker_leftovers.h"
#include "daemon/docker_paths.h"
#include "daemon/git_services.h"
#include "daemon/host_facts.h"
#include "daemon/idle_memory.h"
#include "daemon/kernel_entropy.h"
#include "daemon/migration_commands.h"
#include "daemon/project_services.h"
#include "daemon/recovery_services.h"
#include "daemon/root_directories.h"
#include "daemon/security_profiles.h"
#include "daemon/system_info.h"
#include "daemon/upgrade_routes.h"
#include "daemon/userns_remap.h"
#include "engine/disk/disk_usage.h"
#include "node/image_gc/image_collector.h"
#include "node/swarm_node.h"
#include "sys/crun/crun_runtime.h"
#include "sys/disk/directory_quota.h"
#include "sys/disk/file_vault.h"
#include "sys/disk/inotify.h"
#include "sys/disk/linux_host_files.h"
#include "sys/disk/posix_files.h"
#include "sys/disk/raft_files.h"
#include "sys/disk/sqlite_database.h"
#include "sys/firewall/options.h"
#include "sys/http/fetch_client.h"
#include "sys/http/server.h"
#include "sys/layers/confined_files.h"
#include "sys/layers/disk_layer_store.h"
#include "sys/log/log_sink.h"
#include "sys/log/write_notifier.h"
#include "sys/loop/unix_listener.h"
#include "sys/network/linux_network.h"
#include "sys/process/find_program.h"
#include "sys/process/git_cli.h"
#include "sys/raft/libraft_core.h"
#include "sys/rpc/grpc_transport.h"
#include "sys/rpc/grpc_wire.h"
#include "sys/tls/openssl_crypto.h"

namespace panal {
namespace {

// Reads the default seccomp profile, and adds it to the security options in `info`.
Result<SeccompProfiles> prepare_seccomp(const DaemonOptions& options, SystemInfo& info) {
  TRY(SeccompProfiles seccomp,
      read_seccomp_default(options.seccomp_profile, kernel_architecture(), info.kernel_version));
  info.security_options.push_back("name=seccomp,profile=" + options.seccomp_profile);
  return seccomp;
}

HostFeatures supported_limits(const SystemInfo& info) {
  HostFeatures limits = detect_host_features(info.cpus);
  limits.memory = info.memory_limit;
  limits.swap = info.swap_limit;
  limits.cpu_shares = info.cpu_shares;
  limits.cpu_quota = info.cpu_quota;
  limits.cpuset = info.cpu_set;
  limits.pids = info.pids_limit;
  return limits;
}

// Adds AppArmor to the security options if the default profile is available. Warns if the host has AppArmor
// but the profile is not available.
void report_apparmor(const HostFeatures& limits, SystemInfo& info) {
  if (limits.apparmor_default) {
    info.security_options.push_back("name=apparmor");
  } else if (limits.apparmor) {
    info.warnings.push_back(
        "WARNING: containers have no AppArmor profile: install the apparmor package and restart the daemon");
    log::warn("containers have no AppArmor profile: apparmor_parser is missing");
  }
}

// Raises the soft limit of open files, because every attached client, log reader and exec uses descriptors.
// The runtime restores the original limit for containers.
void raise_file_limit() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < files.rlim_max) {
    // 1048576 is the kernel's default for fs.nr_open.
    files.rlim_cur = std::min<rlim_t>(files.rlim_max, 1048576);
    (void)::setrlimit(RLIMIT_NOFILE, &files);  // The daemon also works with the lower limit.
  }
}

RegistryOptions registry_options(const DaemonOptions& options) {
  return {.registry_mirrors = options.registry_mirrors,
          .insecure_registries = options.insecure_registries,
          .max_concurrent_downloads = options.max_concurrent_downloads,
          .max_concurrent_uploads = options.max_concurrent_uploads,
          .max_download_attempts = options.max_download_attempts};
}

NetworksOptions network_settings(const DaemonOptions& options) {
  NetworksOptions out{.namespaces = options.exec_root + "/netns", .host_resolver = host_resolver};
  NetworkDefaults& defaults = out.defaults;
  defaults.bridge = options.bridge != "none";
  defaults.bip = options.bip;
  defaults.fixed_cidr = options.fixed_cidr;
  defaults.ipv6 = options.ipv6;
  defaults.fixed_cidr6 = options.fixed_cidr_v6;
  defaults.host_ip = options.ip;
  defaults.host_gateways = options.host_gateway_ips;
  defaults.mtu = options.mtu;
  defaults.icc = options.icc;
  defaults.masquerade = options.ip_masq;
  defaults.allow_direct_routing = options.allow_direct_routing;
  defaults.resolv.servers = options.dns;
  defaults.driver_options = options.default_network_opts;
  // Configured address pools replace the built-in ones.
  if (options.default_address_pools.empty()) return out;
  defaults.pools.clear();
  for (const auto& pool : options.default_address_pools)
    defaults.pools.push_back({*parse_subnet(pool.base), pool.size});
  return out;
}

ContainerDefaults container_defaults(const DaemonOptions& options, bool cgroup_v2) {
  ContainerDefaults defaults;
  defaults.log = {options.log_driver, options.log_opts};
  defaults.ulimits = options.default_ulimits;
  defaults.shm_size_bytes = options.default_shm_size;
  defaults.ipc_mode = options.default_ipc_mode;
  defaults.cgroup_parent = options.cgroup_parent;
  if (cgroup_v2) defaults.cgroupns_mode = "private";
  if (!options.default_cgroupns_mode.empty()) defaults.cgroupns_mode = options.default_cgroupns_mode;
  // On cgroup v1, a privileged container defaults to the host's cgroup namespace whatever the setting.
  if (cgroup_v2) defaults.privileged_cgroupns_mode = defaults.cgroupns_mode;
  defaults.init = options.init;
  defaults.no_new_privileges = options.no_new_privileges;
  defaults.dns_options = options.dns_opts;
  defaults.dns_search = options.dns_search;
  return defaults;
}

// Adds user namespace remapping and private cgroup namespaces to the security options, if they are enabled.
void report_namespaces(const IdMap& ids, const ContainerDefaults& defaults, SystemInfo& info) {
  if (!ids.empty()) info.security_options.push_back("name=userns");
  if (defaults.cgroupns_mode == "private") info.security_options.push_back("name=cgroupns");
}

// The daemon's download processes read the proxy settings from the environment. Lower-case variables take
// precedence there, so they are removed.
void export_proxy_variables(const DaemonOptions& options) {
  for (const auto& [name, value] : {std::pair{"HTTP_PROXY", options.http_proxy},
                                    {"HTTPS_PROXY", options.https_proxy},
                                    {"NO_PROXY", options.no_proxy}}) {
    if (value.empty()) continue;
    ::unsetenv(lower(name).c_str());
    ::setenv(name, value.c_str(), 1);
  }
}

// Logs the warnings and exports the proxy settings. It may also unmount directories below /var/lib/docker,
// and change `options.data_root` to a subdirectory.
void apply_to_process(DaemonOptions& options) {
  for (auto& warning : docker_config_warnings(options)) options.warnings.push_back(std::move(warning));
  if (auto warning = edited_docker_config_warning(options); !warning.empty())
    options.warnings.push_back(std::move(warning));
  for (const auto& warning : options.warnings) log::warn("ignoring a setting", {{"setting", warning}});
  export_proxy_variables(options);
  release_docker_mounts_for(options.data_root);
  options.data_root = resolve_data_root(options.data_root);
}

// Reconciles the mounts below /var/lib/docker, and prepares the cgroup mounts for the runtime. With hybrid
// cgroups, the daemon may move to its own mount namespace. The mounts below /var/lib/docker are needed both
// there and in the host's namespace.
Result<> prepare_mounts(const DaemonOptions& options) {
  const auto mount_namespace = [] { return std::filesystem::read_symlink("/proc/self/ns/mnt"); };
  const auto host_namespace = mount_namespace();
  reconcile_docker_mounts(options);
  TRYV(prepare_cgroup_view(options.data_root + "/containers"));
  if (mount_namespace() != host_namespace) reconcile_docker_mounts(options);
  return {};
}

// Sets up the environment, the root directories and the mounts. It must run before any thread starts. The
// caller must keep the returned locks while the daemon runs.
Result<InstanceLocks> prepare_process(DaemonOptions& options) {
  TRYV(use_pinned_data_root(options));
  if (has_data_root_vanished(options))
    return fail(Code::kNotFound, "the data root " + options.data_root +
                                     " has vanished: mount its file system, or remove " + kLastDataRootFile +
                                     " to start without its data");
  apply_to_process(options);
  TRYV(make_root_directories(options.data_root, options.exec_root));
  TRY(InstanceLocks locks, acquire_instance_locks(options));
  TRYV(prepare_mounts(options));
  return locks;
}

Result<std::unique_ptr<Database>> open_node_database(AsioLoop& loop, const DaemonOptions& options) {
  TRY(auto db, open_database(loop, options.data_root + "/node.db"));
  record_data_root(options);
  // This must follow the creation of node.db, or resolve_data_root() would mistake the directory for
  // Docker's.
  link_layer_database(options.data_root);
  return db;
}

// With userns-remap, this also prepares the layers and the directory of root file systems for the remapped
// IDs.
Result<> open_layers(DiskLayerStore& layers, const IdMap& ids, const std::string& exec_root) {
  TRYV(layers.open());
  TRYV(layers.map_ids(ids, exec_root + "/idmap"));
  return make_mapped_roots(exec_root + "/roots", ids);
}

// Implements --remove-firewall-rules. It fails while a daemon holds the exec root's lock, because that daemon
// would restore the rules immediately.
Result<> remove_rules_of_stopped_daemon(const DaemonOptions& options) {
  Fd lock;
  if (exists(options.exec_root)) {
    TRY(lock, lock_exec_root(options.exec_root));
  }
  TRYV(remove_floating_addresses());
  return remove_firewall_rules(options.exec_root);
}

// Also adds the security options and their warnings to `info`. The result points into `options`, so that a
// reload changes the runtimes.
Result<ContainerSettings> prepare_container_settings(AsioLoop& loop, const DaemonOptions& options,
                                                     const IdMap& ids, SystemInfo& info) {
  const HostFeatures limits = supported_limits(info);
  const ContainerDefaults defaults = container_defaults(options, info.cgroup_v2);
  report_apparmor(limits, info);
  TRY(SeccompProfiles seccomp, prepare_seccomp(options, info));
  report_namespaces(ids, defaults, info);
  const OpenLogSink open_sink = std::bind_front(open_log_sink, std::ref(loop));
  return ContainerSettings{
      .containers_dir = options.data_root + "/containers",
      .init_layers_dir = options.data_root + "/init-layers",
      .volumes_view = docker_volumes_view(options.data_root),
      .boot_id = boot_id(),
      .execs_dir = options.exec_root + "/execs",
      .init_path = required_program_path("tini-static"),
      .cgroup_v2 = info.cgroup_v2,
      .machine = limits,
      .seccomp = std::move(seccomp),
      .defaults = defaults,
      .runtimes = &options.runtime_programs,
      .default_runtime = &options.default_runtime,
      .log = {info.node_name, make_write_notifier(loop), open_sink},
      .load_apparmor_profile =
          [&loop](std::string profile) { return ensure_apparmor_profile(loop, std::move(profile)); },
      .ids = ids,
      .mapped_roots_dir = options.exec_root + "/roots",
      .mapped_namespace = options.exec_root + "/idmap/user",
      .device_drivers = find_device_drivers(options),
      .set_quota = set_directory_quota};
}

// Pulls and pushes images through one registry client.
struct RegistryServices {
  RegistryServices(AsioLoop& loop, FetchClient& http, const DaemonOptions& options, Images& images,
                   DiskLayerStore& layers, Events& events)
      : client(loop, http, registry_options(options)),
        pull(loop, client, images, layers, events),
        push(loop, client, images, layers, events) {
    client.sha256 = [&layers](std::string_view text) { return layers.sha256(text); };
  }
  RegistryClient client;
  ImagePuller pull;
  ImagePusher push;
};

// The classic builder and the BuildKit server, which share one Builder.
struct BuildServices {
  BuildServices(AsioLoop& loop, const BuildDeps& deps, ImagePusher& push, Networks& networks)
      : grpc(loop),
        builder(deps),
        buildkit({loop, grpc, builder, deps.images, deps.pull, push, deps.containers, deps.layers, deps.files,
                  deps.dir, boot_id(), [&networks] { return networks.host_gateways(); },
                  unix_listener_factory(loop)}) {}
  GrpcWire grpc;
  Builder builder;
  BuildKitServer buildkit;
};

TransportKind default_transport(const DaemonOptions& options) {
  TransportKind kind = TransportKind::kPlain;
  CHECK(from_name(options.swarm_transport, kind));  // The options have been validated.
  return kind;
}

NodeDescription describe_node(const SystemInfo& info) {
  NodeDescription out;
  out.hostname = info.node_name;
  out.machine_id = info.id;
  out.architecture = info.architecture;
  out.variant = cpu_variant(info);
  out.engine_version = kVersion;
  out.nano_cpus = info.cpus * 1'000'000'000LL;
  out.memory_bytes = info.memory_bytes;
  out.has_battery = has_battery();
  out.generic_resources = info.generic_resources;
  for (const auto& label : info.labels)
    out.engine_labels[label.substr(0, label.find('='))] = label.substr(label.find('=') + 1);
  return out;
}

// Returns ApiDeps::serve_http, with which the API serves requests that managers forward. The lambda must be a
// coroutine, so that the default arguments of serve_http() live until the connection closes.
ServeHttp make_http_handler(Loop& loop) {
  return [&loop](Stream& stream, std::string remote,
                 const std::function<Task<void>(HttpExchange&)>& handler) -> Task<void> {
    co_await serve_http(stream, std::move(remote), handler, &loop);
  };
}

// Makes the firewall open the ports on which the transport listens, and makes the transport use the tunnel's
// network namespace while there is one.
void connect_transport(GrpcTransport& transport, LinuxNetwork& kernel) {
  transport.on_listening = std::bind_front(&firewall::HostFirewall::set_tcp_ports, &kernel.host_firewall());
  kernel.tunnel().sandbox().on_change = std::bind_front(&GrpcTransport::set_tunnel_namespace, &transport);
}

// Runs the daemon until it stops, and then exits without running destructors. Coroutines may still be waiting
// for containers, which outlive the daemon.
[[noreturn]] void run_and_exit(Daemon& daemon, LinuxNetwork& kernel) {
  const auto result = daemon.run();
  // Removes the default bridge's alternative name docker0. A stopped daemon could not release the name if
  // Docker is installed later.
  kernel.alias_as_docker0("");
  if (!result) std::fprintf(stderr, "panald: %s\n", result.error().message.c_str());
  std::_Exit(result ? 0 : 1);
}

Result<std::string> prepare_secrets_dir(const DaemonOptions& options) {
  std::string dir = options.exec_root + "/secrets";
  TRYV(mount_secrets_tmpfs(dir));
  return dir;
}

void reload_options(NodeDevices& devices, RegistryServices& registry, ClusterVolumes& cluster_volumes,
                    const DaemonOptions& options) {
  devices.set_policy(device_policy(options));
  registry.client.set_options(registry_options(options));
  cluster_volumes.set_options(options);
}

// Constructs all components in the order of their dependencies, and runs the daemon. It returns only if that
// construction fails.
Result<> run(DaemonOptions options) {
  Systemd supervisor = Systemd::from_environment();
  TRY(const InstanceLocks locks, prepare_process(options));

  AsioLoop loop;
  KernelEntropy entropy;
  const std::string program_dir = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  TRY(const IdMap ids, load_userns_remap(options));
  TRY(auto db, open_node_database(loop, options));
  DiskLayerStore layers(loop, entropy, options.data_root, program_dir + "/panal-unpack");
  TRYV(open_layers(layers, ids, options.exec_root));
  ConfinedFiles files(loop, program_dir + "/panal-unpack");
  LinuxNetwork kernel(loop, options.exec_root + "/netns",
                      {.iptables = options.iptables,
                       .ip6tables = options.ip6tables,
                       .ip_forward = options.ip_forward,
                       .ip_forward_no_drop = options.ip_forward_no_drop});
  CrunRuntime runtime(
      loop, {options.exec_root + "/crun", options.exec_root + "/exits", options.exec_root + "/runtimes",
             program_dir + "/panal-slim.so", required_program_path("conmon"), required_program_path("crun")});
  LinuxHostFiles host_files;
  Events events(loop);
  Images images(loop, layers, *db, events, boot_id());
  TRYV(images.load());
  Networks networks(loop, entropy, kernel, *db, events, network_settings(options));
  TRYV(networks.load());
  VolumeStorage storage(loop, entropy, *db, events, layers, host_files, runtime, options, ids);
  TRYV(storage.load());
  SystemInfo info = collect_system_info(options, entropy);
  TRY(auto settings, prepare_container_settings(loop, options, ids, info));
  Containers containers(
      {loop, entropy, runtime, host_files, layers, files, *db, events, images, networks, storage.volumes},
      std::move(settings));
  TRYV(containers.load());

  GrpcTransport transport(loop);
  connect_transport(transport, kernel);
  const auto crypto = make_openssl_crypto();
  ImagePeers peers(loop, transport, images, layers);
  TRY(const std::string secrets_dir, prepare_secrets_dir(options));
  FetchClient http(loop, entropy, program_dir + "/panal-unpack", options.exec_root + "/fetch");
  RegistryServices registry(loop, http, options, images, layers, events);
  peers.pull = std::bind_front(&ImagePuller::pull_for_task, &registry.pull);
  GitCli repositories(loop);
  BuildServices build_services(loop,
                               {loop, entropy, containers, images, registry.pull, peers, layers, files, http,
                                repositories, options.data_root + "/builds"},
                               registry.push, networks);
  const auto device_watch = make_directory_watch(loop);
  NodeDevices devices({loop, host_files, *device_watch, containers, options.cdi_spec_dirs},
                      device_policy(options));
  TaskExecutor executor({loop, containers, networks, kernel.path_prober(), kernel.interface_mtus(),
                         kernel.packet_filters(), peers, devices, storage.plugins, describe_node(info),
                         secrets_dir, ids});
  ClusterVolumes cluster_volumes(loop, entropy, transport, events, containers, storage, options,
                                 program_dir + "/panal-unpack", ids);
  HttpIngressServices ingress(loop, *db, containers, images, networks, kernel.packet_filters(), executor,
                              secrets_dir);
  FactServices facts(loop, containers, ingress.node, executor);
  AddressServices address(loop, kernel.host_firewall(), transport, containers, facts, executor, options);
  SwarmNode swarm(
      {loop,
       entropy,
       transport,
       *crypto,
       http,
       executor,
       &peers,
       make_posix_files(),
       address.network,
       {[&loop](const std::string& dir, Vault& vault) { return open_raft_files(loop, dir, &vault); },
        [](const raft::Settings& settings) { return raft::make_libraft_core(settings); }},
       options.data_root + "/swarm",
       open_vault(options.data_root + "/swarm"),
       &kernel.tunnel(),
       default_transport(options),
       &cluster_volumes.node});
  DiskUsage disk({loop, images, layers, containers, storage.volumes, options.data_root});
  Api api({loop,
           entropy,
           events,
           images,
           containers,
           networks,
           storage.volumes,
           layers,
           std::bind_front(watch_file, std::ref(loop)),
           info,
           http,
           registry.client,
           registry.pull,
           registry.push,
           build_services.builder,
           build_services.buildkit,
           swarm,
           make_component_lookup(loop),
           make_http_handler(loop),
           disk,
           cluster_volumes.node.operations()});
  add_upgrade_routes(api, loop, program_dir);
  ImageCollector image_collector({loop, images, layers, registry.pull, containers, swarm, options.data_root,
                                  options.disk_watermark_percent});
  RecoveryServices recovery(loop, options, *db, cluster_volumes.node.trees(), ingress.certificates,
                            api.deps(), program_dir + "/panal-unpack");
  IdleMemory idle_memory(loop, events);
  HttpServer server(
      loop, [&](HttpExchange& exchange) { return idle_memory.track(api.handle(exchange)); },
      [&](Stream& stream) { return idle_memory.track(build_services.buildkit.serve(stream)); });
  ProjectServices projects(loop, options, api, server, facts.observer, program_dir);
  recovery.run_home_client = std::bind_front(&ProjectServices::run_timed_client, &projects);
  GitServices git(loop, options, api, recovery.objects(), program_dir);

  raise_file_limit();
  const auto on_reload =
      std::bind_front(reload_options, std::ref(devices), std::ref(registry), std::ref(cluster_volumes));
  Daemon daemon({loop, options, supervisor, events, networks, kernel.dns_servers(), containers,
                 facts.observer, build_services.builder, swarm, api, server, recovery, projects, git,
                 program_dir + "/panal-unpack", on_reload,
                 std::bind_front(&firewall::HostFirewall::set_web_port, &kernel.host_firewall())});
  run_and_exit(daemon, kernel);
}

}  // namespace
}  // namespace panal

int main(int argc, char** argv) {
  using namespace panal;
  ::umask(077);  // Code that shares a file sets its mode explicitly.
  ::signal(SIGPIPE, SIG_IGN);
  use_single_malloc_arena();
  std::vector<std::string> args(argv + 1, argv + argc);
  // The daemon starts this program a second time as the watchdog, which enforces the leases of cluster
  // volumes even while the daemon is not running.
  if (args.size() == 2 && args[0] == kWatchdogFlag) return watchdog_main(args[1]);
  // This must also work with invalid settings.
  if (std::erase(args, "--diagnose") > 0) return print_host_report(args);
  if (std::erase(args, "--check-import") > 0) return print_import_problems(args);
  if (args.size() == 2 && args[0] == "--forget-imports") return forget_imports(args[1]);
  if (args.size() == 1 && args[0] == "--pin-data-root") return run_pin_data_root();
  auto options = parse_options(args);
  if (!options) {
    std::fprintf(stderr, "panald: %s\nSee 'panal daemon --help'.\n", options.error().message.c_str());
    // 125 is Docker's exit code for invalid usage.
    return 125;
  }
  if (options->help) {
    std::fputs(options_help().c_str(), stdout);
    return 0;
  }
  if (options->version) {
    std::printf("Panal version %s\n", kVersion);
    return 0;
  }
  if (options->validate) {
    for (const auto& warning : options->warnings) std::fprintf(stderr, "warning: %s\n", warning.c_str());
    std::fputs("configuration OK\n", stderr);
    return 0;
  }
  // Only a running daemon reads the blocked signals, so the one-off command keeps the default handling.
  if (!options->remove_firewall_rules) block_signals();
  log::set_level(options->level());
  log::set_format(options->log_format == "json" ? log::Format::kJson : log::Format::kText);
  auto result = options->remove_firewall_rules ? remove_rules_of_stopped_daemon(*options) : run(*options);
  if (!result) {
    std::fprintf(stderr, "panald: %s\n", result.error().message.c_str());
    return 1;
  }
  return 0;
}

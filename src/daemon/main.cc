// panald: the composition root. Reads the options, builds the adapters, wires the node, runs the loop. It
// decides nothing.
#include <fcntl.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include <cstdio>
#include <filesystem>

#include "agent/task_executor.h"
#include "base/log.h"
#include "base/text.h"
#include "base/version.h"
#include "build/buildkit/server.h"
#include "daemon/cgroup_view.h"
#include "daemon/config/setting_table.h"
#include "daemon/daemon.h"
#include "daemon/docker_paths.h"
#include "daemon/host_facts.h"
#include "daemon/instance_locks.h"
#include "daemon/root_directories.h"
#include "daemon/security_profiles.h"
#include "daemon/system_info.h"
#include "daemon/userns_remap.h"
#include "engine/disk/disk_usage.h"
#include "node/image_gc/image_collector.h"
#include "node/swarm_node.h"
#include "sys/crun/crun_runtime.h"
#include "sys/disk/directory_quota.h"
#include "sys/disk/file_vault.h"
#include "sys/disk/inotify_watch.h"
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
#include "sys/process/git_cli.h"
#include "sys/raft/libraft_core.h"
#include "sys/rpc/grpc_transport.h"
#include "sys/rpc/grpc_wire.h"
#include "sys/tls/openssl_crypto.h"

namespace panal {
namespace {

class KernelEntropy final : public Entropy {
 public:
  std::string bytes(size_t count) override {
    std::string out(count, '\0');
    CHECK(::getrandom(out.data(), count, 0) == static_cast<ssize_t>(count));
    return out;
  }
};

// Secrets never touch a disk: their folder is a tmpfs of its own, which outlives the daemon as the containers
// do. It takes the memory that is in it, and at most half of the machine's. Earlier releases made it smaller.
Result<> mount_memory_folder(const std::string& dir) {
  TRYV(make_dirs(dir, 0700));
  struct statfs s{};
  const bool is_there = ::statfs(dir.c_str(), &s) == 0 && s.f_type == 0x01021994;  // TMPFS_MAGIC
  const unsigned long flags = is_there ? MS_REMOUNT : 0;  // not noexec: a config may be a script
  if (::mount("tmpfs", dir.c_str(), "tmpfs", flags, "mode=700,size=50%") != 0 && !is_there)
    return fail(sys_error(errno, "mount tmpfs", dir));
  return {};
}

Result<SeccompDefault> prepare_seccomp(const DaemonOptions& o, SystemFacts& facts) {
  TRY(SeccompDefault seccomp,
      read_seccomp_default(o.seccomp_profile, facts.architecture, facts.kernel_version));
  facts.security_options.push_back("name=seccomp,profile=" + o.seccomp_profile);
  return seccomp;
}

HostLimits supported_limits(const SystemFacts& facts) {
  HostLimits limits = host_limits(facts.cpus);
  limits.memory = facts.memory_limit;
  limits.swap = facts.swap_limit;
  limits.cpu_shares = facts.cpu_shares;
  limits.cpu_quota = facts.cpu_quota;
  limits.cpuset = facts.cpu_set;
  limits.pids = facts.pids_limit;
  return limits;
}

void tell_apparmor(const HostLimits& machine, SystemFacts& facts) {
  if (machine.apparmor_default) {
    facts.security_options.push_back("name=apparmor");
  } else if (machine.apparmor) {
    facts.warnings.push_back(
        "WARNING: containers have no AppArmor profile: install the apparmor package and restart the daemon");
    log::warn("msg=\"containers have no AppArmor profile: apparmor_parser is missing\"");
  }
}

// Each attached client, log reader and exec takes descriptors; children get the old limit back from the
// runtime.
void raise_file_limit() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < files.rlim_max) {
    files.rlim_cur = std::min<rlim_t>(files.rlim_max, 1048576);
    (void)::setrlimit(RLIMIT_NOFILE, &files);
  }
}

RegistryOptions registry_options(const DaemonOptions& o) {
  return {.registry_mirrors = o.registry_mirrors,
          .insecure_registries = o.insecure_registries,
          .max_concurrent_downloads = o.max_concurrent_downloads,
          .max_concurrent_uploads = o.max_concurrent_uploads,
          .max_download_attempts = o.max_download_attempts};
}

NetworkPaths network_settings(const DaemonOptions& o) {
  NetworkPaths out{.namespaces = o.exec_root + "/netns", .host_resolver = host_resolver};
  NetworkDefaults& d = out.defaults;
  d.bridge = o.bridge != "none";
  d.bip = o.bip;
  d.fixed_cidr = o.fixed_cidr;
  d.ipv6 = o.ipv6;
  d.fixed_cidr6 = o.fixed_cidr_v6;
  d.host_ip = o.ip;
  d.host_gateways = o.host_gateway_ips;
  d.mtu = o.mtu;
  d.icc = o.icc;
  d.masquerade = o.ip_masq;
  d.resolv.servers = o.dns;
  d.driver_options = o.default_network_opts;
  if (o.default_address_pools.empty()) return out;
  d.pools.clear();
  for (const auto& p : o.default_address_pools) d.pools.push_back({*parse_subnet(p.base), p.size});
  return out;
}

ContainerDefaults container_defaults(const DaemonOptions& o, bool cgroup_v2) {
  ContainerDefaults d;
  d.log = {o.log_driver, o.log_opts};
  d.ulimits = o.default_ulimits;
  d.shm_size_bytes = o.default_shm_size;
  d.ipc_mode = o.default_ipc_mode;
  d.cgroup_parent = o.cgroup_parent;
  if (cgroup_v2) d.cgroupns_mode = "private";
  if (!o.default_cgroupns_mode.empty()) d.cgroupns_mode = o.default_cgroupns_mode;
  if (cgroup_v2) d.privileged_cgroupns_mode = d.cgroupns_mode;
  d.init = o.init;
  d.no_new_privileges = o.no_new_privileges;
  d.dns_options = o.dns_opts;
  d.dns_search = o.dns_search;
  return d;
}

void tell_namespaces(const IdMap& ids, const ContainerDefaults& defaults, SystemFacts& facts) {
  if (!ids.empty()) facts.security_options.push_back("name=userns");
  if (defaults.cgroupns_mode == "private") facts.security_options.push_back("name=cgroupns");
}

// The programs that fetch for the daemon read the environment; small letters go before large ones there.
void use_proxies(const DaemonOptions& o) {
  for (const auto& [name, value] :
       {std::pair{"HTTP_PROXY", o.http_proxy}, {"HTTPS_PROXY", o.https_proxy}, {"NO_PROXY", o.no_proxy}}) {
    if (value.empty()) continue;
    ::unsetenv(lower(name).c_str());
    ::setenv(name, value.c_str(), 1);
  }
}

void apply_to_process(DaemonOptions& o) {
  for (auto& warning : docker_config_warnings(o)) o.warnings.push_back(std::move(warning));
  for (const auto& warning : o.warnings) log::warn("msg=\"ignoring a setting\" setting=\"{}\"", warning);
  use_proxies(o);
  release_docker_mounts_for(o.data_root);
  o.data_root = panal_data_root(o.data_root);
}

// With hybrid cgroups the daemon moves to a mount namespace of its own. The mounts below /var/lib/docker
// belong in the host's namespace, and in that one, too.
Result<> prepare_mounts(const DaemonOptions& o) {
  const auto mount_namespace = [] { return std::filesystem::read_symlink("/proc/self/ns/mnt"); };
  const auto of_host = mount_namespace();
  reconcile_docker_mounts(o);
  TRYV(prepare_cgroup_view(o.data_root + "/containers"));
  if (mount_namespace() != of_host) reconcile_docker_mounts(o);
  return {};
}

Result<Claims> prepare_process(DaemonOptions& o) {
  apply_to_process(o);
  TRYV(make_roots(o.data_root, o.exec_root));
  TRY(Claims claims, claim(o));
  TRYV(prepare_mounts(o));
  return claims;
}

Result<> open_layers(DiskLayers& layers, const IdMap& ids, const std::string& exec_root) {
  TRYV(layers.open());
  TRYV(layers.map_ids(ids, exec_root + "/idmap"));
  return make_mapped_roots(exec_root + "/roots", ids);
}

// A running daemon would restore the rules at once.
Result<> remove_rules_of_stopped_daemon(const DaemonOptions& o) {
  Fd lock;
  if (exists(o.exec_root)) {
    TRY(lock, claim_exec_root(o.exec_root));
  }
  return remove_firewall_rules(o.exec_root);
}

std::string boot_id() { return std::string(trim(read_file("/proc/sys/kernel/random/boot_id").value_or(""))); }

/// docker build: the classic way and BuildKit's, over one builder.
struct Building {
  Building(AsioLoop& loop, const BuildParts& parts, ImagePush& push, Networks& networks)
      : grpc(loop),
        builder(parts),
        kit({loop, grpc, builder, parts.images, parts.pull, push, parts.containers, parts.layers, parts.files,
             parts.dir, boot_id(), [&networks] { return networks.host_gateways(); }, listen_locally(loop)}) {}
  GrpcWire grpc;
  Builder builder;
  Kit kit;
};

NodeDescription describe(const SystemFacts& facts) {
  NodeDescription out;
  out.hostname = facts.node_name;
  out.architecture = facts.architecture;
  out.engine_version = kVersion;
  out.nano_cpus = facts.cpus * 1'000'000'000LL;
  out.memory_bytes = facts.memory_bytes;
  out.generic_resources = facts.generic_resources;
  for (const auto& label : facts.labels)
    out.engine_labels[label.substr(0, label.find('='))] = label.substr(label.find('=') + 1);
  return out;
}

// The handler lives until the connection has ended; what serve_http() takes by default must, too.
ServeHttp answer_http(Loop& loop) {
  return [&loop](Stream& stream, std::string remote,
                 const std::function<Task<void>(HttpExchange&)>& handler) -> Task<void> {
    co_await serve_http(stream, std::move(remote), handler, &loop);
  };
}

// No destructor runs: coroutines may still wait for containers, which continue without the daemon.
[[noreturn]] void run_and_exit(Life& life, LinuxNetwork& kernel) {
  const auto ended = life.run();
  kernel.alias_as_docker0("");  // a stopped daemon could not release the name when Docker is installed
  if (!ended) std::fprintf(stderr, "panald: %s\n", ended.error().message.c_str());
  std::_Exit(ended ? 0 : 1);
}

Result<> run(DaemonOptions o) {
  Supervisor supervisor = Supervisor::from_environment();
  TRY(const Claims claims, prepare_process(o));

  AsioLoop loop;
  KernelEntropy entropy;
  const std::string self = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  TRY(const IdMap ids, remap_of(o));
  TRY(auto db, open_database(loop, o.data_root + "/node.db"));
  link_layer_database(o.data_root);  // after node.db exists, or panal_data_root() would take it for Docker's
  DiskLayers layers(loop, entropy, o.data_root, self + "/panal-unpack");
  TRYV(open_layers(layers, ids, o.exec_root));
  ConfinedFiles files(loop, self + "/panal-unpack");
  LinuxNetwork kernel(loop, o.exec_root + "/netns",
                      {.iptables = o.iptables,
                       .ip6tables = o.ip6tables,
                       .ip_forward = o.ip_forward,
                       .ip_forward_no_drop = o.ip_forward_no_drop});
  CrunRuntime runtime(loop, {o.exec_root + "/crun", o.exec_root + "/exits", o.exec_root + "/runtimes",
                             self + "/panal-slim.so"});
  Events events(loop);
  Images images(loop, layers, *db, events, boot_id());
  TRYV(images.load());
  Networks networks(loop, entropy, kernel, *db, events, network_settings(o));
  TRYV(networks.load());
  Volumes volumes(loop, entropy, *db, events, layers, o.data_root + "/volumes", ids, limit_folder);
  TRYV(volumes.load());
  SystemFacts facts = gather_facts(o, entropy);
  const HostLimits machine = supported_limits(facts);
  const ContainerDefaults defaults = container_defaults(o, facts.cgroup_v2);
  tell_apparmor(machine, facts);
  TRY(SeccompDefault seccomp, prepare_seccomp(o, facts));
  tell_namespaces(ids, defaults, facts);
  const WatchFile watcher = [&loop](const std::string& path) { return watch_file(loop, path); };
  const OpenLogSink open_sink = [&loop](LogAddress address) {
    return open_log_sink(loop, std::move(address));
  };
  Containers containers(
      loop, entropy, runtime, layers, files, *db, events, images, networks, volumes,
      {.data = o.data_root + "/containers",
       .init_layers = o.data_root + "/init-layers",
       .boot = boot_id(),
       .execs = o.exec_root + "/execs",
       .cgroup_v2 = facts.cgroup_v2,
       .machine = machine,
       .seccomp = std::move(seccomp),
       .defaults = defaults,
       .runtimes = &o.runtime_programs,
       .default_runtime = &o.default_runtime,
       .log = {facts.node_name, ring_on_write(loop), open_sink},
       .ready_apparmor = [&loop](std::string profile) { return ready_apparmor(loop, std::move(profile)); },
       .ids = ids,
       .mapped_roots = o.exec_root + "/roots",
       .mapped_namespace = o.exec_root + "/idmap/user",
       .device_drivers = find_device_drivers(o),
       .limit_folder = limit_folder});
  TRYV(containers.load());
  TRYV(runtime.watch_exits());

  GrpcTransport transport(loop);
  transport.on_listening = std::bind_front(&LinuxNetwork::set_swarm_ports, &kernel);
  const auto crypto = make_openssl_crypto();
  ImagePeers peers(loop, transport, images, layers);
  const std::string secrets = o.exec_root + "/secrets";
  TRYV(mount_memory_folder(secrets));
  const NodeDescription description = describe(facts);
  FetchClient http(loop, entropy, self + "/panal-unpack", o.data_root + "/ingest");
  RegistryClient registry(loop, http, registry_options(o));
  registry.sha256 = [&layers](std::string_view text) { return layers.sha256(text); };
  ImagePull image_pull(loop, registry, images, layers, events);
  ImagePush image_push(loop, registry, images, layers, events);
  peers.pull = [&image_pull](std::string reference, std::string auth, std::shared_ptr<Halt> halt) {
    return image_pull.pull_for_task(std::move(reference), std::move(auth), std::move(halt));
  };
  GitProgram repositories(loop);
  Building building(loop,
                    {loop, entropy, containers, images, image_pull, peers, layers, files, http, repositories,
                     o.data_root + "/builds"},
                    image_push, networks);
  TaskExecutor executor({loop, containers, networks, peers, description, secrets, ids});
  SwarmNode swarm(
      {loop, entropy, transport, *crypto, http, executor, &peers, make_posix_files(),
       std::bind_front(&KernelNetwork::host_addresses, &kernel),
       [&loop](const std::string& dir, Vault& vault) { return open_raft_files(loop, dir, &vault); },
       [](const raft::Settings& settings) { return raft::make_libraft_core(settings); },
       o.data_root + "/swarm", open_vault(o.data_root + "/swarm")});
  Api api({loop, entropy, events, images, containers, networks, volumes, layers, watcher, facts, http,
           registry, image_pull, image_push, building.builder, building.kit, &swarm, ask_components(loop),
           answer_http(loop)});
  DiskUsage disk({loop, images, layers, containers, volumes, o.data_root});
  api.parts().disk = &disk;
  ImageCollector image_collector(
      {loop, images, layers, image_pull, containers, swarm, o.data_root, o.disk_watermark_percent});
  HttpServer server(
      loop, [&api](HttpExchange& http) { return api.handle(http); },
      [&building](Stream& stream) { return building.kit.serve(stream); });

  raise_file_limit();
  const auto reloaded = [&registry](const DaemonOptions& fresh) {
    registry.set_options(registry_options(fresh));
  };
  Life life(
      {loop, o, supervisor, events, networks, containers, building.builder, swarm, api, server, reloaded});
  run_and_exit(life, kernel);
}

}  // namespace
}  // namespace panal

int main(int argc, char** argv) {
  using namespace panal;
  ::umask(077);  // whoever else may read a file is named where it is made
  ::signal(SIGPIPE, SIG_IGN);
  std::vector<std::string> args(argv + 1, argv + argc);
  if (std::erase(args, "--diagnose") > 0) return print_host_report(args);  // also with invalid settings
  auto options = parse_options(args);
  if (!options) {
    std::fprintf(stderr, "panald: %s\nSee 'panal daemon --help'.\n", options.error().message.c_str());
    return 125;
  }
  if (options->help) return std::fputs(options_help().c_str(), stdout), 0;
  if (options->version) return std::printf("Panal version %s\n", kVersion), 0;
  if (options->validate) {
    for (const auto& warning : options->warnings) std::fprintf(stderr, "warning: %s\n", warning.c_str());
    std::fputs("configuration OK\n", stderr);
    return 0;
  }
  if (!options->remove_firewall_rules) hold_signals();
  log::set_level(options->level());
  log::set_format(options->log_format == "json" ? log::Format::kJson : log::Format::kText);
  auto done = options->remove_firewall_rules ? remove_rules_of_stopped_daemon(*options) : run(*options);
  if (!done) {
    std::fprintf(stderr, "panald: %s\n", done.error().message.c_str());
    return 1;
  }
  return 0;
}

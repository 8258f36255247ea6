#include "daemon/host_facts.h"

#include <arpa/inet.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <sys/xattr.h>

#include <array>
#include <bit>
#include <filesystem>

#include "base/json.h"
#include "base/json_path.h"
#include "daemon/cgroup_view.h"
#include "daemon/data_root_records.h"
#include "daemon/docker_leftovers.h"
#include "daemon/docker_paths.h"
#include "daemon/security_profiles.h"
#include "daemon/system_info.h"
#include "doctor/certificate_file.h"
#include "sys/diagnostics/kernel_features.h"
#include "sys/diagnostics/socket_probes.h"
#include "sys/process/find_program.h"
#include "sys/process/program_version.h"
#include "sys/process/spawn.h"

namespace panal {
namespace {

std::string read_trimmed(const std::string& path) { return std::string(trim(read_file(path).value_or(""))); }

// Reads a tab-separated table in /proc.
std::vector<std::vector<std::string>> read_table(const std::string& path, size_t min_columns) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& line : split(read_trimmed(path), '\n'))
    if (auto row = split(line, '\t'); row.size() >= min_columns) rows.push_back(std::move(row));
  return rows;
}

std::filesystem::path own_executable() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error);
}

void add_cgroup_facts(KernelFacts& facts) {
  facts.cgroup_v2 = cgroup_is_v2();
  const auto v2_controllers = split(read_trimmed("/sys/fs/cgroup/cgroup.controllers"), ' ');
  for (const std::string name : {"cpu", "memory", "pids"}) {
    const bool is_available = facts.cgroup_v2 ? std::ranges::count(v2_controllers, name) > 0
                                              : exists("/sys/fs/cgroup/" + name + "/cgroup.procs");
    if (!is_available) facts.missing_controllers.insert(name);
  }
  // Recent kernels omit controllers without v1 support from /proc/cgroups, so the command line decides.
  constexpr std::string_view kDisable = "cgroup_disable=";
  for (const auto& parameter : split(read_trimmed("/proc/cmdline"), ' '))
    if (parameter.starts_with(kDisable))
      for (const auto& name : split(parameter.substr(kDisable.size()), ','))
        facts.disabled_controllers.insert(name);
  // Older Raspberry Pi kernels disable the memory controller without a parameter. Column 3 is "enabled".
  for (const auto& row : read_table("/proc/cgroups", /*min_columns=*/4))
    if (row[3] == "0") facts.disabled_controllers.insert(row[0]);
}

KernelFacts kernel_facts() {
  utsname names{};
  ::uname(&names);
  KernelFacts facts{.release = names.release,
                    .missing_modules = missing_kernel_features({"bridge", "veth", "vxlan"})};
  facts.has_module_directory = exists("/lib/modules/" + facts.release);
  facts.has_mount_setattr = has_mount_setattr();
  // Raspberry Pi OS keeps the kernel command line in this file.
  facts.is_raspberry_pi = exists("/boot/firmware/cmdline.txt");
  add_cgroup_facts(facts);
  facts.conntrack_count = parse_int(read_trimmed("/proc/sys/net/netfilter/nf_conntrack_count")).value_or(0);
  facts.conntrack_max = parse_int(read_trimmed("/proc/sys/net/netfilter/nf_conntrack_max")).value_or(0);
  return facts;
}

// Examines the nearest existing parent if the data root does not exist, as before the daemon's first start.
StorageFacts storage_facts(const std::string& data_root) {
  std::filesystem::path path = data_root;
  while (!exists(path) && path.has_relative_path()) path = path.parent_path();
  StorageFacts facts{.data_root = data_root, .file_system = file_system_of(path)};
  struct statvfs info{};
  facts.read_only = ::statvfs(path.c_str(), &info) == 0 && (info.f_flag & ST_RDONLY) != 0;
  if (const auto space = disk_space(path)) facts.space = *space;
  return facts;
}

bool is_selinux_enforcing() { return read_trimmed("/sys/fs/selinux/enforce") == "1"; }

std::string selinux_context_of(const char* path) {
  std::array<char, 1024> context{};
  return ::getxattr(path, "security.selinux", context.data(), context.size() - 1) > 0 ? context.data() : "";
}

// Reads Debian's boolean and Fedora's. A probe would add a denial to the audit log each time.
std::string selinux_execmem_setting() {
  if (read_trimmed("/sys/fs/selinux/booleans/allow_execmem").starts_with('0')) return "allow_execmem=on";
  return read_trimmed("/sys/fs/selinux/booleans/deny_execmem").starts_with('1') ? "deny_execmem=off" : "";
}

HostFacts read_host_facts(const DaemonOptions& options) {
  HostFacts facts{.kernel = kernel_facts(), .storage = storage_facts(options.data_root)};
  facts.config_file = options.config_file;
  facts.tools = choose_host_tools(exists);
  struct stat info{};
  if (::stat("/proc/self/exe", &info) == 0) facts.installed = WallTime(std::chrono::seconds(info.st_mtime));
  if (is_selinux_enforcing()) {
    facts.program_selinux_context = selinux_context_of("/proc/self/exe");
    facts.selinux_execmem_setting = selinux_execmem_setting();
  }
  for (const char* program : {"conmon", "crun", "nft"})
    if (find_program(required_program_path(program)).empty()) facts.missing_programs.emplace_back(program);
  if (find_program(own_executable().parent_path() / "panal-unpack").empty())
    facts.missing_programs.emplace_back("panal-unpack");
  for (const char* program : {"conmon", "haproxy", "nft"})
    if (std::string problem = version_problem(required_program_path(program)); !problem.empty())
      facts.outdated_programs.emplace(program, std::move(problem));
  return facts;
}

// Reads the IPv4 routes of the main table, including the default route.
std::vector<HostRoute> read_routes() {
  std::vector<HostRoute> routes;
  // Columns 0, 1 and 7 are the interface, the destination and the netmask. The last two are hex numbers whose
  // bytes are in network order.
  for (const auto& row : read_table("/proc/self/net/route", /*min_columns=*/8)) {
    if (row[0] == "Iface" || row[0] == "*") continue;  // the header or a blackhole route
    const auto number = [](const std::string& hex) {
      return static_cast<uint32_t>(std::strtoul(hex.c_str(), nullptr, 16));
    };
    const in_addr destination{number(row[1])};
    char address[INET_ADDRSTRLEN] = "";
    ::inet_ntop(AF_INET, &destination, address, sizeof address);
    routes.push_back({fmt::format("{}/{}", address, std::popcount(number(row[7]))), row[0]});
  }
  return routes;
}

Task<void> probe_into(AsioLoop& loop, std::string address, DnsProbe& result) {
  result = co_await probe_dns_server(loop, std::move(address));
}

// Probes the DNS servers that containers use: `configured`, or else those of the host.
Task<DnsFacts> dns_facts(AsioLoop& loop, std::vector<std::string> configured) {
  constexpr size_t kMaxServers = 3;  // as in the C library
  DnsFacts facts{.from_settings = !configured.empty()};
  std::vector<std::string> servers =
      facts.from_settings ? std::move(configured) : host_resolver().direct.servers;
  servers.resize(std::min(servers.size(), kMaxServers));

  std::vector<DnsProbe> results(servers.size());
  Scope scope;
  for (size_t i = 0; i < servers.size(); ++i) scope.spawn(probe_into(loop, servers[i], results[i]));
  co_await scope.join();

  for (size_t i = 0; i < servers.size(); ++i)
    facts.servers.push_back({servers[i], results[i] == DnsProbe::kResponds});
  // The host counts as offline if it has neither a default route nor a route to any DNS server.
  const auto is_default = [](const HostRoute& route) { return route.subnet == "0.0.0.0/0"; };
  facts.is_offline =
      std::ranges::none_of(read_routes(), is_default) &&
      std::ranges::all_of(results, [](DnsProbe result) { return result == DnsProbe::kNoRoute; });
  co_return facts;
}

bool is_loopback_host(const std::string& host) {
  return host.starts_with("tcp://127.") || host.starts_with("tcp://[::1]");
}

// Returns whether panal.service is enabled. It also returns true if the daemon does not run as that unit,
// because there is then nothing to check.
bool starts_at_boot() {
  const bool is_systemd_unit = (read_trimmed("/proc/self/cgroup") + "\n").contains("/panal.service\n");
  const auto is_enabled_in = [](const char* directory) {
    return exists(std::string(directory) + "/multi-user.target.wants/panal.service");
  };
  return !is_systemd_unit || is_enabled_in("/etc/systemd/system") || is_enabled_in("/lib/systemd/system");
}

Problem vanished_data_root_problem(const std::string& data_root) {
  std::vector<std::string> commands = {"mount -a", choose_host_tools(exists).restart_daemon};
  std::erase(commands, "");
  return {.kind = ProblemKind::kDiskMissing,
          .message = "The daemon does not start, because its data root " + data_root + " has vanished.",
          .fix = fmt::format(
              "Mount its file system, and start the daemon. To start without its data instead, remove {}.",
              kLastDataRootFile),
          .commands = std::move(commands)};
}

Task<void> report_and_stop(AsioLoop& loop, DaemonOptions options, std::string config_error,
                           DoctorReport& report) {
  HostFacts facts = co_await collect_host_facts(loop, std::move(options));
  facts.config_error = std::move(config_error);
  report.problems = check_host(facts);
  loop.stop();
}

}  // namespace

Task<HostFacts> collect_host_facts(AsioLoop& loop, DaemonOptions options) {
  HostFacts facts = co_await blocking(loop, [&options] { return read_host_facts(options); });
  facts.dns = co_await dns_facts(loop, options.dns);
  facts.now = loop.wall_now();
  co_return facts;
}

DaemonFacts collect_daemon_facts(const DaemonOptions& options, Crypto& crypto) {
  DaemonFacts facts{.ip_forward = read_trimmed("/proc/sys/net/ipv4/ip_forward") != "0",
                    .routes = read_routes()};
  // panal-gw is the host's interface to the routing mesh, so its routes are Panal's own.
  std::erase_if(facts.routes, [](const HostRoute& route) { return route.interface == "panal-gw"; });
  for (const auto& host : options.hosts)
    if (host.starts_with("tcp://") && !options.tlsverify && !is_loopback_host(host))
      facts.unauthenticated_hosts.push_back(host);
  if (options.tls) {
    facts.api_certificate_path = options.tlscert;
    if (const auto certificate = read_certificate_file(crypto, options.tlscert))
      facts.api_certificate = {certificate->issued, certificate->expires};
  }
  facts.docker_config_ignored = !docker_config_warnings(options).empty();
  facts.docker_leftovers = find_docker_leftovers(options);
  facts.is_purged_with_docker = is_purged_with_docker(options.data_root);
  facts.lacks_apparmor_parser = apparmor_enabled() && !apparmor_parser_exists();
  if (is_selinux_enforcing()) facts.selinux_context = read_trimmed("/proc/self/attr/current");
  // The kernel appends this suffix to /proc/self/exe once an upgrade has replaced the file.
  facts.executable_replaced = own_executable().string().ends_with(" (deleted)");
  facts.starts_at_boot = starts_at_boot();
  return facts;
}

Task<InputFilters> collect_input_filters(AsioLoop& loop) {
  InputFilters filters;
  filters.ufw = ("\n" + read_trimmed("/etc/ufw/ufw.conf")).contains("\nENABLED=yes");
  filters.legacy_iptables = read_trimmed("/proc/self/net/ip_tables_names").contains("filter");
  std::vector<std::string> argv = {required_program_path("nft"), "--json", "list", "chains"};
  const auto listed = co_await run_program(loop, std::move(argv), {}, 5s);
  const auto json = parse_json(listed ? listed->out : "");
  if (!json) co_return filters;

  for (const Json& item : array_at(*json, {"nftables"})) {
    const auto text = [&item](std::string_view name) { return string_at(item, {"chain", name}); };
    const std::string table = text("table");
    // The tables "engine" and "mesh" are Panal's, too.
    const bool is_panal_table = table == "engine" || table == "mesh" || table.starts_with("panal");
    if (text("hook") == "input" && text("type") == "filter" && !is_panal_table)
      filters.chains.push_back({text("family"), table, text("name")});
  }
  co_return filters;
}

int print_host_report(const std::vector<std::string>& args) {
  DoctorReport report;
  auto options = parse_options(args);
  std::string config_error;
  if (!options) {
    config_error = options.error().message;
    // The host is still checked, with the default settings. The report names the file that the user passed.
    options = DaemonOptions{};
    if (const auto flag = std::ranges::find(args, "--config-file");
        flag != args.end() && flag + 1 != args.end())
      options->config_file = *(flag + 1);
    // A file that this user may not read is not a problem of the configuration.
    if (::access(options->config_file.c_str(), R_OK) != 0 && errno == EACCES) config_error.clear();
  }
  if (const auto pinned = use_pinned_data_root(*options); !pinned) config_error = pinned.error().message;
  if (::geteuid() != 0) report.notes.emplace_back("Run the command as root to check the kernel, too.");

  AsioLoop loop;
  Scope scope;
  loop.post([&] { scope.spawn(report_and_stop(loop, *options, config_error, report)); });
  loop.run();
  if (::geteuid() == 0 && has_data_root_vanished(*options))
    report.problems.push_back(vanished_data_root_problem(options->data_root));
  std::puts(encode_json(report).c_str());
  return 0;
}

}  // namespace panal

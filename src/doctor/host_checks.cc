#include "doctor/host_checks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "base/text.h"
#include "doctor/fix_commands.h"
#include "network/subnet.h"

namespace panal {
namespace {

using Problems = std::vector<Problem>;

// With less than this left, writes fail or are about to.
constexpr int64_t kFullDiskBytes = int64_t{64} << 20;
constexpr int64_t kFullDiskInodes = 100;

// Completes a problem that needs more than its kind to identify it, or that its commands fix as they stand.
// `part` is the part of the host that it concerns; see attribute_to_node().
Problem with_remedy(std::string part, Remedy remedy, Problem problem) {
  problem.object = std::move(part);
  problem.remedy = remedy;
  return problem;
}

// Returns an empty string if the host lacks the tool.
std::string with_argument(const std::string& tool, const std::string& argument) {
  return tool.empty() ? "" : tool + " " + argument;
}

std::string edit_command(const HostFacts& facts, const std::string& path) {
  return with_argument(facts.tools.editor, shell_quote(path));
}

void check_kernel_modules(const HostFacts& facts, Problems& out) {
  const KernelFacts& kernel = facts.kernel;
  for (const auto& module : kernel.missing_modules) {
    // Only a node in a swarm needs VXLAN.
    if (module == "vxlan" && facts.swarm.node_id.empty()) continue;
    Problem problem{
        ProblemKind::kKernel,
        fmt::format("The kernel {} cannot load the module {}, which {}.", kernel.release, module,
                    module == "vxlan" ? "overlay networks and the routing mesh need" : "containers need"),
        "Load it. If that fails, remove it from the blacklists in /etc/modprobe.d, or install a "
        "kernel that has it.",
        {"modprobe " + module}};
    problem.object = module;
    if (!kernel.has_module_directory) {
      problem.fix = "The running kernel's modules are not installed, as after a kernel upgrade. Reboot.";
      problem.commands = {"reboot"};
    }
    out.push_back(std::move(problem));
  }
}

// Describes an unavailable cgroup controller. The fix depends on whether the kernel command line disables it,
// and on the cgroup version.
Problem missing_controller(const HostFacts& facts, const std::string& name) {
  const KernelFacts& kernel = facts.kernel;
  Problem problem{ProblemKind::kCgroup,
                  fmt::format("The cgroup controller {} is not available, so the container limits "
                              "and statistics that need it do not work.",
                              name)};
  problem.object = name;
  if (kernel.disabled_controllers.contains(name) && kernel.is_raspberry_pi) {
    problem.fix = "Enable it on the kernel command line, and reboot.";
    problem.commands = {fmt::format("sed -i '1s/$/ cgroup_enable={}/' /boot/firmware/cmdline.txt", name),
                        "reboot"};
  } else if (kernel.disabled_controllers.contains(name)) {
    problem.fix = "Remove cgroup_disable from the kernel command line, and reboot.";
    if (!facts.tools.update_grub.empty())
      problem.commands = {"sed -i 's/cgroup_disable=[a-z_,]*//g' /etc/default/grub", facts.tools.update_grub,
                          "reboot"};
  } else if (kernel.cgroup_v2) {
    problem.fix =
        "If this host is a container, delegate the controller to it. Otherwise, check that no cgroup v1 "
        "hierarchy holds it and that the kernel has it.";
    problem.commands = {"grep cgroup /proc/mounts"};
  } else {
    problem.fix = "Mount it, and restart the daemon.";
    problem.commands = {"mkdir -p /sys/fs/cgroup/" + name,
                        fmt::format("mount -t cgroup -o {0} cgroup /sys/fs/cgroup/{0}", name),
                        facts.tools.restart_daemon};
  }
  return problem;
}

void check_kernel(const HostFacts& facts, Problems& out) {
  const KernelFacts& kernel = facts.kernel;
  check_kernel_modules(facts, out);
  if (!kernel.has_mount_setattr)
    out.push_back(with_remedy(
        "mount_setattr", Remedy::kManual,
        {ProblemKind::kKernel,
         fmt::format(
             "The kernel {} does not provide the system call mount_setattr, which Panal's sandboxes need.",
             kernel.release),
         "Upgrade the kernel. If this host is a container, allow the call in its seccomp profile.",
         {"uname -r"}}));
  for (const auto& name : kernel.missing_controllers) out.push_back(missing_controller(facts, name));
  // The table is reported once it is 90% full. A maximum of 0 means that it could not be read.
  if (kernel.conntrack_max > 0 && kernel.conntrack_count >= kernel.conntrack_max / 10 * 9)
    out.push_back(with_remedy(
        "", Remedy::kRun,
        {ProblemKind::kConntrack,
         fmt::format("The connection tracking table holds {} of at most {} entries. When it is full, "
                     "the kernel drops new connections.",
                     kernel.conntrack_count, kernel.conntrack_max),
         "Raise the limit, and add it to /etc/sysctl.d to keep it.",
         {fmt::format("sysctl -w net.netfilter.nf_conntrack_max={}", kernel.conntrack_max * 4)}}));
}

// Files in /usr/lib have the type lib_t by default, and such a program stays in systemd's domain. Any other
// domain is unconfined, or the administrator's choice.
void check_selinux_domain(const HostFacts& facts, Problems& out) {
  const bool is_confined = facts.daemon.selinux_context.contains(":init_t:");
  if (!is_confined && !facts.program_selinux_context.contains(":lib_t:")) return;
  const std::string cause =
      is_confined ? "The daemon runs" : "Panal's programs have the type lib_t, so the daemon will start";
  out.push_back(with_remedy(
      "", Remedy::kRun,
      {ProblemKind::kSelinux,
       cause + " in the SELinux domain init_t, where the policy may keep it from pulling and running images.",
       "Restore the labels of the programs, and restart the daemon.",
       {"panal install", facts.tools.restart_daemon}}));
}

void check_selinux_execmem(const HostFacts& facts, Problems& out) {
  if (facts.selinux_execmem_setting.empty()) return;
  out.push_back(
      with_remedy("execmem", Remedy::kManual,
                  {ProblemKind::kSelinux,
                   "SELinux denies executable memory, so the HTTP ingress and containers with a JIT "
                   "compiler, such as Java or Node.js, fail.",
                   "Allow it, and restart the daemon. This affects all unconfined programs of the host.",
                   {"setsebool -P " + facts.selinux_execmem_setting, facts.tools.restart_daemon}}));
}

void check_installation(const HostFacts& facts, Problems& out) {
  check_selinux_domain(facts, out);
  check_selinux_execmem(facts, out);
  for (const auto& program : facts.missing_programs) {
    const bool is_panal_program = program.starts_with("panal");
    out.push_back(with_remedy(
        program, Remedy::kManual,
        {ProblemKind::kPrograms,
         fmt::format("The program {} is missing or not executable, so {}.", program,
                     is_panal_program ? "images cannot be pulled or unpacked" : "containers cannot start"),
         is_panal_program ? "Install Panal again." : "Install its package.",
         {is_panal_program
              ? facts.tools.reinstall_panal
              : with_argument(facts.tools.install_package, program == "nft" ? "nftables" : program)}}));
  }
  for (const auto& [program, message] : facts.outdated_programs)
    out.push_back(
        with_remedy(program, Remedy::kManual,
                    {ProblemKind::kProgramVersion,
                     "The installed " + message + ".",
                     program == "nft" ? "Upgrade nftables."
                                      : "Upgrade it, or install Panal from the archive, which has its own.",
                     {"command -v " + program}}));
  if (facts.daemon.lacks_apparmor_parser)
    out.push_back(
        {ProblemKind::kApparmor,
         "AppArmor is enabled, but apparmor_parser is missing, so containers run without a profile.",
         "Install it, and restart the daemon.",
         {with_argument(facts.tools.install_package, "apparmor"), facts.tools.restart_daemon}});
  if (facts.daemon.executable_replaced)
    out.push_back(with_remedy("", Remedy::kRun,
                              {ProblemKind::kUpgrade,
                               "The daemon's executable was replaced, but the old version is still running.",
                               "Restart the daemon.",
                               {facts.tools.restart_daemon}}));
  if (!facts.daemon.starts_at_boot)
    out.push_back(
        with_remedy("", Remedy::kRun,
                    {ProblemKind::kBoot,
                     "The daemon will not start after a reboot, because panal.service is not enabled.",
                     "Enable it.",
                     {"systemctl enable panal"}}));
}

void check_settings(const HostFacts& facts, Problems& out) {
  const DaemonFacts& daemon = facts.daemon;
  if (!facts.config_error.empty())
    out.push_back(
        with_remedy("", Remedy::kManual,
                    {ProblemKind::kConfigInvalid,
                     "The daemon cannot start with its current configuration: " + facts.config_error + ".",
                     "Correct the file, and validate it.",
                     {edit_command(facts, facts.config_file),
                      "panal daemon --validate --config-file " + shell_quote(facts.config_file)}}));
  if (daemon.docker_config_ignored)
    out.push_back(
        with_remedy("", Remedy::kManual,
                    {ProblemKind::kConfigIgnored,
                     "/etc/docker/daemon.json contains settings, but Panal does not read that file.",
                     "Merge its settings into " + facts.config_file + ", remove it, and restart the daemon.",
                     {edit_command(facts, facts.config_file) + " /etc/docker/daemon.json",
                      "rm /etc/docker/daemon.json", facts.tools.restart_daemon}}));
  out.insert(out.end(), daemon.docker_leftovers.begin(), daemon.docker_leftovers.end());
  for (const auto& host : daemon.unauthenticated_hosts)
    out.push_back(with_remedy(
        host, Remedy::kManual,
        {ProblemKind::kApiOpen,
         "The API at " + host + " does not verify clients, so anyone who reaches it has root access.",
         "Set tlsverify, or remove the address from hosts and connect with ssh:// instead. Then restart the "
         "daemon.",
         {edit_command(facts, facts.config_file), facts.tools.restart_daemon}}));
  if (daemon.api_certificate && daemon.api_certificate->expires - facts.now < 14 * 24h)
    out.push_back(
        with_remedy("", Remedy::kManual,
                    {ProblemKind::kApiCertificate,
                     fmt::format("The API's TLS certificate {} is valid only until {}.",
                                 daemon.api_certificate_path, rfc3339(daemon.api_certificate->expires)),
                     "Replace the file with a new certificate from your CA, and restart the daemon.",
                     {facts.tools.restart_daemon}}));
  if (!daemon.metrics_error.empty())
    out.push_back({ProblemKind::kMetrics,
                   "The daemon does not serve metrics: " + daemon.metrics_error + ".",
                   "Stop the program that uses the port, or set metrics-addr to another IP:PORT. Then "
                   "restart the daemon.",
                   {edit_command(facts, facts.config_file), facts.tools.restart_daemon}});
}

ProblemExtent extent_of(const DiskSpace& space) {
  const bool is_full = space.available_bytes < kFullDiskBytes ||
                       (space.used_inodes > 0 && space.available_inodes < kFullDiskInodes);
  return is_full ? ProblemExtent::kTotal : ProblemExtent::kPartial;
}

Problem full_mounted_disk_problem(const MountedDiskFacts& disk) {
  constexpr size_t kMaxNamedContainers = 3;
  const DiskSpace& space = disk.space;
  std::vector<std::string> names(disk.containers.begin(), disk.containers.end());
  if (names.size() > kMaxNamedContainers) {
    names.resize(kMaxNamedContainers);
    names.back() += fmt::format(" and {} more", disk.containers.size() - kMaxNamedContainers);
  }
  const bool lacks_inodes = space.bytes_percent() < space.inodes_percent();
  const std::string state = lacks_inodes
                                ? fmt::format("has used {}% of its inodes", space.inodes_percent())
                                : fmt::format("is {}% full, with {} left", space.bytes_percent(),
                                              human_size(static_cast<double>(space.available_bytes)));
  return {.kind = ProblemKind::kMountDiskFull,
          .message = fmt::format(
              "The disk at {} {}. When it is full, the containers that mount it cannot write: {}.",
              disk.mount_point, state, join(names, ", ")),
          .fix = "See what uses it, and remove what you no longer need.",
          .commands = {fmt::format("du {}-xh -d 2 {} | sort -h | tail", lacks_inodes ? "--inodes " : "",
                                   shell_quote(disk.mount_point))},
          .object = disk.mount_point,
          .extent = extent_of(space)};
}

Problem full_disk_problem(const StorageFacts& storage) {
  const std::string& root = storage.data_root;
  const DiskSpace& space = *storage.space;
  Problem problem{
      .kind = ProblemKind::kDiskFull,
      .message = fmt::format("The disk of the data root {} is {}% full, with {} left.", root,
                             space.bytes_percent(), human_size(static_cast<double>(space.available_bytes))),
      .fix = "See what uses the space, and remove what you no longer need.",
      .commands = {"du -xh -d 2 \"$(findmnt -n -o TARGET -T " + shell_quote(root) + ")\" | sort -h | tail"},
      .extent = extent_of(space)};
  if (space.bytes_percent() < space.inodes_percent()) {
    problem.message =
        fmt::format("The disk of the data root {} has used {}% of its inodes.", root, space.inodes_percent());
    problem.fix = "Find the directories with the most files, and remove what you no longer need.";
    problem.commands = {"du --inodes -x -d 2 " + shell_quote(root) + " | sort -n | tail"};
  } else if (!storage.consumers.empty()) {
    const std::vector<DiskConsumer> ranked = rank_disk_consumers(space, storage.consumers);
    problem.message += " " + describe_disk_consumers(ranked);
    problem.fix = ranked.front().remedy;
    if (!ranked.front().command.empty()) problem.commands = {ranked.front().command};
  }
  problem.message += " When it is full, pulls and container starts fail.";
  return problem;
}

void check_storage(const HostFacts& facts, Problems& out) {
  const StorageFacts& storage = facts.storage;
  const std::string& root = storage.data_root;
  if (storage.read_only) {
    out.push_back(with_remedy("", Remedy::kManual,
                              {ProblemKind::kDiskReadOnly,
                               "The file system of the data root " + root + " is mounted read-only.",
                               "Look for disk errors in the kernel's log. If there are none, remount it.",
                               {"dmesg --level=err", "mount -o remount,rw \"$(findmnt -n -o TARGET -T " +
                                                         shell_quote(root) + ")\""}}));
    out.back().extent = ProblemExtent::kTotal;
  }
  if (std::set<std::string>{"overlayfs", "nfs", "cifs", "vfat", "exfat", "ecryptfs"}.contains(
          storage.file_system))
    out.push_back(with_remedy(
        "", Remedy::kManual,
        {ProblemKind::kDiskFileSystem,
         fmt::format("The data root {} is on {}, where overlayfs cannot write, so containers cannot "
                     "start.",
                     root, storage.file_system),
         "Set data-root to a directory on ext4, XFS or Btrfs, and restart the daemon.",
         {edit_command(facts, facts.config_file), facts.tools.restart_daemon}}));
  if (storage.space && is_almost_full(*storage.space)) out.push_back(full_disk_problem(storage));
  for (const MountedDiskFacts& disk : storage.mounted_disks)
    if (is_almost_full(disk.space)) out.push_back(full_mounted_disk_problem(disk));
}

// Reports a missing DNS server, and each server that does not respond and precedes the first one that does.
// An offline host is not checked.
void check_dns(const HostFacts& facts, Problems& out) {
  if (!facts.dns || facts.dns->is_offline) return;
  const DnsFacts& dns = *facts.dns;
  const std::string file = dns.from_settings ? facts.config_file : "/etc/resolv.conf";
  std::vector<std::string> commands = {edit_command(facts, file)};
  if (dns.from_settings) commands.emplace_back(facts.tools.restart_daemon);
  if (dns.servers.empty())
    out.push_back({ProblemKind::kDns,
                   file + " names no DNS server, so the host cannot resolve the names of registries.",
                   "Add a nameserver line.", commands});

  const bool has_fallback = std::ranges::any_of(dns.servers, &DnsServerFacts::responds);
  for (const auto& server : dns.servers) {
    if (server.responds) break;  // resolvers do not query the servers after it
    out.push_back(with_remedy(server.address, Remedy::kManual,
                              {ProblemKind::kDns,
                               fmt::format("The DNS server {} from {} does not respond, so name lookups {}.",
                                           server.address, file, has_fallback ? "are slow" : "fail"),
                               "Allow port 53 to that server, or replace it.", commands}));
  }
}

// Returns whether a container network's `subnet` makes hosts behind `route` unreachable. A summary route such
// as a VPN's 10.0.0.0/8 does not mean that a host has an address in the subnet. A route that contains the
// subnet therefore counts only if it is a /16 or smaller.
bool hides_hosts(const IpSubnet& subnet, const IpSubnet& route) {
  return subnet.contains(route) || (route.contains(subnet) && route.prefix >= 16);
}

Problem overlap_problem(const HostFacts& facts, const NetworkSubnet& network, const HostRoute& route) {
  Problem problem{ProblemKind::kSubnets,
                  fmt::format("The subnet {} of the network {} overlaps the host's route to {} on {}, "
                              "so containers cannot reach hosts with those addresses.",
                              network.subnet, network.network, route.subnet, route.interface)};
  problem.object = network.network;
  const std::string name = shell_quote(network.network);
  // The default bridge cannot be removed, and gets its subnet from the setting `bip`.
  if (network.network == "bridge") {
    problem.fix = "Set bip to an address in an unused subnet, stop all containers, and restart the daemon.";
    problem.commands = {edit_command(facts, facts.config_file), facts.tools.restart_daemon};
    return problem;
  }
  problem.fix = "Remove what uses the network, and create it again with its options and an unused SUBNET.";
  if (network.is_ingress) problem.fix += " On a manager, `panal doctor` prints the complete commands.";
  problem.commands = {"panal network rm " + name,
                      fmt::format("panal network create {}--subnet SUBNET {}",
                                  network.is_ingress ? "--driver overlay --ingress " : "", name)};
  return problem;
}

void check_network(const HostFacts& facts, Problems& out) {
  const DaemonFacts& daemon = facts.daemon;
  if (!daemon.ip_forward && !daemon.subnets.empty())
    out.push_back(with_remedy(
        "", Remedy::kRun,
        {ProblemKind::kForwarding,
         "IP forwarding is disabled, so containers cannot reach other hosts and published ports do not "
         "work.",
         "Enable it, and remove any line in /etc/sysctl.conf or /etc/sysctl.d that disables it.",
         {"sysctl -w net.ipv4.ip_forward=1"}}));
  for (const auto& [description, commands] : daemon.firewall_problems)
    out.push_back(
        with_remedy("", commands.empty() ? Remedy::kManual : Remedy::kRun,
                    {ProblemKind::kFirewall, "The firewall blocks container traffic: " + description + ".",
                     "Allow the traffic, and add the rules to the firewall's configuration to keep them.",
                     commands.empty() ? std::vector<std::string>() : split(commands, '\n')}));
  for (const auto& conflict : daemon.port_conflicts)
    out.push_back({ProblemKind::kPublishedPorts,
                   "A service's " + conflict + ".",
                   "Find what uses the port and stop it, or publish the service on another port.",
                   {"ss -lntup", "panal ps"}});
  for (const auto& network : daemon.subnets)
    for (const auto& route : daemon.routes) {
      const auto subnet = parse_subnet(network.subnet);
      const auto destination = parse_subnet(route.subnet);
      if (!subnet || !destination || !hides_hosts(*subnet, *destination)) continue;
      out.push_back(overlap_problem(facts, network, route));
      break;
    }
}

void check_clock(const HostFacts& facts, Problems& out) {
  // The executable's modification time is a lower bound for the current time, with a day of tolerance.
  if (facts.now < facts.installed - 24h)
    out.push_back(
        {ProblemKind::kClock,
         fmt::format("The clock shows {}, which is before this version of Panal was built. Registries "
                     "and other nodes will appear to have invalid certificates.",
                     rfc3339(std::chrono::floor<std::chrono::seconds>(facts.now))),
         "Synchronize the clock with NTP.",
         {facts.tools.synchronize_clock}});
}

Problem changed_address(const MembershipFacts& swarm) {
  Problem problem{ProblemKind::kAddress,
                  fmt::format("This node advertises the address {}, which none of its interfaces has, "
                              "so overlay networks do not reach it.",
                              swarm.address)};
  problem.fix = "Give the host its old address back, or advertise the interface that has the new one.";
  problem.commands = {"panal swarm update --advertise-addr INTERFACE"};
  return problem;
}

Problem address_on_own_interface(const HostFacts& facts) {
  const auto& routes = facts.daemon.routes;
  const auto default_route = std::ranges::find(routes, "0.0.0.0/0", &HostRoute::subnet);
  return {
      .kind = ProblemKind::kAddressOnBridge,
      .message = fmt::format("This node advertises the address {} of Panal's own interface {}, so other "
                             "hosts cannot join it or reach it.",
                             facts.swarm.address, facts.swarm.own_interface),
      .fix = fmt::format("Advertise the interface that leads to the other nodes. If they are all "
                         "containers on this host, advertise {} by its name instead.",
                         facts.swarm.own_interface),
      .commands = {"panal swarm update --advertise-addr " +
                   (default_route == routes.end() ? "INTERFACE" : shell_quote(default_route->interface))}};
}

Problem pending_join_problem(const PendingJoin& join) {
  return {ProblemKind::kJoinPending,
          fmt::format("This node is still trying to join a swarm, but no manager at {} has responded{}{}.",
                      join.address, join.last_error.empty() ? "" : ": ", join.last_error),
          "If the address is right, start that manager and open its port. Otherwise, end the attempt, and "
          "join again.",
          {"panal swarm leave"}};
}

void check_membership(const HostFacts& facts, Problems& out) {
  const MembershipFacts& swarm = facts.swarm;
  if (swarm.pending_join) out.push_back(pending_join_problem(*swarm.pending_join));
  if (!swarm.join_error.empty())
    out.push_back({ProblemKind::kJoin,
                   "This node failed to join a swarm: " + swarm.join_error + ".",
                   "Check that it reaches the manager on port 2377/tcp. Then reset it, and join again.",
                   {"panal swarm leave --force"}});
  if (swarm.node_id.empty()) return;
  if (swarm.is_locked) {
    out.push_back(
        with_remedy("", Remedy::kUnlock,
                    {ProblemKind::kLocked,
                     "This manager is locked, so it takes no part in the swarm.",
                     "Unlock it with the key that `panal swarm unlock-key` prints on another manager.",
                     {"panal swarm unlock"}}));
    return;
  }
  // On a manager, the checks of the whole swarm report a missing leader.
  if (!swarm.is_connected && !swarm.is_manager)
    out.push_back(
        {ProblemKind::kConnection,
         fmt::format("This node has no connection to the leader and receives no tasks{}.",
                     swarm.connection_error.empty() ? "" : ": " + swarm.connection_error),
         "Start the managers if they are down, and fix the other problems. If this node was removed, run "
         "`panal swarm leave --force`, and join again. Otherwise, run this on a manager.",
         {"panal doctor"}});
  if (swarm.needs_address && !swarm.has_address) out.push_back(changed_address(swarm));
  if (!swarm.own_interface.empty()) out.push_back(address_on_own_interface(facts));

  const auto& certificate = swarm.certificate;
  // Nodes renew their certificate before four fifths of its lifetime have passed, so with less than a tenth
  // of it left, the renewal is overdue.
  if (certificate && certificate->expires - facts.now < (certificate->expires - certificate->issued) / 10)
    out.push_back(
        {ProblemKind::kCertificate,
         fmt::format("This node has not renewed its swarm certificate, which is valid until {}.",
                     rfc3339(certificate->expires)),
         "Check the clock and any external CA. The daemon's log gives the cause.",
         {facts.tools.synchronize_clock, with_argument(facts.tools.search_daemon_log, "certificate")}});
}

}  // namespace

std::vector<Problem> check_host(const HostFacts& facts) {
  Problems problems;
  for (const auto check : {check_settings, check_installation, check_kernel, check_storage, check_clock,
                           check_dns, check_network, check_membership})
    check(facts, problems);
  // Without a tool that its fix needs, a problem is left to a person.
  for (Problem& problem : problems)
    if (std::erase(problem.commands, "") > 0) problem.remedy = Remedy::kManual;
  return problems;
}

// A router forwards an address from outside the host's subnets. One from inside them is more likely a typing
// error, although it may be a floating address. A route that is wider than a /16 is a summary, not a subnet.
static std::vector<Problem> find_address_hints(const HostFacts& facts) {
  const auto advertised = parse_ip(facts.swarm.address);
  if (!advertised) return {};
  for (const auto& [interface, address] : facts.swarm.other_addresses) {
    const auto own = parse_ip(address);
    for (const HostRoute& route : facts.daemon.routes) {
      const auto subnet = parse_subnet(route.subnet);
      if (route.interface != interface || !own || !subnet || subnet->prefix < 16) continue;
      if (!subnet->contains(*own) || !subnet->contains(*advertised)) continue;
      return {Problem{
          .kind = ProblemKind::kForeignAddress,
          .message = fmt::format("This node advertises {}, but its address in the subnet {} is {}. Unless "
                                 "something forwards the traffic, other nodes cannot join it or reach it.",
                                 facts.swarm.address, route.subnet, address),
          .fix = "If that is a mistake, advertise the host's own address.",
          .commands = {"panal swarm update --advertise-addr " + address}}};
    }
  }
  return {};
}

std::vector<Problem> find_host_hints(const HostFacts& facts) {
  std::vector<Problem> hints = find_address_hints(facts);
  if (facts.daemon.is_purged_with_docker)
    hints.push_back(
        {.kind = ProblemKind::kDockerLeftover,
         .message = "Purging Docker's package can delete the data root " + facts.storage.data_root +
                    ", with all volumes.",
         .fix = "Leave Docker installed, or remove it as the guide \"Coming from Docker\" describes.",
         .object = "package"});
  return hints;
}

}  // namespace panal

#include "monitor/node_inspector.h"

#include "base/json.h"
#include "base/log.h"
#include "base/path.h"
#include "base/text.h"
#include "doctor/certificate_file.h"
#include "doctor/problem_list.h"
#include "doctor/share_check.h"
#include "engine/containers/port_owner.h"
#include "engine/containers/user_paths.h"
#include "engine/disk/disk_usage.h"
#include "model/cluster_volume.h"
#include "model/swarm_ports.h"
#include "node/addresses.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr size_t kMaxListeners = 16;
static constexpr size_t kMaxTargets = 64;
static constexpr int kDatagramsPerProbe = 3;
static constexpr Duration kListenerLifetime = 5min;  // if the manager never collects
static constexpr Duration kConnectTimeout = 2500ms;  // long enough for a retransmitted SYN
static constexpr Duration kDatagramTimeout = 1s;
static constexpr Duration kMountMeasurementTimeout = 3s;

template <class A>
void fields(A& a, DiagnoseRequest& request) {
  a("Step", request.step);
  a("Run", request.run_id);
  a.opt("DataAddress", request.data_address);
  a.opt("TCPTargets", request.tcp_targets);
  a.opt("UDPTargets", request.udp_targets);
  a.opt("Senders", request.senders);
}
template <class A>
void fields(A& a, InputFilters::Chain& chain) {
  a("Family", chain.family);
  a("Table", chain.table);
  a("Name", chain.name);
}
template <class A>
void fields(A& a, InputFilters& filters) {
  a.opt("Chains", filters.chains);
  a.opt("LegacyIptables", filters.legacy_iptables);
  a.opt("Ufw", filters.ufw);
}
template <class A>
void fields(A& a, DiagnoseResponse& response) {
  a.opt("Time", response.time_ns);
  a.opt("Listening", response.is_listening);
  a.opt("Problems", response.problems);
  a.opt("Hints", response.hints);
  a.opt("Filters", response.filters);
  a.opt("ClosedTCPTargets", response.closed_tcp_targets);
  a.opt("Sent", response.has_sent);
  a.opt("Lost", response.lost);
  a.opt("LostLarge", response.lost_large);
}

// Returns the text that a UDP probe carries, by which its receiver recognizes the run, the sender and the
// size.
static std::string probe_tag(const std::string& run_id, const std::string& sender, ProbeSize size) {
  return run_id + " " + sender + (size == ProbeSize::kSmall ? " small" : " large");
}

NodeInspector::NodeInspector(const MonitorDeps& deps, Crypto& crypto, NetworkProbes& probes,
                             HostFactSource source)
    : deps_(deps), crypto_(crypto), probes_(probes), source_(std::move(source)) {
  const auto respond = [this](Peer, std::string text) -> Task<Result<std::string>> {
    CO_TRY(DiagnoseRequest request, decode_json<DiagnoseRequest>(text));
    CO_TRY(const DiagnoseResponse response, co_await run_step(std::move(request)));
    co_return encode_json(response);
  };
  deps_.swarm.transport().serve(kDiagnoseMethod, {"manager"}, respond);
}

// ---- This host

// Adds the subnets of the engine's networks, the firewall problems and the port conflicts of the routing
// mesh. It also removes the routes of the engine's bridges from `facts.routes`.
void NodeInspector::add_network_facts(DaemonFacts& facts) const {
  for (const auto& [id, network] : deps_.networks.all()) {
    // Networks of the other drivers use the host's own subnets, so an overlap with a host route is no
    // problem.
    if (network.driver != "bridge" && network.driver != "overlay") continue;
    // A network's own route must not be reported as a host route that overlaps its subnet.
    std::erase_if(facts.routes, [&](const HostRoute& route) { return route.interface == network.bridge; });
    // The same holds for a bridge that the administrator made. A config-only network does not use its
    // subnets.
    if (network.interface_preexists || network.config_only) continue;
    for (const auto& pool : network.pools)
      facts.subnets.push_back({network.name, pool.subnet, network.ingress});
  }
  for (const auto& problem : deps_.networks.kernel().firewall_status().problems)
    facts.firewall_problems.emplace_back(problem.description, problem.fix);
  for (const auto& warning :
       deps_.networks.mesh_ports().warnings(port_owner_finder(deps_.containers.records())))
    facts.port_conflicts.push_back(warning.substr(warning.find(' ') + 1));  // without "WARNING:"
}

// Returns false only if the host certainly lacks the address. host_addresses() omits loopback and link-local
// addresses, so those count as present.
bool NodeInspector::has_address(const std::string& address) const {
  const auto addresses = deps_.networks.kernel().host_addresses();
  const bool is_unlisted = address.starts_with("127.") || address == "::1" || address.starts_with("169.254.");
  return !addresses || is_unlisted || !is_ip(address) ||
         std::ranges::any_of(*addresses, [&](const auto& entry) { return entry.second == address; });
}

// The agent only knows that a tunnel address does not respond, so the transport's explanation comes first.
static std::string connection_error(const SwarmNode& swarm) {
  const ConnectionErrors errors = swarm.connection_errors();
  if (!errors.transport.empty()) return errors.transport;
  const bool is_in_tunnel = swarm.transport_settings().uses_tunnel() && !errors.agent.empty();
  return is_in_tunnel ? "inside the WireGuard tunnel: " + errors.agent : errors.agent;
}

MembershipFacts NodeInspector::membership() const {
  const SwarmNode& swarm = deps_.swarm;
  if (!swarm.is_member())
    return {.join_error = swarm.state().join_error, .pending_join = deps_.swarm.driver().pending_join()};
  const bool uses_tunnel = swarm.transport_settings().uses_tunnel();
  const bool is_alone = swarm.manager() && swarm.manager()->store().nodes.size() == 1;
  const AddressSource::Kind source = swarm.membership().sources.advertise.kind;
  // A host name may lead to a router, too. In the tunnel, the advertised address is only a hint.
  const bool may_be_forwarded =
      source == AddressSource::Kind::kExternal || source == AddressSource::Kind::kHostName;
  MembershipFacts facts{.node_id = swarm.node_id(),
                        .is_locked = swarm.is_locked(),
                        .is_manager = swarm.manager() != nullptr,
                        .is_connected = swarm.is_connected(),
                        .connection_error = connection_error(swarm),
                        .needs_address = !is_alone && !uses_tunnel && !may_be_forwarded,
                        .address = swarm.membership().address,
                        .has_address = has_address(swarm.membership().address)};
  if (const std::string interface = swarm.membership().sources.advertise.name;
      source == AddressSource::Kind::kLiteral && is_own_interface(interface, managed_bridges(deps_.networks)))
    facts.own_interface = interface;
  // In the tunnel, only a manager's address matters, because nodes join through it.
  if (source == AddressSource::Kind::kExternal && !facts.has_address && (facts.is_manager || !uses_tunnel))
    if (auto addresses = deps_.networks.kernel().host_addresses())
      facts.other_addresses = std::move(*addresses);
  if (const auto certificate = read_node_certificate(crypto_, deps_.data_root))
    facts.certificate = {certificate->issued, certificate->expires};
  return facts;
}

struct MeasuredDisk {
  MountedFileSystem mount;
  DiskSpace space;
};
using MeasuredDisks = std::map<std::string, MeasuredDisk>;  // by a path on the disk

// It blocks. It fails for a path that takes no data, such as a socket or a read-only image of a disk.
static Result<MeasuredDisk> measure_writable_disk(HostFiles& files, const std::string& source) {
  TRY(const std::string path, files.real_path(source));
  TRY(const FileInfo info, files.stat(path));
  TRY(const std::vector<std::string> flags, files.mount_flags(path));
  if (!(info.is_directory() || info.is_regular()) || std::ranges::count(flags, "ro") > 0)
    return fail(Code::kInvalid, path + " takes no data");
  MeasuredDisk disk{.mount = {.mount_point = "/"}, .space = {}};
  TRY(disk.space, disk_space(path));
  const auto mounts = files.mounts();
  for (const auto& [mount_point, mount] : *mounts)  // The innermost one comes last.
    if (is_within(path, mount_point)) disk.mount = {mount.device, mount_point, mount.type};
  // Many shares report arbitrary numbers of inodes.
  if (is_share_type(disk.mount.type)) disk.space = {disk.space.used_bytes, disk.space.available_bytes};
  return disk;
}

static Task<void> record_writable_disk(Shares& shares, std::string path, MeasuredDisks& disks) {
  Result<MeasuredDisk> disk =
      co_await shares.access(UserPath(path), &measure_writable_disk, kMountMeasurementTimeout);
  if (disk) disks[path] = std::move(*disk);
}

Task<std::vector<MountedDiskFacts>> NodeInspector::measure_mounted_disks() {
  std::map<std::string, std::set<std::string>> writers;  // by the source of a mount
  for (const auto& [id, live] : deps_.containers.all()) {
    if (!is_running(live->record.state.phase)) continue;
    // A cluster volume reports its own space.
    for (const MountPoint& mount : live->record.mounts)
      if (mount.rw &&
          (mount.type == "bind" || (mount.type == "volume" && mount.driver != kClusterVolumeDriver)))
        writers[mount.source].insert(live->record.name);
  }
  MeasuredDisks measured;
  Scope scope;
  scope.spawn(record_writable_disk(deps_.volumes.shares(), deps_.data_root, measured));
  for (const auto& [source, names] : writers)
    scope.spawn(record_writable_disk(deps_.volumes.shares(), source, measured));
  co_await scope.join();

  std::map<std::string, MountedDiskFacts> by_device;
  for (const auto& [source, disk] : measured)
    by_device.try_emplace(disk.mount.device, MountedDiskFacts{disk.mount.mount_point, disk.space})
        .first->second.containers.merge(writers[source]);
  if (measured.contains(deps_.data_root)) by_device.erase(measured.at(deps_.data_root).mount.device);
  std::vector<MountedDiskFacts> disks;
  disks.reserve(by_device.size());
  for (auto& [device, disk] : by_device) disks.push_back(std::move(disk));
  co_return disks;
}

Task<DoctorReport> NodeInspector::check_this_host() {
  UserPaths in_use;
  for (const auto& [id, live] : deps_.containers.all())
    if (is_running(live->record.state.phase)) in_use.merge(mount_paths(live->record));
  // The survey comes first, so that the measurement need not wait for the same shares again.
  const std::vector<UnresponsiveShare> silent = co_await deps_.volumes.shares().survey(std::move(in_use));

  HostFacts facts = co_await source_.facts();
  facts.storage.consumers = co_await deps_.disk.consumers();
  facts.storage.mounted_disks = co_await measure_mounted_disks();
  add_network_facts(facts.daemon);
  facts.swarm = membership();
  DoctorReport report{.problems = check_host(facts), .notes = {}, .hints = find_host_hints(facts)};
  for (const UnresponsiveShare& share : silent) report.problems.push_back(unresponsive_share_problem(share));
  co_return report;
}

Task<DoctorReport> NodeInspector::check_this_node() {
  DoctorReport report = co_await check_this_host();
  const SwarmNode& swarm = deps_.swarm;
  std::vector<std::string> managers;
  // The tunnel needs no TCP port, and a manager behind NAT advertises an address that only its own site
  // reaches.
  if (swarm.is_member() && !swarm.is_locked() && !swarm.transport_settings().uses_tunnel())
    for (const auto& [id, address] : swarm.membership().managers)
      if (id != swarm.node_id()) managers.push_back(address);
  const std::vector<std::string> closed = co_await probe_tcp(std::move(managers));
  for (const auto& address : closed)
    report.problems.push_back(
        {.kind = ProblemKind::kManagerPort,
         .message = "The manager at " + address + " is not reachable from this node.",
         .fix = "Start or unlock its daemon, or open the port. On that manager, this prints the command.",
         .commands = {"panal doctor"},
         .object = address});
  for (std::vector<Problem>* list : {&report.problems, &report.hints})
    for (Problem& problem : *list) attribute_to_node(problem, swarm.node_id(), deps_.node_name);
  co_return report;
}

// ---- Probes

// Adds `target` to `closed` if a TCP connection to it fails. NetworkProbes::connect() accepts only IP
// addresses, so any other target is skipped instead of being reported as closed.
static Task<void> record_if_closed(NetworkProbes& probes, std::string target,
                                   std::vector<std::string>& closed) {
  const auto address = parse_host_port(target, /*default_port=*/0);
  if (!address || !is_ip(address->host)) co_return;
  if (!co_await probes.connect(*address, kConnectTimeout)) closed.push_back(std::move(target));
}

Task<std::vector<std::string>> NodeInspector::probe_tcp(std::vector<std::string> targets) {
  std::vector<std::string> closed;
  Scope scope;
  for (auto& target : targets) scope.spawn(record_if_closed(probes_, std::move(target), closed));
  co_await scope.join();
  co_return closed;
}

// Starts to record the probes of one run. If it cannot, `is_listening` is false, and peers send it none.
DiagnoseResponse NodeInspector::listen(const DiagnoseRequest& request) {
  DiagnoseResponse response{.time_ns = deps_.loop.wall_now().time_since_epoch().count()};
  if (listeners_.size() >= kMaxListeners) return response;
  auto listener = probes_.listen({request.data_address, deps_.swarm.membership().data_port});
  if (!listener) {
    log::warn("failed to listen for probes", {{"error", listener.error().message}});
    return response;
  }
  listeners_[request.run_id] = std::move(*listener);
  deps_.loop.call_after(kListenerLifetime, [this, run_id = request.run_id] { listeners_.erase(run_id); });
  response.is_listening = true;
  return response;
}

// Runs the second step: sends UDP probes to the peers, tests the TCP targets and checks this host.
Task<DiagnoseResponse> NodeInspector::probe(DiagnoseRequest request) {
  DiagnoseResponse response{.has_sent = has_address(request.data_address)};
  // The probes are repeated, so that one lost datagram is not reported as a closed port.
  for (int i = 0; i < kDatagramsPerProbe && response.has_sent; ++i) {
    for (const auto& target : request.udp_targets)
      for (const ProbeSize size : {ProbeSize::kSmall, ProbeSize::kFullMtu})
        // A probe that cannot be sent is reported as lost by its receiver.
        (void)probes_.send(request.data_address, {target, deps_.swarm.membership().data_port},
                           probe_tag(request.run_id, deps_.swarm.node_id(), size), size);
    co_await deps_.loop.sleep(50ms);
  }
  response.closed_tcp_targets = co_await probe_tcp(request.tcp_targets);
  DoctorReport host = co_await check_this_host();
  response.problems = std::move(host.problems);
  response.hints = std::move(host.hints);
  response.filters = co_await source_.input_filters();
  co_return response;
}

// Ends the run's listener, and reports the senders whose probes have not arrived within kDatagramTimeout.
Task<DiagnoseResponse> NodeInspector::collect(DiagnoseRequest request) {
  auto entry = listeners_.extract(request.run_id);
  if (entry.empty()) co_return DiagnoseResponse{};
  const MonoTime deadline = deps_.loop.now() + kDatagramTimeout;
  for (std::set<std::string> tags;;) {
    tags.merge(entry.mapped()->drain());
    DiagnoseResponse response;
    for (const auto& sender : request.senders) {
      if (tags.contains(probe_tag(request.run_id, sender, ProbeSize::kFullMtu))) continue;
      const bool has_small = tags.contains(probe_tag(request.run_id, sender, ProbeSize::kSmall));
      // If only the small probe has arrived, the port is open but the path drops packets of the full MTU.
      (has_small ? response.lost_large : response.lost).push_back(sender);
    }
    if ((response.lost.empty() && response.lost_large.empty()) || deps_.loop.now() >= deadline)
      co_return response;
    co_await deps_.loop.sleep(100ms);
  }
}

Task<Result<DiagnoseResponse>> NodeInspector::run_step(DiagnoseRequest request) {
  if (request.tcp_targets.size() > kMaxTargets || request.udp_targets.size() > kMaxTargets)
    co_return fail(Code::kInvalid, "too many targets in a diagnostic request");
  if (request.step == "listen") co_return listen(request);
  if (request.step == "probe") co_return co_await probe(std::move(request));
  if (request.step == "collect") co_return co_await collect(std::move(request));
  co_return fail(Code::kInvalid, "unknown diagnostic step \"" + request.step + "\"");
}

Task<Result<DiagnoseResponse>> NodeInspector::request(std::string address, DiagnoseRequest request) {
  if (address.empty()) co_return co_await run_step(std::move(request));
  // "listen" responds at once. The later steps wait for connections and datagrams.
  const Duration timeout = request.step == "listen" ? 5s : 30s;
  CO_TRY(const std::string response,
         co_await deps_.swarm.transport().call(HostPort{address, kPeerPort}.text(), kDiagnoseMethod,
                                               encode_json(request), timeout));
  co_return decode_json<DiagnoseResponse>(response);
}

}  // namespace panal

#include "sys/firewall/host_firewall.h"

#include <net/if.h>

#include <algorithm>
#include <array>

#include "base/log.h"
#include "sys/firewall/forwarding.h"
#include "sys/firewall/iptables.h"
#include "sys/nft/ruleset_inspection.h"

namespace panal::firewall {

static constexpr Duration kLegacyPollInterval = 1s;
static constexpr int kMaxUnsettledPolls = 10;
static constexpr Duration kIdlePollInterval = 60s;  // notices that the legacy backend was installed
static constexpr Duration kRetryInterval = 1s;
static constexpr Duration kSyncTimeout = 30s;

static const char* name_of(IpVersion version) { return version == IpVersion::k4 ? "IPv4" : "IPv6"; }

// Returns whether the item is new.
template <class T>
static bool add_once(std::vector<T>& items, const T& item) {
  if (std::ranges::count(items, item) > 0) return false;
  items.push_back(item);
  return true;
}

HostFirewall::HostFirewall(AsioLoop& loop, Scope& scope, std::string exec_root, FirewallOptions options)
    : loop_(loop), scope_(scope), exec_root_(std::move(exec_root)), options_(options) {}

Result<> HostFirewall::start() {
  TRY(saved_, load_state(exec_root_));
  state_ = saved_;
  // The state is that of an earlier daemon process, and some of its interfaces may no longer exist.
  for (auto* names : {&state_.interfaces, &state_.shared_bridges})
    std::erase_if(*names, [](const std::string& name) { return ::if_nametoindex(name.c_str()) == 0; });
  require_forwarding(IpVersion::k4);
  scope_.spawn(run_iptables());
  scope_.spawn(run_firewalld());
  return {};
}

void HostFirewall::stop() {
  stop_.cancel();
  other_bridges_.stop();
  for (const auto& [version, watch] : forwarding_watches_) watch->close();
}

// ---- Declarations

// Records that the desired state has changed, and wakes both reconcilers.
void HostFirewall::declare() {
  ++declared_;
  wake_.notify(loop_);
}

void HostFirewall::add_interface(const std::string& name, Ownership ownership) {
  if (add_once(ownership == Ownership::kOwn ? state_.interfaces : state_.shared_bridges, name)) declare();
}

void HostFirewall::remove_interface(const std::string& name) {
  if (std::erase(state_.interfaces, name) + std::erase(state_.shared_bridges, name) > 0) declare();
}

void HostFirewall::set_tcp_ports(std::set<uint16_t> ports) {
  if (std::exchange(tcp_ports_, ports) != ports) declare();
}

void HostFirewall::set_discovery_ports(std::set<uint16_t> udp_ports) {
  if (std::exchange(discovery_ports_, udp_ports) != udp_ports) declare();
}

void HostFirewall::set_vxlan_port(uint16_t port) {
  if (std::exchange(state_.vxlan_port, port) != port) declare();
}

void HostFirewall::set_tunnel_port(uint16_t port) {
  if (std::exchange(state_.tunnel_port, port) != port) declare();
}

void HostFirewall::set_web_port(uint16_t port) {
  if (std::exchange(web_port_, port) != port) declare();
}

void HostFirewall::add_encrypted_port(uint16_t port) {
  if (add_once<int>(state_.encrypted_ports, port)) declare();
}

void HostFirewall::remove_encrypted_port(uint16_t port) {
  if (std::erase(state_.encrypted_ports, port) > 0) declare();
}

void HostFirewall::set_vrrp(bool is_accepted) {
  if (std::exchange(state_.vrrp, is_accepted) != is_accepted) declare();
}

void HostFirewall::require_forwarding(IpVersion version) {
  if (forwarding_required_.insert(version).second) declare();
}

void HostFirewall::recheck() {
  iptables_reconciler_.needs_recheck = true;
  firewalld_reconciler_.needs_recheck = true;
  wake_.notify(loop_);
}

Task<void> HostFirewall::sync() {
  const auto is_synced = [this, declared = declared_] {
    return iptables_reconciler_.reconciled >= declared && firewalld_reconciler_.reconciled >= declared;
  };
  co_await progress_.wait_until(loop_, is_synced, kSyncTimeout, &stop_);
}

FirewallStatus HostFirewall::status() const {
  FirewallStatus out = iptables_reconciler_.status;
  std::ranges::copy(firewalld_reconciler_.status.managed, std::back_inserter(out.managed));
  std::ranges::copy(firewalld_reconciler_.status.problems, std::back_inserter(out.problems));
  return out;
}

// ---- Reconciliation

bool HostFirewall::is_idle(const Reconciler& reconciler) const {
  return !stop_.is_cancelled() && !reconciler.needs_recheck && reconciler.reconciled == declared_;
}

// Reconciles iptables until stop(): after each declaration or recheck(), after a failure, and when the legacy
// table has changed.
Task<void> HostFirewall::run_iptables() {
  while (!stop_.is_cancelled()) {
    const uint64_t declared = declared_;
    iptables_reconciler_.needs_recheck = false;
    // The legacy backend sends no notifications, so its fingerprint is polled. There is none if that backend
    // is not installed.
    const auto fingerprint = legacy_fingerprint();
    FirewallStatus status;
    const bool succeeded = co_await reconcile_filters(status);
    publish(iptables_reconciler_, declared, std::move(status));

    const Duration poll_interval = fingerprint ? kLegacyPollInterval : kIdlePollInterval;
    auto latest = legacy_fingerprint();
    // After its own edits, another pass follows even if a reload has brought the old fingerprint back.
    int unsettled_polls = latest == fingerprint ? 0 : 1;
    while (is_idle(iptables_reconciler_)) {
      if (co_await wake_.wait(loop_, succeeded ? poll_interval : kRetryInterval, &stop_)) continue;
      if (!succeeded) break;
      // A change is repaired only once it has ended. A script such as ufw's fails if Panal refills a chain
      // between its flush and its deletion.
      const auto previous = std::exchange(latest, legacy_fingerprint());
      if (previous && latest != previous && ++unsettled_polls < kMaxUnsettledPolls) continue;
      if (latest != fingerprint || unsettled_polls > 0) break;
    }
  }
}

// Reconciles firewalld until stop(): after each declaration or recheck(), and after a failure.
Task<void> HostFirewall::run_firewalld() {
  while (!stop_.is_cancelled()) {
    const uint64_t declared = declared_;
    firewalld_reconciler_.needs_recheck = false;
    FirewallStatus status;
    const Result<> done = co_await reconcile_firewalld(status);
    if (!done)
      status.problems.push_back(
          {"failed to allow container traffic in firewalld: " + done.error().message, ""});
    publish(firewalld_reconciler_, declared, std::move(status));

    const std::optional<Duration> timeout = done ? std::nullopt : std::optional(kRetryInterval);
    if (is_idle(firewalld_reconciler_)) (void)co_await wake_.wait(loop_, timeout, &stop_);
  }
}

bool HostFirewall::manages(IpVersion version) const {
  return version == IpVersion::k4 ? options_.iptables : options_.ip6tables;
}

FilterSpec HostFirewall::filter_spec(IpVersion version) const {
  FilterSpec spec{
      .enabled = manages(version), .tcp_ports = tcp_ports_, .esp = !state_.encrypted_ports.empty()};
  if (web_port_ != 0) spec.tcp_ports.insert(web_port_);
  spec.vrrp = state_.vrrp && version == IpVersion::k4;
  spec.interfaces.insert(state_.interfaces.begin(), state_.interfaces.end());
  spec.interfaces.insert(state_.shared_bridges.begin(), state_.shared_bridges.end());
  for (const int port : {state_.vxlan_port, state_.tunnel_port})
    if (port != 0) spec.udp_ports.insert(static_cast<uint16_t>(port));
  spec.udp_ports.insert(discovery_ports_.begin(), discovery_ports_.end());
  for (const int port : state_.encrypted_ports) spec.udp_ports.insert(static_cast<uint16_t>(port));
  return spec;
}

Task<Result<>> HostFirewall::save() {
  if (state_ == saved_) co_return Result<>{};
  const FirewallState state = state_;
  CO_TRYV(co_await blocking(loop_, [state, root = exec_root_] { return save_state(root, state); }));
  saved_ = state;
  co_return Result<>{};
}

// Reconciles the iptables rules of one IP version, and enables IP forwarding if it is required. Forwarding is
// enabled last: only once the state file records that, and the rule that drops other traffic is in place.
Task<Result<>> HostFirewall::reconcile_version(IpVersion version, FirewallStatus& status) {
  // The setting is checked only once per daemon process, so a later change by the administrator stands.
  const bool must_check =
      options_.ip_forward && forwarding_required_.contains(version) && !forwarding_checked_.contains(version);
  bool must_enable = false;
  if (must_check) {
    CO_TRY(const bool is_enabled, is_forwarding(version));
    must_enable = !is_enabled;
    state_.owns_forwarding(version) |= must_enable;
  }
  const Result<> saved = co_await save();

  FilterSpec spec = filter_spec(version);
  // Other forwarded traffic is dropped only if Panal enabled forwarding, because only then did the host not
  // route before. `hand_over_to_docker` leaves Docker a DROP policy when Panal stops dropping.
  spec.hand_over_to_docker = spec.enabled && !options_.ip_forward_no_drop;
  spec.drop_others = spec.hand_over_to_docker && state_.owns_forwarding(version);
  if (spec.drop_others) {
    CO_TRY(spec.other_bridges, co_await other_bridges_.list());
  }
  const auto iptables = co_await reconcile_iptables(loop_, version, spec);
  if (must_enable && saved && (iptables || !spec.drop_others))
    CO_TRYV(co_await blocking(loop_, [version] { return enable_forwarding(version); }));
  CO_TRYV(saved);
  if (!iptables) co_return fail(iptables.error());
  if (must_check) forwarding_checked_.insert(version);
  if (state_.owns_forwarding(version) && !forwarding_watches_.contains(version))
    scope_.spawn(release_forwarding_on_write(version));

  for (const auto& backend : iptables->backends) add_once(status.managed, backend);
  for (const auto& command : iptables->blocking_rules)
    status.problems.push_back({"a rule in the FORWARD chain drops all container traffic", command});
  co_return Result<>{};
}

// Opens the declared interfaces and ports in firewalld. If the daemon's `iptables` option is off, it removes
// Panal's zone and policies instead.
Task<Result<>> HostFirewall::reconcile_firewalld(FirewallStatus& status) {
  if (!options_.iptables) co_return co_await firewalld_.uninstall();
  const FilterSpec filter = filter_spec(IpVersion::k4);
  Firewalld::Spec spec;
  // Shared bridges are left out, because they keep their zone.
  spec.interfaces.insert(state_.interfaces.begin(), state_.interfaces.end());
  for (const uint16_t port : filter.tcp_ports) spec.ports.insert(std::to_string(port) + "/tcp");
  for (const uint16_t port : filter.udp_ports) spec.ports.insert(std::to_string(port) + "/udp");
  if (filter.esp) spec.protocols.insert("esp");
  if (filter.vrrp) spec.protocols.insert("112");
  CO_TRY(const bool is_running, co_await firewalld_.reconcile(std::move(spec)));
  if (is_running) status.managed.emplace_back("firewalld");
  co_return Result<>{};
}

Task<bool> HostFirewall::reconcile_filters(FirewallStatus& status) {
  bool succeeded = true;
  const auto report = [&](const std::string& action, const Error& error) {
    status.problems.push_back({"failed to " + action + ": " + error.message, ""});
    succeeded = false;
  };
  for (const IpVersion version : {IpVersion::k4, IpVersion::k6}) {
    // The file is missing if the kernel has no IPv6.
    if (version == IpVersion::k6 && !exists("/proc/net/if_inet6")) continue;
    if (const auto done = co_await reconcile_version(version, status); !done)
      report(std::string("set up ") + name_of(version) + " forwarding and iptables rules for containers",
             done.error());
  }

  // A forward chain that drops by default is a problem only in a firewall in which Panal keeps no rules.
  const auto is_managed = [this](const nft::ClosedChain& chain) {
    const auto& [family, table] = chain.table;
    if (chain.is_iptables) return manages(family == nft::Family::kIp ? IpVersion::k4 : IpVersion::k6);
    return table.starts_with("firewalld") && options_.iptables;
  };
  const auto closed = co_await blocking(loop_, nft::closed_forward_chains);
  if (!closed) report("read the nftables rules", closed.error());
  for (const auto& chain : closed.value_or(std::vector<nft::ClosedChain>{}))
    if (!is_managed(chain))
      status.problems.push_back({"chain " + chain.description + " may drop container traffic", chain.remedy});
  co_return succeeded;
}

// Stores the result of a pass that covered `declared` declarations, logs new problems and wakes sync().
void HostFirewall::publish(Reconciler& reconciler, uint64_t declared, FirewallStatus status) {
  for (const auto& problem : status.problems)
    if (std::ranges::count(reconciler.status.problems, problem) == 0)
      log::warn("a firewall may drop container traffic",
                {{"problem", problem.description}, {"fix", problem.fix}});
  reconciler.status = std::move(status);
  reconciler.reconciled = declared;
  progress_.notify(loop_);
}

// Waits until another program, such as a VPN server, enables IP forwarding too. That program expects the host
// to route, so Panal then stops dropping the forwarded traffic of other interfaces.
Task<void> HostFirewall::release_forwarding_on_write(IpVersion version) {
  auto watch = watch_forwarding(version);
  if (!watch) {
    log::warn("failed to watch the IP forwarding setting", {{"error", watch.error().message}});
    co_return;
  }
  const auto events = std::make_shared<AsyncFd>(loop_, std::move(watch->inotify));
  forwarding_watches_[version] = events;
  std::array<char, 4096> buffer;
  while (!stop_.is_cancelled() && co_await events->readable() != AsyncFd::Ready::kClosed) {
    bool was_written = false;
    while (::read(events->get(), buffer.data(), buffer.size()) > 0) was_written = true;
    // A write that disables forwarding is ignored.
    if (!was_written || !is_forwarding(version).value_or(false)) continue;
    log::info("another program enabled IP forwarding; other forwarded traffic is no longer dropped",
              {{"family", name_of(version)}});
    state_.owns_forwarding(version) = false;
    declare();
    break;
  }
  forwarding_watches_.erase(version);
}

}  // namespace panal::firewall

#include "daemon/daemon.h"

#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "agent/facts/fact_observer.h"
#include "agent/floating_address/address_keeper.h"
#include "agent/http_ingress/node_ingress.h"
#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "base/version.h"
#include "daemon/config/reload.h"
#include "daemon/git_services.h"
#include "daemon/project_services.h"
#include "daemon/recovery_services.h"
#include "daemon/system_info.h"
#include "engine/disk/disk_space.h"
#include "io/shares.h"
#include "sys/network/dns_servers.h"
#include "sys/process/unpack_process.h"
#include "sys/tls/openssl_web_crypto.h"

namespace panal {

static constexpr Duration kHostResolverPollInterval = 3s;

static sigset_t handled_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGPWR}) sigaddset(&signals, signal);
  return signals;
}

void block_signals() {
  const sigset_t signals = handled_signals();
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
}

static Fd open_signal_fd() {
  const sigset_t signals = handled_signals();
  return Fd(::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
}

// Returns the functions through which the ACME client sends DNS queries and finds the host's resolvers.
static acme::NameServers::Deps host_dns(ApiDeps& deps) {
  const auto exchange = [&deps](std::string query, const std::vector<std::string>& addresses) {
    std::vector<KernelNetwork::DnsUpstream> servers;
    servers.reserve(addresses.size());
    for (const std::string& address : addresses) servers.push_back({.address = address});
    return deps.networks.kernel().forward_dns(std::move(query), std::move(servers),
                                              KernelNetwork::DnsTransport::kUdp);
  };
  return {deps.entropy, exchange, [] { return host_resolver().direct.servers; }};
}

static IngressCertificates::Deps certificate_deps(const DaemonDeps& daemon, WebCrypto& crypto) {
  const auto run_dns_script = [&daemon](const DnsScriptJob& job, Sink output) {
    return run_unpack(daemon.loop, {daemon.unpack_path, "dns-script"}, single_chunk_source(encode_json(job)),
                      std::move(output));
  };
  ApiDeps& deps = daemon.api.deps();
  LocalCertificateStore& local = deps.swarm.executor().ingress->local_certificates();
  return {deps.loop,       deps.entropy, crypto, deps.http,      deps.events,
          deps.containers, deps.swarm,   local,  host_dns(deps), run_dns_script};
}

Daemon::Daemon(DaemonDeps deps)
    : deps_(std::move(deps)),
      signals_(deps_.loop, open_signal_fd()),
      monitoring_(deps_.loop, deps_.options, deps_.api.deps()),
      history_(deps_.options, deps_.api, deps_.recovery),
      web_crypto_(make_openssl_web_crypto()),
      certificates_(certificate_deps(deps_, *web_crypto_)),
      access_(deps_.loop, deps_.options, deps_.recovery.objects(), deps_.api, certificates_,
              deps_.open_web_port) {
  add_ingress_settings_routes(deps_.api, certificates_);
}

Result<> Daemon::run() {
  scope_.spawn(run_watchdog());
  scope_.spawn(start());
  scope_.spawn(handle_signals());
  deps_.loop.run();
  for (const auto& path : listeners_.socket_files) ::unlink(path.c_str());
  ::unlink(deps_.options.pidfile.c_str());
  if (start_error_) return fail(*start_error_);
  return {};
}

// Restores the networks, images, containers and swarm membership. The API's listeners are opened last.
Task<Result<>> Daemon::start_services() {
  // The default bridge keeps its earlier subnet while containers from before the restart still run.
  const bool has_running_containers = std::ranges::any_of(
      deps_.containers.all(), [](const auto& entry) { return entry.second->record.state.pid > 0; });
  CO_TRYV(co_await deps_.networks.setup(has_running_containers));
  deps_.dns_servers.take_over(deps_.supervisor);
  co_await deps_.api.deps().images.recover();
  access_.restore_read_socket();
  const DaemonOptions& options = deps_.options;
  // Without live-restore, the containers that still run are stopped with this timeout.
  CO_TRYV(co_await deps_.containers.adopt(
      options.live_restore ? std::nullopt : std::optional(options.shutdown_timeout_seconds)));
  deps_.dns_servers.close_unclaimed();
  scope_.spawn(watch_host_resolver());
  scope_.spawn(deps_.builder.remove_stale_dirs());
  CO_TRYV(deps_.swarm.driver().resume());
  CO_TRYV(deps_.swarm.executor().ingress->start());
  deps_.facts.start();
  AddressKeeper& floating_address = *deps_.swarm.executor().floating_address;
  if (!deps_.swarm.is_member()) floating_address.assign({});
  floating_address.start([this] { return deps_.swarm.is_connected(); });
  monitoring_.start();
  history_.start();
  CO_TRYV(deps_.recovery.start());
  deps_.git.start();
  CO_TRY(listeners_, open_api_listeners(deps_.options, deps_.supervisor, deps_.server));
  access_.start();
  co_return Result<>{};
}

Task<void> Daemon::start() {
  if (auto started = co_await start_services(); !started) {
    start_error_ = started.error();
    deps_.loop.stop();
    co_return;
  }
  auto& warnings = deps_.api.deps().system_info.warnings;
  warnings.insert(warnings.end(), listeners_.warnings.begin(), listeners_.warnings.end());
  log::info("ready", {{"version", kVersion},
                      {"data_root", deps_.options.data_root},
                      {"hosts", join(deps_.options.hosts, ",")}});
  deps_.supervisor.notify("READY=1\nSTATUS=ready\nMAINPID=" + std::to_string(::getpid()));
}

void Daemon::reload() {
  // systemd requires the monotonic time in this notification. READY=1 ends the reload, even a failed one.
  deps_.supervisor.notify("RELOADING=1\nMONOTONIC_USEC=" +
                          std::to_string(deps_.loop.now().time_since_epoch() / 1us));
  if (auto new_options = reread_options(deps_.options)) {
    SystemInfo& info = deps_.api.deps().system_info;
    apply_reloadable_options(deps_.options, *new_options);
    for (const auto& warning : new_options->warnings) log::warn("ignoring a setting", {{"setting", warning}});
    apply_reloadable_info(info, deps_.options);
    deps_.on_reload(deps_.options);
    log::set_level(deps_.options.level());
    auto attributes = reload_attributes(deps_.options);
    attributes["name"] = info.node_name;
    deps_.events.publish("daemon", "reload", info.id, std::move(attributes));
    log::info("configuration reloaded", {{"file", deps_.options.config_file}});
  } else {
    log::error("failed to reload the configuration", {{"error", new_options.error().message}});
  }
  deps_.supervisor.notify("READY=1");
}

// Stops serving requests. Containers keep running, unless live-restore is off or the signal is SIGPWR, which
// means that the host is shutting down.
Task<void> Daemon::shut_down(uint32_t signal) {
  log::info("stopping", {{"signal", signal}});
  deps_.supervisor.notify("STOPPING=1");
  deps_.git.stop();
  deps_.projects.stop();
  deps_.server.stop();
  deps_.containers.volumes().shares().shorten_timeouts();
  access_.stop();
  monitoring_.stop();
  history_.stop();
  deps_.recovery.stop();
  certificates_.stop();
  const bool stops_containers = !deps_.options.live_restore || signal == SIGPWR;
  if (stops_containers) co_await deps_.swarm.executor().floating_address->withdraw();
  deps_.swarm.executor().floating_address->stop();
  deps_.swarm.executor().ingress->stop();
  // A build cannot outlive the daemon, so its containers are killed even with live-restore.
  co_await deps_.containers.lifecycle().kill_build_containers();
  // If the containers keep running, prepare_restart() extends the leases of their cluster volumes, so that no
  // task is paused while the daemon is away.
  if (stops_containers)
    co_await deps_.containers.lifecycle().stop_for_shutdown(deps_.options.shutdown_timeout_seconds);
  else
    co_await deps_.swarm.prepare_restart();
  deps_.facts.stop();
  deps_.containers.shutdown();
  deps_.swarm.shutdown();
  if (!stops_containers) deps_.dns_servers.hand_over();
  // The calls above only signal their coroutines to stop, so the loop runs a little longer to let them
  // finish.
  deps_.loop.call_after(300ms, [this] { deps_.loop.stop(); });
}

Task<void> Daemon::handle_signals() {
  for (bool stopping = false;;) {
    if (co_await signals_.readable() == AsyncFd::Ready::kClosed) co_return;
    signalfd_siginfo info{};
    if (::read(signals_.get(), &info, sizeof info) != sizeof info) continue;
    if (info.ssi_signo == SIGHUP) {
      if (!stopping) reload();
    } else if (std::exchange(stopping, true)) {
      deps_.loop.stop();  // A second signal stops the daemon immediately.
    } else {
      scope_.spawn(shut_down(info.ssi_signo));
    }
  }
}

// Updates the containers whenever the host's resolver configuration changes, and once at startup. It polls,
// because the file may be rewritten, replaced, a link that is redirected, or a bind mount.
Task<void> Daemon::watch_host_resolver() {
  for (HostResolver applied;; co_await deps_.loop.sleep(kHostResolverPollInterval)) {
    // The disk shares this timer, so that an idle daemon does not wake more often.
    if (const auto space = disk_space(deps_.options.data_root)) deps_.facts.set_full_disk(space->is_full());
    HostResolver current = host_resolver();
    // A host without servers is between two networks, or its file is being written.
    if (current == applied || current.direct.servers.empty()) continue;
    applied = std::move(current);
    for (const LivePtr& live : deps_.containers.records().snapshot())
      scope_.spawn(deps_.containers.networking().follow_host_resolver(live));
  }
}

// Sends systemd's keep-alive notifications. It returns at once if the unit has no watchdog.
Task<void> Daemon::run_watchdog() {
  while (deps_.supervisor.watchdog_interval()) {
    deps_.supervisor.notify("WATCHDOG=1");
    co_await deps_.loop.sleep(*deps_.supervisor.watchdog_interval());
  }
}

}  // namespace panal

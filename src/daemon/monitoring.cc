#include "daemon/monitoring.h"

#include "api/cluster/paths.h"
#include "api/http_ingress/report.h"
#include "api/volumes/view.h"
#include "base/log.h"
#include "daemon/host_facts.h"
#include "sys/diagnostics/socket_probes.h"
#include "sys/loop/all_addresses.h"
#include "sys/tls/openssl_crypto.h"

namespace panal {

static constexpr Duration kListenRetryInterval = 5s;

static Task<LeaderReports> collect_leader_reports(ApiDeps& deps) {
  LeaderReports reports;
  reports.paths = co_await collect_paths(deps);
  reports.volumes = co_await summarize_volumes(deps);
  reports.ingress = co_await collect_ingress_report(deps);
  co_return reports;
}

Monitoring::Monitoring(AsioLoop& loop, const DaemonOptions& options, ApiDeps& deps)
    : loop_(loop),
      options_(options),
      deps_(deps),
      observed_{loop,
                deps.entropy,
                deps.containers,
                deps.networks,
                deps.volumes,
                deps.disk,
                deps.swarm,
                deps.system_info.node_name,
                deps.system_info.data_root},
      crypto_(make_openssl_crypto()),
      probes_(make_socket_probes(loop)),
      metrics_(deps_, *crypto_),
      metrics_server_(loop, [this](HttpExchange& http) { return metrics_.handle(http); }),
      inspector_(observed_, *crypto_, *probes_,
                 {[this] { return collect_facts(); }, [&loop] { return collect_input_filters(loop); }}),
      problems_(observed_, inspector_, *crypto_, [this] { return collect_leader_reports(deps_); }) {
  deps_.problems = &problems_;
}

Task<HostFacts> Monitoring::collect_facts() {
  HostFacts facts = co_await collect_host_facts(loop_, options_);
  facts.daemon = collect_daemon_facts(options_, *crypto_);
  facts.daemon.metrics_error = metrics_error_;
  // This detects a configuration file that has become invalid since the daemon started.
  if (const auto options = reread_options(options_); !options) facts.config_error = options.error().message;
  co_return facts;
}

// Makes one attempt to serve the metrics on `metrics-addr`. As in Docker, an empty host means all addresses,
// and a name means its first address, preferably IPv4.
Task<Result<>> Monitoring::listen() {
  CO_TRY(const HostPort address, parse_listen_address("metrics-addr", options_.metrics_addr));
  std::vector<std::string> hosts = {address.host};
  if (!address.host.empty() && !is_ip(address.host)) {
    CO_TRY(hosts, co_await blocking(loop_, [&address] { return resolve_host(address.host); }, Lane::kRemote));
    std::ranges::stable_partition(hosts, [](const std::string& host) { return !host.contains(':'); });
  }

  auto listener =
      address.host.empty() ? listen_on_all_addresses(address.port) : listen_tcp(hosts.front(), address.port);
  if (!listener) co_return fail(listener.error());
  if (stop_.is_cancelled()) co_return Result<>{};
  metrics_server_.listen(std::move(*listener), HttpServer::Origin::kRemote);
  log::info("serving metrics", {{"address", options_.metrics_addr}});
  co_return Result<>{};
}

// Replaces the warning in `docker info`, and logs each new error once. An empty error removes the warning.
void Monitoring::set_metrics_error(std::string error) {
  const std::string prefix = "WARNING: metrics are not served: ";
  if (error == metrics_error_) return;
  std::erase(deps_.system_info.warnings, prefix + metrics_error_);
  metrics_error_ = std::move(error);
  if (metrics_error_.empty()) return;
  deps_.system_info.warnings.push_back(prefix + metrics_error_);
  log::warn("failed to listen on metrics-addr", {{"error", metrics_error_}});
}

Task<void> Monitoring::listen_until_success() {
  do {
    const auto listening = co_await listen();
    set_metrics_error(listening ? "" : listening.error().message);
    // A retry cannot correct a malformed address.
    if (listening || listening.error().code == Code::kInvalid) co_return;
  } while (co_await sleep_unless_cancelled(loop_, kListenRetryInterval, stop_));
}

void Monitoring::start() {
  if (!options_.metrics_addr.empty()) scope_.spawn(listen_until_success());
}

void Monitoring::stop() {
  stop_.cancel();
  metrics_server_.stop();
  problems_.stop();
}

}  // namespace panal

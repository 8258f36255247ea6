#include "agent/http_ingress/node_routes.h"

#include <algorithm>

#include "model/traefik_facts.h"
#include "swarm/assignments.h"
#include "swarm/http_ingress/auth_services.h"
#include "swarm/http_ingress/reserved_host.h"
#include "swarm/http_ingress/route_digests.h"
#include "swarm/http_ingress/route_limits.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/traefik_instance.h"

namespace panal {

bool NodeRoutes::set_tables(const RouteTables& tables) {
  const auto& table = tables.assignments.http;
  has_tables_ = true;
  // The swarm had no routing table before and has none now.
  if (!swarm_.table && !table && swarm_certificates().empty()) return false;
  swarm_ = {table, table ? collect_task_endpoints(tables, table->sources) : RouteEndpoints{}};
  if (table) local_store_.adopt_swarm_settings(table->settings);
  is_stale_ = true;
  return true;
}

void NodeRoutes::restore(SwarmRoutes swarm) {
  swarm_ = std::move(swarm);
  is_stale_ = true;
}

bool NodeRoutes::on_container_changed(const Container& container) {
  const bool may_be_upstream =
      !container.managed_by_swarm &&
      std::ranges::any_of(backends_, [](const HttpRoute& route) { return !route.upstreams.empty(); });
  // With the network mode "container:NAME", a routed container has the addresses of that other one.
  const auto has_its_addresses = [&](const auto& entry) {
    const LivePtr routed = containers_.records().get(entry.first);
    return routed && containers_.records().network_owner(routed->record).id == container.id;
  };
  const bool matters = may_be_upstream || routed_containers_.contains(container.id) ||
                       std::ranges::any_of(routed_containers_, has_its_addresses) ||
                       has_container_routes(networks_, container, local_store_.settings());
  is_stale_ |= matters;
  return matters;
}

// Returns the settings for parsing the labels of all sources together. They enable Traefik labels if the
// swarm or the node does. That is safe, because each source has only the labels that count under its own
// settings.
IngressSettings NodeRoutes::label_settings() const {
  IngressSettings settings = local_store_.settings();
  settings.traefik_labels |= swarm_.table && swarm_.table->settings.traefik_labels;
  TraefikFacts facts = read_traefik_facts(settings.traefik_options);
  const auto none = networks_.find("none");
  if (none && !facts.listener_engine.empty() && facts.listener_engine != (*none)->id)
    facts.other_engine = (*none)->id;
  write_traefik_facts(facts, settings.traefik_options);
  return settings;
}

void NodeRoutes::update() {
  if (!std::exchange(is_stale_, false)) return;
  ContainerRoutes local = collect_container_routes(containers_, images_, networks_, local_store_.settings());
  if (const auto& reserved = local_store_.reserved_host()) local.sources.push_back(*reserved);
  routed_containers_ = std::move(local.container_sources);
  running_source_ids_ = local.running_sources;
  wanted_source_ids_ = local.wanted_sources;
  const std::set<std::string> were_local = std::exchange(local_source_ids_, {});
  for (const RouteSource& source : local.sources) local_source_ids_.insert(source.id);
  if (!swarm_.table || (swarm_.table->sources.empty() && !has_stored_sites(swarm_.table->settings)))
    local_source_ids_.insert(kTraefikSource);
  reads_secret_files_ = std::ranges::any_of(local.sources, [](const RouteSource& source) {
    return !password_secrets(source.labels).empty() || !certificate_secrets(source.labels).empty();
  });

  std::vector<RouteSource> sources = swarm_.table ? swarm_.table->sources : std::vector<RouteSource>{};
  sources.insert(sources.end(), local.sources.begin(), local.sources.end());
  IngressSettings settings = label_settings();
  has_own_settings_ = !swarm_.table && (has_own_settings_ || !networks_.is_in_swarm());
  // A node whose proxy is turned off gets no table, but still has a copy of the swarm's stored routers.
  if (!swarm_.table && !has_own_settings_ &&
      std::ranges::none_of(sources, [&settings](const RouteSource& source) {
        return is_traefik_enabled(source.labels, settings, TraefikProvider::kDocker);
      }))
    settings.traefik_labels = false;
  // Most updates only change tasks, and parsing the labels again would be the largest cost.
  if (sources != sources_ || settings != settings_ || local_source_ids_ != were_local) {
    sources_ = std::move(sources);
    settings_ = std::move(settings);
    backends_ = resolve_routes(sources_, settings_);
    route_count_ = backends_.size();
    std::ranges::move(auth_backends(backends_), std::back_inserter(backends_));
    hosts_with_tls_options_.clear();
    if (serves_default_certificate(settings_))
      hosts_with_tls_options_ = panal::hosts_with_tls_options(sources_, settings_);
    update_digests();
  }

  endpoints_ = swarm_.endpoints;
  endpoints_.by_source.merge(local.endpoints.by_source);
  std::ranges::move(local.endpoints.up_to_date_networks, std::back_inserter(endpoints_.up_to_date_networks));
  upstream_names_ = find_upstream_names(containers_, networks_, backends_, settings_);
  update_networks();
  update_certificates();
  ports_.update(backends_, routed_containers_);
}

void NodeRoutes::update_digests() {
  IngressSettings stored = settings_;
  TraefikFacts facts = read_traefik_facts(stored.traefik_options);
  const bool lacks_ports = !std::exchange(facts.other_engine, "").empty();
  write_traefik_facts(facts, stored.traefik_options);
  const std::vector<uint32_t> all = route_digests(sources_, routes(), stored);
  digests_.clear();
  for (size_t i = 0; i < route_count_; ++i)
    if (!is_local(backends_[i]) && (!lacks_ports || !backends_[i].matches.empty()))
      digests_.push_back(all[i]);
  std::ranges::sort(digests_);
}

// Recomputes networks(). The proxy leaves the network of stopped containers, so that the user can remove it.
void NodeRoutes::update_networks() {
  std::set<std::string> needed;
  for (const HttpRoute& route : backends_)
    if (route.error.empty() && (!is_local(route) || has_running_standalone_container(route)))
      needed.insert(route.network_id);
  route_networks_ = upstream_names_.networks;
  for (const RouteSource& source : sources_)
    for (const RouteNetwork& network : source.networks)
      if (needed.contains(network.id)) route_networks_[network.id] = network.name;
}

static CertificateSource as_certificate_source(RouteTls tls) {
  if (tls == RouteTls::kSecret) return CertificateSource::kSecret;
  return tls == RouteTls::kAcme ? CertificateSource::kAcme : CertificateSource::kInternal;
}

// Requests the certificates of the standalone containers from the local store, and merges those that exist
// with the swarm's. If a service and a container share a host, the swarm's certificate serves both.
void NodeRoutes::update_certificates() {
  if (!swarm_.table && (has_tables_ || !local_store_.may_keep_swarm_keys()))
    local_store_.keep_swarm_wildcards({});
  certificates_ = swarm_certificates();
  std::vector<HttpRoute> local_routes;
  std::ranges::copy_if(routes(), std::back_inserter(local_routes),
                       [this](const HttpRoute& route) { return is_local(route); });

  std::vector<CertificateRequest> requests;
  std::vector<ServedCertificate> shared;
  for (const auto& [host, tls] : proxy_tls_requests(local_routes, settings_)) {
    if (const auto found = std::ranges::equal_range(certificates_, host, {}, &ServedCertificate::host)) {
      shared.push_back(found.front());
      continue;
    }
    CertificateRequest request{host, as_certificate_source(tls.source), tls.secret};
    request.keeps_acme = tls.keeps_acme;
    // A certificate from a secret is read from the first container that routes the host with it and has the
    // file.
    for (const HttpRoute& route : local_routes)
      if (!request.secret_data && !tls.secret.empty() && route.tls_secret == tls.secret &&
          std::ranges::count(route.matches, host, &RouteMatch::host) > 0)
        request.secret_data = read_container_secret(containers_, route.source_id, tls.secret);
    requests.push_back(std::move(request));
  }
  if (swarm_.table) local_store_.keep_swarm_wildcards(std::move(shared));
  local_store_.set_requests(std::move(requests));
  std::ranges::move(local_store_.served(), std::back_inserter(certificates_));

  if (const auto source = std::ranges::find(sources_, kWebUiSource, &RouteSource::id);
      source != sources_.end()) {
    ServedCertificate placeholder = reserved_host_certificate(*source);
    std::erase_if(certificates_,
                  [&](const ServedCertificate& other) { return other.host == placeholder.host; });
    certificates_.push_back(std::move(placeholder));
  }
}

// A stopped container gives up its hosts to a running one, so it causes no conflict.
Result<std::vector<std::string>> NodeRoutes::check(const std::string& name, const ContainerConfig& config,
                                                   const HostConfig& host,
                                                   const std::map<std::string, Endpoint>& endpoints) const {
  for (const auto& [key, value] : config.labels) TRYV(check_route_label_spelling(key, config.labels));
  const IngressSettings& settings = local_store_.settings();
  if (routing_labels(config.labels, settings, TraefikProvider::kDocker).empty()) return {};
  const Container container = preview_container(name, config, host, endpoints);
  if (!has_container_routes(networks_, container, settings)) return {};
  RouteSource source = container_route_source(containers_, networks_, container, settings);
  TRYV(check_route_limit(count_routes(source.labels, settings, TraefikProvider::kDocker)));
  source.rank = UINT64_MAX;  // The new container loses every conflict.

  std::vector<RouteSource> others = swarm_.table ? swarm_.table->sources : std::vector<RouteSource>{};
  ContainerRoutes local = collect_container_routes(containers_, images_, networks_, settings);
  for (RouteSource& other : local.sources)
    if (other.id != source.id && local.running_sources.contains(other.id)) others.push_back(std::move(other));
  if (const auto& reserved = local_store_.reserved_host()) others.push_back(*reserved);
  return check_routes(source, others, label_settings());
}

}  // namespace panal

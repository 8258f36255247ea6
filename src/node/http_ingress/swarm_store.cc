#include "node/http_ingress/swarm_store.h"

#include "base/log.h"
#include "ca/hosts/imports.h"
#include "model/traefik_entry_points.h"
#include "swarm/http_ingress/proxy_ports.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"

namespace panal {

static constexpr Duration kInheritanceRetryDelay = 1s;

const Store& SwarmCertificateStore::store() const {
  static const Store kEmpty;
  return swarm_.manager() ? swarm_.manager()->store() : kEmpty;
}

// The store stays inactive until it has inherited, because its issuers would otherwise create a new CA.
bool SwarmCertificateStore::is_active() const {
  return !stop_.is_cancelled() && swarm_.manager() && swarm_.manager()->is_leader() && !can_inherit();
}

// ---- Watching the store

// Returns true if the change may alter which certificates the swarm needs. That depends on the labels of
// services. In a stack, the secret that a label names also depends on which secrets exist.
static bool affects_requests(const Store& store, const Replaced& change) {
  if (change.kind == Kind::kSecret) return !change.before || !store.secrets.contains(change.id);
  if (change.kind != Kind::kService) return false;
  const Service* before = change.before ? std::get_if<Service>(&*change.before) : nullptr;
  const Service* after = store.service(change.id);
  return !before || !after || before->spec.labels != after->spec.labels;
}

// Returns true if a node's labels now admit the routes of services. Its proxy may be serving already.
static bool starts_ingress(const Store& store, const Replaced& change) {
  const Node* before = change.before ? std::get_if<Node>(&*change.before) : nullptr;
  const Node* after = before ? store.node(change.id) : nullptr;
  return after && !runs_http_ingress(*before) && runs_http_ingress(*after);
}

void SwarmCertificateStore::on_applied(const Store& store) {
  bool may_change_requests =
      std::exchange(settings_version_, store.cluster.meta.version) != store.cluster.meta.version;
  for (const Replaced& change : store.replaced) {
    may_change_requests |= affects_requests(store, change);
    has_changed_ |= starts_ingress(store, change);
    has_changed_ |=
        change.kind == Kind::kSecret || change.kind == Kind::kCertificate || change.kind == Kind::kIssuer;
  }
  if (may_change_requests) requests_.reset();
  has_changed_ |= may_change_requests;

  const ManagerPtr manager = swarm_.manager();
  // Start one watch() for each manager instance, once the swarm has any use for certificates.
  if (stop_.is_cancelled() || !manager || watched_ == manager.get()) return;
  if (store.issuer() || can_inherit() || has_swarm_routes(store)) scope_.spawn(watch(manager));
}

// Runs until this node stops being a manager. On the leader, it copies this node's standalone ingress state
// to the swarm (see make_inheritance_command()), and calls `on_changed` after an election and after each
// relevant change.
Task<void> SwarmCertificateStore::watch(ManagerPtr manager) {
  watched_ = manager.get();
  manager->ingress_statuses().on_proxy_started = [this] { loop_.post([this] { on_proxy_started(); }); };
  co_await loop_.yield();  // The manager is in the middle of applying a command.
  on_role_changed();
  for (bool was_active = false; !stop_.is_cancelled() && swarm_.manager() == manager;) {
    if (manager->is_leader() && can_inherit()) {
      if (const auto inherited = co_await propose(make_inheritance_command()); !inherited) {
        log::warn("failed to copy this node's ingress settings to the swarm",
                  {{"error", inherited.error().message}});
        (void)co_await sleep_unless_cancelled(loop_, kInheritanceRetryDelay, stop_);
      }
      continue;
    }
    const bool is_elected = is_active() && !was_active;
    was_active = is_active();
    if (is_elected) requests_.reset();  // The first snapshot that a manager loads lists no changes.
    if (is_active() && (std::exchange(has_changed_, false) || is_elected))
      on_changed();
    else
      (void)co_await manager->changed().wait(loop_, std::nullopt,
                                             &stop_);  // A manager that stops notifies, too.
  }
  if (watched_ == manager.get()) watched_ = nullptr;
  if (!stop_.is_cancelled()) on_role_changed();
}

// ---- Inheriting from the node

// Returns true if this node is alone in the swarm, and has settings, an issuer or imports that the swarm
// lacks.
bool SwarmCertificateStore::can_inherit() const {
  return store().nodes.size() == 1 && ((local_.settings().is_configured && !settings().is_configured) ||
                                       (local_.issuer() && !issuer()) || !missing_imports().empty());
}

// Returns as many of the node's unexpired imports that the swarm lacks as fit into one command.
std::vector<const HostCertificate*> SwarmCertificateStore::missing_imports() const {
  std::vector<const HostCertificate*> missing;
  const WallTime now = loop_.wall_now();
  for (const auto& [id, stored] : local_.hosts())
    if (missing.size() < kMaxImportsPerCommit && stored.is_import() && stored.imported.not_after > now &&
        !find_host(id))
      missing.push_back(&stored);
  return missing;
}

// Returns the command that copies the settings, the issuer and the ACME certificates of the local store to
// the swarm, as far as the swarm lacks its own. It also copies the next of the missing imports.
Command SwarmCertificateStore::make_inheritance_command() const {
  Command command;
  for (const HostCertificate* stored : missing_imports()) {
    HostCertificate copy = *stored;
    copy.meta = {.id = stored->meta.id};
    command.put(Kind::kCertificate, std::move(copy));
  }
  if (local_.settings().is_configured && !settings().is_configured) {
    ClusterSettings cluster = store().cluster;
    cluster.ingress = local_.settings();
    command.put(Kind::kCluster, std::move(cluster), store().cluster.meta.version);
  }
  if (!local_.issuer() || issuer()) return command;
  command.put(Kind::kIssuer, *local_.issuer(), /*base_version=*/0);
  // The ACME certificates are copied so that a service that takes over a container's host needs no new one.
  // They start without a route, and an unfinished order is dropped.
  for (const auto& [name, host] : local_.hosts()) {
    HostCertificate copy{.meta = {.id = name}, .source = host.source, .is_routed = false, .acme = host.acme};
    copy.acme.order.reset();
    if (!copy.acme.certificate.empty()) command.put(Kind::kCertificate, std::move(copy));
  }
  return command;
}

// ---- Reading

static CertificateSource source_of(RouteTls tls) {
  if (tls == RouteTls::kAcme) return CertificateSource::kAcme;
  return tls == RouteTls::kSecret ? CertificateSource::kSecret : CertificateSource::kInternal;
}

std::vector<CertificateRequest> SwarmCertificateStore::requests() const {
  if (!requests_) {
    requests_.emplace();
    const std::vector<HttpRoute> routes = resolve_routes(route_sources(store()), settings());
    for (const auto& [host, tls] : proxy_tls_requests(routes, settings()))
      requests_->push_back({.host = host,
                            .source = source_of(tls.source),
                            .secret = tls.secret,
                            .keeps_acme = tls.keeps_acme});
  }
  // The cache omits the contents of secrets, so each call adds the current ones.
  std::vector<CertificateRequest> requests = *requests_;
  for (CertificateRequest& request : requests)
    if (const auto& ids = store().indexes.secrets_by_name(request.secret); !ids.empty())
      request.secret_data = store().secrets.at(*ids.begin()).data;
  return requests;
}

ServingProxies SwarmCertificateStore::proxies() const {
  ServingProxies proxies;
  if (!swarm_.manager()) return proxies;
  const IngressStatusMap& statuses = swarm_.manager()->ingress_statuses().reports();
  for (const auto& [id, node] : store().nodes) {
    const auto status = statuses.find(id);
    // A node sends no status until its proxy has started or failed.
    if (status == statuses.end())
      proxies.is_starting |= node.state == NodeState::kReady && runs_http_ingress(node);
    // A node without the routes of services may run a proxy for its standalone containers.
    else if (status->second.is_serving && runs_http_ingress(node))
      proxies.addresses.push_back(node.address);
  }
  return proxies;
}

// ---- Writing

Task<Result<>> SwarmCertificateStore::set_settings(IngressSettings settings) {
  CO_TRYV(check_traefik_routes_fit(store(), settings));
  if (store().nodes.size() > 1 || store().cluster.floating_address)
    CO_TRYV(
        check_listens_everywhere(settings, store().cluster.ingress, "several nodes or a floating address"));
  ClusterSettings cluster = store().cluster;
  cluster.ingress = std::move(settings);
  Command command;
  command.put(Kind::kCluster, std::move(cluster), store().cluster.meta.version);
  co_return co_await propose(std::move(command));
}

Task<Result<>> SwarmCertificateStore::commit(CertificateChanges changes) {
  Command command;
  if (changes.issuer) command.put(Kind::kIssuer, *changes.issuer, changes.issuer->meta.version);
  for (const HostCertificate& host : changes.hosts) command.put(Kind::kCertificate, host, host.meta.version);
  for (const std::string& name : changes.removed_hosts)
    if (const HostCertificate* host = find_host(name))
      // A change without an object is a deletion.
      command.changes.push_back({.kind = Kind::kCertificate, .id = name, .base_version = host->meta.version});
  co_return co_await propose(std::move(command));
}

Task<Result<>> SwarmCertificateStore::propose(Command command) {
  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  command.time = loop_.wall_now();
  co_return co_await manager->propose(std::move(command));
}

}  // namespace panal

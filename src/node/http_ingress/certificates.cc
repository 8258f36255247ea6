#include "node/http_ingress/certificates.h"

#include "base/text.h"
#include "ca/hosts/imports.h"
#include "ca/hosts/user_requests.h"
#include "engine/events.h"
#include "store/rules.h"
#include "swarm/http_ingress/reserved_host.h"

namespace panal {

static constexpr int kMaxSettingsAttempts = 10;
static constexpr Duration kTestRecordTimeout = 20s;

// Returns an "issue" event if the proxies get another certificate, and a "fail" event for each source that
// has failed to provide one. `before` is null for a new host. The events have the local scope and no time.
static std::vector<EngineEvent> certificate_events(const HostCertificate* before,
                                                   const HostCertificate& after) {
  static const HostCertificate kNone;
  const HostCertificate& old = before ? *before : kNone;
  std::vector<EngineEvent> events;
  const auto add = [&](const char* action, CertificateSource source, const char* key, std::string value) {
    EngineEvent event{.type = "certificate", .action = action, .id = after.meta.id};
    event.attributes = {
        {"name", after.meta.id}, {"source", std::string(name_of(source))}, {key, std::move(value)}};
    events.push_back(std::move(event));
  };

  const IssuedCertificate& served = served_certificate(after);
  if (after.is_routed && !served.empty() && served != served_certificate(old))
    add("issue", served_source(after), "expires", rfc3339(served.not_after));
  if (after.acme.failures > old.acme.failures || after.acme.transient_failures > old.acme.transient_failures)
    add("fail", CertificateSource::kAcme, "error", after.acme.error);
  if (!after.secret_error.empty() && after.secret_error != old.secret_error)
    add("fail", CertificateSource::kSecret, "error", after.secret_error);
  if (!after.import_error.empty() && old.import_error.empty())
    add("fail", CertificateSource::kImported, "error", after.import_error);
  return events;
}

void IngressCertificates::Issuers::wake() {
  reconciler.wake();
  ordering.wake();
}

void IngressCertificates::Issuers::stop() {
  reconciler.stop();
  ordering.stop();
}

IngressCertificates::IngressCertificates(Deps deps)
    : deps_(std::move(deps)),
      swarm_store_(deps_.loop, deps_.swarm, deps_.local),
      name_servers_(deps_.dns),
      dns_credentials_({deps_.loop, deps_.crypto, deps_.swarm, swarm_store_, deps_.local}),
      dns_provider_({deps_.loop, deps_.entropy, name_servers_, deps_.run_dns_script,
                     [this] { return dns_credentials_.get(); },
                     [this] { return dns_credentials_.is_unavailable(); }}),
      service_job_(deps_.loop, deps_.entropy, deps_.swarm),
      container_job_(deps_.loop, deps_.containers),
      swarm_issuers_(ordering_deps(swarm_store_, service_job_)),
      local_issuers_(ordering_deps(deps_.local, container_job_)) {
  swarm_store_.on_changed = [this] { swarm_issuers_.wake(); };
  swarm_store_.on_role_changed = [this] { deps_.local.on_changed(); };
  swarm_store_.on_proxy_started = [this] { swarm_issuers_.ordering.wake(); };
  deps_.swarm.hooks().store_applied.subscribe_permanently([this](const Store& store) { on_applied(store); });

  // The wakeup is posted, because the local store may be changed by the proxy in the middle of an update, or
  // by one of the issuers itself.
  deps_.local.on_changed = [this] { deps_.loop.post([this] { local_issuers_.wake(); }); };
  deps_.local.may_keep_swarm_keys = [this] {
    const ManagerPtr manager = deps_.swarm.manager();
    return manager ? manager->store().cluster.unlock_key.empty()
                   : deps_.swarm.is_member() && !deps_.swarm.is_locked();
  };
  deps_.local.on_host_written = [this](const HostCertificate* before, const HostCertificate& after) {
    for (EngineEvent& event : certificate_events(before, after)) deps_.events.publish(std::move(event));
  };
}

CertificateStore& IngressCertificates::current_store() {
  if (deps_.swarm.manager()) return swarm_store_;
  return deps_.local;
}

acme::DnsJob& IngressCertificates::current_dns_job() {
  if (deps_.swarm.manager()) return service_job_;
  return container_job_;
}

acme::Deps IngressCertificates::ordering_deps(CertificateStore& store, acme::DnsJob& job) {
  return {deps_.loop, store, deps_.crypto, deps_.http, job, dns_provider_, name_servers_};
}

void IngressCertificates::stop() {
  swarm_store_.stop();
  deps_.local.stop();
  swarm_issuers_.stop();
  local_issuers_.stop();
}

// Passes an applied command on to the swarm's certificate store, and publishes its certificate events. Like
// the swarm's other events, these depend only on the store, so every manager emits them.
void IngressCertificates::on_applied(const Store& store) {
  swarm_store_.on_applied(store);
  dns_credentials_.on_applied();
  if (!store.cluster.unlock_key.empty()) deps_.local.keep_swarm_wildcards({});
  for (const Replaced& change : store.replaced) {
    const HostCertificate* after = change.kind == Kind::kCertificate ? store.certificate(change.id) : nullptr;
    if (!after) continue;
    const HostCertificate* before = change.before ? std::get_if<HostCertificate>(&*change.before) : nullptr;
    for (EngineEvent& event : certificate_events(before, *after)) {
      event.scope = "swarm";
      event.time = change.time;
      deps_.events.publish(std::move(event));
    }
  }
}

// ---- Requests of users

Task<Result<CertificateStore*>> IngressCertificates::synced_store() {
  const ManagerPtr manager = deps_.swarm.manager();
  if (!manager) co_return &deps_.local;
  CO_TRYV(co_await manager->catch_up());
  if (deps_.swarm.manager() != manager) co_return fail(deps_.swarm.not_manager_error());
  co_return &swarm_store_;
}

Result<> IngressCertificates::check_owns_settings() const {
  const SwarmNode& swarm = deps_.swarm;
  if (!swarm.manager() && swarm.is_member()) return fail(swarm.not_manager_error());
  return {};
}

Task<Result<IngressSettings>> IngressCertificates::settings() {
  CO_TRY(const CertificateStore* store, co_await synced_store());
  co_return store->settings();
}

// Stores or removes the key of the external account binding. The settings do not carry it to other nodes, so
// a manager also keeps it for the account of its own standalone containers.
Task<Result<>> IngressCertificates::store_binding(AcmeSettingsUpdate update) {
  CO_TRY(CertificateStore * store, co_await synced_store());
  CO_TRYV(check_owns_settings());
  CO_TRY(const IngressSettings settings, updated_settings(store->settings(), {.acme = update}, deps_.crypto));
  const std::optional<AccountBinding> binding = updated_binding(settings.acme, update);
  if (!binding) co_return Result<>{};
  const std::array<CertificateStore*, 2> targets = {store, &deps_.local};
  for (CertificateStore* target : targets) {
    const auto build = [&] {
      return binding_changes(*target, *binding, deps_.crypto, deps_.loop.wall_now());
    };
    CO_TRYV(co_await commit_with_retry(*target, build));
  }
  co_return Result<>{};
}

// Tests the credentials in `acme`, which is a part of `update`, or else the stored ones, and returns them.
Task<Result<DnsCredentials>> IngressCertificates::test_dns_provider(IngressSettingsUpdate update,
                                                                    AcmeSettingsUpdate acme,
                                                                    std::vector<std::string>& warnings) {
  CO_TRY(const CertificateStore* store, co_await synced_store());
  CO_TRYV(check_owns_settings());
  CO_TRY(const IngressSettings settings, updated_settings(store->settings(), update, deps_.crypto));
  if (store->is_rehearsal())
    co_return fail(Code::kConflict, "the rehearsal of a restore changes no DNS records");
  CO_TRY(const auto hosts, dns_test_hosts(acme.dns_test_domains, {store, &deps_.local}));

  DnsCredentials credentials = co_await dns_credentials_.get();
  if (acme.dns_credentials) credentials = {settings.acme.dns_provider, *acme.dns_credentials};
  if (credentials.empty()) co_return fail(Code::kConflict, acme::kNoDnsCredentials);
  Duration timeout = kTestRecordTimeout;
  for (const std::string& host : hosts) {
    auto tested = co_await dns_provider_.test(credentials, host, timeout);
    if (!tested && acme.dns_test_domains.empty() && hosts.size() > 1)
      tested.error().message +=
          "\nIf " + host + " does not use ACME, name the domains that do with --dns-test.";
    if (!tested) co_return fail(tested.error());
    warnings.insert(warnings.end(), tested->warnings.begin(), tested->warnings.end());
    // After one record has not appeared, the command does not wait for the others.
    if (!tested->has_record_appeared) timeout = {};
  }
  co_return credentials;
}

// The secrets are stored before the settings that need them, and the DNS credentials are removed afterwards.
Task<Result<UpdatedIngressSettings>> IngressCertificates::update_settings(IngressSettingsUpdate update) {
  const AcmeSettingsUpdate acme = update.acme.value_or(AcmeSettingsUpdate{});
  const bool turns_off = acme.directory == "";
  const bool tests_dns = !turns_off && (acme.dns_credentials || !acme.dns_test_domains.empty());
  std::vector<std::string> warnings;
  if (tests_dns) {
    CO_TRY(DnsCredentials credentials, co_await test_dns_provider(update, acme, warnings));
    if (acme.dns_credentials) CO_TRYV(co_await dns_credentials_.set(std::move(credentials)));
  }
  if (update.acme) CO_TRYV(co_await store_binding(acme));
  CO_TRYV(co_await store_settings(std::move(update)));
  if (turns_off || acme.dns_provider == "" || !acme.dns_job.value_or("").empty())
    CO_TRYV(co_await dns_credentials_.set({}));
  CO_TRY(IngressSettings stored, co_await settings());
  co_return UpdatedIngressSettings{std::move(stored), tests_dns && warnings.empty(), warnings};
}

Task<Result<>> IngressCertificates::store_settings(IngressSettingsUpdate update) {
  for (int attempt = 1;; ++attempt) {
    CO_TRY(const CertificateStore* store, co_await synced_store());
    CO_TRYV(check_owns_settings());
    CO_TRY(IngressSettings settings, updated_settings(store->settings(), update, deps_.crypto));
    if (settings == store->settings()) co_return Result<>{};

    const bool is_local = store == &deps_.local;
    // A newly named DNS job must exist: as a container outside a swarm, and as a service in a swarm.
    const std::string& job = settings.acme.dns_job;
    if (!job.empty() && job != store->settings().acme.dns_job)
      CO_TRYV(is_local ? container_job_.check_exists(job) : service_job_.check_exists(job));
    if (is_local) co_return co_await deps_.local.set_settings(std::move(settings));
    const auto written = co_await swarm_store_.set_settings(std::move(settings));
    // After a concurrent write, the next attempt applies the update to the new settings.
    if (written || !written.error().is(kOutOfSequence) || attempt == kMaxSettingsAttempts) co_return written;
  }
}

Task<Result<std::string>> IngressCertificates::internal_roots() {
  CO_TRY(CertificateStore * store, co_await synced_store());
  // A new CA on a worker would be mistaken for the swarm's.
  if (!store->issuer()) CO_TRYV(check_owns_settings());
  CO_TRYV(co_await commit_with_retry(*store, [&]() -> Result<CertificateChanges> {
    if (store->issuer()) return CertificateChanges{};
    TRY(CertificateIssuer issuer, find_or_create_issuer(*store, deps_.crypto, deps_.loop.wall_now()));
    return CertificateChanges{.issuer = std::move(issuer)};
  }));

  // The two stores may have the same CA, whose root is then listed only once.
  std::string roots;
  for (const CertificateIssuer* issuer : {store->issuer(), deps_.local.issuer()})
    if (issuer && issuer->ca_certificate != roots) roots += issuer->ca_certificate;
  co_return roots;
}

Task<Result<CertificateSource>> IngressCertificates::renew(std::string host) {
  host = lower(host);
  const auto find_routed = [](const CertificateStore& store, const std::string& name) {
    const HostCertificate* found = store.find_host(name);
    return found && found->is_routed ? found : nullptr;
  };
  CO_TRY(CertificateStore * store, co_await synced_store());
  // The host may use the certificate of a wildcard.
  const auto is_routed = [&](const std::string& name) {
    return find_routed(*store, name) || find_routed(deps_.local, name);
  };
  if (!is_routed(host) && is_routed(covering_wildcard(host))) host = covering_wildcard(host);
  // A host that no service has may belong to a standalone container. If it does not, a worker cannot tell
  // whether a service has it, and reports that it is not a manager.
  if (!find_routed(*store, host)) store = &deps_.local;
  if (!find_routed(*store, host)) CO_TRYV(check_owns_settings());

  CertificateSource source{};
  CO_TRYV(co_await commit_with_retry(*store, [&]() -> Result<CertificateChanges> {
    const HostCertificate* found = find_routed(*store, host);
    if (!found) return fail(Code::kNotFound, "no route serves " + host + " over HTTPS");
    source = found->source;
    if (source == CertificateSource::kAcme && store->is_rehearsal())
      return fail(Code::kConflict, "the rehearsal of a restore orders no certificates");
    return renewal_changes(*store, *found, deps_.crypto, deps_.loop.wall_now());
  }));
  co_return source;
}

Task<Result<CertificateImportResult>> IngressCertificates::import_certificates(CertificateImport request) {
  if (request.certificates.size() > kMaxImportedCertificates) co_return fail(Code::kInvalid, kTooManyImports);
  const std::vector<HostCertificate> imports =
      co_await parse_imports(deps_.loop, deps_.crypto, std::move(request.certificates));
  CO_TRY(CertificateStore * store, co_await synced_store());
  CO_TRYV(check_owns_settings());
  const std::string reserved = find_reserved_host();
  for (const std::string& name : covered_names(imports))
    if (covers_reserved_host(name, reserved))
      co_return fail(Code::kConflict, "the certificate for " + name + " covers " + reserved +
                                          ", the name of the web UI, and workers would get its key");
  // Outside a swarm, both are the local store, and the second round changes nothing.
  const std::array<CertificateStore*, 2> targets = {store, &deps_.local};
  for (const CertificateStore* target : targets) CO_TRYV(check_imports_fit(*target, imports));
  if (!request.is_dry_run)
    for (CertificateStore* target : targets)
      CO_TRYV(co_await store_imports(*target, deps_.crypto, imports, deps_.loop.wall_now()));
  co_return CertificateImportResult{covered_names(imports)};
}

}  // namespace panal

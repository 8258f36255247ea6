#include "ca/hosts/host_reconciler.h"

#include <set>
#include <tuple>

#include "base/log.h"
#include "ca/acme/client.h"
#include "ca/acme/schedule.h"
#include "store/rules.h"

namespace panal {

static constexpr Duration kInternalValidity = 90 * 24h;
static constexpr Duration kInternalBackdate = 1h;  // Allows for clients whose clocks are behind.
// The event loop stands still while a pass issues certificates and parses secrets, for a millisecond or more
// each.
static constexpr size_t kMaxHostsPerPass = 25;
static constexpr Duration kCommitFailureDelay = 5s;
// Timers run on the monotonic clock, which misses a suspend and a corrected date.
static constexpr Duration kMaxReconcilerSleep = 1h;
// How long the failures of a host without a route are remembered after its backoff has ended.
static constexpr Duration kFailureMemory = 24h;
// An imported certificate that nothing renews is reported this early, or in the last third of a shorter life.
static constexpr Duration kImportExpiryNotice = 30 * 24h;

Result<CertificateIssuer> find_or_create_issuer(const CertificateStore& store, WebCrypto& crypto,
                                                WallTime now) {
  if (store.issuer()) return *store.issuer();
  TRY(const KeyPair ca, crypto.create_ca(now));
  CertificateIssuer issuer{
      .meta = {.id = kCertificateIssuerId}, .ca_certificate = ca.certificate, .ca_key = ca.key};
  TRY(issuer.account.key, crypto.create_key());
  TRY(issuer.account.thumbprint, acme::account_thumbprint(crypto, issuer.account.key));
  issuer.account.settings = store.settings().acme;
  return issuer;
}

Result<IssuedCertificate> issue_internal_certificate(const CertificateIssuer& issuer, WebCrypto& crypto,
                                                     const std::string& host, WallTime now) {
  return crypto.issue({issuer.ca_certificate, issuer.ca_key}, host, now - kInternalBackdate,
                      now + kInternalValidity);
}

static bool has_same_content(const HostCertificate& a, const HostCertificate& b) {
  const auto content = [](const HostCertificate& h) {
    return std::tie(h.source, h.is_routed, h.secret, h.from_secret, h.secret_error, h.internal, h.acme,
                    h.imported, h.import_error);
  };
  return content(a) == content(b);
}

static CertificateSource effective_source(const CertificateRequest& request, const AcmeState& acme,
                                          const AcmeSettings& settings) {
  const bool stays_with_acme = request.keeps_acme && request.source == CertificateSource::kInternal &&
                               !acme.certificate.empty() && acme.directory == settings.directory;
  return stays_with_acme ? CertificateSource::kAcme : request.source;
}

// ---- Running

void HostReconciler::wake() {
  if (scope_.size() == 0 && store_.is_active()) scope_.spawn(run());
}

// Plans and commits until a pass finds nothing to change. That pass does not suspend, so no change of the
// store is missed.
Task<void> HostReconciler::run() {
  timer_.cancel();
  std::optional<WallTime> deadline;
  while (store_.is_active()) {
    auto plan = reconcile(loop_.wall_now());
    if (plan && plan->changes.empty()) {
      if (plan->is_full()) {  // A new leader parses every secret, although nothing has changed.
        co_await loop_.yield();
        continue;
      }
      deadline = plan->deadline;
      break;
    }
    Result<> result = plan ? co_await store_.commit(std::move(plan->changes)) : fail(plan.error());
    // kOutOfSequence means that another write came first, so the next pass plans again at once.
    if (!result && !result.error().is(kOutOfSequence)) {
      log::warn("failed to update the ingress certificates", {{"error", result.error().message}});
      deadline = loop_.wall_now() + kCommitFailureDelay;
      break;
    }
    co_await loop_.yield();
  }
  if (!deadline || !store_.is_active()) co_return;
  timer_.start(std::min(*deadline - loop_.wall_now(), kMaxReconcilerSleep), [this] { wake(); });
}

// ---- Planning

bool HostReconciler::Plan::is_full() const {
  return std::max(changes.hosts.size(), parsed_secrets) >= kMaxHostsPerPass;
}

bool HostReconciler::Plan::is_due(WallTime time, WallTime now) {
  if (time > now) deadline = std::min(deadline.value_or(time), time);
  return time <= now;
}

// Runs one pass over the hosts and returns the changes to commit. The pass ends early if the plan is full.
Result<HostReconciler::Plan> HostReconciler::reconcile(WallTime now) {
  Plan plan;
  const std::vector<CertificateRequest> requests = store_.requests();
  if (requests.empty() && !store_.issuer()) return plan;
  TRY(CertificateIssuer issuer, find_or_create_issuer(store_, crypto_, now));
  if (!store_.issuer()) plan.changes.issuer = issuer;

  const ImportIndex imports(store_, now);
  std::set<std::string> routed;
  for (const CertificateRequest& request : requests) {
    if (!routed.insert(request.host).second) continue;
    // One host that cannot be certified must not hold up the others.
    if (const auto done = reconcile_routed(request, issuer, imports, now, plan); !done)
      log::warn("failed to issue a certificate", {{"host", request.host}, {"error", done.error().message}});
    if (plan.is_full()) return plan;
  }
  for (const auto& [name, host] : store_.hosts()) {
    if (!routed.contains(name)) reconcile_unrouted(host, now, plan);
    if (plan.is_full()) return plan;
  }
  std::erase_if(secrets_, [&routed](const auto& entry) { return !routed.contains(entry.first); });

  // The account takes new settings last, when no host has any state left from the old ones.
  AcmeAccount& account = issuer.account;
  if (const AcmeSettings& settings = store_.settings().acme; account.settings != settings) {
    // The previous CA's Retry-After does not apply to a new one.
    if (account.settings.directory != settings.directory) account.retry_at = {};
    account.settings = settings;
    // This makes the issuer register again, which also updates the contact address.
    account.url.clear();
    plan.changes.issuer = std::move(issuer);
  }
  return plan;
}

// Adds the changes for a host that a route serves to the plan, and issues its internal certificate if one is
// due.
Result<> HostReconciler::reconcile_routed(const CertificateRequest& request, const CertificateIssuer& issuer,
                                          const ImportIndex& imports, WallTime now, Plan& plan) {
  const HostCertificate* stored = store_.find_host(request.host);
  HostCertificate host = stored ? *stored : HostCertificate{.meta = {.id = request.host}};
  host.is_routed = true;
  host.source = effective_source(request, host.acme, store_.settings().acme);
  forget_old_settings(host);
  read_secret(request, host, now, plan);
  apply_import(imports.find(request.host), host, now, plan);

  // A certificate from Panal's internal CA is kept only while the host serves it. One that is not valid yet
  // was issued while the clock was wrong, and is replaced.
  if (served_source(host) != CertificateSource::kInternal) {
    host.internal = {};
  } else if (host.internal.not_before > now || plan.is_due(acme::default_renewal_time(host.internal), now)) {
    TRY(host.internal, issue_internal_certificate(issuer, crypto_, request.host, now));
  }
  if (!stored || !has_same_content(host, *stored)) plan.changes.hosts.push_back(std::move(host));
  return {};
}

// Makes the host serve the imported certificate, which may be null, unless it has a better one.
void HostReconciler::apply_import(const IssuedCertificate* certificate, HostCertificate& host, WallTime now,
                                  Plan& plan) {
  host.imported = {};
  host.import_error.clear();
  if (!certificate || host.source == CertificateSource::kSecret) return;
  const bool uses_acme = host.source == CertificateSource::kAcme;
  if (uses_acme && !plan.is_due(host.acme.certificate.not_after, now)) return;
  host.imported = *certificate;
  const WallTime notice_at =
      std::max(acme::default_renewal_time(*certificate), certificate->not_after - kImportExpiryNotice);
  if (!uses_acme && plan.is_due(notice_at, now))
    host.import_error = "the imported certificate expires soon, and the route does not use ACME";
}

// Sets the host's certificate from the request's secret, or records why that secret is unusable. If the
// secret is unusable, the certificate of the last usable one stays.
void HostReconciler::read_secret(const CertificateRequest& request, HostCertificate& host, WallTime now,
                                 Plan& plan) {
  host.secret = request.secret;
  host.secret_error.clear();
  if (request.source != CertificateSource::kSecret) {
    host.from_secret = {};
    return;
  }
  if (!request.secret_data) {
    host.secret_error = "secret " + request.secret + " does not exist";
    return;
  }

  auto parsed = secrets_.find(request.host);
  if (parsed == secrets_.end() || parsed->second.data != *request.secret_data) {
    ParsedSecret secret{*request.secret_data, crypto_.parse_bundle(*request.secret_data, request.host)};
    parsed = secrets_.insert_or_assign(request.host, std::move(secret)).first;
    ++plan.parsed_secrets;
  }
  const Result<IssuedCertificate>& certificate = parsed->second.certificate;
  if (!certificate) {
    host.secret_error = "secret " + request.secret + " is unusable: " + certificate.error().message;
    return;
  }
  host.from_secret = *certificate;
  if (plan.is_due(certificate->not_after, now))
    host.secret_error =
        "the certificate in secret " + request.secret + " expired on " + rfc3339(certificate->not_after);
}

// Plans to strip or remove the object of a host that no route serves any more. Only the ACME state is worth
// keeping, for as long as it can save a request to the CA. An import stays until it expires.
void HostReconciler::reconcile_unrouted(const HostCertificate& stored, WallTime now, Plan& plan) const {
  if (stored.is_import()) {
    if (plan.is_due(stored.imported.not_after, now)) plan.changes.removed_hosts.push_back(stored.meta.id);
    return;
  }
  const AcmeState& acme = stored.acme;
  const WallTime useful_until = std::max(acme.certificate.not_after, acme.retry_at + kFailureMemory);
  // The object stays while it has an ACME order, an unexpired certificate or a recent failure.
  if (!acme.order && plan.is_due(useful_until, now)) {
    plan.changes.removed_hosts.push_back(stored.meta.id);
    return;
  }
  HostCertificate host{.meta = stored.meta, .source = stored.source, .is_routed = false, .acme = acme};
  forget_old_settings(host);
  if (!has_same_content(host, stored)) plan.changes.hosts.push_back(std::move(host));
}

// Clears the host's ACME failures if the ACME settings have changed, and ends an order at a previous CA. New
// ACME settings may be the remedy for a failure, so they end the backoff. The rate limits still apply.
void HostReconciler::forget_old_settings(HostCertificate& host) const {
  if (!store_.issuer()) return;
  const AcmeSettings &before = store_.issuer()->account.settings, &after = store_.settings().acme;
  if (before == after) return;
  host.acme.failures = 0;
  host.acme.transient_failures = 0;
  host.acme.retry_at = {};
  host.acme.error.clear();
  host.acme.error_cause = CertificateFailure::kUnknown;
  if (host.acme.order && before.directory != after.directory) host.acme.order->is_over = true;
}

}  // namespace panal

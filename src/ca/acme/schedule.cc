#include "ca/acme/schedule.h"

#include <algorithm>
#include <tuple>

#include "ca/acme/client.h"
#include "ca/acme/dns_provider.h"
#include "ca/acme/rate_limits.h"

namespace panal::acme {

// Let's Encrypt eventually pauses a host whose validation keeps failing more than once a day.
static constexpr Duration kFirstBackoff = 15min, kMaxBackoff = 24h;
static constexpr Duration kFirstTransientBackoff = 2s, kMaxTransientBackoff = 15min;
static constexpr Duration kMinBackoffBeforeExpiry = 1min;
// An order that has met only transient errors for this long is replaced.
static constexpr Duration kMaxOrderAge = 24h;
static constexpr const char* kWaitingForProxy = "waiting for a proxy to serve port 80, which HTTP-01 needs";

std::string settings_error(const AcmeSettings& settings, const std::string& host) {
  if (!settings.is_enabled()) return "ACME is not configured: run panal ingress acme";
  if (host.starts_with("*.") && !settings.uses_dns())
    return "a wildcard certificate needs DNS-01: run panal ingress acme with --dns-provider or --dns-job";
  return "";
}

static bool requests_acme(const HostCertificate& host) {
  return host.is_routed && host.source == CertificateSource::kAcme;
}

bool is_wanted(const AcmeSettings& settings, const HostCertificate& host) {
  return requests_acme(host) && settings_error(settings, host.meta.id).empty();
}

// Returns the certificate that the host's next order replaces, which is empty for the first one.
static const IssuedCertificate& expiring_certificate(const HostCertificate& host) {
  return host.imported.empty() ? host.acme.certificate : host.imported;
}

// ---- The agenda

// Returns the time at which the host needs an order, if no backoff or rate limit applied.
static WallTime needed_time(const AcmeAccount& account, const HostCertificate& host, WallTime now) {
  const AcmeState& state = host.acme;
  if (state.order) return now;
  if (!host.imported.empty()) return state.is_requested ? now : default_renewal_time(host.imported);
  return is_renewal(account, host) ? state.renew_at : now;
}

static bool is_backing_off(const AcmeSettings& settings, const AcmeState& state, size_t proxy_count,
                           WallTime now) {
  // The host may resolve to a node whose proxy has started since the failure.
  if (!settings.uses_dns() && proxy_count > state.proxy_count) return false;
  return is_plausible_future_time(state.retry_at, now);
}

// Returns a sort key that is lowest for the most urgent host. Orders in progress come first, unless they
// have stalled. Hosts that keep failing come last, so that they cannot use up the orders that renewals need.
static auto urgency(const HostCertificate* host) {
  const AcmeState& state = host->acme;
  const IssuedCertificate& expiring = expiring_certificate(*host);
  const bool is_in_progress = state.order && state.transient_failures == 0;
  return std::tuple(!is_in_progress, state.failures, state.transient_failures, expiring.empty(),
                    expiring.not_after);
}

static std::string find_order_obstacle(const AcmeSettings& settings, const std::string& host,
                                       bool lacks_dns_credentials) {
  const bool needs_provider =
      settings.is_enabled() && !settings.dns_provider.empty() && host.starts_with("*.");
  return needs_provider && lacks_dns_credentials ? kNoDnsCredentials : settings_error(settings, host);
}

// A failure from before an import no longer matters, and neither does an obstacle that is gone.
static bool has_outdated_error(const HostCertificate& host, bool is_due) {
  return !host.acme.error.empty() &&
         (host.acme.error_cause == CertificateFailure::kSettings || (!host.imported.empty() && !is_due));
}

Agenda make_agenda(const AcmeAccount& account, const std::map<std::string, HostCertificate>& hosts,
                   size_t proxy_count, WallTime now, bool lacks_dns_credentials) {
  Agenda agenda;
  std::vector<const HostCertificate*> due;
  for (const auto& [name, host] : hosts) {
    const std::optional<AcmeOrder>& order = host.acme.order;
    if (order && (order->is_over || !is_wanted(account.settings, host))) {
      agenda.finished.push_back(name);
      continue;
    }
    if (!requests_acme(host)) continue;
    if (std::string error = find_order_obstacle(account.settings, name, lacks_dns_credentials);
        !error.empty()) {
      if (error != host.acme.error)
        agenda.explanations[name] = {std::move(error), CertificateFailure::kSettings};
      continue;
    }

    WallTime time = needed_time(account, host, now);
    if (has_outdated_error(host, time <= now)) agenda.explanations[name] = {};
    if (is_backing_off(account.settings, host.acme, proxy_count, now))
      time = std::max(time, host.acme.retry_at);
    const bool lacks_proxy = time <= now && !account.settings.uses_dns() && proxy_count == 0;
    if (lacks_proxy != (host.acme.error == kWaitingForProxy))
      agenda.explanations[name] =
          lacks_proxy ? HostError{kWaitingForProxy, CertificateFailure::kNoProxy} : HostError{};
    if (lacks_proxy) continue;

    // An order with a URL already exists at the CA, so other limits apply to it than to a new one.
    const bool is_resuming = order && !order->url.empty();
    // A host that is due may still have to wait for a rate limit. The error of its last failure stays
    // visible.
    if (time <= now)
      if (const auto delay = (is_resuming ? resume_delay : order_delay)(account, host, now)) {
        time = delay->until;
        if (host.acme.error.empty())
          agenda.explanations[name] = {delay->reason, CertificateFailure::kRateLimit};
      }
    if (time <= now)
      due.push_back(&host);
    else
      agenda.next_due = std::min(agenda.next_due.value_or(time), time);
  }
  std::ranges::stable_sort(due, {}, urgency);
  for (const HostCertificate* host : due) agenda.due.push_back(host->meta.id);
  return agenda;
}

// ---- Renewal times

WallTime default_renewal_time(const IssuedCertificate& certificate) {
  return certificate.not_after - (certificate.not_after - certificate.not_before) / 3;
}

WallTime renewal_time(const IssuedCertificate& certificate, const RenewalWindow& window) {
  // The chain contains a random key and serial number, so its checksum spreads renewals over the window.
  constexpr int64_t kSteps = 1009;  // A prime, so that every byte of the chain affects the checksum.
  int64_t step = 0;
  for (const char c : certificate.chain) step = (step * 31 + static_cast<uint8_t>(c)) % kSteps;
  const WallTime latest = certificate.not_after - (certificate.not_after - certificate.not_before) / 10;
  return std::min(window.start + (window.end - window.start) / kSteps * step, latest);
}

// ---- Outcomes

// An order with a DNS record stays until the record is removed.
static void end_order(AcmeState& state) {
  if (state.order && !state.order->dns_value.empty())
    state.order->is_over = true;
  else
    state.order.reset();
}

void record_success(AcmeState& state, IssuedCertificate certificate, const std::string& directory) {
  state = {.certificate = std::move(certificate), .directory = directory, .order = std::move(state.order)};
  state.renew_at = default_renewal_time(state.certificate);
  end_order(state);
}

static Duration doubled_backoff(Duration first, uint64_t failures, Duration limit) {
  Duration backoff = first;
  for (uint64_t i = 0; i < failures && backoff < limit; ++i) backoff *= 2;
  return std::min(backoff, limit);
}

static CertificateFailure certificate_failure_of(const Error& error) {
  if (error.is(kHttpChallengeFailed)) return CertificateFailure::kHttpChallenge;
  if (error.is(kDnsChallengeFailed)) return CertificateFailure::kDnsChallenge;
  if (error.is(kHostNotResolved)) return CertificateFailure::kHostName;
  if (error.is(kRateLimited)) return CertificateFailure::kRateLimit;
  if (error.is(kTransient) || error.is(kUnknownResource) || error.is(kValidatorFailed))
    return CertificateFailure::kCaUnavailable;
  return CertificateFailure::kUnknown;
}

void record_failure(HostCertificate& host, const FailedAttempt& attempt, WallTime now) {
  AcmeState& state = host.acme;
  const Error& error = attempt.error;
  Duration backoff{};
  // These errors use up no validation. The caller stores a Retry-After, which may lengthen the backoff.
  if (error.is(kTransient) || (error.is(kRateLimited) && attempt.retry_after)) {
    backoff = doubled_backoff(kFirstTransientBackoff, state.transient_failures++, kMaxTransientBackoff);
  } else {
    backoff = doubled_backoff(kFirstBackoff, state.failures++, kMaxBackoff);
    state.transient_failures = 0;
  }
  if (const Duration left = expiring_certificate(host).not_after - now; left > 0s)
    backoff = std::min({backoff, std::max(left / 2, kMinBackoffBeforeExpiry), left});
  state.retry_at = now + backoff;
  state.proxy_count = attempt.proxy_count;
  state.error = error.message;
  state.error_cause = certificate_failure_of(error);
  // After a transient error or a rate limit, a recent order is resumed instead of replaced. It may already
  // have its certificate, which counts against the CA's limits.
  const bool is_usable = state.order && (error.is(kTransient) || error.is(kRateLimited)) &&
                         !state.order->url.empty() && !has_elapsed(now, state.order->started, kMaxOrderAge);
  if (!is_usable) end_order(state);
}

}  // namespace panal::acme
